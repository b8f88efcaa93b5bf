import type { FastifyInstance, FastifyRequest } from 'fastify';
import { UPGRADE_HOLD } from '../../../config/upgrade-hold.ts';
import { refuseOnException } from '../route-exceptions.ts';
import { EmptyBody, badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import { send, type AdminReply } from './admin-replies.ts';
import type { AdminSource } from './admin-source.ts';
import { PeopleRequests } from './people-requests.ts';

/** `POST /upgrade/hold` postpones the automatic switch to newer rules, and `DELETE` ends that hold. */
export function addHoldRoutes(app: FastifyInstance, source: AdminSource): void {
  app.post('/upgrade/hold', admits('operators'), async (request, reply) => {
    const version = source.people.views().rules;
    const refusal = await storeHold(source, request, version);
    if (refusal !== null) return send(reply, refusal);

    // By now this node has applied all earlier entries, and one of them may have been the switch.
    const versionInUse = source.people.views().rules;
    if (versionInUse !== version) {
      const message = `Nothing was done: the cluster has just switched to version ${versionInUse} of the rules.`;
      return send(reply, { code: 'refused', message });
    }

    const message = `The cluster stays at version ${version} of the rules, even if its nodes support a later one with more protections. To end the hold, run npx --no conclave upgrade --resume`;
    return send(reply, { code: 'done', message });
  });

  app.delete('/upgrade/hold', admits('operators'), async (request, reply) => {
    const message =
      'The cluster has no hold now, and switches to newer rules by itself. To see when, run npx --no conclave status';
    return send(reply, (await storeHold(source, request, null)) ?? { code: 'done', message });
  });
}

/** Stores the version at which the cluster stays, or deletes it. Returns null, or the reply to a failure. */
async function storeHold(
  source: AdminSource,
  request: FastifyRequest,
  version: number | null,
): Promise<AdminReply | null> {
  refuseOnException(request);
  const body = EmptyBody.safeParse(request.body ?? {});
  if (!body.success) return badRequest(body.error);

  source.logRequest(request.operator, `${request.method} ${request.url}`);
  const values = [{ name: UPGRADE_HOLD, value: version === null ? null : JSON.stringify(version) }];
  const requests = new PeopleRequests(source.people, source);
  const result = await requests.submit(request.operator, { kind: 'settings', values }, request);
  return 'code' in result ? result : null;
}
