import { helloDevice } from '../../chat/commands/hello-device.ts';
import { HELLO_FORM } from '../../chat/commands/hello.ts';
import { COMMANDS, QUESTIONS, type TypedCommand } from '../../chat/commands/index.ts';
import type { Newer, SpokenCommand } from '../../chat/decide/command.ts';
import { wordOf } from '../../chat/declare/line.ts';
import { messageId } from '../../chat/ids.ts';
import {
  NOT_LOGGED_IN,
  conversationReply,
  invalidReply,
  oneLine,
  type Reply,
  type ShortResult,
} from '../../chat/pipe/replies.ts';
import { commandNumber, helpFor, noCommand, type Request } from '../../chat/pipe/requests.ts';
import { endsAsServices, isService, looksOf, looksOfficial } from '../../chat/pipe/names-and-passwords.ts';
import { refused, type Refusal } from '../../chat/state/result.ts';
import { fromDevice } from '../../chat/text/visible-text.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import type { Connection, PendingRequest } from './connection.ts';
import type { PipeContext, PipeOptions } from './pipe-context.ts';
import type { OrderedLog, SubmitAnswer } from '../../base/ordered-log.ts';
import { refusalText } from '../../chat/text/refusals.ts';

/** What a command's declaration says about its place among the others of its connection. */
type Traits = Pick<SpokenCommand['spoken'], 'alone' | 'binds' | 'isNumbered' | 'about'>;

const ALONE: Traits = { alone: 'always', binds: 'nothing', isNumbered: false, about: 'account' };
const AT_ONCE: Traits = { ...ALONE, alone: 'never' };

/** The same for requests that are no commands in the log. */
const OTHERS: Readonly<Record<Exclude<Request['kind'], TypedCommand['kind']>, Traits>> = {
  list: ALONE,
  question: { ...ALONE, about: 'conversations' },
  attach: { ...ALONE, binds: 'login' },
  bye: ALONE,
  irc: ALONE,
  help: AT_ONCE,
  queue: AT_ONCE,
  credit: AT_ONCE,
  invalid: AT_ONCE,
};

const TRAITS = {
  ...Object.fromEntries(COMMANDS.map(({ kind, spoken }) => [kind, spoken])),
  ...OTHERS,
} as Readonly<Record<Request['kind'], Traits>>;

const SINCE: ReadonlyMap<string, number> = new Map(
  [...COMMANDS, ...QUESTIONS].map(({ kind, since }) => [kind, since]),
);

/** What later versions of the rules added to older commands. */
const NEWER: ReadonlyMap<string, readonly Newer<unknown>[]> = new Map(
  COMMANDS.flatMap(({ kind, newer }) =>
    newer.length === 0 ? [] : [[kind, newer as readonly Newer<unknown>[]]],
  ),
);

/** The request without what this version of the rules does not know, or the sentence with which it is refused. */
function untilUpgrade<Typed extends Request>(version: number, typed: Typed): Typed | string {
  const until = NEWER.get(typed.kind)?.find(({ since, isIn }) => since > version && isIn(typed))?.until;
  return typeof until === 'function' ? (until(typed) as Typed | string) : (until ?? typed);
}

const TEXT_FIELDS: ReadonlyMap<string, string | null> = new Map(
  COMMANDS.map(({ kind, spoken }) => [kind, spoken.textField]),
);

/** Why a request is answered before anything is done for it, with that answer; null if it may go on. */
export const objection = (
  connection: Connection,
  item: PendingRequest,
  options: PipeOptions,
  version: number,
): Reply | null => {
  const { request, tag } = item;
  if (request.kind === 'invalid') {
    if (isComing(version, item.command)) return invalidReply(noCommand(typedWord(item.command)).why);
    const { why, newer: later } = request;
    return invalidReply(later !== undefined && later.since > version ? later.until : why);
  }
  if (!knows(version, request)) return unknownCommand(item);
  const known = untilUpgrade(version, request);
  if (typeof known === 'string') return invalidReply(known);
  if (request.kind === 'hello' || request.kind === 'bye' || request.kind === 'irc') return null;
  if (request.kind === 'credit') return null;
  if (request.kind === 'help') return helpFor(version);
  if (connection.role.kind === 'refused-client') return connection.role.reply;
  if (request.kind === 'queue')
    return connection.role.kind === 'client' ? null : invalidReply('queue is for clients, say hello first');
  if (connection.role.kind === 'client' && (tag === null || commandNumber(tag) === null)) {
    return invalidReply(
      "a client's command carries its number, a whole number from 1, as its tag, as in #1|2",
    );
  }
  if (request.kind === 'acknowledge' && connection.role.kind === 'plain') {
    return invalidReply('6 is for the connection of a client, say hello first');
  }
  const makesOpenAccount =
    (request.kind === 'create' || request.kind === 'register') && request.password === null;
  const isAllowed =
    options.openAccounts === 'everywhere' ||
    (options.openAccounts === 'loopback' && connection.listener.reach === 'loopback');
  if (makesOpenAccount && !isAllowed) {
    return invalidReply('this server makes no accounts without a password, use 1|name|password');
  }
  return null;
};

