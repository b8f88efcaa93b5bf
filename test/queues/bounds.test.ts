/*
 * Every queue in a node's list of meters obeys the laws in `fill-queue.ts`:
 * - It stays within its bound, and a flood reaches that bound.
 * - Its meter covers what it holds, and returns to 0.
 * - Each item is served once, or is counted as dropped.
 * - A flood displaces and delays only itself.
 *
 * A new queue does not compile until it has an adapter here. `QUEUES_SEED` selects other runs.
 */

import fc from 'fast-check';
import { describe, it } from 'vitest';
import type { QueueName } from '../../src/node/monitoring/node-meters.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import * as chat from './chat-queues.ts';
import { checkLaws, plans, type QueueUnderTest } from './fill-queue.ts';
import * as http from './http-queues.ts';
import * as services from './service-queues.ts';

const SEED = Number(process.env['QUEUES_SEED'] ?? 1);
const RUNS = IS_DEEP ? 4 : 1;

/** The adapter of each queue, or the test that covers it instead. */
const QUEUES: Readonly<Record<QueueName, QueueUnderTest | { readonly testedIn: string }>> = {
  'pipe-buffers': chat.pipeBuffers,
  'password-jobs': chat.passwordJobs,
  commands: { testedIn: 'test/raft/driver/submitter.test.ts' },
  'peer-frames': { testedIn: 'test/transport/peers/peer-links.test.ts' },
  'irc-buffers': chat.ircBuffers,
  'irc-events': services.ircEvents,
  'http-pipelining': http.pipelining,
  'http-abandoned': http.abandonedRequests,
  'webhooks-with-code': http.webhooksWithCode,
  'webhooks-with-unknown-code': http.webhooksWithUnknownCode,
  'webhooks-without-code': http.webhooksWithoutCode,
  'event-streams': http.eventStreams,
  'websocket-pongs': http.pongs,
  'push-notifications': services.pushNotifications,
  emails: services.emails,
  'password-resets': services.passwordResets,
  'sign-ins': http.signIns,
  'unsent-uploads': services.unsentUploads,
  'upload-checks': services.uploadChecks,
  'deleted-files': services.deletedFiles,
};

for (const [at, [name, subject]] of Object.entries(QUEUES).entries()) {
  if ('testedIn' in subject) continue;

  // Six flooders exceed every bound for all owners together. One alone shows more only if owners matter.
  const floods = subject.protectsBystander === 'never' ? [6] : [1, 6];

  describe(`the queue ${name}`, () => {
    it.each(floods)('is bounded, counted and fair while %i owners flood it', async (flooders) => {
      const property = fc.asyncProperty(plans(flooders), (plan) => checkLaws(subject, plan));
      await fc.assert(property, {
        seed: SEED * 1_000 + 10 * at + flooders,
        numRuns: RUNS,
        endOnFailure: true,
      });
    });
  });
}
