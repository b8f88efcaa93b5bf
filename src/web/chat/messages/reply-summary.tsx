/*
 * The summary of a thread below its first message: who replied, how many replies there are, and whether any
 * are new. It covers only the replies that the user may read.
 */

import { createContext, type ComponentChildren, type JSX } from 'preact';
import { useContext, useMemo } from 'preact/hooks';
import { formatTime, isSameDay, shortDay } from '../i18n/dates.ts';
import { formatList, say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import type { Conversation } from '../model/conversation.ts';
import type { ReplySummaries, ReplySummary } from '../model/history.ts';
import { threadsWithNewReplies } from '../model/new-replies.ts';
import { summarizeReplies } from '../model/reply-summaries.ts';
import { Avatar } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { MessageActionsContext } from './message-actions.ts';
import { useReadAtOpening } from './read-position.ts';

/** The reply summaries of the messages that are shown. */
export const RepliesContext = createContext<ReplySummaries>(new Map());

/** The first messages of the threads with new replies. A change of it renders only the buttons again. */
const NewRepliesContext = createContext<ReadonlySet<number>>(new Set());

interface RepliesProviderProps {
  readonly conversation: Conversation;
  readonly state: ChatState;
  readonly children: ComponentChildren;
}

/** Summarizes the threads of the open conversation for the `RepliesButton`s inside it. */
export function RepliesProvider({ conversation, state, children }: RepliesProviderProps): JSX.Element {
  const { pages } = conversation.excerpt ?? conversation;
  const { summariesFromNode } = conversation;
  const me = state.account?.name ?? '';
  const replies = useMemo(
    () => summarizeReplies(pages, me, summariesFromNode),
    [pages, me, summariesFromNode],
  );

  const readAtOpening = useReadAtOpening(conversation, state.isLoaded);
  const withNewReplies = useMemo(
    () => threadsWithNewReplies(state, replies, readAtOpening),
    [replies, state.activity, conversation.readUpTo, conversation.unreadFrom, readAtOpening],
  );

  return (
    <RepliesContext.Provider value={replies}>
      <NewRepliesContext.Provider value={withNewReplies}>{children}</NewRepliesContext.Provider>
    </RepliesContext.Provider>
  );
}

interface RepliesButtonProps {
  /** The thread's first message. */
  readonly id: number;
  /** The reply at which the thread opens, if its first message is gone. */
  readonly opens?: number;
}

/** The button that summarizes the replies to a message, and opens their thread. */
export function RepliesButton({ id, opens = id }: RepliesButtonProps): JSX.Element | null {
  const replies = useContext(RepliesContext).get(id);
  return replies === undefined ? null : <Summary id={id} opens={opens} replies={replies} />;
}

/** Only messages with replies render this, so the others do not depend on its contexts. */
function Summary({
  id,
  opens,
  replies,
}: Required<RepliesButtonProps> & { readonly replies: ReplySummary }): JSX.Element {
  const isNew = useContext(NewRepliesContext).has(id);
  const { shown } = useContext(NamesContext);
  const { onThread } = useContext(MessageActionsContext);

  const { count, lastTime, repliers } = replies;
  const names = formatList(repliers.map(shown));
  return (
    <button class={isNew ? 'reply-count new' : 'reply-count'} type="button" onClick={() => onThread(opens)}>
      <span class="faces" title={names} aria-hidden="true">
        {repliers.map((name) => (
          <Avatar key={name} name={name} shown={shown(name)} />
        ))}
      </span>
      <span class="summary">
        {isSameDay(lastTime, new Date().toISOString())
          ? say('repliesToday', { n: count, time: formatTime(lastTime) })
          : say('repliesOn', { n: count, day: shortDay(lastTime) })}
      </span>
      <span class="for-readers">
        , {names}
        {isNew && ', '}
      </span>
      {isNew && <span class="new-mark">{say('newReplies')}</span>}
    </button>
  );
}
