/*
 * Holds back HTTP requests while the node is starting. The "floor" is the oldest version of the chat's rules
 * that this release serves. A node is below it while it replays its log from the start, and until the leader
 * has raised a new or older cluster. Every route that is not listed here waits, including any new one.
 */

import type { FastifyInstance } from 'fastify';
import type { AdminSource } from './admin/admin-source.ts';
import { CATCH_UP_TIMEOUT_MS } from './timeouts.ts';

/**
 * The routes that work under any rules. They examine or repair a node that cannot finish starting. An entry
 * without a method stands for all methods.
 */
const ROUTES_BELOW_FLOOR: ReadonlySet<string> = new Set([
  // Monitoring.
  '/status',
  '/healthz',
  '/readyz',
  '/metrics',
  '/metrics/targets',
  '/events',
  '/log',
  '/recording',
  '/replay',
  '/replay/links',
  'GET /settings',

  // Raft.
  '/members',
  '/members/:id',
  '/members/:id/replace',
  '/members/:id/restart',
  '/members/:id/restart-check',
  '/transfer',
  '/upgrade',
  '/snapshot',

  // `*` is the one route that serves the pages' files. The chat page then waits for its connection.
  '/nodes',
  '*',
]);

const STILL_STARTING =
  'Nothing was done: the node is still starting. Try again in a moment. To see what it waits for: npx --no conclave status';

/** Makes requests wait a few seconds for the floor, and then refuses them with status 503. */
export function addFloorGate(
  app: FastifyInstance,
  source: Pick<AdminSource, 'isBelowFloor' | 'isCurrentWithin'>,
): void {
  app.addHook('preHandler', ({ is404, method, routeOptions }, reply, next) => {
    if (source.isBelowFloor?.() !== true) return next();

    const { url = '' } = routeOptions;
    if (is404 || ROUTES_BELOW_FLOOR.has(url) || ROUTES_BELOW_FLOOR.has(`${method} ${url}`)) return next();

    // Operators' commands retry the code `no-leader`.
    const code = routeOptions.config.admits === 'anyone' ? 'unavailable' : 'no-leader';

    // A node never counts as current below the floor (`PipeService.readSafe`), so this waits for the floor.
    void source.isCurrentWithin(CATCH_UP_TIMEOUT_MS).then((isCurrent) => {
      if (isCurrent) next();
      else void reply.code(503).header('retry-after', '1').send({ code, message: STILL_STARTING });
    });
  });
}
