/*
 * The operators' routes for accounts, registration, invitations, rooms and webhooks. Reads are answered from
 * this node's view of the state. Each change is an operator command, which goes through the Raft log. Its
 * route, body schema and reply are generated from its declaration in `OPERATOR_COMMANDS`.
 * "The rules" are the versioned code that decides commands. A command is refused until the cluster runs its
 * `sinceVersion` of them.
 */

import { Readable } from 'node:stream';
import { runView } from '../../../base/run-view.ts';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { randomBytes, randomInt } from 'node:crypto';
import type { PeopleViews, WebhookSummary } from '../../../chat/views/people-views.ts';
import type { AdminSource, PeopleSource } from './admin-source.ts';
import { EmptyBody, badRequest } from './admin-bodies.ts';
import { NO_MAJORITY, OUTCOME_UNKNOWN, refusalOf, send, type AdminReply } from './admin-replies.ts';
import { ADMIN_TIMEOUT_MS, withCallbackTimeout, withKeepAlive } from '../timeouts.ts';
import type { TaskDone } from '../../pipe/submissions.ts';
import { admits } from './admin-guard.ts';
import { NEWEST, VERSION_WITH_ADMINISTRATORS } from '../../../chat/newest-version.ts';
import { OPERATOR_COMMANDS, type OperatorCommand } from '../../../chat/operator/index.ts';
import type { Parameter, DeclaredOperatorCommand } from '../../../chat/operator/operator-command.ts';
import { parseUtcTime as timeIn } from '../../../chat/text/search-terms.ts';
import { nameFault } from '../../../chat/text/visible-text.ts';
import { HOOK_CODE } from '../../../chat/state/settings-and-hooks.ts';
import { hookKeyOf, invitationKeyOf } from '../../pipe/secret-hashes.ts';
import { addressesIn } from '../../../chat/state/login-and-mail.ts';
import { ExportPages, exportPage, streamPage, toApiUser, type ExportPage } from './person-export.ts';
import { ADDRESS_LIST, ADDRESS_LIST_BODY_BYTES } from './address-list.ts';
import type { ChatResult } from '../../../chat/state/result.ts';
import { shownAuditEntry } from '../../../chat/views/audit-entries.ts';
import { hashPassword } from '../../pipe/passwords/password-hasher.ts';

export { backupAuditEntry } from './audit-notes.ts';

/** The most accounts or conversations scanned for one page. A search with few matches takes several pages. */
const MAX_SCANNED = 20_000;

/** A path that names an account. */
interface NameInPath {
  readonly Params: { readonly name: string };
}

