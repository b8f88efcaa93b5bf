import { constant, type Codec } from '../declare/field.ts';
import { codecOf, type Codecs, type ValuesOf } from '../declare/group.ts';
import { fieldsIn, lineReader, type LineReader } from '../declare/line.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account, Client, Connection, ConnectionRef } from '../state/records.ts';
import type { AccountIndex } from '../ids.ts';
import type { Change } from '../state/change.ts';
import { refused, type ChatResult, type Done, type Refusal } from '../state/result.ts';
import { currentClient, loginThrough } from '../state/presence.ts';

/** Who gives a command, and what its rule is told of them. */
interface Givers {
  /** An account that is logged in. Others are told to log in first. */
  readonly account: Readonly<Account>;
  /** Any connection, logged in or not. */
  readonly anyone: Origin;
  /** A connection that comes or goes. Such a command may be repeated without harm, so it is not numbered. */
  readonly connection: Origin;
  /** A node, for itself or for an operator. It names no connection. */
  readonly node: ConnectionRef;
}

type Giver = keyof Givers;

/** Decides a command in this state. Only reads, and gives the same result on every replica. */
export type Rule<By extends Giver, Body, Deed extends string = string> = (
  state: ChatState,
  by: Givers[By],
  body: Body,
  from: Origin,
) => Decision<Deed>;

/** What the log and the rules know of a command. */
interface Decided<By extends Giver, Fields extends Codecs, Deed extends string> {
  /** The command's code in the log. Never reused. */
  readonly code: number;
  /** The fields in the log, in their order there. */
  readonly fields: Fields;
  readonly by: By;
  /** The version of the rules that began with `decide`. */
  readonly since: number;
  readonly decide: Rule<By, ValuesOf<Fields>, Deed>;
  /** Rules of earlier versions, each by the version that began with it. */
  readonly earlier?: Readonly<Record<number, Rule<By, ValuesOf<Fields>>>>;
  /** `line`: it adds a line to a conversation, and is refused while there is no space for one. */
  readonly needs?: 'line';
  /** What later versions of the rules added to it. */
  readonly newer?: Newer<ValuesOf<Fields>> | readonly Newer<ValuesOf<Fields>>[];
}

/** Words or fields of a command that is older than they are. */
export interface Newer<Body> {
  /** The version of the rules that began with them. Before it, a command with them is unreadable. */
  readonly since: number;
  /** Whether a command has it, in the log or as it was typed. */
  readonly isIn: (body: Body) => boolean;
  /** What a node does with such a command until then, as nodes did before: it refuses it with this sentence, or takes the command without them. */
  readonly until: string | ((typed: Body) => Body | string);
  /** A row of `help` about it. */
  readonly row?: { readonly line: string; readonly help: string };
}

/** What `help` says of a command. `besides`: the line of another command, whose help names this one, too. Null: only programs need it. */
export type Help = string | { readonly besides: string } | null;

/** What people and programs know of a command. */
interface Spoken<Typed, Deed extends string> {
  /** As it is typed, such as `invite|#room|name`. `declare/line.ts` has the signs for its parts. */
  readonly line: string;
  /** Takes a line apart whose parts those signs cannot describe, or from which a node has yet to make the fields. */
  readonly read?: LineReader<Typed>;
  readonly help: Help;
  /** Its slash command in `conclave chat`. Null for new commands, because that set is frozen, and for those that the client sends itself. */
  readonly terminal: Terminal;
  /** The replies, by what was done. They may name `{subject}`, `{name}` and `{id}`. */
  readonly says?: Readonly<Record<Deed, string>>;
  /** `account`: it is about the account, or the connection, and not about conversations. */
  readonly about?: 'account';
  /** It waits until all earlier commands of its connection are answered: always, or only if one may be logged in. */
  readonly alone?: 'always' | 'if-logged-in';
  /** If it succeeds, the cluster must be told of the connection's end. `login`: it ends an earlier login, too. */
  readonly binds?: 'login' | 'mail';
  /** `false`: clients give it no number, as it may be repeated without harm. */
  readonly numbered?: false;
}

