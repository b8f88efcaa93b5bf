/*
 * The bodies of webhooks that are parsed, and not yet answered, have a bound of their own. No meter shows it,
 * so `bounds.ci.test.ts` cannot check it. Here requests of all sizes end in random phases.
 */

import * as fc from 'fast-check';
import type { FastifyRequest } from 'fastify';
import { expect, it } from 'vitest';
import { BodyLanes, WaitingBody } from '../../src/transport/webhooks/waiting-bodies.ts';
import { assertCoveringAsync } from '../support/assert-covering.ts';
import { Situations } from '../support/generated-runs.ts';
import { randomRuns } from '../support/test-depth.ts';
import { MIB, settle } from './fill-queue.ts';

const MAX_PARSED_BYTES = 2 * MIB;
/** A body of this size is parsed at once, and does not count. */
const SMALL_BYTES = 2_000;
const LARGE_BYTES = 250_000;
const FILLER = Buffer.alloc(LARGE_BYTES);
const HEAD = { raw: { url: '/hooks/code', rawHeaders: [] } } as unknown as FastifyRequest;

interface Request {
  readonly body: WaitingBody;
  readonly bytes: number;
  phase: 'waiting' | 'parsed' | 'streaming' | 'ended';
}

async function* chunksOf(bytes: number): AsyncIterable<Buffer> {
  yield FILLER.subarray(0, bytes);
}

const step = fc.record({
  kind: fc.constantFrom('send', 'send', 'stream', 'end'),
  phase: fc.constantFrom('waiting', 'parsed', 'streaming'),
  bytes: fc.constantFrom(SMALL_BYTES, 10_000, LARGE_BYTES, LARGE_BYTES),
  count: fc.integer({ min: 1, max: 10 }),
});

it("webhooks' parsed bodies stay within their bound, and others wait only while it is reached", async () => {
  const situations = new Situations('ends while waiting', 'ends while parsed', 'ends while streaming');

  const property = fc.property(fc.array(step, { minLength: 8, maxLength: 16 }), async (steps) => {
    const lane = new BodyLanes().withCode;
    const requests: Request[] = [];
    const inPhase = (phase: Request['phase']) => requests.filter((it) => it.phase === phase);

    const send = (bytes: number): void => {
      const body = new WaitingBody(lane, `user ${requests.length % 3}`, HEAD, 0);
      const request: Request = { body, bytes, phase: 'waiting' };
      requests.push(request);
      void body.read(chunksOf(bytes), LARGE_BYTES).then(() => (request.phase = 'parsed'));
    };

    for (const { kind, phase, bytes, count } of steps) {
      if (kind === 'send') for (let at = 0; at < count; at += 1) send(bytes);
      else if (kind === 'stream') {
        for (const request of inPhase('parsed').slice(0, count)) {
          request.phase = 'streaming';
          request.body.beginStreaming();
        }
      } else {
        for (const request of inPhase(phase).slice(0, count)) {
          situations.note(`ends while ${phase}`);
          request.phase = 'ended';
          request.body.release();
        }
      }

      // Each body is parsed in its own iteration of the event loop.
      for (let left = inPhase('waiting').length; left >= 0; left -= 1) await settle();

      const counted = inPhase('parsed').filter((it) => it.bytes > SMALL_BYTES);
      const parsedBytes = counted.reduce((sum, it) => sum + it.bytes, 0);
      expect(parsedBytes).toBeLessThan(MAX_PARSED_BYTES + LARGE_BYTES);
      if (parsedBytes < MAX_PARSED_BYTES) expect(inPhase('waiting')).toHaveLength(0);
    }
  });
  await assertCoveringAsync(property, randomRuns(360), situations.reached);
});
