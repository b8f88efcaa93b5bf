/*
 * Every queue in a node's list of meters obeys the laws in `fill-queue.ts`:
 * - It stays within its bound, and a flood reaches that bound.
 * - Its meter covers what it holds, and returns to 0, also if its clients leave. Only the table of deleted
 *   files keeps its entries.
 * - Each item is served once, or is counted as dropped. An event stream that is closed counts as one drop.
 * - A flood displaces and delays only itself, if the queue knows its items' owners. Four queues ensure that
 *   only while a single owner floods.
 *
 * A new queue does not compile until it has an adapter here. `TEST_SEED` selects other runs.
 *
 * Other tests in this folder compare the limits on connections with a real node's sockets.
 */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import type { QueueName } from '../../src/node/monitoring/node-meters.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import * as chat from './chat-queues.ts';
import * as cluster from './cluster-queues.ts';
import { checkLaws, plans, type QueueUnderTest } from './fill-queue.ts';
import * as http from './http-queues.ts';
import * as services from './service-queues.ts';
import { SEED } from '../support/seed.ts';

const RUNS = IS_DEEP ? 4 : 1;

const QUEUES: Readonly<Record<QueueName, QueueUnderTest>> = {
  'pipe-buffers': chat.pipeBuffers,
  'password-jobs': chat.passwordJobs,
  commands: cluster.commands,
  'peer-frames': cluster.peerFrames,
  'irc-buffers': chat.ircBuffers,
  'irc-events': cluster.ircEvents,
  'http-pipelining': http.pipelining,
  'http-abandoned': http.abandonedRequests,
  'webhooks-with-code': http.webhooksWithCode,
  'webhooks-with-unknown-code': http.webhooksWithUnknownCode,
  'webhooks-without-code': http.webhooksWithoutCode,
  'event-streams': http.eventStreams,
  'websocket-pongs': http.pongs,
  'websocket-messages': http.unfinishedMessages,
  'push-notifications': services.pushNotifications,
  emails: services.emails,
  'password-resets': services.passwordResets,
  'reset-messages': cluster.resetMessages,
  'sign-ins': http.signIns,
  'upload-tickets': services.uploadTickets,
  'unsent-uploads': services.unsentUploads,
  'upload-checks': services.uploadChecks,
  'deleted-files': services.deletedFiles,
};

/** Further adapters, for items that wait in another stage of their queue. */
const STAGES = { 'push-notifications during a pause': services.deferredNotifications };

/**
 * The numbers of flooders. Six exceed every bound for all owners together. One alone shows more only if
 * owners matter, and most if a queue has a rule for a single one.
 */
function floodsOf(subject: QueueUnderTest): readonly number[] {
  const { protectsBystander, maxOwnerBytes, maxAheadOfOne, isCostlyToFill } = subject;
  if (protectsBystander === 'never') return [6];
  if (IS_DEEP) return [1, 6];

  if (isCostlyToFill === true) return [1];
  return (maxOwnerBytes ?? maxAheadOfOne) === undefined ? [6] : [1, 6];
}

for (const [at, [name, subject]] of Object.entries({ ...QUEUES, ...STAGES }).entries()) {
  describe(`the queue ${name}`, () => {
    it.each(floodsOf(subject))('is bounded, counted and fair while %i owners flood it', async (flooders) => {
      const property = fc.property(plans(flooders), (plan) => checkLaws(subject, plan));
      await fc.assert(property, {
        seed: SEED * 1_000 + 10 * at + flooders,
        numRuns: RUNS,
        endOnFailure: true,
      });
    });
  });
}
