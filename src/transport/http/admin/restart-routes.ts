import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import type { AdminSource } from './admin-source.ts';
import { NodeName, badRequest } from './admin-bodies.ts';
import { send, type AdminReply } from './admin-replies.ts';
import { admits } from './admin-guard.ts';
import { CATCH_UP_TIMEOUT_MS, withKeepAlive } from '../timeouts.ts';
import type { StatusSource } from '../../../status/node-status.ts';

/**
 * How long a restart permit lasts. It is enough for the permitted machine to stop its node. From then on, the
 * other machines see that the node is down.
 */
export const PERMIT_MS = 30_000;

const ReservationBody = z.object({ nextTerm: z.literal(true) });

interface Permit {
  readonly node: string;
  readonly term: number;
  readonly endsAtMs: number;
}

/**
 * `POST /members/:id/restart` takes the leader's single restart permit, and `DELETE` returns it. Without it,
 * machines upgraded at the same time would each see a healthy cluster and restart together. The permit
 * protects availability, not data, and expires with the leader's term.
 *
 * A leader transfers leadership before it restarts, which begins the next term. To keep its permit, it first
 * sends the `POST` with `{ "nextTerm": true }` to each follower.
 *
 * `POST /members/:id/restart-check` asks that node itself whether it could start again.
 */
export function addRestartRoutes(
  app: FastifyInstance,
  source: StatusSource,
  admin: Pick<AdminSource, 'logRequest' | 'isCurrentWithin' | 'checkRestart'>,
): void {
  let permit: Permit | null = null;

  /** On a follower, gives the leader the permit of the next term, in which this node may lead. */
  const reserve = (node: string): AdminReply => {
    const { term } = source.status();
    permit = { node, term: term + 1, endsAtMs: performance.now() + PERMIT_MS };
    return { code: 'done', message: `${node} may restart if this node becomes the next leader.` };
  };

  /** The node whose permit is valid in this term and at this time, if any. */
  const holderAt = (term: number, nowMs: number): string | null => {
    if (permit === null || permit.term !== term) return null;
    return nowMs < permit.endsAtMs ? permit.node : null;
  };

  const acquire = async (node: string, body: unknown): Promise<AdminReply> => {
    // A leader that was just cut off does not know it yet, and neither do its followers.
    if (source.status().role === 'leader' && !(await admin.isCurrentWithin(CATCH_UP_TIMEOUT_MS)))
      return { code: 'refused', message: 'The leader cannot confirm its majority.' };

    const { role, term, leader } = source.status();
    if (role === 'follower' && node === leader && ReservationBody.safeParse(body).success)
      return reserve(node);
    if (role !== 'leader') return { code: 'refused', message: 'Only the leader permits restarts.' };

    const now = performance.now();
    const holder = holderAt(term, now);
    if (holder !== null && holder !== node) return { code: 'refused', message: `${holder} is restarting.` };

    permit = { node, term, endsAtMs: now + PERMIT_MS };
    return { code: 'done', message: `${node} may restart.` };
  };

  const release = (node: string): AdminReply => {
    if (permit?.node === node) permit = null;
    return { code: 'done', message: `${node} holds no restart permit.` };
  };

  app.post<{ Params: { id: string } }>(
    '/members/:id/restart-check',
    admits('operators'),
    async (request, reply) => {
      const { node } = source.status();
      if (request.params.id !== node)
        return send(reply, { code: 'bad-request', message: `This is ${node}, which can check only itself.` });

      const alarm = await withKeepAlive(reply, () => admin.checkRestart());
      if (alarm !== null) return send(reply, { code: 'refused', message: alarm });
      return send(reply, { code: 'done', message: `${node} can start again.` });
    },
  );

  for (const [method, handle] of [
    ['post', acquire],
    ['delete', release],
  ] as const)
    app[method]<{ Params: { id: string } }>(
      '/members/:id/restart',
      admits('operators'),
      async (request, reply) => {
        const id = NodeName.safeParse(request.params.id);
        const answer = id.success ? await handle(id.data, request.body) : badRequest(id.error);
        if (answer.code === 'done') admin.logRequest(request.operator, `${request.method} ${request.url}`);
        return send(reply, answer);
      },
    );
}
