/*
 * The operators' routes for accounts, registration, invitations, rooms and webhooks. This file has the reads,
 * which are answered from this node's view of the state, and the export of a user's data. The routes that
 * change something are generated in `operator-command-routes.ts`.
 */

import type { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { runView } from '../../../base/run-view.ts';
import { chosenOnly } from '../../../chat/state/login-and-mail.ts';
import { emailStatusOf } from '../../../chat/rules/team-invitations.ts';
import { isBookkeeping, shownAuditEntry } from '../../../chat/views/audit-entries.ts';
import type { PeopleViews, UnlinkedAccounts } from '../../../chat/views/people-views.ts';
import type { WaysIn } from '../../../config/ways-in.ts';
import { badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import { send } from './admin-replies.ts';
import type { AdminSource, PeopleSource } from './admin-source.ts';
import { addOperatorCommandRoutes } from './operator-command-routes.ts';
import { describeMissingFactors } from './login-notes.ts';
import { PeopleRequests, done, type PeopleDone } from './people-requests.ts';
import { bodyOf } from './json-stream.ts';
import {
  ExportPages,
  exportPage,
  streamPage,
  toApiUser,
  toDetailedUser,
  type ExportPage,
} from './person-export.ts';
import { addSetUpRoute } from './set-up-route.ts';
import { addSsoOnlyRoute } from './sso-only-route.ts';
import { addSsoSecretRoute } from './sso-secret-route.ts';
import { addTeamInvitationRoute } from './team-invitation-route.ts';
import { PageQuery, scanPage } from './pages.ts';
import { addPasswordLinkRoutes } from './password-link-routes.ts';

/** A path that names an account. */
interface NameInPath {
  readonly Params: { readonly name: string };
}

/** Adds the routes of this file, and those of the operator commands. */
export function addPeopleRoutes(
  app: FastifyInstance,
  source: PeopleSource,
  admin: Pick<AdminSource, 'logRequest' | 'isCurrentWithin'>,
): void {
  const requests = new PeopleRequests(source, admin);
  addOperatorCommandRoutes(app, requests, source);
  addTeamInvitationRoute(app, requests, source);
  addSsoSecretRoute(app, requests);
  addSsoOnlyRoute(app, requests, source, admin);
  addPasswordLinkRoutes(app, { requests, source, admin });
  addSetUpRoute(app, source);
  addShortReads(app, source);
  addListRoutes(app, source);
  addAccountReads(app, source);
  addExportRoute(app, requests, source);
}

/** Who can get a login. */
const waysIn = async ({ registration, access, guests, provider }: PeopleViews): Promise<WaysIn> => ({
  registration,
  withoutPassword: await runView(access.withoutPassword()),
  ...(guests.count > 0 && {
    guests: {
      providerAdmits: provider === null || provider.only === '' ? undefined : chosenOnly(provider),
      needProvider: access.isSsoRequiredOfAll,
      welcomeRooms: guests.welcomeRooms,
    },
  }),
});

export interface UnlinkedReport extends UnlinkedAccounts {
  /** Set under `sso require all`, which refuses the passwords of these accounts too. */
  readonly mustLink?: true;
}

const unlinkedReport = async (views: PeopleViews): Promise<UnlinkedReport> => ({
  ...(await runView(views.unlinkedAccounts())),
  ...(views.access.isSsoRequiredOfAll && { mustLink: true }),
});

/** Adds the reads that fit one response. `/journal` is the audit log. */
function addShortReads(app: FastifyInstance, source: PeopleSource): void {
  app.get('/registration', admits('operators'), () => waysIn(source.views()));
  app.get('/invitations', admits('operators'), () => {
    const { invitations, guests } = source.views();
    return {
      invitations: invitations.map((it) => ({
        number: it.number,
        uses: it.uses,
        note: it.note,
        email: emailStatusOf(it),
        guestRoom: guests.roomOf(it),
      })),
    };
  });
  app.get('/webhooks', admits('operators'), () => ({ webhooks: source.views().webhooks }));
  app.get('/journal', admits('operators'), () => {
    const entries = source.views().auditLog.filter((it) => !isBookkeeping(it));
    return { journal: entries.map(shownAuditEntry) };
  });
}

/** Adds the paged lists of accounts and rooms. */
function addListRoutes(app: FastifyInstance, source: PeopleSource): void {
  app.get('/people', admits('operators'), (request, reply) => {
    const query = ListQuery.safeParse(request.query);
    if (!query.success) return send(reply, badRequest(query.error));

    const views = source.views();
    const nameFilter = query.data.name.toLowerCase();
    const { found, next } = scanPage(query.data, views.lastAccountIndex, (at) => views.at(at, nameFilter));
    return { people: found.map(toApiUser), next };
  });

  app.get('/rooms', admits('operators'), (request, reply) => {
    const query = RoomQuery.safeParse(request.query);
    if (!query.success) return send(reply, badRequest(query.error));

    const views = source.views();
    const { found, next } = scanPage(query.data, views.lastConversationIndex, (at) =>
      query.data.abandoned === 'true' ? views.abandonedRoomAt(at) : views.roomAt(at),
    );
    return { rooms: found, next };
  });
}

/** Adds the reads of the accounts that lack a factor or a valid single sign-on, and of one account. */
function addAccountReads(app: FastifyInstance, source: PeopleSource): void {
  app.get('/login/unlinked', admits('operators'), () => unlinkedReport(source.views()));
  app.get('/login/missing-factors', admits('operators'), async () => ({
    problems: await describeMissingFactors(source.views()),
  }));
  app.get('/login/expired', admits('operators'), () =>
    runView(source.views().access.expiredAccounts(source.wallTimeMs())),
  );

  app.get<NameInPath>('/people/:name', admits('operators'), (request, reply) => {
    const views = source.views();
    const person = views.byName(request.params.name);
    if (person !== null) return toDetailedUser(person, views.access);
    return send(reply, { code: 'refused', message: `There is no account ${request.params.name}.` });
  });
}

/**
 * Adds the paged export of a user's data. Its first page is an operator command, which the audit log records.
 * The following pages are plain reads.
 */
function addExportRoute(app: FastifyInstance, requests: PeopleRequests, source: PeopleSource): void {
  const exportProgress = new ExportPages();

  async function buildExportPage(name: string, after: number): Promise<PeopleDone & ExportPage> {
    const person = source.views().byName(name);
    const conversations = source.conversations();
    const page =
      person === null
        ? { records: [], next: null }
        : await runView(exportPage(person, conversations, requests.webhooksOf(person.name), after));
    return { ...done(`The account and messages of ${name}.`), ...page };
  }

  app.post<NameInPath>('/people/:name/export', admits('operators'), async (request, reply) => {
    const { name } = request.params;
    const { operator } = request;
    const servePage = async (subject: string, after: number): Promise<Readable> => {
      const page = await buildExportPage(subject, after);
      exportProgress.recordPage(operator, name, page.next);
      void reply.type('application/json; charset=utf-8');
      return bodyOf(streamPage(page));
    };

    // The page after the one that this operator read last needs no new entry in the audit log.
    const body = ExportBody.safeParse(request.body ?? {});
    if (body.success && exportProgress.isNextPage(operator, name, body.data.after))
      return servePage(name, body.data.after);

    // Any other page begins an export anew. `handleCommand` also refuses an invalid body.
    return requests.handleCommand(
      request,
      reply,
      ExportBody,
      () => ({ kind: 'export', name }),
      ({ subject }, { after }) => servePage(subject, after),
    );
  });
}

/** Selects a page of a user's export. `after` is the last message of the previous page. */
const ExportBody = z.strictObject({
  after: z.number({ error: 'must be the number of a message' }).int().min(0).default(0),
});

/** Selects a page of the rooms that have members, or of the abandoned ones. */
const RoomQuery = PageQuery.extend({ abandoned: z.enum(['true', 'false']).default('false') });
/** Selects a page of accounts whose names contain `name`. */
const ListQuery = PageQuery.extend({ name: z.string().max(64).default('') });