/** What the log holds of a command. */
type BodyOf<Kind extends string, Fields extends Codecs> = { readonly kind: Kind } & ValuesOf<Fields>;

/** A command that only the log and the rules know. */
export interface Command<Body = unknown> {
  readonly kind: string;
  readonly code: number;
  readonly codec: Codec<Body>;
  readonly by: Giver;
  readonly needs: 'line' | null;
  /** The first version of the rules that knows it. */
  readonly since: number;
  /** Each rule by the version that began with it. */
  readonly rules: ReadonlyMap<number, Rule<Giver, Body>>;
  readonly newer: readonly Newer<Body>[];
}

/** One that people or programs give, too. `Request`: what they typed. */
export interface SpokenCommand<Body = unknown, Request = unknown> extends Command<Body> {
  readonly spoken: {
    readonly line: string;
    /** Gives the request without its kind. */
    readonly read: LineReader<Request>;
    readonly help: Help;
    readonly terminal: Terminal;
    readonly says: Readonly<Record<string, string>>;
    readonly about: 'account' | 'conversations';
    readonly alone: 'always' | 'if-logged-in' | 'never';
    readonly binds: 'login' | 'mail' | 'nothing';
    readonly isNumbered: boolean;
    /** The field for the text with which the line ends. In it, devices write with a backslash what a line cannot hold. */
    readonly textField: string | null;
  };
}

/** Declares a command that only nodes give, or that a node makes of another command's line. */
export function internalCommand<const Kind extends string, By extends Giver, Fields extends Codecs>(
  kind: Kind,
  { code, fields, by, since, decide, earlier = {}, needs, newer = [] }: Decided<By, Fields, never>,
): Command<BodyOf<Kind, Fields>> {
  const rules = new Map<number, unknown>(
    Object.entries(earlier).map(([version, rule]) => [Number(version), rule]),
  );
  rules.set(since, decide);
  return {
    kind,
    code,
    codec: codecOf(kind, { kind: constant(kind), ...fields }) as Codec<BodyOf<Kind, Fields>>,
    by,
    needs: needs ?? null,
    since: Math.min(...rules.keys()),
    rules: rules as ReadonlyMap<number, Rule<Giver, BodyOf<Kind, Fields>>>,
    newer: [newer].flat() as unknown as readonly Newer<BodyOf<Kind, Fields>>[],
  };
}

/** Declares a command. */
export function command<
  const Kind extends string,
  By extends Giver,
  Fields extends Codecs,
  Deed extends string = never,
  Typed extends object = ValuesOf<Fields>,
>(
  kind: Kind,
  declared: Decided<By, Fields, NoInfer<Deed>> & Spoken<Typed, Deed>,
): SpokenCommand<BodyOf<Kind, Fields>, { readonly kind: Kind } & Typed> {
  const { line, read, help, terminal, about, alone, binds, numbered } = declared;
  const says: Readonly<Record<string, string>> = declared.says ?? {};
  return {
    ...internalCommand(kind, declared as unknown as Decided<By, Fields, never>),
    spoken: {
      line,
      read: (read ?? readerFor(kind, line, declared.fields)) as LineReader<{ readonly kind: Kind } & Typed>,
      help,
      terminal,
      says,
      about: about ?? 'conversations',
      alone: alone ?? 'never',
      binds: binds ?? 'nothing',
      isNumbered: numbered ?? true,
      textField: line.endsWith('|text') ? (Object.keys(declared.fields).at(-1) ?? null) : null,
    },
  };
}

/** For a line with one part per field of the command. */
function readerFor(kind: string, line: string, fields: Codecs): LineReader<object> {
  const missing = Object.keys(fields).filter((field) => !fieldsIn(line).includes(field));
  if (missing.length > 0)
    throw new Error(`The line ${line} of the command ${kind} has no part for ${missing.join(', ')}.`);
  return lineReader(line);
}

/** The outcome of a command: its result, and the changes in the order in which they are made. `Deed`: what may have been done. */
export interface Decision<Deed extends string = string> {
  readonly result: ResultOf<Deed>;
  readonly changes: readonly Change[];
}

