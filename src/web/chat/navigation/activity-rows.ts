/*
 * Loads what the view of Activity shows, which is the user's mentions and thread replies, or else their
 * threads. An entry is a message (a line). Its `thread` is the ID of its thread's first message, and its
 * `about` that of the message it replies to; both are 0 if it is no reply. `downTo` is above 0 while older
 * entries may exist.
 */

import { useEffect, useMemo, useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { entriesOf, groupsOf, type Group } from '../model/activity.ts';
import type { EntryPage } from '../session/activity-loader.ts';
import type { ChatProps, ChatSession } from '../session/chat-session.ts';
import { useStore } from '../session/store.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

export interface ActivityRows {
  readonly groups: readonly Group[];
  /** Returns the message that a row quotes, if it is loaded and the user can see it. */
  readonly quoteOf: (group: Group) => ConversationLine | undefined;
  readonly hasThreads: boolean;
  /** Whether the rows are threads. They are not if the user has none. */
  readonly showsThreads: boolean;
  /** Loads more rows. Null if there are none. */
  readonly loadOlder: (() => void) | null;
}

/** Returns the rows of the list that the user has chosen. */
export function useActivityRows({ state, session }: ChatProps, view: 'activity' | 'threads'): ActivityRows {
  const threads = useThreads(session);
  const hasThreads = threads.lines.length > 0;
  const showsThreads = view === 'threads' && hasThreads;
  const groups = useGroups({ state, session }, threads, showsThreads);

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

  const downTo = showsThreads ? threads.downTo : (state.activity?.downTo ?? 0);
  const loadOlder = (): void => void (showsThreads ? threads.loadOlder() : session.activity.loadOlder());
  return { groups, quoteOf, hasThreads, showsThreads, loadOlder: downTo > 0 ? loadOlder : null };
}

/**
 * Returns the ID of the message that a row quotes, which is the first of a thread, or the one that a mention
 * replies to.
 */
const quotedIdOf = ({ kind, newest }: Group): number => (kind === 'replies' ? newest.thread : newest.about);

/** Returns the entries to show, grouped into rows, and loads their authors and quotes. */
function useGroups(
  { state, session }: ChatProps,
  threads: EntryPage,
  showsThreads: boolean,
): readonly Group[] {
  const { activity } = state;
  const me = state.account?.name ?? '';
  const groups = useMemo(() => {
    // A thread's first message (`id === thread`) is quoted, and is not one of the row's replies.
    const lines = showsThreads ? threads.lines.filter(({ id, thread }) => id !== thread) : entriesOf(state);
    // Sorts by time, because an import assigns IDs room by room.
    const sorted = lines.toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time) || b.id - a.id);

    // Given the user's name, each mention gets its own row. The list of threads has only one row for each
    // thread.
    return groupsOf(sorted, showsThreads ? null : me, state.userGroups);
  }, [showsThreads, threads.lines, activity?.lines, activity?.muted, me, state.userGroups]);

  useEffect(() => {
    void session.people.ensure(groups.flatMap(({ lines }) => lines.map(({ from }) => from)));

    if (showsThreads) return;
    for (const group of groups) {
      const { conversation } = group.newest;
      void session.annotations.loadQuote({ kind: 'text', about: quotedIdOf(group), conversation });
    }
  }, [session, groups, state.reloads, state.rules]);

  return groups;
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
