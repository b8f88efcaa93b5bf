/*
 * A preview is an open room that the user reads without being in it. The cluster pushes nothing about such a
 * room, so the page polls for its new lines (messages and events).
 */

import { useEffect, useMemo, useState } from 'preact/hooks';
import { conversationLinesOf } from '../../../client/messages.ts';
import { historyLine, requestLine } from '../../../client/request-lines.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { withConversation, type ChatState } from '../model/chat-state.ts';
import { keyOf, type Conversation } from '../model/conversation.ts';
import { withGap, withLine } from '../model/history.ts';
import { isMemberOf, mayPreview } from '../model/membership.ts';
import type { ChatSession } from './chat-session.ts';

const POLL_MS = 10_000;
/** No line reports a removal, a reaction or a pin, so all is loaded again at every so many polls. */
const POLLS_PER_RELOAD = 6;
/** The most lines that a node returns. After more new lines than this, the room is loaded again. */
const MAX_LINES = 100;
/** The codes of replies that end a preview. */
const REFUSALS: ReadonlySet<string> = new Set(['denied', 'not-found']);

/** Maintains the conversation of one previewed room in the page's state. */
export class Preview {
  readonly #session: ChatSession;
  readonly #name: string;
  /**
   * The ID after which the next poll asks for lines. It is null while no such ID is known: before the first
   * poll, after a poll that could not get all new lines, and after the preview has ended.
   */
  #polledUpTo: number | null = null;
  /** The number of polls since the preview began, or was last loaded afresh. */
  #polls = 0;
  /** Incremented by `end`, to detect replies that arrive after it. */
  #generation = 0;

  constructor(session: ChatSession, name: string) {
    this.#session = session;
    this.#name = name;
  }

  /** Starts the preview, or loads its new lines. Returns false if the room cannot be previewed. */
  async poll(): Promise<boolean> {
    const { state, request } = this.#session;
    const last = this.#polledUpTo;
    const generation = this.#generation;

    // The first poll asks only for the newest line, to learn where later polls begin.
    const query = historyLine(this.#name, 'after', last ?? undefined, last === null ? 1 : MAX_LINES);
    const reply = await request(requestLine('preview', query));
    const hasEndedMeanwhile = generation !== this.#generation;
    if (hasEndedMeanwhile) return true;

    // A failed request ends a non-member's preview, unless it was running and the failure is temporary, as in
    // an election. A user who has just joined goes on below, where the failure counts as missing lines.
    const room = state.value.rooms.get(keyOf(this.#name));
    if (reply.code !== 'ok' && !isMemberOf(room)) {
      const wasRunning = last !== null;
      const isTemporary = !REFUSALS.has(reply.code);
      return wasRunning && isTemporary;
    }

    // The reply says `end` if it has all lines since the last poll. Otherwise some are missing, so the loaded
    // lines are discarded (`withGap`) for the view to load them again, and the next poll starts over.
    const lines = conversationLinesOf(reply);
    const hasAllNewLines = last !== null && reply.text === 'end';
    const startsOver = last !== null && !hasAllNewLines;
    this.#polledUpTo = startsOver ? null : (lines.at(-1)?.id ?? last ?? 0);

    state.change((now) =>
      withConversation(now, room?.name ?? this.#name, (conversation) => ({
        ...(hasAllNewLines ? withMissedLines(conversation, last, lines) : withGap(conversation)),
        isPreview: isMemberOf(room) ? conversation.isPreview : true,
      })),
    );

    // Every few polls, the room is marked as stale, so that it is loaded again. That includes the first poll,
    // because the page may still have quotes from an earlier visit.
    this.#polls = hasAllNewLines ? this.#polls + 1 : 0;
    if (this.#polls % POLLS_PER_RELOAD !== 0) return true;
    this.#session.refresher.markConversation(this.#name);
    this.#session.refresher.markRoom(this.#name);
    return true;
  }

  /**
   * Loads the lines between the last poll and the join, which the cluster does not push. Does nothing if the
   * room was not being previewed.
   */
  async finishAfterJoin(): Promise<void> {
    if (this.#polledUpTo === null) return;
    // The list of conversations has the read mark, and ends the preview.
    await Promise.all([this.poll(), this.#session.lists.load()]);
    this.#polledUpTo = null;
  }

  /** Removes the room's lines from the state, unless the user has joined it. */
  end(): void {
    const { state } = this.#session;
    const key = keyOf(this.#name);
    if (isMemberOf(state.value.rooms.get(key))) return;

    this.#generation += 1;
    this.#polledUpTo = null;
    if (state.value.conversations.get(key)?.isPreview)
      state.change((now) => ({
        ...now,
        conversations: new Map([...now.conversations].filter(([other]) => other !== key)),
      }));
  }
}

/** Adds the lines that follow the ID `after`. Still later ones may have been pushed already. */
function withMissedLines(
  conversation: Conversation,
  after: number,
  missed: readonly ConversationLine[],
): Conversation {
  if (missed.length === 0) return conversation;

  // Takes the later lines off the pages, and then adds them again, in order with the missed ones.
  const later = conversation.pages.flatMap(({ lines }) => lines.filter(({ id }) => id > after));
  const pages = conversation.pages.flatMap((page) => {
    const lines = page.lines.filter(({ id }) => id <= after);
    if (lines.length === 0) return [];
    return lines.length === page.lines.length ? page : { ...page, lines };
  });
  return [...missed, ...later].sort((a, b) => a.id - b.id).reduce(withLine, { ...conversation, pages });
}

/** Previews a room while the user may. The result is `none` for a member, and if the node refuses it. */
export function usePreview(
  name: string,
  state: ChatState,
  session: ChatSession,
): 'loading' | 'shown' | 'none' {
  const preview = useMemo(() => new Preview(session, name), [session, name]);
  const [isRefused, setIsRefused] = useState(false);
  const isWanted = state.isLoaded && mayPreview(state, name);
  const isShown = state.conversations.get(keyOf(name))?.isPreview === true;
  const isMember = isMemberOf(state.rooms.get(keyOf(name)));
  const isConnected = state.connection.kind === 'connected';

  // Polls while the page is visible.
  useEffect(() => {
    if (!isWanted || !isConnected) return undefined;

    const poll = async (): Promise<void> => {
      const isAllowed = await preview.poll();
      setIsRefused(!isAllowed);
      if (!isAllowed) preview.end();
    };
    const pollIfVisible = (): void => {
      if (document.visibilityState === 'visible') void poll();
    };

    void poll();
    const timer = setInterval(pollIfVisible, POLL_MS);
    addEventListener('focus', pollIfVisible);
    return () => {
      clearInterval(timer);
      removeEventListener('focus', pollIfVisible);
    };
  }, [preview, isWanted, isConnected]);

  // This effect's cleanup ends the preview, when the user leaves the room's view or may no longer preview it.
  useEffect(() => (isWanted ? () => preview.end() : undefined), [preview, isWanted]);
  useEffect(() => {
    if (isMember) void preview.finishAfterJoin();
  }, [preview, isMember]);
  // When the preview stops being shown, this effect's cleanup reloads pins and reactions. Their changes are
  // not pushed during a preview, so what was loaded would be stale after a join, or in a later preview.
  useEffect(() => (isShown ? () => session.annotations.reload() : undefined), [session, isShown]);

  if (!isWanted || isRefused) return 'none';
  return isShown ? 'shown' : 'loading';
}