type ResultOf<Deed extends string> = Exclude<ChatResult, Done> | Done<Deed>;

/** A client's number for a command (protocol part 2), which makes the command take effect exactly once. */
export interface ClientRequest {
  readonly number: number;
  /** HMAC-SHA256 of the command's line under the clientId, 32 hex digits: the same number for another command is a conflict. */
  readonly fingerprint: string;
}

/** Where a command comes from, as the state knows it. */
export interface Origin {
  readonly at: ConnectionRef;
  /** Undefined until it has logged in, collected or said hello. */
  readonly connection: Readonly<Connection> | undefined;
  /** The client whose connection it is, if it still is. */
  readonly client: Readonly<Client> | undefined;
  /** The account that it, or its client, is logged in as. */
  readonly login: AccountIndex | null;
  readonly request: ClientRequest | null;
}

const NOTHING: readonly Change[] = [];

/** The result of a command that changes nothing. */
export const changeNothing = <Deed extends string = never>(result: ResultOf<Deed>): Decision<Deed> => ({
  result,
  changes: NOTHING,
});

/** Refuses the command for one of the reasons in `state/result.ts`. */
export const refuse = (why: Refusal, subject: string, limit = 0): Decision<never> =>
  changeNothing(refused(why, subject, limit));

/** The command is carried out. The reply, among what the command `says`, may name `subject`, `name` and `id`. */
export const done = <const Deed extends string>(
  deed: Deed,
  { subject, name = '', id = 0, wallTimeMs = 0 }: Omit<Partial<Done>, 'kind' | 'deed'> & { subject: string },
  changes: readonly Change[],
): Decision<Deed> => ({
  result: { kind: 'done', deed, subject, name, id, wallTimeMs },
  changes,
});

export function originOf(state: ChatState, ref: ConnectionRef, request: ClientRequest | null): Origin {
  const connection = state.connection(ref);
  const client = currentClient(state, connection);
  const login = loginThrough(client, connection);
  return { at: connection?.ref ?? ref, connection, client, login, request };
}

/** Whether this connection may read and delete the account: it is logged in as it, or the account has no password. */
export const mayUse = (
  from: Origin,
  account: { readonly index: AccountIndex; readonly passwordHash: string | null },
): boolean => account.passwordHash === null || from.login === account.index;

/** What a person types for a command in `conclave chat`. */
export interface TerminalForm<Action = TerminalAction> {
  /** Such as `/invite NAME`. Capitals stand for what is typed there, and brackets for what may be left out. */
  readonly typed: string;
  /** What is sent, such as `invite|ROOM|NAME`, with the signs of `client/terminal/typed-line.ts` in capitals. */
  readonly line: string;
  /** What the terminal client does with the line. Missing: it sends it, and shows the reply. */
  readonly does?: Action;
  readonly help: string;
  /** The page of `/help` that explains it. */
  readonly page: HelpPage;
  /** The version of the rules that began with it, if its command is older. */
  readonly since?: number;
}

/** What the terminal client does besides sending a line and showing the reply. `client/terminal/typed-chat.ts` carries it out. */
export type TerminalAction =
  /** Ask for a password that is not shown. */
  | 'create'
  | 'login'
  /** Ask a person to confirm. */
  | 'delete'
  /** Talk to this person or in this room from now on, and send the text, if there is one. */
  | 'talk'
  /** Send the line, and talk in the room from now on. */
  | 'enter'
  /** Go on where the last page ended. */
  | 'history'
  /** Change the last message that was typed here. */
  | 'rewrite'
  /** Upload the file first. */
  | 'file';

export const HELP_PAGES = ['talk', 'messages', 'rooms', 'people'] as const;
export type HelpPage = (typeof HELP_PAGES)[number];

/** One form, several for a command that does several things, or none. */
export type Terminal = TerminalForm | readonly TerminalForm[] | null;

export const formsOf = (terminal: Terminal): readonly TerminalForm[] =>
  terminal === null ? [] : [terminal].flat();
