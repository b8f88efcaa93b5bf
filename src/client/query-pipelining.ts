/*
 * The order in which a client with `pipelining: 'queries'` sends its commands. A query changes nothing in the
 * cluster, and every other command is a "write". The outbox holds a command as `waiting` until it is first
 * sent, and then as `numbered` until its final reply.
 *
 * - One write is unanswered at a time, so writes keep their order even if a node refuses one for the moment.
 * - Queries travel together. One that depends on an earlier write waits for that write's final reply.
 * - A write goes ahead of the queries that are unsent, or wait for a retry. A message also goes ahead of
 *   unsent marks of Activity.
 * - A command that changes the login is sent alone. It overtakes nothing, and nothing overtakes it.
 */

import {
  changesLogin,
  holdsPassword,
  type NumberedCommand,
  type Outbox,
  type WaitingCommand,
} from './outbox.ts';

/** Matches a query. `2` lists accounts. A test compares this list with the server's. */
const QUERY =
  /^(?:2|activity|activity-unread|administration|apps|attachment|blocked|chats|file-key|find|history|hooks|later|members|outsiders|people|pins|preview|push-key|quota|reactions|replies|rooms|search|show|sign-ins|thread|threads|upload|user-groups|who)(?:\||$)/;

/** `3` sends a message. */
const MESSAGE = /^(?:seen\|\d+\|)?(?:3|reply|comment)\|/;
const READ_MARK = /^(?:read|activity-read|thread-read)\|/;
/** The queries that depend on read marks. `rooms` shows which rooms the user has never opened. */
const SHOWS_READ_MARKS = /^(?:activity|activity-unread|chats|rooms|threads)(?:\||$)/;

export const isQuery = (line: string): boolean => QUERY.test(line);

/** Whether a write may change the answer to a query. Read marks affect only a few queries. */
function dependsOn(query: string, write: string): boolean {
  const isAcknowledgement = write.startsWith('6|');
  if (isAcknowledgement) return false;

  return !READ_MARK.test(write) || SHOWS_READ_MARKS.test(query);
}

const isDue = ({ sendState }: NumberedCommand, nowMs: number): boolean =>
  sendState.kind === 'to-send' || (sendState.kind === 'to-retry' && sendState.atMs <= nowMs);

/** The write that has been sent and has no final reply. */
export const unansweredWrite = ({ numbered }: Outbox): NumberedCommand | undefined =>
  numbered.find(({ line }) => !isQuery(line));

function firstWaitingWrite({ waiting }: Outbox): WaitingCommand | undefined {
  const writes = waiting.filter(({ line }) => !isQuery(line));
  // Each mention on the screen can queue an `activity-read`. Their timing does not matter, so a message
  // does not wait behind them.
  const action = writes.find(({ line }) => !line.startsWith('activity-read|'));
  return action !== undefined && MESSAGE.test(action.line) ? action : writes[0];
}

/** Whether the connection has a `hello` without a reply. */
export type HelloState = 'pending' | 'answered';

/** Returns the write that may be sent or resent now. */
export function nextWrite(
  outbox: Outbox,
  hello: HelloState,
  nowMs: number,
): NumberedCommand | WaitingCommand | undefined {
  const unanswered = unansweredWrite(outbox);
  const write = unanswered ?? firstWaitingWrite(outbox);
  // Logins and other passwords wait for the reply to `hello`. Only then can the client ask a busy node to
  // queue password checks.
  if (write === undefined || (hello === 'pending' && holdsPassword(write.line))) return undefined;
  if (unanswered !== undefined) return isDue(unanswered, nowMs) ? unanswered : undefined;

  const isOldest = outbox.numbered.length === 0 && write === outbox.waiting[0];
  return isOldest || !changesLogin(write.line) ? write : undefined;
}

/** Returns the oldest query that may be sent or resent now. */
export function nextQuery(
  { numbered, waiting }: Outbox,
  nowMs: number,
): NumberedCommand | WaitingCommand | undefined {
  // A node that has refused a query gets no further ones before that retry.
  const toResend = numbered.find(({ line, sendState }) => sendState.kind !== 'sent' && isQuery(line));
  if (toResend !== undefined) return isDue(toResend, nowMs) ? toResend : undefined;

  const writesAhead = numbered.map(({ line }) => line).filter((line) => !isQuery(line));
  for (const command of waiting) {
    if (!isQuery(command.line)) writesAhead.push(command.line);
    else if (!writesAhead.some((write) => dependsOn(command.line, write))) return command;
  }
  return undefined;
}