/** Adds all routes of this file. `/journal` is the audit log. */
export function addPeopleRoutes(
  app: FastifyInstance,
  source: PeopleSource,
  admin: Pick<AdminSource, 'logRequest'>,
): void {
  const requests = new PeopleRequests(source, admin);
  addOperatorCommandRoutes(app, requests, source);

  app.get('/registration', admits('operators'), (_request, reply) =>
    requests.handleRead(reply, ({ registration }) => ({ registration })),
  );
  app.get('/invitations', admits('operators'), (_request, reply) =>
    requests.handleRead(reply, ({ invitations }) => ({
      invitations: invitations.map(({ number, uses, note }) => ({ number, uses, note })),
    })),
  );
  app.get('/webhooks', admits('operators'), (_request, reply) =>
    requests.handleRead(reply, ({ webhooks }) => ({ webhooks })),
  );
  app.get('/journal', admits('operators'), (_request, reply) =>
    requests.handleRead(reply, ({ auditLog: journal }) => ({ journal: journal.map(shownAuditEntry) })),
  );

  app.get('/people', admits('operators'), (request, reply) =>
    requests.handleRead(reply, (views) => {
      const query = ListQuery.safeParse(request.query);
      if (!query.success) {
        send(reply, badRequest(query.error));
        return reply;
      }

      const nameFilter = query.data.name.toLowerCase();
      const { found, next } = scanPage(query.data, views.lastAccountIndex, (at) => views.at(at, nameFilter));
      return { people: found.map(toApiUser), next };
    }),
  );
  app.get('/rooms', admits('operators'), (request, reply) =>
    requests.handleRead(reply, (views) => {
      const query = PageQuery.safeParse(request.query);
      if (!query.success) {
        send(reply, badRequest(query.error));
        return reply;
      }

      const { found, next } = scanPage(query.data, views.lastConversationIndex, (at) => views.roomAt(at));
      return { rooms: found, next };
    }),
  );
  if ((source.newestRules ?? NEWEST) >= VERSION_WITH_ADMINISTRATORS)
    app.get('/login/unlinked', admits('operators'), (_request, reply) =>
      requests.handleRead(reply, (views) => runView(views.unlinkedAccounts())),
    );
  app.get<NameInPath>('/people/:name', admits('operators'), (request, reply) =>
    requests.handleRead(reply, (views) => {
      const person = views.byName(request.params.name);
      if (person !== null) return toApiUser(person);
      send(reply, { code: 'refused', message: `There is no account ${request.params.name}.` });
      return reply;
    }),
  );

  // An export is paged. Its first page is an operator command, which the audit log records. The following
  // pages are plain reads.
  const exportProgress = new ExportPages();
  app.post<NameInPath>('/people/:name/export', admits('operators'), async (request, reply) => {
    const { name } = request.params;
    const { operator } = request;
    const servePage = async (subject: string, after: number): Promise<PeopleDone & ExportPage> => {
      const page = await buildExportPage(subject, after);
      exportProgress.recordPage(operator, name, page.next);
      return page;
    };

    const body = ExportBody.safeParse(request.body ?? {});
    if (body.success && exportProgress.isNextPage(operator, name, body.data.after))
      return requests.handleRead(reply, () => servePage(name, body.data.after));

    return requests.handleCommand(
      request,
      reply,
      ExportBody,
      () => ({ kind: 'export', name }),
      async ({ subject }, { after }) => {
        const page = await servePage(subject, after);
        void reply.type('application/json; charset=utf-8');
        return Readable.from(streamPage(page));
      },
    );
  });

  async function buildExportPage(name: string, after: number): Promise<PeopleDone & ExportPage> {
    const person = source.views()?.byName(name) ?? null;
    const conversations = source.conversations();
    const page =
      person === null || conversations === null
        ? { records: [], next: null }
        : await runView(exportPage(person, conversations, requests.webhooksOf(person.name), after));
    return { ...done(`All data stored about ${name}.`), ...page };
  }
}

/** Collects one page of the items with indexes up to `last`. `next` is null on the last page. */
function scanPage<Item>(
  { after, max }: z.infer<typeof PageQuery>,
  last: number,
  itemAt: (index: number) => Item | null,
): { readonly found: readonly Item[]; readonly next: number | null } {
  const found: Item[] = [];
  let index = after;
  const end = Math.min(last, after + MAX_SCANNED);
  while (index < end && found.length < max) {
    index += 1;
    const item = itemAt(index);
    if (item !== null) found.push(item);
  }
  return { found, next: index < last ? index : null };
}

/** Adds a route for each operator command, generated from its declaration in `OPERATOR_COMMANDS`. */
function addOperatorCommandRoutes(
  app: FastifyInstance,
  requests: PeopleRequests,
  source: PeopleSource,
): void {
  const { newestRules = NEWEST } = source;
  for (const declaration of Object.values(OPERATOR_COMMANDS) as readonly DeclaredOperatorCommand[])
    // An export is paged, and has its own route, as does a command with an empty `usage`. A command that
    // is newer than this release's rules gets none.
    if (declaration.kind !== 'export' && declaration.usage !== '' && declaration.sinceVersion <= newestRules)
      addOperatorCommandRoute(app, requests, declaration, source);
}

/**
 * Adds the route of one operator command. The route generates a secret if the command needs one, submits the
 * command, and responds with its message.
 */