/** The request without what the cluster's version of the rules does not know of it. */
export const asKnown = <Typed extends TypedCommand>(version: number, typed: Typed): Typed => {
  const known = untilUpgrade(version, typed);
  return typeof known === 'string' ? typed : known;
};

/** The cluster's version of the rules, as far as this node knows. */
export function versionIn(views: ChatViews): number {
  if (views.conversations() === null) return 1;
  return views.people() === null ? 2 : views.rulesVersion;
}

/** Whether this version of the rules has the command. */
export const knows = (version: number, request: Request): boolean => {
  switch (request.kind) {
    case 'question':
      return (SINCE.get(request.question.kind) ?? 1) <= version;
    case 'attach':
      return helloDevice.since <= version;
    case 'hello':
      return request.as === 'program' || helloDevice.since <= version;
    default:
      return (SINCE.get(request.kind) ?? 1) <= version;
  }
};

const typedWord = (command: string): string => command.split('|', 1)[0]?.trim() ?? '';

const SINCE_BY_WORD: ReadonlyMap<string, number> = new Map(
  [...COMMANDS, ...QUESTIONS].map(({ since, spoken }) => [wordOf(spoken.line), since]),
);

/** A usage error makes no sense for a command that the cluster does not know yet. */
const isComing = (version: number, command: string): boolean =>
  (SINCE_BY_WORD.get(typedWord(command).toLowerCase()) ?? 1) > version;

/** The answer before the version of the rules that introduces the command. */
const unknownCommand = ({ command, request }: PendingRequest): Reply =>
  invalidReply(request.kind === 'hello' ? HELLO_FORM : noCommand(command.split('|', 1)[0] ?? '').why);

/** Whether the request waits until all earlier ones of its connection are answered. Reads do, and commands that change the login. */
export const standsAlone = (connection: Connection, { kind }: Request): boolean => {
  const { alone } = TRAITS[kind];
  // It may end an earlier login, whose deliveries must be reported first.
  return alone === 'always' || (alone === 'if-logged-in' && connection.needsLogout);
};

/** Whether several such commands can be in the log at once, each with a cost that grows with the state. That of a message or a receipt does not. */
export const isCostly = ({ kind }: Request): boolean =>
  kind !== 'send' &&
  kind !== 'acknowledge' &&
  kind !== 'hello' &&
  TRAITS[kind].alone === 'never' &&
  !(kind in OTHERS);

/** Whether the request ends the connection's login, so that mail which its socket has not taken goes back to the mailbox. */
export const endsLogin = ({ kind }: Request): boolean => TRAITS[kind].binds === 'login';

/** Whether the request, if it succeeds, makes the connection known to the cluster, which must then be told when it ends. */
export const makesKnown = ({ kind }: Request): boolean => TRAITS[kind].binds !== 'nothing';

/** Whether clients number the request, so that it is executed once and in order. */
export const happensOnce = ({ kind }: Request): boolean => TRAITS[kind].isNumbered;

/** Whether the request is about conversations. A person who types one gets what is said in rooms from then on. */
export const isAboutConversations = ({ kind }: Request): boolean => TRAITS[kind].about === 'conversations';

/** A device's request, with its text unescaped. */
export const withPlainText = <Typed extends TypedCommand>(typed: Typed): Typed => {
  const field = TEXT_FIELDS.get(typed.kind) ?? null;
  if (field === null) return typed;
  return { ...typed, [field]: fromDevice(String(typed[field as keyof Typed])) };
};

