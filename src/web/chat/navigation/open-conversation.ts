/*
 * Keeps the open conversation, and those with drafts, the same when their names change. A room moves to
 * another name when it is renamed, and a direct conversation when the other account is deleted (`ben` becomes
 * `ben~17`). The old name may then pass to another room or person, who must not get the user's words.
 */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { threadEntry } from '../messages/open-thread.ts';
import { withRename, type ChatState } from '../model/chat-state.ts';
import {
  conversationAddress,
  isText,
  keyOf,
  linesOf,
  parseRoute,
  type Route,
} from '../model/conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/drafts.ts';

/** Calls `onChange` for every change of the state. A render may skip some, such as one of two renames. */
function useEachChange({ state }: ChatSession, onChange: (before: ChatState, now: ChatState) => void): void {
  const latest = useRef(onChange);
  latest.current = onChange;

  useLayoutEffect(() => {
    let last = state.value;
    return state.listen(() => {
      const before = last;
      last = state.value;
      latest.current(before, last);
    });
  }, [state]);
}

/** Calls `onMove` whenever a conversation gets another name. `from` is the `keyOf` the old one. */
export function useMoves(session: ChatSession, onMove: (from: string, to: string) => void): void {
  useEachChange(session, (before, now) => {
    if (now.renamed === before.renamed) return;
    for (const [from, to] of now.renamed) if (!before.renamed.has(from)) onMove(from, to);
  });
}

interface OpenConversation {
  /** Its current name; null if the route names none. */
  readonly name: string | null;
  /** The key of its view. A move keeps it, so that the view keeps its thread, dialogs, focus and caret. */
  readonly key: number;
}

/** Returns the conversation that the route has opened, and keeps the page's address on it. */
export function useOpenConversation(route: Route, session: ChatSession): OpenConversation {
  const { current: open } = useRef({ route: null as Route | null, name: null as string | null, key: 0 });
  const [, setMoves] = useState(0);

  if (open.route !== route) {
    const name = session.state.value.renamed.get(keyOf(route.conversation ?? '')) ?? route.conversation;
    if (keyOf(name ?? '') !== keyOf(open.name ?? '')) open.key += 1;
    Object.assign(open, { route, name });
  }

  // Drops the line from the address, so that the same link works again and a reload shows the newest lines.
  // Until the page has loaded, the login may turn out to have expired, and the link must outlast that.
  const { isLoaded } = session.state.value;
  useEffect(() => {
    if (isLoaded && open.name !== null && (route.line !== null || open.name !== route.conversation))
      history.replaceState(history.state, '', conversationAddress(open.name));
  }, [route, isLoaded]);

  useMoves(session, (from, to) => {
    // The user may have just followed a link, which the route does not show yet.
    const names = [open.name, parseRoute(location.hash).conversation];
    if (names.some((name) => keyOf(name ?? '') !== from)) return;

    open.name = to;
    setMoves((moves) => moves + 1);

    // Closing a thread goes back by one entry, which must have the new name too.
    const entry = threadEntry();
    const hasThread = entry.thread !== undefined;
    history.replaceState(hasThread ? null : entry, '', conversationAddress(to));
    if (hasThread) history.pushState(entry, '');
  });
  return { name: open.name, key: open.key };
}

/**
 * Finds the moves that no line reports: those of direct conversations, and renames within a gap. For each
 * conversation in which the user writes, it remembers one message, and asks where that is now.
 */
export function useUnreportedMoves(openName: string | null, session: ChatSession, drafts: Drafts): void {
  const { state } = session;
  /** A message of each conversation that has been open, by `keyOf` its name. */
  const { current: anchors } = useRef(new Map<string, { id: number }>());
  const openKey = keyOf(openName ?? '');

  // Once the user is writing, the anchor stays, because newer lines may be those of the name's next holder.
  useEffect(() => {
    const conversation = state.value.conversations.get(openKey);
    const anchor = anchors.get(openKey);
    if (conversation === undefined || (anchor !== undefined && drafts.hasDraft(openKey))) return;

    const id = threadEntry().thread ?? linesOf(conversation).findLast(isText)?.id;
    if (id !== undefined) anchors.set(openKey, Object.assign(anchor ?? {}, { id }));
  });

  useMoves(session, (from, to) => {
    const anchor = anchors.get(from);
    anchors.delete(from);
    if (anchor !== undefined) anchors.set(keyOf(to), anchor);
  });

  const locate = async (key: string, anchor: { readonly id: number }): Promise<void> => {
    const to = (await session.annotations.find(anchor.id))?.conversation ?? key;
    const hasMovedMeanwhile = anchors.get(key) !== anchor;
    if (keyOf(to) === key || hasMovedMeanwhile) return;

    // The drafts and the view follow at once. The redirect then ends, because the old name may be in use.
    state.change((now) => withRename(now, key, to));
    state.change((now) => ({ ...now, renamed: new Map([...now.renamed].filter(([old]) => old !== key)) }));
    void session.lists.load();
  };

  useEachChange(session, (before, now) => {
    const hasReconnected = now.connection.kind === 'connected' && before.connection.kind !== 'connected';
    for (const [key, anchor] of anchors) {
      const hasLostProfile = before.people.has(key) && !now.people.has(key);
      if (!hasReconnected && !hasLostProfile && now.renamed === before.renamed) continue;

      if (key === keyOf(parseRoute(location.hash).conversation ?? '') || drafts.hasDraft(key))
        void locate(key, anchor);
      else anchors.delete(key);
    }
  });
}
