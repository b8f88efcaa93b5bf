import { describe, expect, it } from 'vitest';
import { QUERIES } from '../../src/chat/commands/index.ts';
import { parseLine } from '../../src/chat/protocol/requests.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { AllQueries } from './all-queries.ts';

describe('the query generators', () => {
  const random = seededRandom(1);
  const queries = new AllQueries(
    {
      name: () => 'ann',
      room: () => '#hall',
      message: () => 1 + random.below(50),
      word: () => 'cake',
      timeMs: () => 1.7e12,
    },
    random,
  );

  it('exist for every query', () => {
    expect(queries.kinds.toSorted()).toEqual(QUERIES.map(({ kind }) => kind).toSorted());
  });

  it.each(queries.kinds)('produce lines that parse as %s', (kind) => {
    for (let count = 0; count < 100; count += 1) {
      const line = queries.next(kind);
      const { request } = parseLine(line, { maxPatternLength: 100 });
      expect((request.kind === 'query' ? request.query : request).kind, line).toBe(kind);
    }
  });
});
