import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { firstMessageId } from '../../../src/node/backups/first-message-id.ts';

const START_MS = Date.UTC(2026, 5, 1);

describe('firstMessageId', () => {
  it('exceeds every ID assigned so far, whichever backups are restored in whichever order', async () => {
    const round = fc.record({
      runsForMs: fc.integer({ min: 1_000, max: 30 * DAY_MS }),
      messages: fc.nat(50_000),
      hasTimestamp: fc.boolean(),
      restores: fc.nat(),
    });

    const property = fc.property(fc.array(round, { minLength: 2, maxLength: 12 }), (rounds) => {
      const backups: { id: number; atMs: number | null }[] = [];
      let nextId = 1;
      let nowMs = START_MS;

      for (const { runsForMs, messages, hasTimestamp, restores } of rounds) {
        backups.push({ id: nextId, atMs: hasTimestamp ? nowMs : null });
        nowMs += runsForMs;
        const highestId = nextId + messages;

        const backup = backups[restores % backups.length]!;
        nextId = firstMessageId(backup.id, backup.atMs, nowMs);
        expect(nextId).toBeGreaterThan(highestId);
      }
    });
    await fc.assert(property);
  });

  it('skips many IDs even if the clock says 1970', () => {
    expect(firstMessageId(500, START_MS, 0)).toBeGreaterThan(100_000_000);
  });

  it("skips the IDs of the backup's age if the chat is ahead of the clock", () => {
    expect(firstMessageId(1e14, START_MS - DAY_MS, START_MS)).toBeGreaterThan(1e14 + 100 * DAY_MS);
  });
});
