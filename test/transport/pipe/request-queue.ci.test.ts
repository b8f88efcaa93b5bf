/*
 * `RequestQueue` holds the pending requests of one connection, and tracks which is the next to start. The
 * test compares it with a plain array (`waiting`) and a count of the started requests in it.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { connectionNumber } from '../../../src/chat/ids.ts';
import { oneLine } from '../../../src/chat/protocol/replies.ts';
import { Connection, PendingRequest, RequestQueue } from '../../../src/transport/pipe/connection.ts';
import { connectionRulesFrom } from '../../../src/transport/pipe/admission.ts';
import { DEFAULT_PIPE_OPTIONS, socketId } from '../../../src/transport/pipe/pipe-context.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';

const connection = new Connection(
  socketId(1),
  connectionNumber(1),
  { reach: 'loopback', framing: 'lines' },
  '127.0.0.1',
  null,
  connectionRulesFrom(DEFAULT_PIPE_OPTIONS),
  0,
);
const request = (): PendingRequest =>
  new PendingRequest(connection, { tag: null, command: 'bye', request: { kind: 'bye' } }, 0);

describe('RequestQueue', () => {
  it('starts and removes requests in arrival order, for any number of them (property)', async () => {
    const situations = new Situations('a refill after more than 128 were waiting');
    await assertCovering(
      fc.property(fc.array(fc.nat(200), { maxLength: 60 }), (steps) => {
        const queue = new RequestQueue();
        const waiting: PendingRequest[] = [];
        let started = 0;
        let mostWaiting = 0;
        // Each random step adds, starts and removes some requests, and answers one. The arithmetic only
        // derives different counts from the one number.
        for (const step of steps) {
          const isRefill = step > 0 && waiting.length === 0;
          situations.note('a refill after more than 128 were waiting', isRefill && mostWaiting > 128);
          mostWaiting = Math.max(mostWaiting, waiting.length + step);

          for (let n = 0; n < step; n += 1) {
            const item = request();
            waiting.push(item);
            queue.push(item);
          }
          for (let n = 0; n < step / 2 && started < waiting.length; n += 1) {
            if (queue.nextToStart !== waiting[started]) expect.fail('a request starts out of order');
            queue.started();
            started += 1;
          }
          for (let n = 0; n < (step * 7) % 190 && waiting.length > 0; n += 1) {
            if (queue.front !== waiting.shift()) expect.fail('a request leaves out of order');
            queue.shift();
            started = Math.max(0, started - 1);
          }
          waiting[step % 3]?.answer(oneLine('ok', 'done'));
          expect(queue.characters).toBe(waiting.length * 'bye'.length);
          expect(queue.length).toBe(waiting.length);
          expect(queue.nextToStart).toBe(waiting[started]);
          expect([...queue.unsettled()]).toEqual(waiting.filter((item) => !item.isSettled));
        }
      }),
      60,
      situations.reached,
    );
  });
});
