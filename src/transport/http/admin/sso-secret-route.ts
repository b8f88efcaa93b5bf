/*
 * The route behind `conclave sso renew-secret`, which replaces the client secret and nothing else.
 *
 * Before version 9 of the rules, no command does only that. The node then repeats the setup with the settings
 * in its replica. It first catches up with the log, or it could restore settings that were replaced.
 */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { z } from 'zod';
import type { OperatorCommand } from '../../../chat/operator/index.ts';
import { renewSecret } from '../../../chat/operator/renew-secret.ts';
import { refuseOnException } from '../route-exceptions.ts';
import { withKeepAlive } from '../timeouts.ts';
import { badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import { NO_MAJORITY, OUTCOME_UNKNOWN, send, type AdminReply } from './admin-replies.ts';
import type { AdminSource, PeopleSource } from './admin-source.ts';
import { SECRET_TEXT } from './operator-command-routes.ts';
import { done, type PeopleRequests } from './people-requests.ts';

const Body = z.strictObject({ secret: SECRET_TEXT.min(1, { error: 'must not be empty' }) });

const RENEWED = done(
  'Renewed the client secret, and changed nothing else.\nTo test it: npx --no conclave doctor',
);
const NOT_SET_UP: AdminReply = {
  code: 'refused',
  message: 'Nothing was done: single sign-on is not set up. Run npx --no conclave sso setup.',
};
const OVERLAPPED: AdminReply = {
  code: 'unknown',
  message:
    'Another command changed single sign-on at the same moment, and one may have undone the other. Run npx --no conclave sso setup with all options.',
};

/** Changes nothing, as invitations count from 1. Once it is refused, all earlier commands are applied. */
const BARRIER: OperatorCommand = { kind: 'revoke', invitation: 0 };

export function addSsoSecretRoute(
  app: FastifyInstance,
  requests: PeopleRequests,
  source: PeopleSource,
  admin: Pick<AdminSource, 'logRequest'>,
): void {
  app.post(renewSecret.path, admits('operators'), async (request, reply) => {
    if ((source.views()?.rules ?? 0) >= renewSecret.sinceVersion)
      return requests.handleCommand(
        request,
        reply,
        Body,
        ({ secret }) => ({ kind: 'renew-secret', secret }),
        () => RENEWED,
      );

    refuseOnException(request);
    const body = Body.safeParse(request.body ?? {});
    if (!body.success) {
      send(reply, badRequest(body.error));
      return reply;
    }

    admin.logRequest(request.operator, `${request.method} ${request.url}`);
    send(reply, await withKeepAlive(reply, () => repeatSetup(requests, source, request, body.data.secret)));
    return reply;
  });
}

async function repeatSetup(
  requests: PeopleRequests,
  source: PeopleSource,
  request: FastifyRequest,
  secret: string,
): Promise<AdminReply> {
  if (source.views() === null) return NOT_SET_UP;
  const barrier = await requests.submit(request.operator, BARRIER);
  if (barrier === NO_MAJORITY || barrier === OUTCOME_UNKNOWN) return NO_MAJORITY;

  const views = source.views();
  const stored = views?.access.storedProvider ?? null;
  if (views === null || stored === null) return NOT_SET_UP;

  const lastEntry = views.auditLog.at(-1)?.number ?? 0;
  const login = views.provider === null ? 'off' : 'on';
  const command = { kind: 'login', ...stored, login, days: Number(stored.days), secret } as const;
  const result = await requests.submit(request.operator, command, request);
  if ('code' in result) return result;

  // The audit log shows whether another setup came between reading the settings and storing them.
  const setups = source.views()?.auditLog.filter((it) => it.number > lastEntry && it.what === 'login');
  return setups?.length === 1 ? RENEWED : OVERLAPPED;
}
