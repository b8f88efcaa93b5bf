/*
 * `Submissions` remembers the purpose of each command that a node has submitted to the log. `settle(id)`
 * returns that purpose once, when the outcome is known. The tests use the `endedIncarnations` field of a
 * logout's purpose only as a marker, to recognize it again.
 */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { connectionNumber } from '../../../src/chat/ids.ts';
import { readId, submissionId, type OrderedLog, type SubmissionId } from '../../../src/base/ordered-log.ts';
import { PipeCounts } from '../../../src/transport/pipe/pipe-service.ts';
import { Submissions } from '../../../src/transport/pipe/submissions.ts';

/** A log that accepts and withdraws everything. IDs increase, and a test can add gaps through `last`. */
class FakeLog implements OrderedLog {
  last = 0;

  submit() {
    this.last += 1;
    return { kind: 'accepted', id: submissionId(this.last) } as const;
  }

  withdraw() {
    return 'withdrawn' as const;
  }

  read() {
    return readId(1);
  }

  leader() {
    return null;
  }
}

describe('Submissions', () => {
  it('settles each open submission exactly once, in any order (property)', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(300), { maxLength: 120 }), (steps) => {
        const log = new FakeLog();
        const submissions = new Submissions(log, new PipeCounts());
        const open = new Map<SubmissionId, number>();
        // Each random step submits some commands, skips some IDs, and settles about three quarters of the
        // open submissions. The moduli are arbitrary.

        for (const step of steps) {
          const connection = connectionNumber(step + 1);
          for (let n = 0; n < step % 90; n += 1) {
            const purpose = { kind: 'logout', number: connection, endedIncarnations: n } as const;
            const answer = submissions.submit(
              { connection, request: null, body: { kind: 'logout' } },
              purpose,
            );
            if (answer.kind === 'accepted') open.set(answer.id, n);
          }

          log.last += step % 7;
          for (const [index, [id, endedIncarnations]] of [...open].entries()) {
            if (index % 4 === step % 4 && index > 0) continue;
            open.delete(id);
            expect(submissions.settle(id)).toMatchObject({ endedIncarnations });
            expect(submissions.settle(id)).toBeUndefined();
          }
        }

        for (const [id, endedIncarnations] of open)
          expect(submissions.settle(id)).toMatchObject({ endedIncarnations });
      }),
      { numRuns: 40 },
    );
  });

  it('settles neither a withdrawn submission nor an unknown ID', () => {
    const submissions = new Submissions(new FakeLog(), new PipeCounts());
    const connection = connectionNumber(1);
    const purpose = { kind: 'logout', number: connection, endedIncarnations: 0 } as const;
    submissions.submit({ connection, request: null, body: { kind: 'logout' } }, purpose);
    expect(submissions.withdraw(submissionId(1))).toBe('withdrawn');

    // ID 1 was withdrawn, and 0 and 2 were never given out.
    expect([0, 1, 2].map((id) => submissions.settle(submissionId(id)))).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });
});
