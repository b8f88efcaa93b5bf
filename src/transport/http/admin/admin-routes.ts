/*
 * The operators' HTTP API. `addAdminRoutes` adds all of it. This file implements the routes for cluster
 * membership, and the neighboring `…-routes.ts` files implement the rest.
 * "Chat rules" are the versioned code that decides commands. A cluster gains features when `conclave upgrade`
 * raises its version of them.
 *
 * To add a route, follow `GET /limits` in `limits-routes.ts`:
 * 1. Declare who may use it with `admits`, or the node won't start.
 * 2. Add what it needs from the node to `AdminSource`, which `node/route-sources.ts` implements. Use it only
 *    inside the handler, because tests list the routes without a node.
 * 3. Validate a body with zod. Respond to a change with `send`, and to a read with an object.
 * 4. List it in docs/reference/http-api.md, under the heading for who may use it, and with an example of its
 *    body. A test compares that page with the routes.
 * 5. Give it a step in `HTTP_STEPS` (`test/end-to-end/worst-case/steps.ts`), which checks that it cannot
 *    stall a node.
 * 6. Test it with `adminSourceWith`, a stub of the node, and add it to CHANGELOG.md.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { z } from 'zod';
import type { AdminAnswer, AdminRequest } from '../../../raft/driver/membership-policy.ts';
import { withCallbackTimeout } from '../../callback-timeouts.ts';
import type { AdminSource } from './admin-source.ts';
import { NewMemberBody, NodeName, EmptyBody, TransferBody, explainBody, badRequest } from './admin-bodies.ts';
import { OUTCOME_UNKNOWN, send, type AdminReply } from './admin-replies.ts';
import { ADMIN_TIMEOUT_MS, withKeepAlive } from '../timeouts.ts';
import { admits } from './admin-guard.ts';
import { addBackupRoute } from './backup-routes.ts';
import { addCertificateRoute } from './certificate-route.ts';
import { addDryRunRoute } from './dry-run-route.ts';
import { addHoldRoutes } from './hold-routes.ts';
import { addImportRoutes } from './import-routes.ts';
import { addLimitsRoutes } from './limits-routes.ts';
import { addMessageRoutes } from './message-routes.ts';
import { addPeopleRoutes } from './people-routes.ts';
import { addSettingsRoutes } from './settings-routes.ts';
import { holdRequestsWhileStarting } from './starting-node.ts';
import { addReplayRoutes } from './replay-routes.ts';
import { markSubmitted, refuseOnException } from '../route-exceptions.ts';

/**
 * Adds the routes for operators. Anyone may call `GET /settings`, which a joining node reads, and
 * `GET /limits`. `GET /recording` returns the recent inputs of the Raft core, for `conclave replay`.
 */
export function addAdminRoutes(app: FastifyInstance, source: AdminSource): void {
  const requests = new AdminRequests(source);
  holdRequestsWhileStarting(app, source);

  app.get('/recording', admits('operators'), (_request, reply) =>
    reply.type('application/json').send(source.recording() ?? 'null'),
  );
  app.get('/log', admits('operators'), () => ({ lines: source.recentLog?.() ?? [] }));

  app.post('/members', admits('operators'), (request, reply) =>
    requests.handle(request, reply, NewMemberBody, (member) => ({ kind: 'add-member', member })),
  );
  app.delete<{ Params: { id: string } }>('/members/:id', admits('operators'), (request, reply) =>
    requests.handleWithNodeId(request, reply, EmptyBody, (id) => ({ kind: 'remove-member', id })),
  );
  app.post<{ Params: { id: string } }>('/members/:id/replace', admits('operators'), (request, reply) =>
    requests.handleWithNodeId(request, reply, NewMemberBody, (old, member) => ({
      kind: 'replace-member',
      old,
      member,
    })),
  );
  app.post('/transfer', admits('operators'), (request, reply) =>
    requests.handle(request, reply, TransferBody, ({ to }) => ({ kind: 'transfer', to })),
  );
  app.post('/upgrade', admits('operators'), (request, reply) =>
    requests.handle(request, reply, EmptyBody, () => ({ kind: 'raise-version' })),
  );

  app.get<{ Querystring: { readonly mailTo?: unknown; readonly only?: unknown } }>(
    '/checks',
    admits('operators'),
    async ({ query: { mailTo = '', only } }, reply) => {
      const { senders, floodingBots } = source.usage();
      if (only === 'space') return { senders, floodingBots };

      // `wrong` lists the problems found. A sign-on provider or mail server may take longer to test than the
      // connection's idle timeout.
      const wrong = await withKeepAlive(reply, () => source.checkExternalServices(String(mailTo)));
      const advice = source.signInAdvice?.();
      return { wrong, notes: source.signInProblems?.() ?? [], advice, senders, floodingBots };
    },
  );

  addHoldRoutes(app, source);
  addLimitsRoutes(app, source);
  addSettingsRoutes(app, source);
  addBackupRoute(app, source);
  addCertificateRoute(app, source);
  addReplayRoutes(app, source);
  addPeopleRoutes(app, source.people, source);
  addMessageRoutes(app, source);
  addDryRunRoute(app, source);
  addImportRoutes(app, source.imports, source);

  app.post('/snapshot', admits('operators'), (request, reply) =>
    requests.handle(request, reply, EmptyBody, () => ({ kind: 'take-snapshot' })),
  );
}

