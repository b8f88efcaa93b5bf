/* What stands above the messages of a conversation: its header, and the introduction before the first one. */

import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { roomEventIn } from '../../../chat/text/room-events.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say, sayWith } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isRoom, keyOf, linesOf, groupMembersOf, type Conversation } from '../model/conversation.ts';
import { displayName, groupInitials, conversationName } from '../model/names.ts';
import { isDeactivated } from '../model/roles.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { Lock } from '../ui/badges.tsx';
import { Avatar, Icon, IconButton } from '../ui/elements.tsx';

/** A tab of the dialog about a room or a person. */
export type DetailsTab = 'about' | 'people';

interface ConversationHeaderProps {
  readonly conversation: Conversation;
  readonly state: ChatState;
  readonly session: ChatSession;
  /** Opens the details dialog on the given tab; null if there is no such dialog. */
  readonly onDetails: ((tab: DetailsTab) => void) | null;
}

/**
 * The header of a conversation, with the name and status of the other person, or the name, member count and
 * topic of the room.
 */
export function ConversationHeader({
  conversation,
  state,
  session,
  onDetails,
}: ConversationHeaderProps): JSX.Element {
  const { name } = conversation;
  const room = state.rooms.get(keyOf(name));
  const isGroup = groupMembersOf(state, name) !== null;
  const isUnknown = useIsUnknownAccount(conversation, session);

  const shown = conversationName(state, name);
  // A person's title is the plain display name, because the account name is shown beside it.
  const title = isRoom(name) ? shown : displayName(state.people, name);
  const roomLabel = say(isGroup ? 'aboutConversation' : 'aboutRoom');
  const detailsLabel = isRoom(name) ? roomLabel : say('aboutPerson', { name: shown });

  return (
    <header>
      <a class="back" href="#" aria-label={say('allConversations')}>
        <Icon name="back" />
      </a>
      <Avatar
        name={name}
        shown={shown}
        letters={groupInitials(state, name)}
        presence={state.online.has(keyOf(name)) ? 'online' : 'offline'}
      />
      <div class="who">
        <h2 dir="auto">
          {title}
          {!isGroup && room?.entry === 'invited' && <Lock />}
          {title !== name && !isRoom(name) && <span class="soft"> {name}</span>}
        </h2>
        <p class="soft" dir="auto">
          {room !== undefined && (
            <button type="button" disabled={onDetails === null} onClick={() => onDetails?.('people')}>
              {say('members', { n: room.members })}
            </button>
          )}
          {isUnknown ? say('unknownAccount') : subtitleOf(name, state)}
        </p>
      </div>
      {onDetails !== null && (
        <IconButton icon="more" label={detailsLabel} onClick={() => onDetails('about')} />
      )}
    </header>
  );
}

/** Returns the text below the title, which is a room's topic or a person's presence and status. */
function subtitleOf(name: string, { account, rooms, people, online, blocked }: ChatState): string {
  const key = keyOf(name);
  const topic = rooms.get(key)?.topic ?? '';
  if (isRoom(name)) return topic === '' ? '' : ` · ${topic}`;

  if (key === keyOf(account?.name ?? '')) return say('notes');
  if (isDeactivated(people, name)) return say('deactivated');
  if (blocked.has(key)) return say('youBlocked');

  const { away = '', status = '' } = people.get(key) ?? {};
  const presence = say(online.has(key) ? 'online' : 'offlineDeliveredLater');
  return [away === '' ? presence : say('away', { why: away }), status].filter(Boolean).join(' · ');
}

/**
 * Whether no account has this name, because it was mistyped or the link is outdated. `last` is the ID of the
 * newest line, so above 0 it proves that the account exists.
 */
function useIsUnknownAccount({ name, last }: Conversation, session: ChatSession): boolean {
  const [isUnknown, setIsUnknown] = useState(false);
  useAsyncEffect([name, last, session], async (isCurrent) => {
    if (last > 0) setIsUnknown(false);
    else if (!isRoom(name)) await session.exists(name).then((exists) => isCurrent() && setIsUnknown(!exists));
  });
  return isUnknown;
}

/** The introduction above the first message. */
export function ConversationIntro({
  conversation,
  state,
}: Pick<ConversationHeaderProps, 'conversation' | 'state'>): JSX.Element {
  return (
    <>
      <strong dir="auto" aria-hidden="true">
        {conversationName(state, conversation.name)}
      </strong>
      <p>{introText(conversation, state)}</p>
    </>
  );
}

/** Whether the page came from a loopback address, which other people cannot open. */
const isLoopback = /^(localhost|127\.|\[::1\])/.test(location.hostname);

/** Suggests next steps while the user is alone. Otherwise, says whether there are earlier messages. */
function introText(conversation: Conversation, state: ChatState): ComponentChildren {
  const isAlone = state.people.size < 2 && state.online.size < 2;
  if (isAlone && isLoopback) return say('firstUserHint');
  if (isAlone) return sayWith('inviteOthersHint', { address: <b>{location.origin}</b> });

  const { name, excerpt } = conversation;
  if (!isRoom(name)) return say('noEarlier');

  // Earlier lines may exist but be hidden, if the room does not show its history to new members.
  if (state.rooms.get(keyOf(name))?.past !== 'shown') return say('historySinceJoining');

  // The room shows its history now, but messages from before that setting stay hidden. The event that records
  // the change reveals this. An excerpt (a range of older history) may lack that event.
  const mayHaveHidden = excerpt !== null || linesOf(conversation).some(opensHistory);
  return mayHaveHidden ? say('Earlier messages may be hidden from you.') : say('noEarlier');
}

/** Whether a line records a change of settings, after which newcomers can read only the later messages. */
const opensHistory = ({ kind, text }: ConversationLine): boolean =>
  kind === 'room' && ['opened', 'shows-all'].includes(roomEventIn(text)?.kind ?? '');
