import { COMMANDS, type TypedCommand } from '../../chat/commands/index.ts';
import type { ProtocolCommand } from '../../chat/rules/command.ts';
import type { Request } from '../../chat/protocol/requests.ts';
import type { Connection, PendingRequest } from './connection.ts';

/**
 * The parts of a command's declaration that govern its ordering among the connection's other requests.
 * - `alone`: when it must not run concurrently with them.
 * - `binds`: what it ties the connection to, such as a login.
 * - `isNumbered`: whether a client's retry is recognized by its number.
 * - `about`: whether it concerns the account or conversations.
 */
type Traits = Pick<ProtocolCommand['spoken'], 'alone' | 'binds' | 'isNumbered' | 'about'>;

const ALONE: Traits = { alone: 'always', binds: 'nothing', isNumbered: false, about: 'account' };
const PIPELINED: Traits = { ...ALONE, alone: 'never' };

/** The traits of requests that are not commands in the log. */
const NON_COMMAND_TRAITS: Readonly<Record<Exclude<Request['kind'], TypedCommand['kind']>, Traits>> = {
  list: ALONE,
  query: { ...ALONE, about: 'conversations' },
  attach: { ...ALONE, binds: 'login' },
  bye: ALONE,
  irc: ALONE,
  help: PIPELINED,
  queue: PIPELINED,
  credit: PIPELINED,
  flags: PIPELINED,
  invalid: PIPELINED,
};

const TRAITS = {
  ...Object.fromEntries(COMMANDS.map(({ kind, spoken }) => [kind, spoken])),
  ...NON_COMMAND_TRAITS,
} as Readonly<Record<Request['kind'], Traits>>;

/** Whether the request waits until all earlier ones of its connection are answered. Reads do, and commands that change the login. */
export const waitsForEarlier = (connection: Connection, { kind }: Request): boolean => {
  const { alone } = TRAITS[kind];
  // With `if-logged-in`, the request may end an earlier login, whose deliveries must be reported first.
  return alone === 'always' || (alone === 'if-logged-in' && connection.needsLogout);
};

/** Whether the command can be pipelined and has a cost that grows with the state. Messages and receipts have a constant cost. */
export const isCostly = ({ kind }: Request): boolean =>
  kind !== 'send' &&
  kind !== 'acknowledge' &&
  kind !== 'hello' &&
  TRAITS[kind].alone === 'never' &&
  !(kind in NON_COMMAND_TRAITS);

/** Whether the request ends the connection's login, which returns undelivered messages to the mailbox. */
export const endsLogin = ({ kind }: Request): boolean => TRAITS[kind].binds === 'login';

/** Whether a successful request registers the connection in the cluster, which then needs a logout when it ends. */
export const opensSession = ({ kind }: Request): boolean => TRAITS[kind].binds !== 'nothing';

/** Whether clients number the request, so that it is executed once and in order. */
export const isDeduplicated = ({ kind }: Request): boolean => TRAITS[kind].isNumbered;

/** Whether the request is about conversations. After such a request, a plain connection receives room lines. */
export const isAboutConversations = ({ kind }: Request): boolean => TRAITS[kind].about === 'conversations';

/** Whether the requests after this one may start. */
export const allowsPipelining = (pending: PendingRequest): boolean => {
  if (pending.isSettled) return true;
  const { progress, request } = pending;
  if (request.kind === 'query' || request.kind === 'list')
    return progress.kind === 'listing' || progress.kind === 'streaming';
  const { alone } = TRAITS[request.kind];
  if (alone === 'if-logged-in') return progress.kind === 'submitted';
  // A request that is `reading` or `preparing` still waits for the version of the rules, or for a file to be replicated.
  return alone === 'never' && progress.kind !== 'reading' && progress.kind !== 'preparing';
};