/**
 * Handles the requests that administer the cluster (members, leadership, upgrade, snapshot). It validates the
 * body, passes the request to the node, and turns the outcome into an HTTP response.
 */
class AdminRequests {
  readonly #source: AdminSource;

  constructor(source: AdminSource) {
    this.#source = source;
  }

  async handle<Body>(
    request: FastifyRequest,
    reply: FastifyReply,
    schema: z.ZodType<Body>,
    buildRequest: (body: Body) => AdminRequest,
  ): Promise<void> {
    refuseOnException(request);
    const body = schema.safeParse(request.body ?? {});
    if (!body.success) return send(reply, badRequest(body.error));

    this.#source.logRequest(request.operator, `${request.method} ${request.url}`);
    markSubmitted(request);
    const adminRequest = buildRequest(body.data);
    const answer = await withCallbackTimeout<AdminAnswer | null>(ADMIN_TIMEOUT_MS, null, (callback) =>
      this.#source.administer(adminRequest, callback),
    );
    return send(reply, answer === null ? OUTCOME_UNKNOWN : this.#replyTo(answer, adminRequest));
  }

  /** Like `handle`, for a route with a node ID in its path. */
  handleWithNodeId<Body>(
    request: FastifyRequest<{ Params: { id: string } }>,
    reply: FastifyReply,
    schema: z.ZodType<Body>,
    buildRequest: (id: z.output<typeof NodeName>, body: Body) => AdminRequest,
  ): Promise<void> {
    const id = NodeName.safeParse(request.params.id);
    if (id.success) return this.handle(request, reply, schema, (body) => buildRequest(id.data, body));
    const message = `The node in the path ${explainBody(id.error)}.`;
    return Promise.resolve(send(reply, { code: 'bad-request', message }));
  }

  #replyTo(answer: AdminAnswer, { kind }: AdminRequest): AdminReply {
    switch (answer.kind) {
      case 'done':
        return { code: 'done', message: answer.what };
      case 'refused':
        // An upgrade cannot be undone, so it must not look refused while it may still take effect.
        if (kind === 'raise-version' && answer.inDoubt === true)
          return { code: 'unknown', message: answer.why };
        return { code: 'refused', message: answer.why, ...(answer.notYet === true ? { notYet: true } : {}) };
      case 'not-leader':
        return this.#redirectToLeader(answer.leader);
      default:
        return answer satisfies never;
    }
  }

  #redirectToLeader(leader: string | null): AdminReply {
    if (leader === null) {
      const message = 'Nothing was done: there is no leader at the moment. Try again shortly.';
      return { code: 'no-leader', message };
    }

    const http = this.#source.httpAddressOf(leader);
    if (http === null) {
      const message = `Nothing was done: only the leader, ${leader}, can do this, and its HTTP address is unknown here. Send the request to it directly.`;
      return { code: 'no-leader', message };
    }

    return {
      code: 'not-leader',
      message: `Only the leader can do this: ${leader}, at ${http}.`,
      leader,
      http,
    };
  }
}
