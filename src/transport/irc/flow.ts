/*
 * Coroutines for IRC commands that wait several times. Each such command is one generator function, from the
 * client's line to the reply.
 */

import { wait, type Steps } from '../pipe/connection.ts';
import type { ChatReply } from './chat-link.ts';
import type { IrcSession } from './session.ts';

/**
 * A coroutine. Each `yield` hands `run` a function that starts an operation, and resumes the coroutine from
 * its callback.
 */
export type Flow<Result = void> = Steps<Result>;

/** How long a login is retried while there is no leader. After that, the client should try another node. */
const RETRY_FOR_MS = 24_000;
const RETRY_AFTER_MS = 300;

/** Runs a flow to its end. It is abandoned if the session ends while it waits for the chat. */
export function run(flow: Flow): void {
  // The first call has no outcome. Each operation's outcome has another type, hence `never`.
  const resume = (...outcome: [] | [never]): void => {
    const step = flow.next(...outcome);
    if (step.done !== true) step.value(resume);
  };
  resume();
}

/** Sends a command to the chat, and returns its reply. */
export const request = (session: IrcSession, command: string): Flow<ChatReply> =>
  wait((done) => session.request(command, done));

/** Like `request`, but retries while the chat is busy or unavailable. */
export function* requestWithRetries(session: IrcSession, command: string): Flow<ChatReply> {
  const { clock } = session.context;
  let reply = yield* request(session, command);
  const untilMs = clock.nowMs() + RETRY_FOR_MS;
  while ((reply.code === 'busy' || reply.code === 'unavailable') && clock.nowMs() < untilMs) {
    yield* pause(session);
    reply = yield* request(session, command);
  }
  return reply;
}

/**
 * Waits until the node has caught up. Before that it would reject correct passwords, and many clients never
 * reconnect after a rejection.
 */
export function* waitUntilCaughtUp(session: IrcSession): Flow {
  const { context } = session;
  const untilMs = context.clock.nowMs() + RETRY_FOR_MS;
  while (!context.isCurrent()) {
    if (context.clock.nowMs() >= untilMs)
      yield* abort(session, 'this node is still starting; try again, or connect to another node');
    yield* pause(session);
  }
}

/** Closes the session. The flow does not continue, because this operation never calls back. */
export const abort = (session: IrcSession, why: string): Flow<never> => wait(() => session.close(why));

const pause = (session: IrcSession): Flow => wait((done) => session.runAfter(RETRY_AFTER_MS, done));
