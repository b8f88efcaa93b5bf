import { createHash } from 'node:crypto';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { z } from 'zod';
import { HOUR_MS } from '../../../base/units.ts';
import type { AdminSource } from './admin-source.ts';
import { badRequest } from './admin-bodies.ts';
import { send } from './admin-replies.ts';
import { admits } from './admin-guard.ts';

const VALID_HOURS = 12;
const VALID_MS = VALID_HOURS * HOUR_MS;
const MAX_TOKENS = 32;
const COOKIE = 'conclave-replay';
const TOKEN_IN_COOKIE = new RegExp(`(?:^|; )${COOKIE}=([^;]+)`);
const LinkBody = z.object({ token: z.string().regex(/^[\da-f]{32}$/, 'must be 32 hex digits') });

const NEEDS_LINK = `The replay is only for operators, because it shows when messages were sent.

Run this command on a machine of the cluster, and open one of the links that it prints:

    npx --no conclave replay --link

"Show every step" then works in this browser for ${VALID_HOURS} hours, or until this node restarts.
`;

/** Tokens are looked up by their hash, so the time of a lookup reveals nothing about them. */
const hashOf = (token: string): string => createHash('sha256').update(token).digest('hex');

const sendText = (reply: FastifyReply, status: number, text: string): FastifyReply =>
  reply.code(status).type('text/plain; charset=utf-8').send(text);

/**
 * Adds `GET /replay`, a page that steps through the Raft core's recent inputs, like `conclave replay`. A
 * browser cannot present an operator key. So an operator registers a token with `POST /replay/links` and
 * opens `/replay?token=…`, which moves the token into a cookie.
 */
export function addReplayRoutes(
  app: FastifyInstance,
  source: AdminSource,
  nowMs = (): number => performance.now(),
): void {
  const expiryByHash = new Map<string, number>();
  const isValid = (token: unknown): token is string =>
    typeof token === 'string' && nowMs() < (expiryByHash.get(hashOf(token)) ?? 0);
  /** The replay that is being rendered. Concurrent requests share it. */
  let rendering: Promise<string> | null = null;

  app.post('/replay/links', admits('operators'), (request, reply) => {
    const body = LinkBody.safeParse(request.body ?? {});
    if (!body.success) return send(reply, badRequest(body.error));
    source.logRequest(request.operator, 'POST /replay/links');

    // Add the token, and forget all but the newest ones.
    expiryByHash.set(hashOf(body.data.token), nowMs() + VALID_MS);
    for (const hash of [...expiryByHash.keys()].slice(0, -MAX_TOKENS)) expiryByHash.delete(hash);

    const site = source.people.page?.() ?? `http://${request.host}`;
    return send(reply, { code: 'done', message: new URL(`/replay?token=${body.data.token}`, site).href });
  });

  app.get<{ Querystring: { readonly token?: unknown } }>(
    '/replay',
    admits('anyone'),
    async (request, reply) => {
      const { token } = request.query;
      if (isValid(token)) {
        // The redirect removes the token from the address bar.
        const secure = source.people.page?.()?.startsWith('https:') === true ? '; Secure' : '';
        const cookie = `${COOKIE}=${token}; Path=/replay; Max-Age=${VALID_MS / 1_000}; HttpOnly; SameSite=Lax${secure}`;
        return reply.header('set-cookie', cookie).redirect('/replay', 303);
      }

      if (!isValid(TOKEN_IN_COOKIE.exec(request.headers.cookie ?? '')?.[1]))
        return sendText(reply, 401, NEEDS_LINK);

      // Disable the idle timeout, because rendering has its own time limit.
      request.raw.socket.setTimeout?.(0);
      try {
        rendering ??= source.replayPage().finally(() => (rendering = null));
        const page = await rendering;
        // The rest of the Content Security Policy is in the page itself.
        return await reply
          .header('content-security-policy', "frame-ancestors 'none'")
          .type('text/html; charset=utf-8')
          .send(page);
      } catch (error) {
        return sendText(reply, 503, (error as Error).message);
      }
    },
  );
}