/** Whether the requests after this one may start. */
export const letsOthersPass = (item: PendingRequest): boolean => {
  if (item.isSettled) return true;
  const { progress, request } = item;
  if (request.kind === 'question' || request.kind === 'list')
    return progress.kind === 'listing' || progress.kind === 'streaming';
  const { alone } = TRAITS[request.kind];
  if (alone === 'if-logged-in') return progress.kind === 'submitted';
  // It may still wait for the version of the rules, or for copies of a file.
  return alone === 'never' && progress.kind !== 'reading' && progress.kind !== 'preparing';
};

/**
 * Refuses what versions 1 to 3 of the rules would allow but should not; null if the request may continue. Those rules cannot change, as replicas must decide
 * alike, so the node checks before it submits the command.
 */
export function guard(
  { node, views, options }: PipeContext,
  lookAlikes: LookAlikes,
  connection: Connection,
  request: Request,
): Reply | null {
  switch (request.kind) {
    case 'list':
      return isForStrangers(connection, options) && !isLoggedIn(views, node, connection)
        ? NOT_LOGGED_IN
        : null;
    case 'collect':
    case 'delete': {
      const ban = banOf(views, request.id);
      return ban === null ? null : conversationReply(refused('banned', ban));
    }
    case 'create':
    case 'register':
      if (endsAsServices(request.name))
        return invalidReply(refusalText('name-reserved', { subject: request.name }));
      return isForStrangers(connection, options) ? nameGuard(lookAlikes, request.name) : null;
    case 'hook':
      return isForStrangers(connection, options) && looksOfficial(request.name)
        ? invalidReply(refusalText('name-reserved', { subject: request.name }))
        : null;
    case 'profile': {
      if (request.part !== 'name') return null;
      if (isForStrangers(connection, options) && looksOfficial(request.words))
        return invalidReply(refusalText('name-reserved', { subject: request.words }));
      const own = views.connection(node, connection.number)?.account?.name ?? '';
      const isOwn = looksOf(own) === looksOf(request.words);
      // The rules refuse only the very name of another account.
      return isOwn || lookAlikes.of(request.words) === undefined
        ? null
        : conversationReply(refused('name-of-another', request.words));
    }
    default:
      return null;
  }
}

/** Names that can be mistaken for another person's. Accounts that have such a name keep it, and operators may give any. */
function nameGuard(lookAlikes: LookAlikes, name: string): Reply | null {
  if (looksOfficial(name) || isService(name))
    return invalidReply(refusalText('name-reserved', { subject: name }));
  const other = lookAlikes.of(name);
  // The very same is taken, and refused by the rules.
  return other !== undefined && other.toLowerCase() !== name.toLowerCase()
    ? oneLine('taken', refusalText('name-confusable', { subject: name }))
    : null;
}

/** Whether strangers can connect here. On the node's own machine, and where accounts need no password, there is nothing to protect. */
export const isForStrangers = ({ listener }: Connection, { openAccounts }: PipeOptions): boolean =>
  listener.reach === 'network' && openAccounts !== 'everywhere';

const isLoggedIn = (views: ChatViews, node: PipeContext['node'], { number }: Connection): boolean =>
  (views.connection(node, number)?.account ?? null) !== null;

/** Why an account without a password is closed; null if it is not. An account with a password needs a login, which is refused anyway. */
function banOf(views: ChatViews, id: string): string | null {
  const credential = views.credentialById(id);
  if (credential === undefined || credential.passwordHash !== null) return null;
  return views.people()?.at(credential.account)?.ban ?? null;
}

/** Refusals for people outside a room. Their subject is the room's current name. */
const FOR_OUTSIDERS: ReadonlySet<Refusal> = new Set(['not-a-member', 'not-invited', 'banned-from']);

/**
 * The refusal as the caller may see it. The rules name private rooms and hidden messages, and cannot change. An outsider is told that they do not exist. A
 * user who was removed or banned knows the room, and gets the name that they typed, because the room may have been renamed since.
 */
export function discreet(
  { node, views }: PipeContext,
  connection: Connection,
  request: Request,
  result: ShortResult,
): ShortResult {
  const conversations = views.conversations();
  if (result.kind !== 'refused' || conversations === null) return result;
  // A client can fetch a remembered result after it was logged out.
  const account = views.connection(node, connection.number)?.account?.index;
  if (FOR_OUTSIDERS.has(result.why)) {
    if (account !== undefined && conversations.room(account, result.subject) !== null) return result;
    const room = roomIn(request);
    if (room === null) return refused('no-message', 'message' in request ? `${request.message}` : '');
    const isKnown = account === undefined || conversations.knowsRoom(account, room);
    return refused(isKnown ? result.why : 'no-room', room);
  }
  if (result.why === 'not-your-message' && account !== undefined) {
    const id = messageId(Number(result.subject));
    return conversations.seesLine(account, id) ? result : refused('no-message', result.subject);
  }
  return result;
}

