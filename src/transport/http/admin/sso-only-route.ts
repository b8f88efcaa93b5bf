/*
 * The route behind `conclave sso only`, which changes whom single sign-on admits. No command changes that one
 * setting. So the route submits the whole setup (`login`) again, with the other settings as stored.
 */

import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { CLAIM, ONLY_HELP } from '../../../chat/operator/login.ts';
import { EVERYONE, claimFor } from '../../../chat/state/login-and-mail.ts';
import { refused } from '../../../chat/state/result.ts';
import { CATCH_UP_TIMEOUT_MS } from '../timeouts.ts';
import { admits } from './admin-guard.ts';
import { NODE_BEHIND, refusalOf, send } from './admin-replies.ts';
import type { AdminSource, PeopleSource } from './admin-source.ts';
import { describeChoice } from './consequences.ts';
import { NOTE } from './operator-command-routes.ts';
import { done, type PeopleRequests } from './people-requests.ts';

const Body = z.strictObject({
  only: NOTE.refine((it) => it === EVERYONE || CLAIM.test(it), { error: `must be ${ONLY_HELP}` }),
});

export function addSsoOnlyRoute(
  app: FastifyInstance,
  requests: PeopleRequests,
  source: PeopleSource,
  admin: Pick<AdminSource, 'isCurrentWithin'>,
): void {
  app.post('/login/only', admits('operators'), async (request, reply) => {
    // A node that is behind would bring back old settings, such as a replaced secret.
    if (!(await admin.isCurrentWithin(CATCH_UP_TIMEOUT_MS))) return send(reply, NODE_BEHIND);

    const { provider, access } = source.views();
    const stored = access.storedProvider;
    if (stored === null) return send(reply, refusalOf(refused('no-such-provider', '')));

    // While single sign-on is off, its settings stay stored, but `provider` is null.
    const login = provider === null ? 'off' : 'on';
    const setup = { kind: 'login', login, ...stored, days: Number(stored.days) } as const;
    return requests.handleCommand(
      request,
      reply,
      Body,
      ({ only }) => ({ ...setup, only: claimFor(only, stored.client) }),
      async () => done((await describeChoice(stored, source.views())).join('\n')),
    );
  });
}