function addOperatorCommandRoute(
  app: FastifyInstance,
  requests: PeopleRequests,
  {
    kind,
    method,
    path,
    parameters = {},
    secret: secretKind,
    returnsCount,
    toFields,
    formatReply,
  }: DeclaredOperatorCommand,
  source: PeopleSource,
): void {
  const schema = Object.keys(parameters).length === 0 ? EmptyBody : bodySchema(parameters);
  const takesList = Object.values(parameters).some(({ type }) => type === 'addresses');
  app.route({
    ...admits('operators'),
    ...(takesList && { bodyLimit: ADDRESS_LIST_BODY_BYTES }),
    method,
    url: path,
    handler: (request, reply) => {
      const generated = secretKind === 'hook' ? hookCode() : oneTimeSecret();
      const secretOf = (body: unknown): string => (secretKind === 'hook' && Object(body).code) || generated;
      // The command's arguments are the fields of the body and the parameters of the path. Their type differs
      // by command, hence `never`.
      const argumentsOf = (body: unknown): never => ({ ...Object(body), ...Object(request.params) }) as never;
      const isDeparture = kind === 'ban' || kind === 'delete';
      // Read first, because a deletion passes the rooms on.
      const { name = '' } = request.params as Partial<NameInPath['Params']>;
      const addresses = isDeparture ? (source.views()?.roomsOwnedBy(name) ?? []) : [];
      return requests.handleCommand<unknown>(
        request,
        reply,
        schema,
        async (body) =>
          ({
            kind,
            ...toFields(argumentsOf(body), await hashSecret(secretOf(body), secretKind)),
          }) as OperatorCommand,
        ({ subject, count }, body) => {
          const secret = secretOf(body);
          const webhooks = requests.webhooksOf(subject);
          const page = source.page?.() ?? null;
          const pages = source.pages?.() ?? [];
          const views = source.views();
          const ownedRooms = views?.presentOwnersOf(addresses) ?? { count: 0, first: [] };
          const outcomeDetails = {
            subject,
            count,
            secret,
            page,
            pages,
            webhooks,
            ownedRooms,
            provider: views?.provider?.name,
            rules: views?.rules ?? 0,
          };
          const operatorKey = isDeparture ? source.operatorKeyOf?.(subject) : undefined;
          const message =
            formatReply(outcomeDetails as never, argumentsOf(body)) +
            (operatorKey === undefined ? '' : revokeKeyAdvice(operatorKey));
          // Only invitations have recipients (in `to`). For other commands no email is sent.
          const emailText =
            page === null ? message : invitationTo(`${page}/#invitation=${secret}`, argumentsOf(body));
          const emailReport = requests.emailInvitation(argumentsOf(body), emailText);
          return done(message + emailReport, {
            ...(secretKind !== undefined && { secret }),
            ...(returnsCount === true && { count }),
          });
        },
      );
    },
  });
}

const revokeKeyAdvice = (key: string): string =>
  `\nThe operator key ${key} still works. If it is this user's, run on a machine of the cluster: npx --no conclave keys revoke ${key}`;

/**
 * Returns the hash of a password, invitation code or webhook code, which is all that the cluster stores.
 * Returns an empty string for a command without a secret.
 */
async function hashSecret(secret: string, kind: DeclaredOperatorCommand['secret']): Promise<string> {
  switch (kind) {
    case 'password':
      return hashPassword(secret);
    case 'code':
      return invitationKeyOf(secret);
    case 'hook':
      return hookKeyOf(secret);
    default:
      return '';
  }
}

/** Builds the schema of a request body from an operator command's declared parameters. */
const bodySchema = (parameters: Readonly<Record<string, Parameter<unknown>>>): z.ZodType =>
  z.strictObject(
    Object.fromEntries(Object.entries(parameters).map(([name, spec]) => [name, parameterSchema(spec)])),
  );

const NOTE = z
  .string({ error: 'must be a string' })
  .max(200, { error: 'must be at most 200 characters long' });

const SECRET_TEXT = z
  .string({ error: 'must be a string' })
  .max(1_000, { error: 'must be at most 1,000 characters long' });

const CODE_OR_URL = SECRET_TEXT.transform((text) => text.trim().split('/hooks/').at(-1) ?? '').refine(
  (code) => HOOK_CODE.test(code),
  { error: 'must be 16 to 128 of A-Z a-z 0-9 _ -, or a URL that ends with /hooks/ and such a code' },
);