/** The room that a request names, as it was typed. */
function roomIn(request: Request): string | null {
  if ('room' in request) return request.room;
  if ('conversation' in request) return request.conversation;
  return 'to' in request ? request.to : null;
}

/** Names that are looked at in a turn: a millisecond's work or two. */
const NAMES_PER_TURN = 2_000;

/** Finds accounts whose names look like a new one. It goes through all names once, some in each turn, and from then on only through new ones. */
export class LookAlikes {
  readonly #views: ChatViews;
  /** Names by their looks, each as its place in the order of creation. */
  readonly #places = new Map<string, number>();
  #known = 0;

  constructor(views: ChatViews) {
    this.#views = views;
  }

  /** Goes on looking through names. Says whether `of` can be asked. */
  learn(): 'ready' | 'more' {
    const names = this.#views.freezeNames();
    // The state was replaced by that of an earlier time.
    if (names.length < this.#known) this.#known = 0;
    for (const end = this.#known + NAMES_PER_TURN; this.#known < names.length; this.#known += 1) {
      if (this.#known === end) return 'more';
      const known = names.at(this.#known);
      if (known === undefined) continue;
      const looks = looksOf(known);
      const before = this.#places.get(looks);
      if (before === undefined || names.at(before) === undefined) this.#places.set(looks, this.#known);
    }
    return 'ready';
  }

  /** The name of the account that looks like this one; undefined if there is none. */
  of(name: string): string | undefined {
    const place = this.#places.get(looksOf(name));
    return place === undefined ? undefined : this.#views.freezeNames().at(place);
  }
}

/** Whether `guard` compares the request's name with all others. */
export const comparesNames = (connection: Connection, request: Request, options: PipeOptions): boolean =>
  request.kind === 'create' || request.kind === 'register'
    ? isForStrangers(connection, options)
    : request.kind === 'profile' && request.part === 'name';

/** Reasons, in words for a person, why a command was not executed or why its outcome is unknown. */

export const NODE_CUT_OFF = 'this node lost touch with the others, try again';
export const CATCHING_UP = 'this node has just started and is still catching up, try another one';
export const NO_MEMBER = 'this node does not belong to the cluster, try another one';
export const NOT_SEEN = 'this node caught up by a snapshot and did not see what became of it';
export const SENT_BEFORE = 'it was sent before, and its outcome is not known yet';
export const BEHIND_ANOTHER =
  'a command before it was not carried out in time, send them again in their order';
export const PASSWORDS_BUSY = refusalText('passwords-busy');
export const PASSWORD_SLOW = refusalText('password-slow');
export const guessedTooOften = (waitMs: number): string =>
  refusalText('guessed-too-often', { limit: Math.ceil(waitMs / 1_000) });
export const MAKES_WAY =
  'all places are taken, and somebody else got yours because you have not logged in, connect again to go on';
export const NO_PROXY_HEADER =
  'this address is that of a trusted proxy, which must begin with the PROXY protocol';
export const tooManyAccounts = (limit: number): string => refusalText('too-many-accounts', { limit });
export const SHUTTING_DOWN = 'this node is shutting down';

export const noAnswerIn = (timeoutMs: number, log: OrderedLog): string =>
  refusalText(log.leader() === null ? 'no-leader' : 'no-majority', { limit: timeoutMs / 1_000 });

export const answerTookTooLong = (timeoutMs: number): string =>
  refusalText('lookup-slow', { limit: timeoutMs / 1_000 });

export const listTookTooLong = (timeoutMs: number): string =>
  refusalText('list-slow', { limit: timeoutMs / 1_000 });

export const refusedBecause = (answer: Extract<SubmitAnswer, { kind: 'refused' }>): string => {
  switch (answer.reason) {
    case 'full':
      return refusalText('too-many-commands');
    case 'stopping':
      return SHUTTING_DOWN;
    case 'no-room':
      return refusalText('disks-full');
    default:
      return answer.reason satisfies never;
  }
};
