/* The signs that show an unsent message from outside its composer and its list of messages. */

import type { JSX } from 'preact';
import { AttachmentList } from '../files/attached.tsx';
import { say } from '../i18n/say.ts';
import { isTo, unconfirmedIn, unreadTotals, type ChatState, type UnreadTotals } from '../model/chat-state.ts';
import { keyOf, type Conversation } from '../model/conversation.ts';
import { notifiedCount } from '../model/history.ts';
import { threadDraftKey } from '../model/threads.ts';
import type { SentMessage } from '../session/attachments.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { useStore } from '../session/store.ts';
import { placeOf, type UnsentPlaces, type UnsentState } from '../session/unsent.ts';
import { UnreadSign, unreadText } from '../ui/badges.tsx';
import { Icon } from '../ui/elements.tsx';
import { historyEntry } from './history-entry.ts';

type SessionProps = Pick<ChatProps, 'session'>;

const labelOf = (state: UnsentState): string => say(state === 'failed' ? 'unsent' : 'unsentYet');

/** Marks a conversation in the sidebar. */
export function UnsentSign({ state }: { readonly state: UnsentState | undefined }): JSX.Element | null {
  if (state === undefined) return null;
  return (
    <span class={`unsent ${state}`} title={labelOf(state)}>
      <Icon name={state === 'failed' ? 'warning' : 'clock'} />
      <span class="for-readers">, {labelOf(state)}</span>
    </span>
  );
}

/** The place that most needs the user, with its state. */
const mostUrgent = (places: UnsentPlaces): readonly [string, UnsentState] | undefined =>
  [...places].find(([, state]) => state === 'failed') ?? [...places][0];

/** Leads to an unsent message. Its conversation's row may be out of sight, or it may have none. */
export function UnsentButton({ session }: SessionProps): JSX.Element | null {
  const [place, state] = mostUrgent(useStore(session.unsent.shown)) ?? [];
  if (place === undefined) return null;
  return (
    <button class="round" type="button" onClick={() => (location.hash = place)}>
      <span class="for-readers">{say('showUnsent')}</span>
      <UnsentSign state={state} />
    </button>
  );
}

/** What the tab's title counts, without the messages of one conversation. */
function unreadOutside(state: ChatState, name: string): UnreadTotals {
  const { alerts, others } = unreadTotals(state);
  const conversation = state.conversations.get(keyOf(name));
  if (conversation === undefined || conversation.notify === 'none') return { alerts, others };

  const ownAlerts = notifiedCount(conversation);
  return { alerts: alerts - ownAlerts, others: others - (conversation.unread - ownAlerts) };
}

/**
 * Leads to the sidebar, which a narrow screen hides. So it has the signs of the other conversations. After a
 * row of Activity, Later or the search results, it returns to that list.
 */
export function BackLink({ session, name = '' }: SessionProps & { readonly name?: string }): JSX.Element {
  const elsewhere = new Map(useStore(session.unsent.shown));
  elsewhere.delete(placeOf(name));
  const [, state] = mostUrgent(elsewhere) ?? [];
  const unread = unreadOutside(useStore(session.state), name);

  const { openedFrom } = historyEntry();
  const goBack = (event: MouseEvent): void => {
    event.preventDefault();
    history.back();
  };

  const label = [say(openedFrom ?? 'allConversations'), state && labelOf(state), unreadText(unread)]
    .filter(Boolean)
    .join(', ');
  return (
    <a class="back" href="#" aria-label={label} onClick={openedFrom && goBack}>
      <Icon name="back" />
      <UnsentSign state={state} />
      <UnreadSign {...unread} />
    </a>
  );
}

/** The way back from a view without a header. On a narrow screen, nothing else there shows what is unread. */
export const ListLink = ({ state }: { readonly state: ChatState }): JSX.Element => (
  <a class="to-list" href="#">
    {say('allConversations')}
    <UnreadSign {...unreadTotals(state)} />
  </a>
);

interface UnsentOutOfSightProps extends ChatProps {
  readonly conversation: Conversation;
  /** The ID of the open thread's first message; 0 if none is open. */
  readonly threadId: number;
  readonly showsMessages: boolean;
}

/**
 * Shows what is unsent in a conversation, but belongs to a list of messages that is not on the screen. That
 * is a closed thread, the end of the list during a jump to older lines, or a room that the user has left.
 */
export function UnsentOutOfSight(props: UnsentOutOfSightProps): JSX.Element | null {
  const { conversation, threadId, showsMessages, state, session } = props;
  const { files, unsent } = session;
  useStore(files.waiting);
  if (!useStore(unsent.shown).has(placeOf(conversation.name))) return null;

  const isListed = ({ composer, files: [first] }: SentMessage): boolean =>
    showsMessages &&
    ((!first.replyTo?.isComment && conversation.excerpt === null) || composer === threadDraftKey(threadId));
  const hidden = files.sent.filter(
    (message) => isTo(message, conversation.name, state) && !isListed(message),
  );
  const composers = [...new Set(hidden.map(({ composer }) => composer))];

  const hasReply =
    hidden.some(({ composer }) => composer !== keyOf(conversation.name)) ||
    (threadId === 0 && unconfirmedIn(state, conversation).some(({ isComment }) => isComment));
  if (!hasReply && hidden.length === 0) return null;

  return (
    <div class="out-of-sight">
      {hasReply && <p class="soft">{say('unsentInThread')}</p>}
      {composers.map((key) => (
        <AttachmentList
          key={key}
          conversation={key}
          files={hidden.flatMap((message) => (message.composer === key ? message.files : []))}
          attachments={files}
          place="footer"
        />
      ))}
    </div>
  );
}
