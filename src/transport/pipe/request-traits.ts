/*
 * Predicates that decide how a request is ordered among the others of its connection. A connection may
 * "pipeline" requests, that is, send them without waiting for replies, and most then run concurrently. A
 * "client" has sent `hello` and numbers its commands. Other connections are "plain".
 */

import { COMMANDS, type ParsedCommand } from '../../chat/commands/index.ts';
import type { ProtocolCommand } from '../../chat/rules/command.ts';
import type { Request } from '../../chat/protocol/requests.ts';
import type { ChatResult } from '../../chat/state/result.ts';
import type { Connection, PendingRequest } from './connection.ts';

/**
 * The parts of a command's declaration that these predicates read.
 * - `runsAlone`: when it must not run concurrently with the connection's other requests: `always`, `never`,
 *   or `if-logged-in`.
 * - `bindsConnectionTo`: what it ties the connection to, such as a login.
 * - `isNumbered`: whether a client's retry is recognized by its number.
 * - `scope`: whether it concerns the account or conversations.
 */
type Traits = Pick<ProtocolCommand['protocol'], 'runsAlone' | 'bindsConnectionTo' | 'isNumbered' | 'scope'>;

const ALONE: Traits = {
  runsAlone: 'always',
  bindsConnectionTo: 'nothing',
  isNumbered: false,
  scope: 'account',
};
const PIPELINED: Traits = { ...ALONE, runsAlone: 'never' };

/**
 * The traits of requests that are not commands in the log. `attach` is the login of an IRC user, and `irc` is
 * a line from an IRC client that has connected to the wrong port.
 */
const NON_COMMAND_TRAITS: Readonly<Record<Exclude<Request['kind'], ParsedCommand['kind']>, Traits>> = {
  list: ALONE,
  query: { ...ALONE, scope: 'conversations' },
  attach: { ...ALONE, bindsConnectionTo: 'login' },
  verify: ALONE,
  bye: ALONE,
  irc: ALONE,
  help: PIPELINED,
  queue: PIPELINED,
  credit: PIPELINED,
  flags: PIPELINED,
  expect: PIPELINED,
  agent: PIPELINED,
  replaces: PIPELINED,
  beats: PIPELINED,
  reach: ALONE,
  invalid: PIPELINED,
};

const TRAITS = {
  ...Object.fromEntries(COMMANDS.map(({ kind, protocol }) => [kind, protocol])),
  ...NON_COMMAND_TRAITS,
} as Readonly<Record<Request['kind'], Traits>>;

/** The requests that concern only their connection or its node. */
const STATELESS: ReadonlySet<Request['kind']> = new Set([
  'bye',
  'irc',
  'help',
  'queue',
  'credit',
  'flags',
  'expect',
  'agent',
  'replaces',
  'beats',
  'reach',
  'invalid',
]);

/** Whether the request reads or changes the chat's state. */
export const usesState = ({ kind }: Request): boolean => !STATELESS.has(kind);

/**
 * Whether the request waits until all earlier ones of its connection are answered. Reads do, and commands
 * that change the login.
 */
export const waitsForEarlier = (connection: Connection, { kind }: Request): boolean => {
  const { runsAlone } = TRAITS[kind];
  // With `if-logged-in`, the request may end an earlier login, whose deliveries must be reported first.
  return runsAlone === 'always' || (runsAlone === 'if-logged-in' && connection.needsLogout);
};

/**
 * Whether the command can be pipelined and has a cost that grows with the state. Messages and receipts have a
 * constant cost.
 */
export const isCostly = ({ kind }: Request): boolean =>
  kind !== 'send' &&
  kind !== 'acknowledge' &&
  kind !== 'hello' &&
  TRAITS[kind].runsAlone === 'never' &&
  !(kind in NON_COMMAND_TRAITS);

/**
 * Whether the request ends the connection's current login, as a new login does. That returns undelivered
 * messages to the mailbox.
 */
export const endsLogin = ({ kind }: Request): boolean => TRAITS[kind].bindsConnectionTo === 'login';

/**
 * Whether a successful request registers the connection in the cluster, which then needs a logout when it
 * ends.
 */
export const opensSession = ({ kind }: Request): boolean => TRAITS[kind].bindsConnectionTo !== 'nothing';

/**
 * Results after which the cluster has a record of the connection, which is then "bound" and needs a logout.
 */
export const BINDING_RESULTS: ReadonlySet<ChatResult['kind']> = new Set([
  'created',
  'logged-in',
  'hello',
  'expired',
  'collected',
]);

/** Whether clients number the request, so that it is executed once and in order. */
export const isDeduplicated = ({ kind }: Request): boolean => TRAITS[kind].isNumbered;

/**
 * Whether the request is about conversations. After such a request, a plain connection receives room lines.
 */
export const isAboutConversations = ({ kind }: Request): boolean => TRAITS[kind].scope === 'conversations';

/** Whether the requests after this one may start. */
export const allowsPipelining = (pending: PendingRequest): boolean => {
  if (pending.isSettled) return true;
  const { progress, request } = pending;

  // A read lets others start once it has taken its data from the state, so that they cannot change its reply.
  if (request.kind === 'query' || request.kind === 'list')
    return progress.kind === 'listing' || progress.kind === 'streaming';

  // Once such a request is `submitted` to the log, later commands cannot overtake it.
  const { runsAlone } = TRAITS[request.kind];
  if (runsAlone === 'if-logged-in') return progress.kind === 'submitted';

  // Even a request that never runs alone must not be overtaken before it is submitted. It is `reading` or
  // `preparing` while it waits, for example for the version of the rules or for a file to be replicated.
  return runsAlone === 'never' && progress.kind !== 'reading' && progress.kind !== 'preparing';
};
