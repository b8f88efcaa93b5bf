/*
 * Just after its start, a node looks like one of a cluster that was never upgraded. Its replay, or a new
 * cluster, reaches the floor before the newest rules. Operators' requests wait for that moment to pass.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { CATCH_UP_TIMEOUT_MS } from '../timeouts.ts';
import { NO_OPERATOR } from './admin-guard.ts';
import type { AdminReply } from './admin-replies.ts';
import type { AdminSource } from './admin-source.ts';

const POLL_EVERY_MS = 50;

/**
 * These routes do not depend on the rules. They are needed to examine a node that cannot finish starting, and
 * to repair its cluster.
 */
const ROUTES_WITHOUT_RULES = /^\/(log|recording|replay\/links|members(\/.*)?|transfer|upgrade|snapshot)$/;

const STILL_STARTING: AdminReply = {
  code: 'refused',
  message:
    'Nothing was done: the node is still starting. Try again in a moment. To see what it waits for: npx --no conclave status',
};

/**
 * Makes requests about the chat wait while the node starts. If that takes too long, the route runs anyway,
 * because it may not need the newest rules. But it must not advise an upgrade.
 */
export function holdRequestsWhileStarting(app: FastifyInstance, source: AdminSource): void {
  const isStarting = (): boolean => source.isStarting?.() === true;

  app.addHook('preHandler', (request, _reply, next) => {
    if (dependsOnRules(request) && isStarting()) void waitWhile(request, isStarting).then(() => next());
    else next();
  });

  app.addHook('preSerialization', (_request, _reply, body: Partial<AdminReply> | null, next) => {
    if (body?.code !== 'refused' || body.needsUpgrade !== true) return next(null, body);
    next(null, isStarting() ? STILL_STARTING : { code: body.code, message: body.message });
  });
}

/** Waits a few seconds at most. Only an operator's request waits, so that visitors cannot pile them up. */
export async function waitWhile({ operator }: FastifyRequest, condition: () => boolean): Promise<void> {
  if (operator === NO_OPERATOR) return;

  const deadlineMs = performance.now() + CATCH_UP_TIMEOUT_MS;
  while (condition() && performance.now() < deadlineMs) await sleep(POLL_EVERY_MS);
}

function dependsOnRules({ routeOptions: { url = '', config } }: FastifyRequest): boolean {
  return url === '/limits' || (config.admits === 'operators' && !ROUTES_WITHOUT_RULES.test(url));
}
