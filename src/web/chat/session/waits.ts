/* Lets a user's action wait for the replies that it needs, so that it has the same effect at any latency. */

import type { ChatState } from '../model/chat-state.ts';
import type { ChatSession } from './chat-session.ts';

/** Resolves when a reply has arrived; null if there is nothing to wait for. */
export type Wait = Promise<unknown> | null;

/** An action waits at most this long for a node that does not answer. */
export const MAX_WAIT_MS = 4_000;

/** Whether the page has a working connection, or may have one in a moment, as during an election. */
export const expectsReplies = ({ connection }: ChatState): boolean =>
  connection.kind === 'held'
    ? ['electing', 'unavailable'].includes(connection.trouble.kind)
    : connection.kind !== 'alone';

/** Waits until the state meets a condition, unless the page is offline. */
export function waitForState({ state }: ChatSession, isMet: (state: ChatState) => boolean): Wait {
  const isOver = (): boolean => isMet(state.value) || !expectsReplies(state.value);
  if (isOver()) return null;

  return new Promise<void>((resolve) => {
    const stopListening = state.listen(() => {
      if (!isOver()) return;
      stopListening();
      resolve();
    });
  });
}

/** Waits for the first lists of rooms and conversations. The cluster's features are known by then, too. */
export const waitForLists = (session: ChatSession): Wait => waitForState(session, ({ isLoaded }) => isLoaded);

/** Searches for the people whom these words may name. The results appear in `state.people`. */
export function waitForPeople(session: ChatSession, words: readonly string[]): Wait {
  if (words.length === 0 || !expectsReplies(session.state.value)) return null;

  const search = (): Promise<unknown> => Promise.all(words.map((word) => session.findPeople(word)));
  return waitForLists(session)?.then(search) ?? search();
}
