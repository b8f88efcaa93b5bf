/*
 * The routes behind `conclave users email-imported`. `GET /password-links` lists the imported people, and
 * `POST` emails some of them. The cluster records who was emailed (`emailed-links.ts`), but only after the
 * mail server has accepted. So a node that dies in between causes a second email, and never a missing one.
 */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { DAY_MS } from '../../../base/units.ts';
import type { PersonSummary } from '../../../chat/views/people-views.ts';
import {
  EMAILED_LINKS,
  readEmailedLinks,
  withEmailedLinks,
  type EmailedLink,
  type EmailedLinks,
} from '../../mail/emailed-links.ts';
import {
  IMPORT_LINK_DAYS,
  MAX_NAMES,
  isImported,
  skipReasonOf,
  type SkipReason,
} from '../../mail/imported-people.ts';
import { refuseOnException } from '../route-exceptions.ts';
import { CATCH_UP_TIMEOUT_MS, withKeepAlive } from '../timeouts.ts';
import { badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import { NODE_BEHIND, send, type AdminReply } from './admin-replies.ts';
import type { AdminSource, PeopleSource } from './admin-source.ts';
import { emailedLinksAuditEntry } from './audit-notes.ts';
import { PageQuery, scanPage } from './pages.ts';
import { done, type PeopleDone, type PeopleRequests } from './people-requests.ts';

export interface ImportedPerson {
  readonly name: string;
  readonly mail: string;
  /** Null if an email is due, or was tried. */
  readonly skipped: SkipReason | null;
  /** Why the mail server has not accepted the email. */
  readonly failure?: string;
}

/** The response of `GET /password-links`. */
export interface ImportedPeople {
  readonly people: readonly ImportedPerson[];
  /** The `after` of the next request; null if this was the last. */
  readonly next: number | null;
  /** The URL with which the links begin; null if browsers cannot reach this node. */
  readonly page: string | null;
  readonly isEmailOn: boolean;
  readonly isSsoOn: boolean;
}

/** The response of `POST /password-links`. After `stopped`, further requests would fail too. */
export interface EmailedPeople extends PeopleDone {
  readonly people: readonly ImportedPerson[];
  readonly stopped?: string;
}

const Body = z.strictObject({
  names: z.array(z.string().max(64)).min(1).max(MAX_NAMES),
  /** Also emails those whose link still works. */
  again: z.boolean().default(false),
});

interface Parts {
  readonly requests: PeopleRequests;
  readonly source: PeopleSource;
  readonly admin: Pick<AdminSource, 'logRequest' | 'isCurrentWithin'>;
}

const refusal = (why: string): AdminReply => ({ code: 'refused', message: `Nothing was sent: ${why}.` });

const RECORD_FULL = refusal(
  `the cluster has no room to record more links. It forgets each after ${IMPORT_LINK_DAYS} days. Until then, people can use "Forgot your password?"`,
);

export function addPasswordLinkRoutes(app: FastifyInstance, parts: Parts): void {
  const { source, admin } = parts;

  app.get('/password-links', admits('operators'), async (request, reply) => {
    const query = PageQuery.safeParse(request.query);
    if (!query.success) return send(reply, badRequest(query.error));
    if (!(await admin.isCurrentWithin(CATCH_UP_TIMEOUT_MS))) return send(reply, NODE_BEHIND);

    return listImported(source, query.data);
  });

  // Requests take turns, so that each sees what the earlier ones have sent.
  let previous: Promise<unknown> = Promise.resolve();

  app.post('/password-links', admits('operators'), async (request, reply) => {
    refuseOnException(request);
    const body = Body.safeParse(request.body ?? {});
    if (!body.success) return send(reply, badRequest(body.error));

    admin.logRequest(request.operator, `${request.method} ${request.url}`);
    const turn = previous.then(() => emailPeople(parts, request, body.data));
    previous = turn.catch(() => undefined);
    return send(reply, await withKeepAlive(reply, () => turn));
  });
}

function listImported(source: PeopleSource, query: z.infer<typeof PageQuery>): ImportedPeople {
  const views = source.views();
  const links = readEmailedLinks(views.sharedSettings, source.wallTimeMs());

  const { found, next } = scanPage(query, views.lastAccountIndex, (account) => {
    const person = views.at(account);
    if (person === null || !isImported(person)) return null;
    return { name: person.name, mail: person.mail, skipped: skipReasonOf(views, person, links) };
  });

  const page = source.page?.() ?? null;
  const isEmailOn = views.mailServer !== null;
  return { people: found, next, page, isEmailOn, isSsoOn: views.provider !== null };
}

async function emailPeople(
  parts: Parts,
  request: FastifyRequest,
  { names, again }: z.infer<typeof Body>,
): Promise<EmailedPeople | AdminReply> {
  const { source, admin } = parts;

  // A node that is behind could use an address that has been replaced, or miss a ban.
  if (!(await admin.isCurrentWithin(CATCH_UP_TIMEOUT_MS))) return NODE_BEHIND;
  if (!hasRoomFor(source, names)) return RECORD_FULL;

  const earlier = again ? new Map() : readEmailedLinks(source.views().sharedSettings, source.wallTimeMs());
  const people: ImportedPerson[] = [];
  const sent = new Map<number, EmailedLink>();
  let stopped: string | undefined;

  // Each person is read just before their email, because the earlier ones may have taken minutes.
  for (const name of names) {
    // The operator has interrupted the command.
    if (request.raw.socket.destroyed) break;

    const person = source.views().byName(name);
    if (person !== null && sent.has(person.account)) continue;

    const skipped = person === null ? 'not-imported' : skipReasonOf(source.views(), person, earlier);
    const facts = { name: person?.name ?? name, mail: person?.mail ?? '', skipped };
    if (person === null || skipped !== null) {
      people.push(facts);
      continue;
    }

    const outcome = await emailPerson(source, person);
    if (outcome.kind === 'unavailable') {
      stopped = outcome.why;
      break;
    }

    if (outcome.kind === 'sent') sent.set(person.account, outcome.link);
    people.push(outcome.kind === 'sent' ? facts : { ...facts, failure: outcome.why });
  }

  const isRecorded = sent.size === 0 || (await recordSent(parts, request, sent));
  if (!isRecorded)
    stopped = 'the cluster has not confirmed its record of the last emails, so they may be repeated';
  return { ...done(`Emails sent: ${sent.size}.`, { count: sent.size }), people, ...(stopped && { stopped }) };
}

const emailPerson = async ({ emailImported }: PeopleSource, person: PersonSummary) =>
  (await emailImported?.(person)) ?? ({ kind: 'unavailable', why: 'this node sends no email' } as const);

/** Whether the record would still fit its setting if all these people were emailed. */
function hasRoomFor(source: PeopleSource, names: readonly string[]): boolean {
  const views = source.views();
  const nowMs = source.wallTimeMs();
  const untilMs = nowMs + IMPORT_LINK_DAYS * DAY_MS;

  const links = new Map<number, EmailedLink>();
  for (const account of names.flatMap((name) => views.byName(name)?.account ?? []))
    links.set(account, { credentialVersion: views.access.credentialVersionOf(account), untilMs });
  return withEmailedLinks(views.sharedSettings, links, nowMs) !== null;
}

/** Returns whether the cluster has confirmed the record. */
async function recordSent(
  { source, requests }: Parts,
  request: FastifyRequest,
  sent: EmailedLinks,
): Promise<boolean> {
  const views = source.views();
  const value = withEmailedLinks(views.sharedSettings, sent, source.wallTimeMs());
  if (value === null) return false;

  const names = [...sent.keys()].flatMap((account) => views.at(account)?.name ?? []);
  const setting = { name: EMAILED_LINKS, value };
  const { operator, command } = emailedLinksAuditEntry(request.operator, names, setting);
  const result = await requests.submit(operator, command, request);
  const hasFailed = 'code' in result;
  return !hasFailed;
}
