/*
 * Loads what the view of Activity shows, which is the user's mentions and thread replies, the unread ones
 * of those, or their threads. An entry is a message (a line). Its `thread` is the ID of its thread's first
 * message, and its `about` that of the message it replies to; both are 0 if it is no reply. `downTo` is above
 * 0 while older entries may exist.
 */

import { useEffect, useMemo, useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { entriesOf, groupsOf, mayLackUnread, unreadEntries, type Group } from '../model/activity.ts';
import type { ChatState } from '../model/chat-state.ts';
import type { EntryPage } from '../session/activity-loader.ts';
import type { ChatProps, ChatSession } from '../session/chat-session.ts';
import { useStore } from '../session/store.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

export type ActivityFilter = 'activity' | 'unread' | 'threads';

export interface ActivityRows {
  readonly groups: readonly Group[];
  /** Whether further rows are loaded, beyond the requested number. */
  readonly hasMoreRows: boolean;
  /** Returns the message that a row quotes, if it is loaded and the user can see it. */
  readonly quoteOf: (group: Group) => ConversationLine | undefined;
  readonly hasThreads: boolean;
  /** The filter in effect. It is not `threads` if the user has none. */
  readonly filter: ActivityFilter;
  /** Loads more rows. Null if there are none. */
  readonly loadOlder: (() => void) | null;
}

/** Returns the first rows of the list that the user has chosen. */
export function useActivityRows(
  { state, session }: ChatProps,
  chosen: ActivityFilter,
  maxRows = Infinity,
): ActivityRows {
  const threads = useThreads(session);
  const hasThreads = threads.lines.length > 0;
  const filter = chosen === 'threads' && !hasThreads ? 'activity' : chosen;
  const showsThreads = filter === 'threads';

  const allGroups = useGroups(state, threads, filter);
  const groups = useMemo(() => allGroups.slice(0, maxRows), [allGroups, maxRows]);
  useAuthorsAndQuotes({ state, session }, groups, showsThreads);

  // Only Activity knows whether a reply is unread, so it must be loaded back to the oldest listed thread.
  // Each loaded page changes `downTo`, which runs this effect again for the next page.
  useEffect(() => {
    if (!showsThreads) return;
    const replyIds = groups.map(({ lines }) => lines[0]?.id ?? Infinity);
    session.activity.preloadFrom(Math.min(...replyIds));
  }, [session, showsThreads, groups, state.activity?.downTo]);

  // The list of threads comes with their first messages.
  const quoteOf = (group: Group): ConversationLine | undefined => {
    const id = quotedIdOf(group);
    return showsThreads ? threads.lines.find((line) => line.id === id) : (state.quoted.get(id) ?? undefined);
  };

  const { activity } = state;
  const hasOlder = {
    activity: activity !== null && activity.downTo > 0,
    unread: activity !== null && mayLackUnread(activity),
    threads: threads.downTo > 0,
  }[filter];
  const loadOlder = (): void => void (showsThreads ? threads.loadOlder() : session.activity.loadOlder());
  const hasMoreRows = allGroups.length > groups.length;
  return { groups, hasMoreRows, quoteOf, hasThreads, filter, loadOlder: hasOlder ? loadOlder : null };
}

/**
 * Returns the ID of the message that a row quotes, which is the first of a thread, or the one that a mention
 * replies to.
 */
const quotedIdOf = ({ kind, newest }: Group): number => (kind === 'replies' ? newest.thread : newest.about);

/** Returns the entries to show, grouped into rows. */
function useGroups(state: ChatState, threads: EntryPage, filter: ActivityFilter): readonly Group[] {
  const { activity, conversations } = state;
  const me = state.account?.name ?? '';
  const showsThreads = filter === 'threads';
  // The rooms' read marks decide what is unread, too.
  const marks = filter === 'unread' ? [activity?.done, conversations] : [null, null];

  return useMemo(() => {
    // A thread's first message (`id === thread`) is quoted, and is not one of the row's replies.
    const entries = filter === 'unread' ? unreadEntries : entriesOf;
    const lines = showsThreads ? threads.lines.filter(({ id, thread }) => id !== thread) : entries(state);
    // Sorts by time, because an import assigns IDs room by room.
    const sorted = lines.toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time) || b.id - a.id);

    // Given the user's name, each mention gets its own row. The list of threads has only one row for each
    // thread.
    return groupsOf(sorted, showsThreads ? null : me, state.userGroups);
  }, [filter, threads.lines, activity?.lines, activity?.muted, me, state.userGroups, ...marks]);
}

/** Loads the authors of these rows, and the messages that they quote. */
function useAuthorsAndQuotes(
  { state, session }: ChatProps,
  groups: readonly Group[],
  showsThreads: boolean,
): void {
  useEffect(() => {
    void session.people.ensure(groups.flatMap(({ lines }) => lines.map(({ from }) => from)));

    if (showsThreads) return;
    for (const group of groups) {
      const { conversation } = group.newest;
      void session.annotations.loadQuote({ kind: 'text', about: quotedIdOf(group), conversation });
    }
  }, [session, groups, state.reloads]);
}

/**
 * The user's threads, which are loaded again after each change that may affect them. That happens also while
 * they are not shown, because the button for them appears only if there are any.
 */
function useThreads(session: ChatSession): EntryPage & { readonly loadOlder: () => void } {
  const [threads, setThreads] = useState<EntryPage>({ lines: [], downTo: 0 });
  /** The user has asked for the threads down to below this message ID. */
  const [below, setBelow] = useState(Infinity);
  const changes = useStore(session.activity.threadChanges);

  useAsyncEffect([session, below, changes], async (isCurrent) => {
    const found = await session.activity.threads(below);
    if (isCurrent() && found !== null) setThreads(found);
  });
  return { ...threads, loadOlder: () => setBelow(threads.downTo) };
}
