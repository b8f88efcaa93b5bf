/*
 * Loads the lines of the open thread, and keeps them current. A thread is a first message (its root) with all
 * replies to it. A line is one stored message, and its `about` is the ID of the message that it replies to,
 * or 0.
 */

import { useEffect, useMemo, useState } from 'preact/hooks';
import { partsOf } from '../../../chat/text/whole-message.ts';
import { parseConversationLine, type ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from '../model/chat-state.ts';
import { loadedLine, type Conversation } from '../model/conversation.ts';
import type { Page } from '../model/history.ts';
import { readRequest } from '../model/membership.ts';
import { currentThreadLines } from '../model/threads.ts';
import type { ChatProps, ChatSession } from '../session/chat-session.ts';
import { loadMessage } from '../session/related-lines.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

interface ThreadProps extends ChatProps {
  /** The ID of the thread's first message. */
  readonly rootId: number;
  readonly conversation: Conversation;
}

/** The loaded part of a thread. */
export interface Thread {
  /** The first message and the replies, oldest first. */
  readonly lines: readonly ConversationLine[];
  /** The same lines as a page to render. */
  readonly page: Page;
  /** The IDs of the lines. The first message is among them even if it is missing. */
  readonly ids: ReadonlySet<number>;
  readonly isLoaded: boolean;
}

/**
 * Returns the thread as the cluster sent it, with the conversation's later changes. It is built in steps:
 * 1. `fetchedLines` is what the cluster sent, with later edits and deletions.
 * 2. `lines` adds the replies that have arrived in the conversation since, and drops purged lines.
 * 3. `page` is `lines` for rendering, where replies do not quote the thread's first message.
 */
export function useThread({ rootId, conversation, state, session }: ThreadProps): Thread {
  const { fetchedLines, isLoaded } = useFetchedThread(rootId, conversation, state, session);

  const { pages, excerpt } = conversation;
  const lines = useMemo(
    () => currentThreadLines(fetchedLines, [...(excerpt?.pages ?? []), ...pages]),
    [fetchedLines, pages, excerpt],
  );
  const page = useMemo(
    // The negative key keeps this page apart from the room's own pages, whose keys are message IDs.
    (): Page => ({ key: -rootId, lines: lines.map((line) => withoutRootQuote(line, rootId)) }),
    [lines],
  );

  useEffect(() => {
    // The reactions of a page are requested only once, so this waits until the whole thread is loaded.
    if (isLoaded) session.annotations.loadPages(conversation.name, [page]);
    void session.people.ensure(lines.map(({ from }) => from));
  }, [session, page, isLoaded]);

  return { lines, page, ids: new Set([rootId, ...lines.map(({ id }) => id)]), isLoaded };
}

/** Removes the quote from a direct reply to the thread's first message. */
const withoutRootQuote = (line: ConversationLine, rootId: number): ConversationLine =>
  line.about === rootId ? { ...line, about: 0 } : line;

/** Loads a thread from the cluster, page by page. Until then, returns its first message if that is loaded. */
function useFetchedThread(
  rootId: number,
  conversation: Conversation,
  state: ChatState,
  session: ChatSession,
): { readonly fetchedLines: readonly ConversationLine[]; readonly isLoaded: boolean } {
  // The lines as they were received. They miss later edits, which `fetchedLines` adds below.
  const [loaded, setLoaded] = useState(() => {
    const root = loadedLine(state, conversation.name, rootId);
    return root === undefined ? [] : [root];
  });
  const [isLoaded, setIsLoaded] = useState(false);
  const isConnected = state.connection.kind === 'connected';

  // Reloads after a reconnection or a gap, because lines may have been missed.
  useAsyncEffect([rootId, session, isConnected, conversation.gaps], async (isCurrent) => {
    if (!isConnected) return;

    // The lines that this run of the effect has received so far.
    const lines: ConversationLine[] = [];
    // `state.quoted` is the cache of the messages that replies quote, and the session applies edits and
    // deletions to it. The thread's lines are put there to get those updates, even if nothing quotes them.
    const addLines = (page: readonly ConversationLine[]): void => {
      const tracked = page.map((line) => [line.id, line] as const);
      session.state.change((now) => ({ ...now, quoted: new Map([...now.quoted, ...tracked]) }));
      lines.push(...page);
      setLoaded([...lines]);
    };

    // `cursor` is empty for the first page, `|ID` for later ones, and undefined after the last.
    let cursor: string | undefined = '';
    while (cursor !== undefined) {
      const reply = await session.request(
        readRequest(session.state.value, conversation.name, `thread|${rootId}${cursor}`),
      );
      if (reply.code !== 'ok' || !isCurrent()) return;
      addLines(reply.lines.flatMap((fields) => parseConversationLine(fields) ?? []));
      cursor = /^more(\|\d+)/.exec(reply.text)?.[1];
    }

    // The other files of the first message are not replies, so the cluster does not list them.
    const parts = lines[0] === undefined ? [] : partsOf(await loadMessage(session, lines[0]));
    if (!isCurrent()) return;
    addLines(parts.filter(({ id }) => id !== rootId));
    setIsLoaded(true);
  });

  // Prefers the copies in `state.quoted`, which receive edits and deletions even if the room has not loaded
  // these lines. Null there means that the user can no longer see the line.
  const fetchedLines = useMemo(
    () =>
      loaded.flatMap((line) => {
        if (!state.quoted.has(line.id)) return [line];
        return state.quoted.get(line.id) ?? [];
      }),
    [loaded, state.quoted],
  );
  return { fetchedLines, isLoaded };
}