function parameterSchema({ type, max = 0, defaultValue, words = [] }: Parameter<unknown>): z.ZodType {
  switch (type) {
    case 'new-name':
      return z.string({ error: 'must be the name of an account' }).superRefine((name, context) => {
        const fault = nameFault(name);
        if (fault !== null) context.addIssue({ code: 'custom', message: fault });
      });
    case 'note':
      return typeof defaultValue === 'string' ? NOTE.default(defaultValue) : NOTE;
    case 'addresses':
      return ADDRESS_LIST.default('');
    case 'secret':
      return SECRET_TEXT.default('');
    case 'hook-code':
      return CODE_OR_URL.default('');
    case 'number': {
      const error = `must be a whole number from 1 to ${max}`;
      return z.number({ error }).int(error).min(1, error).max(max, error).default(Number(defaultValue));
    }
    case 'time': {
      const error = 'must be a date or time, such as 2026-12-21 or 2026-12-21T18:00Z';
      return z
        .string({ error })
        .refine((text) => timeIn(text) !== null, { error })
        .transform((text) => Math.max(0, timeIn(text) ?? 0))
        .default(Number(defaultValue));
    }
    case 'word': {
      const allowed = words.length === 2 ? words.join(' or ') : `one of ${words.join(', ')}`;
      const choice = z.enum(words as readonly string[], { error: `must be ${allowed}` });
      return defaultValue === undefined ? choice : choice.default(defaultValue as string);
    }
    default:
      return type satisfies never;
  }
}

/** A success response, with a message for people and details for programs. */
interface PeopleDone {
  readonly code: 'done';
  readonly message: string;
  /** A new password or code, which is shown only once. */
  readonly secret?: string;
  readonly count?: number;
}

const done = (message: string, more: Omit<PeopleDone, 'code' | 'message'> = {}): PeopleDone => ({
  code: 'done',
  message,
  ...more,
});

/** The result of a successful operator command. `ordered` is its stored kind. */
type CommandResult = Extract<ChatResult, { readonly kind: 'ordered' }>;

const RULES_TOO_OLD: AdminReply = {
  code: 'refused',
  message:
    'The cluster cannot do this yet. If it has just started, try again in a moment. After an update, run npx --no conclave upgrade once all nodes run this version.',
};

/** Validates operators' requests about users, and submits them as operator commands. */
export class PeopleRequests {
  readonly #source: PeopleSource;
  readonly #admin: Pick<AdminSource, 'logRequest'>;

  constructor(source: PeopleSource, admin: Pick<AdminSource, 'logRequest'>) {
    this.#source = source;
    this.#admin = admin;
  }

  /** Responds with the result of `read`, which may also send its own response, such as a refusal. */
  handleRead(reply: FastifyReply, read: (views: PeopleViews) => unknown): unknown {
    const views = this.#views(reply);
    return views === null ? reply : read(views);
  }

  /**
   * Validates the body, submits the operator command that `buildCommand` returns, and responds with the
   * result of `respondWith` or with a refusal.
   */
  async handleCommand<Body>(
    request: FastifyRequest,
    reply: FastifyReply,
    schema: z.ZodType<Body>,
    buildCommand: (body: Body) => OperatorCommand | Promise<OperatorCommand>,
    respondWith: (result: CommandResult, body: Body) => PeopleDone | Promise<PeopleDone | Readable>,
  ): Promise<FastifyReply> {
    const views = this.#views(reply);
    if (views === null) return reply;

    const body = schema.safeParse(request.body ?? {});
    if (!body.success) {
      send(reply, badRequest(body.error));
      return reply;
    }

    const { operator } = request;
    this.#admin.logRequest(operator, `${request.method} ${request.url}`);
    const command = await buildCommand(body.data);

    const { validate: validateCommand, sinceVersion }: DeclaredOperatorCommand =
      OPERATOR_COMMANDS[command.kind];
    if (sinceVersion > views.rules) {
      send(reply, RULES_TOO_OLD);
      return reply;
    }

    const problem = validateCommand?.(command as never, views) ?? null;
    const result: CommandResult | AdminReply =
      problem === null
        ? await withKeepAlive(reply, () => this.submit(operator, command))
        : { code: 'refused', message: `Nothing was done: ${problem}.` };

    // A result with a `code` is an error reply.
    if ('code' in result) send(reply, result);
    else void reply.code(200).send(await respondWith(result, body.data));
    return reply;
  }

