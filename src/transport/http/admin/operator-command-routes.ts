/*
 * The routes of operator commands, such as `POST /people/ann/ban`. Each route, with its body schema and
 * reply, is generated from the command's declaration in `OPERATOR_COMMANDS`. Some commands need a secret: a
 * password, an invitation code or a webhook's code. The node generates it and shows it once, and the cluster
 * stores only its hash.
 */

import { randomBytes, randomInt } from 'node:crypto';
import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { conclaveCommand } from '../../../base/shell-command.ts';
import { NEWEST } from '../../../chat/version-table.ts';
import { OPERATOR_COMMANDS, type OperatorCommand } from '../../../chat/operator/index.ts';
import { offeredCommands } from '../../../chat/operator/offered-commands.ts';
import type { DeclaredOperatorCommand, Parameter } from '../../../chat/operator/operator-command.ts';
import { HOOK_CODE } from '../../../chat/state/settings-and-hooks.ts';
import { invitationUrl } from '../../../chat/text/invitation-link.ts';
import { parseUtcTime as timeIn } from '../../../chat/text/search-terms.ts';
import { nameFault } from '../../../chat/text/visible-text.ts';
import type { PeopleViews } from '../../../chat/views/people-views.ts';
import { invitationsKnownTo, isStillValid, revocationsOf } from '../../leavers-invitations.ts';
import { hashPassword } from '../../pipe/passwords/password-hasher.ts';
import { appKeyOf, hookKeyOf, invitationKeyOf } from '../../pipe/secret-hashes.ts';
import { ADDRESS_LIST, ADDRESS_LIST_BODY_BYTES } from './address-list.ts';
import { EmptyBody, badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import type { PeopleSource } from './admin-source.ts';
import { NO_CONSEQUENCES, watchConsequences } from './consequences.ts';
import { done, type CommandResult, type PeopleDone, type PeopleRequests } from './people-requests.ts';
import { send } from './admin-replies.ts';
import { wholeParameter } from '../whole-parameter.ts';

/** Adds a route for each operator command, generated from its declaration in `OPERATOR_COMMANDS`. */
export function addOperatorCommandRoutes(
  app: FastifyInstance,
  requests: PeopleRequests,
  source: PeopleSource,
): void {
  const { newestRules = NEWEST } = source;
  for (const declaration of offeredCommands(Object.values(OPERATOR_COMMANDS), newestRules)) {
    // An export is paged, so its route is handwritten. An empty `usage` marks the other commands with such a
    // route.
    const hasOwnRoute = declaration.kind === 'export' || declaration.usage === '';
    if (!hasOwnRoute) addOperatorCommandRoute(app, requests, declaration, source);
  }
}

function addOperatorCommandRoute(
  app: FastifyInstance,
  requests: PeopleRequests,
  declaration: DeclaredOperatorCommand,
  source: PeopleSource,
): void {
  const { method, path, parameters = {} } = declaration;
  const schema = Object.keys(parameters).length === 0 ? EmptyBody : bodySchema(parameters);
  const takesList = Object.values(parameters).some(({ type }) => type === 'addresses');

  app.route({
    ...admits('operators'),
    ...(takesList && { bodyLimit: ADDRESS_LIST_BODY_BYTES }),
    method,
    url: path,
    handler: (request, reply) => {
      const inPath = PATH_PARAMETERS.safeParse(request.params);
      if (!inPath.success) return send(reply, badRequest(inPath.error));

      const call = new CommandCall(declaration, inPath.data, requests, source);
      return requests.handleCommand<unknown>(
        request,
        reply,
        schema,
        (body) => call.buildCommand(body),
        (result, body) => call.respond(result, body),
      );
    },
  });
}

/** The parameters in a route's path. `name` is an account's. */
const PATH_PARAMETERS = z.looseObject({ name: z.string().optional(), number: wholeParameter(1).optional() });
type PathParameters = z.infer<typeof PATH_PARAMETERS>;

/** One request for an operator command. It builds the command, and the response once that has succeeded. */
class CommandCall {
  readonly #declaration: DeclaredOperatorCommand;
  readonly #path: PathParameters;
  readonly #requests: PeopleRequests;
  readonly #source: PeopleSource;
  /** A new secret. It is used only if the declaration's `secret` names the kind that the command needs. */
  readonly #generatedSecret: string;
  /** Whether a user loses access. The reply then lists what they leave behind. */
  readonly #isDeparture: boolean;
  /** The rooms that a departing user owned before the command. */
  readonly #ownedRooms: ReturnType<PeopleViews['roomsOwnedBy']>;
  /** The invitations with which a user who loses access could have signed up again. */
  readonly #knownInvitations: readonly number[];
  #consequences = NO_CONSEQUENCES;

  constructor(
    declaration: DeclaredOperatorCommand,
    path: PathParameters,
    requests: PeopleRequests,
    source: PeopleSource,
  ) {
    this.#declaration = declaration;
    this.#path = path;
    this.#requests = requests;
    this.#source = source;

    const isForProgram = declaration.secret === 'hook' || declaration.secret === 'app';
    this.#generatedSecret = isForProgram ? longSecret() : oneTimeSecret();

    // The rooms are read now, because a deletion passes them on to other owners.
    this.#isDeparture = declaration.kind === 'ban' || declaration.kind === 'delete';
    this.#ownedRooms = this.#isDeparture ? source.views().roomsOwnedBy(path.name ?? '') : [];

    const { name = '' } = path;
    const becomesGuest = declaration.kind === 'make-guest' && source.views().byName(name)?.isGuest === false;
    this.#knownInvitations =
      this.#isDeparture || becomesGuest ? invitationsKnownTo(name, source.views()) : [];
  }

  async buildCommand(body: unknown): Promise<OperatorCommand> {
    const { kind, secret: secretKind, toFields } = this.#declaration;
    const secretHash = await hashSecret(this.#secretOf(body), secretKind);
    const command = { kind, ...toFields(this.#argumentsOf(body), secretHash) } as OperatorCommand;

    this.#consequences = watchConsequences(command, this.#source.views());
    return command;
  }

  /**
   * Builds the response to a successful command, and emails an invitation to its recipients. `subject` names
   * what the command acted on, such as an account, and `count` is the number of items that it affected.
   */
  async respond({ subject, count }: CommandResult, body: unknown): Promise<PeopleDone> {
    const { secret: secretKind, returnsCount, formatReply } = this.#declaration;
    const secret = this.#secretOf(body);
    const args = this.#argumentsOf(body);
    const details = { subject, count, secret, ...this.#contextOf(subject) };

    // Closing an account does not revoke an operator key of the same name.
    const operatorKey = this.#isDeparture ? this.#source.operatorKeyOf?.(subject) : undefined;
    const keyAdvice = operatorKey === undefined ? '' : revokeKeyAdvice(operatorKey);
    const message = formatReply(details as never, args) + keyAdvice;

    // Only invitations have recipients (in `to`). For other commands no email is sent.
    const { page } = details;
    const { guest }: { readonly guest?: string } = args;
    const emailReport = this.#requests.emailInvitation(
      args,
      page === null ? null : invitationUrl(page, { code: secret, guestRoom: guest }),
      message,
    );

    const invitationNotes = await this.#revokeKnownInvitations();
    const consequences = await this.#consequences(this.#source.views());

    return done([message + emailReport, ...invitationNotes, ...consequences].join('\n'), {
      ...(secretKind !== undefined && { secret }),
      ...(returnsCount === true && { count }),
      ...(invitationNotes.length > 0 && { invitationNotes }),
    });
  }

  /** Revokes the invitations that the rules have spared, and returns a line for each known invitation. */
  async #revokeKnownInvitations(): Promise<readonly string[]> {
    const revocations = revocationsOf(this.#knownInvitations, this.#source.views());
    await Promise.all(revocations.map(({ operator, command }) => this.#requests.submit(operator, command)));

    return this.#knownInvitations.map((number) =>
      isStillValid(number, this.#source.views())
        ? `Could not revoke invitation ${number}, whose code this user has. To try again: ${conclaveCommand('invitations delete', [number])}`
        : `Revoked invitation ${number}, whose code this user has. If others still need one: npx --no conclave invitations create`,
    );
  }

  /** What the replies of some commands say about the cluster, and about the account `subject`. */
  #contextOf(subject: string) {
    const views = this.#source.views();
    return {
      page: this.#source.page?.() ?? null,
      pages: this.#source.pages?.() ?? [],
      webhooks: this.#requests.webhooksOf(subject),
      ownedRooms: views.presentOwnersOf(this.#ownedRooms),
      provider: views.provider?.name,
    };
  }

  /** The operator may choose a webhook's code. Any other secret is generated. */
  #secretOf(body: unknown): string {
    if (this.#declaration.secret !== 'hook') return this.#generatedSecret;
    return Object(body).code || this.#generatedSecret;
  }

  /** The fields of the body and the parameters of the path. Their type differs by command, hence `never`. */
  #argumentsOf(body: unknown): never {
    return { ...Object(body), ...this.#path } as never;
  }
}

const revokeKeyAdvice = (key: string): string =>
  `\nThe operator key ${key} still works. If it is this user's, run on a machine of the cluster: ${conclaveCommand('keys revoke', [key], { everywhere: true })}`;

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
    case 'app':
      return appKeyOf(secret);
    default:
      return '';
  }
}

/** Builds the schema of a request body from an operator command's declared parameters. */
export const bodySchema = (parameters: Readonly<Record<string, Parameter<unknown>>>): z.ZodType =>
  z.strictObject(
    Object.fromEntries(Object.entries(parameters).map(([name, spec]) => [name, parameterSchema(spec)])),
  );

export const NOTE = z
  .string({ error: 'must be a string' })
  .max(200, { error: 'must be at most 200 characters long' });

export const SECRET_TEXT = z
  .string({ error: 'must be a string' })
  .max(1_000, { error: 'must be at most 1,000 characters long' });

/** A webhook's code that the operator has chosen. Of a whole URL, only the part after `/hooks/` is kept. */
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
    case 'room':
      return NOTE.min(1, { error: 'must be the name of a room' }).optional();
    case 'flag':
      return z.boolean({ error: 'must be true or false' }).default(false);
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

/** Generates a webhook's code or an app password, which need not be easy to read. */
const longSecret = (): string => randomBytes(18).toString('base64url');
