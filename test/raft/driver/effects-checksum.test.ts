import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/raft/core/effect.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import { EffectsChecksum } from '../../../src/raft/driver/effects-checksum.ts';

/** One value of each kind. The compiler demands every kind and every required field. */
type Samples<Union extends { kind: string }> = {
  [Kind in Union['kind']]: Record<
    Exclude<keyof Extract<Union, { kind: Kind }>, 'kind' | 'standing'>,
    unknown
  >;
};

const position = { index: 5, term: 2 };
const entries = [{ ...position, kind: 'noop' }];
const log = { lastLogIndex: 5, lastLogTerm: 2 };

const MESSAGES: Samples<Message> = {
  'request-vote': { term: 3, ...log, reason: 'timeout' },
  'request-vote-response': { term: 3, granted: true },
  'pre-vote': { term: 3, nextTerm: 4, ...log },
  'pre-vote-response': { term: 3, nextTerm: 4, granted: false },
  'append-entries': { term: 3, prevLogIndex: 4, prevLogTerm: 2, entries, leaderCommit: 4 },
  'append-entries-accepted': { term: 3, matchIndex: 5 },
  'append-entries-rejected': { term: 3, prevLogIndex: 4, conflictTerm: 1, conflictIndex: 2 },
  heartbeat: { term: 3, commitIndex: 4, readSeq: 0 },
  'heartbeat-response': { term: 3, readSeq: 0 },
  'read-index-request': { term: 3, id: 2 ** 50 },
  'read-index-response': { term: 3, id: 2 ** 50, readIndex: 0 },
  'timeout-now': { term: 3 },
};
const EFFECTS: Samples<Exclude<Effect, { kind: 'send' }>> = {
  persist: {
    ticket: 7,
    hardState: { term: 3, votedFor: 'n1', standing: 'voting' },
    reset: position,
    truncateFrom: 5,
    entries,
  },
  commit: { index: 5 },
  'read-ready': { id: 1, index: 5 },
  'read-failed': { id: 1, reason: 'no-leader' },
  'proposal-refused': { reason: 'not-leader', leader: 'n1' },
  'change-refused': { reason: 'not-leader' },
  'membership-changed': {
    membership: { members: [{ id: 'n1', folderId: 'f', role: 'voter' }] },
    committed: true,
  },
  'send-snapshot': { to: 'n2', term: 3, meta: position },
  'install-snapshot': { meta: position },
  'role-changed': { role: 'leader', term: 3, leader: 'n1', reason: 'election-won' },
};
const withKinds = (samples: Record<string, object>) =>
  Object.entries(samples).map(([kind, fields]) => ({ kind, ...fields }));
const ALL = [
  ...withKinds(EFFECTS),
  ...withKinds(MESSAGES).map((message) => ({ kind: 'send', to: 'n2', message })),
];

const checksumOf = (effects: readonly unknown[], lastOldIndex = 0): number =>
  new EffectsChecksum(lastOldIndex).addStep(effects as Effect[]);

/** Returns copies of a value, each with one field changed. The kinds of effects and messages stay. */
function variantsOf(value: unknown): unknown[] {
  if (typeof value === 'number') return [value + 1, value + 2 ** 32, null];
  if (typeof value === 'string') return [`${value}x`, null];
  if (typeof value === 'boolean') return [!value];
  if (Array.isArray(value)) return [[], ...variantsOf(value[0]).map((first) => [first])];
  return Object.entries(value as object).flatMap(([name, field]) =>
    name === 'kind' && field !== 'noop'
      ? []
      : variantsOf(field).map((variant) => ({ ...(value as object), [name]: variant })),
  );
}

describe('EffectsChecksum', () => {
  it('changes with the kind and with every field of an effect', () => {
    const effects = ALL.flatMap((effect) => [effect, ...variantsOf(effect)]);
    expect(new Set(effects.map((effect) => checksumOf([effect]))).size).toBe(effects.length);
  });

  it('changes with the number and the order of effects', () => {
    const [a, b] = ALL;
    const steps = [[], [a], [a, a], [a, b], [b, a]];
    expect(new Set(steps.map((effects) => checksumOf(effects))).size).toBe(steps.length);
  });

  it('ignores payloads, sizes and cluster times', () => {
    const content = {
      payload: Uint8Array.of(1),
      bytes: Uint8Array.of(1, 2),
      storedBytes: 2,
      clusterTimeMs: 9,
    };
    const persist = { kind: 'persist', ...EFFECTS.persist };
    expect(checksumOf([{ ...persist, entries: [{ ...entries[0], ...content }] }])).toBe(
      checksumOf([persist]),
    );
  });

  it('ignores the kind of a sent entry that is older than the segment', () => {
    const send = (kind: string) => ({
      kind: 'send',
      to: 'n2',
      message: { kind: 'append-entries', ...MESSAGES['append-entries'], entries: [{ ...position, kind }] },
    });
    expect(checksumOf([send('noop')], 5)).toBe(checksumOf([send('commands')], 5));
    expect(checksumOf([send('noop')], 4)).not.toBe(checksumOf([send('commands')], 4));
  });
});