  /**
   * Returns the webhooks that an account created. Its user knows their secret codes, which matters when the
   * account is closed.
   */
  webhooksOf(name: string): readonly WebhookSummary[] {
    return this.#source.views()?.webhooksBy(name) ?? [];
  }

  /** Emails an invitation to the addresses in `to`. @returns text to append to the operator's message. */
  emailInvitation({ to = '' }: { readonly to?: string }, invitation: string): string {
    const addresses = addressesIn(to);
    if (addresses.length === 0) return '';

    const outcomes = addresses.map(
      (address) => this.#source.mail?.(address, 'An invitation to the chat', invitation) ?? 'off',
    );
    if (outcomes.includes('off'))
      return '\nIt was not emailed, because no mail server is configured. Set one with npx --no conclave email setup.';

    const queued = addresses.filter((_, i) => outcomes[i] === 'sent').join(', ');
    const dropped = addresses.filter((_, i) => outcomes[i] !== 'sent').join(', ');
    return (
      (queued && `\nIt is on its way to ${queued}. If it does not arrive, send it yourself.`) +
      (dropped &&
        `\nIt was not emailed to ${dropped}, because too many emails are waiting. Send it yourself.`)
    );
  }

  /** Submits an operator command, and returns its result or an error reply. */
  async submit(operator: string, command: OperatorCommand): Promise<CommandResult | AdminReply> {
    const { timeoutMs = ADMIN_TIMEOUT_MS }: DeclaredOperatorCommand = OPERATOR_COMMANDS[command.kind];
    const [outcome, result] = await withCallbackTimeout<Parameters<TaskDone>>(
      timeoutMs,
      ['in-doubt'],
      (callback) => this.#source.operate(operator, command, (...answer) => callback(answer)),
    );

    if (outcome === 'refused') return NO_MAJORITY;
    if (outcome === 'in-doubt' || result === undefined) return OUTCOME_UNKNOWN;
    return result.kind === 'ordered' ? result : refusalOf(result);
  }

  /** Returns the views. Before version 3 of the rules, it sends a refusal and returns null. */
  #views(reply: FastifyReply): PeopleViews | null {
    const views = this.#source.views();
    if (views === null) send(reply, RULES_TOO_OLD);
    return views;
  }
}

const invitationTo = (address: string, { days }: { readonly days: number }): string =>
  `You are invited to the chat. To create your account, open this within ${days === 1 ? 'a day' : `${days} days`}:\n\n${address}`;

/** Selects a page of a user's export. `after` is the last message of the previous page. */
const ExportBody = z.strictObject({
  after: z.number({ error: 'must be the number of a message' }).int().min(0).default(0),
});

/** Selects a page of accounts or rooms with a creation index above `after`. */
const PageQuery = z.strictObject({
  after: z.coerce.number().int().min(0).default(0),
  max: z.coerce.number().int().min(1).max(1_000).default(100),
});
/** Selects a page of accounts whose names contain `name`. */
const ListQuery = PageQuery.extend({ name: z.string().max(64).default('') });

/**
 * The alphabet of one-time secrets. It omits characters that are easily confused when read aloud or written
 * down.
 */
const SECRET_ALPHABET = 'abcdefghjkmnpqrstuvwxyz23456789';
const GROUPS = 3;
const GROUP_LETTERS = 4;

/**
 * Generates a password or code with 59 random bits, such as `k7mq-2vxt-9rhd`. It never contains `|`, which
 * separates fields in commands.
 */
export const oneTimeSecret = (): string =>
  Array.from({ length: GROUPS }, () =>
    Array.from({ length: GROUP_LETTERS }, () => SECRET_ALPHABET[randomInt(SECRET_ALPHABET.length)]).join(''),
  ).join('-');

/** Generates a webhook's code, which need not be easy to read. */
const hookCode = (): string => randomBytes(18).toString('base64url');
