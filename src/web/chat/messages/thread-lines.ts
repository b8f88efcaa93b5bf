/*
 * Loads the lines of the open thread, and keeps them current. A thread is a first message (its root) with all
 * replies to it. A line is one stored message, and its `about` is the ID of the message that it replies to,
 * or 0.
 */

import { useEffect, useMemo, useState } from 'preact/hooks';
import { partsOf } from '../../../chat/text/whole-message.ts';
import { requestLine } from '../../../client/request-lines.ts';
import { parseConversationLine, type ConversationLine } from '../../../client/server-line.ts';
import { withQuoted, type ChatState } from '../model/chat-state.ts';
import { lineInHistory, type Conversation } from '../model/conversation.ts';
import type { Page } from '../model/history.ts';
import { readRequest } from '../model/membership.ts';
import { currentThreadLines, lastOrphanReply } from '../model/threads.ts';
import type { ChatProps, ChatSession } from '../session/chat-session.ts';
import { loadMessage } from '../session/related-lines.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

export interface ThreadProps extends ChatProps {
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
  }, [session, page, isLoaded, state.reloads]);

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
  const [ids, setIds] = useState<readonly number[]>([rootId]);
  const [isLoaded, setIsLoaded] = useState(false);

  // The thread is loaded again in three cases:
  // - `gaps`: the page has missed some lines of the conversation.
  // - `reloads`: the session has dropped cached messages that may be stale.
  // - `orphanId`: a new reply's parent is not loaded, so only the cluster knows whether it is in this thread.
  const orphanId = useMemo(() => lastOrphanReply(conversation, rootId), [conversation.pages, rootId]);
  useAsyncEffect([rootId, session, conversation.gaps, state.reloads, orphanId], async (isCurrent) => {
    // `state.quoted` is the cache of the messages that replies quote, and the session applies edits and
    // deletions to it. The thread's lines are put there to get those updates, even if nothing quotes them.
    const lines: ConversationLine[] = [];
    const addLines = (page: readonly ConversationLine[]): void => {
      session.state.change((now) => withQuoted(now, page));
      lines.push(...page);
    };

    let cursor: string | undefined;
    do {
      const reply = await session.request(
        readRequest(session.state.value, conversation.name, requestLine('thread', rootId, cursor)),
      );
      // Without its first message, the cluster does not find the thread, which then has no lines.
      if (!isCurrent() || (reply.code !== 'ok' && reply.code !== 'not-found')) return;

      addLines(reply.lines.flatMap((fields) => parseConversationLine(fields) ?? []));
      // The first load shows each page at once. A later one keeps the old list until it is complete.
      if (!isLoaded) setIds(lines.map(({ id }) => id));
      cursor = /^more\|(\d+)/.exec(reply.text)?.[1];
    } while (cursor !== undefined);

    // The other files of the first message are not replies, so the cluster does not list them.
    const parts = lines[0] === undefined ? [] : partsOf(await loadMessage(session, lines[0]));
    if (!isCurrent()) return;
    setIds([...lines, ...parts].map(({ id }) => id));
    setIsLoaded(true);
  });

  // A line that was dropped from the quotes keeps its last version here until the thread is loaded again.
  // Null means that the user can no longer see the line.
  const [lastVersions] = useState(() => new Map<number, ConversationLine | null>());
  const fetchedLines = useMemo(() => {
    for (const id of ids) {
      const line = state.quoted.has(id) ? state.quoted.get(id) : lineInHistory(state, conversation.name, id);
      if (line !== undefined) lastVersions.set(id, line);
    }
    return ids.flatMap((id) => lastVersions.get(id) ?? []);
  }, [ids, state.quoted]);
  return { fetchedLines, isLoaded };
}
