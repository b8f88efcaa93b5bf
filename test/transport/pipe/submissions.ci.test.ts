/*
 * `Submissions` remembers the purpose of each command that a node has submitted to the log. `settle(id)`
 * returns that purpose once, when the outcome is known.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { connectionNumber } from '../../../src/chat/ids.ts';
import { readId, submissionId, type OrderedLog, type SubmissionId } from '../../../src/base/ordered-log.ts';
import { PipeCounts } from '../../../src/transport/pipe/pipe-service.ts';
import { Submissions } from '../../../src/transport/pipe/submissions.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';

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
  it('settles each open submission exactly once, in any order (property)', async () => {
    const situations = new Situations(
      'a withdrawal behind an open submission',
      'a submission that is settled out of order',
      'a refill after more than 128 were open',
    );
    // A step repeats its action `count` times. Settling and withdrawing begin at the open submission `from`.
    const step = fc.record({
      action: fc.constantFrom('submit', 'submit', 'skip IDs', 'settle', 'withdraw'),
      count: fc.oneof(fc.nat(3), fc.nat(150)),
      from: fc.constantFrom(0, 0, 1, 5),
    });

    const property = fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const log = new FakeLog();
      const submissions = new Submissions(log, new PipeCounts());
      const connection = connectionNumber(1);
      const open: { readonly id: SubmissionId; readonly purpose: object }[] = [];
      let mostOpen = 0;

      const submit = (): void => {
        situations.note('a refill after more than 128 were open', open.length === 0 && mostOpen > 128);
        const purpose = { kind: 'logout', number: connection, endedIncarnations: 0 } as const;
        submissions.submit({ connection, request: null, body: { kind: 'logout' } }, purpose);
        open.push({ id: submissionId(log.last), purpose });
        mostOpen = Math.max(mostOpen, open.length);
      };
      const close = (how: 'settle' | 'withdraw', from: number, count: number): void => {
        const closed = open.splice(from, count);
        const overtakes = from > 0 && closed.length > 0;
        if (how === 'withdraw') {
          situations.note('a withdrawal behind an open submission', overtakes);
          for (const { id } of closed) submissions.withdraw(id);
        } else {
          situations.note('a submission that is settled out of order', overtakes);
          expect(closed.filter(({ id, purpose }) => submissions.settle(id) !== purpose)).toEqual([]);
        }
        expect(closed.filter(({ id }) => submissions.settle(id) !== undefined)).toEqual([]);
      };

      for (const { action, count, from } of steps) {
        if (action === 'submit') for (let n = 0; n < count; n += 1) submit();
        else if (action === 'skip IDs') log.last += count;
        else close(action, from, count);
      }

      close('settle', 0, open.length);
      expect(submissions.size).toBe(0);
    });
    await assertCovering(property, 100, situations.reached);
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
