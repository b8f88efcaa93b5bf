/*
 * How commands are declared, and the helpers that their rules use. One declaration defines a command's
 * encoding in the log, its rule, its protocol line (the text that a client sends) and its help. A "rule" is
 * the function that decides a command: it returns a result and a list of changes. Rules have numbered
 * versions, and a released one never changes, because every replica must decide an old log in the same way.
 * See `commands/rooms/topic.ts` for an example.
 */

import { constant, type Codec } from '../schema/field.ts';
import { codecOf, type Codecs, type ValuesOf } from '../schema/group.ts';
import { fieldsIn, lineReader, type LineReader } from '../schema/line.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account, Client, Connection, ConnectionRef } from '../state/records.ts';
import { NO_MESSAGE, type AccountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import { refused, type ChatResult, type Done, type Refusal } from '../state/result.ts';
import { currentClient, loginOfClient } from '../state/presence.ts';
import type { SlashCommands } from './slash-command.ts';

/** The kinds of sender of a command, each with the value that the command's rule receives. */
interface Senders {
  /** An account that is logged in. Other callers get `not-logged-in`. */
  readonly account: Readonly<Account>;
  /** Any connection, logged in or not. */
  readonly anyone: CommandSource;
  /** A connection that opens or closes. Such a command is idempotent, so it is not numbered. */
  readonly connection: CommandSource;
  /** A node, for itself or for an operator. It names no connection. */
  readonly node: ConnectionRef;
}

type SenderKind = keyof Senders;

/**
 * Computes a command's result and changes. It only reads the state, and returns the same decision on every
 * replica.
 */
export type Rule<Sender extends SenderKind, Body, Action extends string = string> = (
  state: ChatState,
  caller: Senders[Sender],
  body: Body,
  source: CommandSource,
) => Decision<Action>;

/** The part of a command's declaration that the log and the rules use. */
interface RuleSpec<Sender extends SenderKind, Fields extends Codecs, Action extends string> {
  /** The command's code in the log. Never reused. */
  readonly code: number;
  /** The fields in the log, in their order there. */
  readonly fields: Fields;
  /** Who may submit the command. */
  readonly sender: Sender;
  /**
   * The first version of the rules that uses `decide`. The command itself is older if it has `olderRules`.
   */
  readonly sinceVersion: number;
  readonly decide: Rule<Sender, ValuesOf<Fields>, Action>;
  /** The rules that `decide` has replaced, keyed by the first version that used each. */
  readonly olderRules?: Readonly<Record<number, Rule<Sender, ValuesOf<Fields>>>>;
  /**
   * Set if the command adds a line (a message or event) to a conversation. It is then refused while the
   * history has no space for one.
   */
  readonly needsSpaceFor?: 'line';
  /** The options or fields that later versions of the rules added to the command. */
  readonly extensions?: CommandExtension<ValuesOf<Fields>> | readonly CommandExtension<ValuesOf<Fields>>[];
}

/** Options or fields that were added to an existing command. */
export interface CommandExtension<Body> {
  /** The version of the rules that introduced them. Before it, a command with them is unreadable. */
  readonly sinceVersion: number;
  /** Whether a command uses them, in the log or as it was typed. */
  readonly isUsedBy: (body: Body) => boolean;
  /**
   * What a node does with such a command before that version, so that it behaves like an older node. A text
   * is the error with which it refuses. A function returns either such a text, or the command without the
   * additions.
   */
  readonly ifUnsupported: string | ((typed: Body) => Body | string);
  /** A row of `help` that describes the addition. */
  readonly helpRow?: { readonly line: string; readonly help: string };
}

/**
 * A command's text in `help`. `coveredBy` is the syntax of another command whose help covers this one too.
 * Null hides a command that only clients use.
 */
export type Help = string | { readonly coveredBy: string } | null;

/** The part of a command's declaration that describes its protocol line, help and replies. */
interface ProtocolSpec<Typed, Action extends string> {
  /**
   * The template of the protocol line, such as `invite|#room|name`. It begins with the command word, which is
   * a digit for the oldest commands. `schema/line.ts` defines the placeholders: `17` is a message ID, for
   * example, and `with` is a room or a user.
   */
  readonly syntax: string;
  /**
   * A custom parser, for a line that the placeholders cannot describe, or from which a node still has to
   * compute the fields.
   */
  readonly parse?: LineReader<Typed>;
  readonly help: Help;
  /**
   * Its slash command in `conclave chat`. Null for new commands, because that set is frozen, and for those
   * that the client sends itself.
   */
  readonly slashCommand: SlashCommands;
  /** The reply templates, by action. They may contain `{subject}`, `{name}` and `{id}`. */
  readonly replies?: Readonly<Record<Action, string>>;
  /**
   * Set to `account` if the command concerns the account or the connection. By default, a command concerns
   * conversations, and a connection without `hello` receives the lines of its rooms from then on.
   */
  readonly scope?: 'account';
  /**
   * The command waits until all earlier commands of its connection are answered, either always or only if the
   * connection may be logged in.
   */
  readonly runsAlone?: 'always' | 'if-logged-in';
  /**
   * If set, the command creates state for the connection (a login, or mailbox messages in flight), so the
   * node must report the connection's end to the cluster. With `login`, the command also ends an earlier
   * login.
   */
  readonly bindsConnectionTo?: 'login' | 'mail';
  /** `false`: clients do not number the command, because it is idempotent. */
  readonly numbered?: false;
}

/** The body of a command in the log. */
type BodyOf<Kind extends string, Fields extends Codecs> = { readonly kind: Kind } & ValuesOf<Fields>;

/** A command as the log and the rules see it, without a protocol line. */
export interface Command<Body = unknown> {
  readonly kind: string;
  readonly code: number;
  readonly codec: Codec<Body>;
  readonly sender: SenderKind;
  readonly needsSpaceFor: 'line' | null;
  /** The first version of the rules that supports it. */
  readonly sinceVersion: number;
  /** Its rules, keyed by the first version that used each. */
  readonly rules: ReadonlyMap<number, Rule<SenderKind, Body>>;
  readonly extensions: readonly CommandExtension<Body>[];
}

/** A command that clients can send as a protocol line. `Request` is the parsed line. */
export interface ProtocolCommand<Body = unknown, Request = unknown> extends Command<Body> {
  /** The command's `ProtocolSpec`, with defaults filled in. */
  readonly protocol: {
    readonly syntax: string;
    /** Parses the line into the request, without its kind. */
    readonly parse: LineReader<Request>;
    readonly help: Help;
    readonly slashCommand: SlashCommands;
    readonly replies: Readonly<Record<string, string>>;
    readonly scope: 'account' | 'conversations';
    readonly runsAlone: 'always' | 'if-logged-in' | 'never';
    readonly bindsConnectionTo: 'login' | 'mail' | 'nothing';
    readonly isNumbered: boolean;
    /**
     * The field for the text that ends the line. In that text, clients that are devices use backslash escapes
     * for characters that a line cannot hold.
     */
    readonly textField: string | null;
  };
}

/** Declares a command that only nodes submit, or that a node derives from another command's line. */
export function defineInternalCommand<
  const Kind extends string,
  Sender extends SenderKind,
  Fields extends Codecs,
>(
  kind: Kind,
  {
    code,
    fields,
    sender,
    sinceVersion,
    decide,
    olderRules = {},
    needsSpaceFor,
    extensions = [],
  }: RuleSpec<Sender, Fields, never>,
): Command<BodyOf<Kind, Fields>> {
  const rules = new Map<number, unknown>(
    Object.entries(olderRules).map(([version, rule]) => [Number(version), rule]),
  );
  rules.set(sinceVersion, decide);

  return {
    kind,
    code,
    codec: codecOf(kind, { kind: constant(kind), ...fields }) as Codec<BodyOf<Kind, Fields>>,
    sender,
    needsSpaceFor: needsSpaceFor ?? null,
    sinceVersion: Math.min(...rules.keys()),
    rules: rules as ReadonlyMap<number, Rule<SenderKind, BodyOf<Kind, Fields>>>,
    extensions: [extensions].flat() as unknown as readonly CommandExtension<BodyOf<Kind, Fields>>[],
  };
}

/** Declares a command that clients can send as a protocol line. */
export function defineCommand<
  const Kind extends string,
  Sender extends SenderKind,
  Fields extends Codecs,
  Action extends string = never,
  Typed extends object = ValuesOf<Fields>,
>(
  kind: Kind,
  declared: RuleSpec<Sender, Fields, NoInfer<Action>> & ProtocolSpec<Typed, Action>,
): ProtocolCommand<BodyOf<Kind, Fields>, { readonly kind: Kind } & Typed> {
  const { syntax, parse, help, slashCommand, scope, runsAlone, bindsConnectionTo, numbered } = declared;
  const replies: Readonly<Record<string, string>> = declared.replies ?? {};

  return {
    ...defineInternalCommand(kind, declared as unknown as RuleSpec<Sender, Fields, never>),
    protocol: {
      syntax,
      parse: (parse ?? defaultParser(kind, syntax, declared.fields)) as LineReader<
        { readonly kind: Kind } & Typed
      >,
      help,
      slashCommand,
      replies,
      scope: scope ?? 'conversations',
      runsAlone: runsAlone ?? 'never',
      bindsConnectionTo: bindsConnectionTo ?? 'nothing',
      isNumbered: numbered ?? true,
      textField: syntax.endsWith('|text') ? (Object.keys(declared.fields).at(-1) ?? null) : null,
    },
  };
}

/** The default parser, for a line with one part per field of the command. */
function defaultParser(kind: string, line: string, fields: Codecs): LineReader<object> {
  const missing = Object.keys(fields).filter((field) => !fieldsIn(line).includes(field));
  if (missing.length > 0)
    throw new Error(`The line ${line} of the command ${kind} has no part for ${missing.join(', ')}.`);
  return lineReader(line);
}

/**
 * The outcome of a command: its result, and its changes in the order in which they are applied. `Action`
 * lists the possible actions of a `done` result.
 */
export interface Decision<Action extends string = string> {
  readonly result: ResultOf<Action>;
  readonly changes: readonly Change[];
}

type ResultOf<Action extends string> = Exclude<ChatResult, Done> | Done<Action>;

/**
 * A client's number for a command, which makes the command take effect exactly once (part 2 of
 * docs/reference/protocol.md).
 */
export interface ClientRequest {
  readonly number: number;
  /**
   * HMAC-SHA256 of the command's line under the clientId, as 32 hex digits. It detects a number that is
   * reused for another command.
   */
  readonly fingerprint: string;
}

/** The connection, client and login that a command comes from. */
export interface CommandSource {
  /** The node and number of the connection. The number is 0 for a node's own command. */
  readonly at: ConnectionRef;
  /** Undefined until the connection has logged in, collected mail or sent `hello`. */
  readonly connection: Readonly<Connection> | undefined;
  /**
   * The client that has identified itself on the connection with `hello`, unless it has since moved or been
   * evicted.
   */
  readonly client: Readonly<Client> | undefined;
  /** The account that the connection, or its client, is logged in as. */
  readonly login: AccountIndex | null;
  /** The client's number for this command; null if the command is not numbered. */
  readonly request: ClientRequest | null;
}

/** Whether a lookup that returns either a value or a refusal has returned the refusal. */
export const isRefusal = (found: object): found is Decision<never> => 'result' in found;

const NO_CHANGES: readonly Change[] = [];

/** The result of a command that changes nothing. */
export const changeNothing = <Action extends string = never>(result: ResultOf<Action>): Decision<Action> => ({
  result,
  changes: NO_CHANGES,
});

/**
 * Refuses the command for one of the reasons in `text/refusals.ts`. `subject` and `limit` fill the reason's
 * text.
 */
export const refuse = (reason: Refusal, subject: string, limit = 0): Decision<never> =>
  changeNothing(refused(reason, subject, limit));

/**
 * Builds a successful decision. The first argument selects the command's reply template, which may use
 * `subject`, `name` and `id`.
 */
export const done = <const Action extends string>(
  action: Action,
  {
    subject,
    name = '',
    id = NO_MESSAGE,
    wallTimeMs = 0,
  }: Omit<Partial<Done>, 'kind' | 'action'> & { subject: string },
  changes: readonly Change[],
): Decision<Action> => ({
  result: { kind: 'done', action, subject, name, id, wallTimeMs },
  changes,
});

/**
 * Passes on a decision whose reply text another command declares, as `comment` does with that of `reply`.
 * Only the type changes, so that this command need not declare the text again.
 */
export const withSharedReply = (decision: Decision): Decision<never> => decision as Decision<never>;

/** Looks up the connection, client and login that a command comes from. */
export function sourceOf(state: ChatState, ref: ConnectionRef, request: ClientRequest | null): CommandSource {
  const connection = state.connection(ref);
  const client = currentClient(state, connection);
  const login = loginOfClient(client, connection);
  return { at: connection?.ref ?? ref, connection, client, login, request };
}
