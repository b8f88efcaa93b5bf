/* The rows of the sidebar, each of which links to a room, a person or a group conversation. */

import type { ComponentChildren, JSX } from 'preact';
import { shortTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { localText } from '../model/built-in-messages.ts';
import type { ChatState } from '../model/chat-state.ts';
import {
  conversationAddress,
  keyOf,
  lastMessageTime,
  previewOf,
  type Conversation,
} from '../model/conversation.ts';
import { shownName } from '../model/names.ts';
import { isDeactivated } from '../model/roles.ts';
import type { UnreadCounts } from '../model/unread.ts';
import type { UnsentState } from '../session/unsent.ts';
import { PausedSign, UnreadCount } from '../ui/badges.tsx';
import { Avatar, Icon } from '../ui/elements.tsx';
import { memo } from '../ui/memo.ts';
import { GuestMark } from '../ui/person-mark.tsx';
import { UnsentSign } from './unsent-signs.tsx';

/** The counts are separate props, so that a row renders again only if one of them changes. */
export interface RoomLinkProps extends UnreadCounts {
  readonly conversation: Conversation;
  /** The display name. */
  readonly shown: string;
  readonly isOpen: boolean;
  /** Whether the conversation has an unsent draft. */
  readonly hasDraft: boolean;
  readonly unsent: UnsentState | undefined;
}

/** Who added the user to a room that they have not opened yet; empty for other rooms. */
export function additionText({ rooms, people }: ChatState, name: string): string {
  const { isUnopened, addedBy } = rooms.get(keyOf(name)) ?? {};
  if (!isUnopened) return '';
  return addedBy === undefined ? say('youWereAdded') : say('addedBy', { name: shownName(people, addedBy) });
}

interface RowProps extends Pick<RoomLinkProps, 'conversation' | 'shown' | 'isOpen' | 'alerts'> {
  readonly classes: string;
  readonly children: ComponentChildren;
}

/**
 * A link to a conversation, and the button for its menu. The list handles the button's clicks (row-menu.ts).
 * The button is no tab stop, because the link opens the menu with a key.
 */
const Row = ({ conversation, shown, isOpen, alerts, classes, children }: RowProps): JSX.Element => (
  <li data-name={conversation.name}>
    <a
      class={`entry ${classes}`}
      href={`./${conversationAddress(conversation.name)}`}
      aria-current={isOpen ? 'page' : undefined}
      data-alerts={alerts}
      data-only-threads={alerts > 0 && conversation.unread === 0 ? '' : undefined}
    >
      {children}
    </a>
    <button class="round row-menu" type="button" tabIndex={-1} title={say('actionsFor', { name: shown })}>
      <Icon name="more" />
    </button>
  </li>
);

interface RoomRowProps extends RoomLinkProps {
  readonly isPrivate: boolean;
  readonly addition: string;
  /** False once the room is opened. `addition` may stay longer, so that the row keeps its height. */
  readonly isUnopened: boolean;
}

/**
 * A room in the list. It takes only one line, so that many rooms fit on the screen. An unopened room has its
 * `addition` as a second one.
 */
export const RoomLink = memo(
  ({
    conversation,
    shown,
    isPrivate,
    addition,
    isUnopened,
    isOpen,
    hasDraft,
    unsent,
    ...counts
  }: RoomRowProps): JSX.Element => {
    const classes = `room ${unreadClass(conversation, counts) || (isUnopened ? 'unread' : '')}`;
    return (
      <Row {...{ conversation, shown, isOpen, classes }} alerts={counts.alerts}>
        <span class="sign" aria-hidden="true">
          {isPrivate ? <Icon name="lock" /> : '#'}
        </span>
        <span class="name" title={shown}>
          {shown.slice(1)}
          {addition !== '' && <span class="preview"> {addition}</span>}
        </span>
        {isPrivate && <span class="for-readers">, {say('private')}</span>}
        {hasDraft && <DraftSign />}
        <UnsentSign state={unsent} />
        <UnreadCount {...counts} />
      </Row>
    );
  },
);

interface PersonLinkProps extends RoomLinkProps {
  /** The initials for a group conversation; empty for a person. */
  readonly letters: string;
  readonly isOnline: boolean;
  /** The user's account. */
  readonly me: string;
  readonly people: ChatState['people'];
  readonly rooms: ChatState['rooms'];
}

/** A person in the list, with a preview of the last message. */
export const PersonLink = memo(
  ({
    conversation,
    shown,
    letters,
    isOnline,
    me,
    people,
    rooms,
    isOpen,
    hasDraft,
    unsent,
    ...counts
  }: PersonLinkProps): JSX.Element => {
    const { name } = conversation;
    const preview = previewOf(
      conversation,
      me,
      (account) => shownName(people, account),
      (line) => localText({ people, rooms }, line),
    );
    const time = lastMessageTime(conversation);

    return (
      <Row
        {...{ conversation, shown, isOpen }}
        alerts={counts.alerts}
        classes={`person ${unreadClass(conversation, counts)}`}
      >
        <Avatar name={name} shown={shown} letters={letters} presence={isOnline ? 'online' : 'offline'} />
        <span class="about">
          <span class="name" title={shown}>
            {shown}
            {isDeactivated(people, name) && <small class="soft"> {say('deactivated')}</small>}
            <PausedSign person={people.get(keyOf(name))} />
          </span>
          {isOnline && <span class="for-readers">, {say('online')}</span>}
          {/* Reserves the space until the preview is loaded. */}
          {(preview !== '' || conversation.older === 'unknown') && (
            <span class="preview" dir="auto">
              {preview}
            </span>
          )}
        </span>
        <GuestMark people={people} rooms={rooms} name={name} />
        {hasDraft && <DraftSign />}
        <UnsentSign state={unsent} />
        <span class="aside">
          <time dateTime={time}>{shortTime(time)}</time>
          <UnreadCount {...counts} />
        </span>
      </Row>
    );
  },
);

/** Marks a conversation that has an unsent draft. */
const DraftSign = (): JSX.Element => (
  <span class="draft" title={say('draft')}>
    <Icon name="edit" />
    <span class="for-readers">, {say('draft')}</span>
  </span>
);

function unreadClass({ notify }: Conversation, { alerts, others }: UnreadCounts): string {
  if (notify === 'none') return 'muted';
  return alerts + others > 0 ? 'unread' : '';
}
