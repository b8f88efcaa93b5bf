/*
 * The types that `ConversationViews` returns: lines, pages and summaries, each as one account (the "caller")
 * sees it. A conversation is a room, a group conversation, or the direct messages of two users. Lines have
 * increasing IDs, so an ID also serves as a position in history.
 */

import type { MessageId, MessageIdOrNone } from '../ids.ts';
import type {
  Level,
  RoomEntry,
  HistoryVisibility,
  RoomWriters,
  TopicSetters,
} from '../state/conversation.ts';
import type { LineKind } from '../state/messages/message-codec.ts';
import type { GuestFields } from '../text/other-guests.ts';

/** One item of a conversation's history, a message or an event, as one account sees it. */
export interface Line {
  readonly id: MessageId;
  /**
   * The conversation's name for this account: `#room`, the other user's name, or `name~number` if that user
   * is deleted.
   */
  readonly conversation: string;
  readonly from: string;
  readonly wallTimeMs: number;
  readonly kind: LineKind;
  /** The message that this line refers to, as a reply does; 0 if none. */
  readonly about: MessageIdOrNone;
  readonly text: string;
  /** Bits of `FLAG`. Omitted if none is set. */
  readonly flags?: number;
  /** Set if the author has no account now, so that `from` may be another user's name. It is not stored. */
  readonly isAuthorGone?: true;
  /** A notice was edited, which its kind does not show. It is also set in the `edit` lines of a notice. */
  readonly isEdited?: true;
  /** Only in Activity: the account has answered this message, or joined the room after it. */
  readonly isSettled?: true;
}

/** A page of a conversation's history, oldest line first. */
export interface Page {
  readonly lines: readonly Line[];
  /** Whether there are more lines in this direction. */
  readonly more: boolean;
  /**
   * Set if the scan limit was reached and all lines up to this one are hidden from the account. Continue from
   * here.
   */
  readonly hiddenTo?: number;
}

/** Selects a page of a conversation's history. */
export interface PageQuery {
  readonly direction: 'before' | 'after';
  /** The message next to which the page begins, exclusive. */
  readonly from: number;
  readonly max: number;
}

/** One entry in an account's list of conversations. */
export interface ChatSummary {
  readonly name: string;
  /** Only for a room that has a display name. */
  readonly displayName?: string | undefined;
  /** The ID of the last line, or 0 if none is stored. */
  readonly last: MessageIdOrNone;
  readonly lastMs: number;
  /** The read mark: the last line that the account has read. */
  readonly readUpTo: MessageId;
  /** The message from which the account marked the conversation as unread, or 0. */
  readonly unreadFrom: MessageIdOrNone;
  /** The number of messages from other users after the read mark, at most 100. */
  readonly unread: number;
  /** The account's own messages in this conversation have been received up to this ID. */
  readonly receivedUpTo: MessageIdOrNone;
  /** The notification level, and the number of unread mentions. */
  readonly notifications: { readonly notify: Level['level']; readonly mentions: number };
  /** Whether the account has starred the conversation. */
  readonly isStarred: boolean;
  /** Its section in the account's sidebar. */
  readonly section?: string;
  /** Set if the account has closed it, and it has had no message since. */
  readonly isClosed?: true;
  /** Who may write there. */
  readonly writes: RoomWriters;
  /**
   * The other participants of a group conversation, which the protocol calls `talk`. Null for other
   * conversations.
   */
  readonly talk: readonly string[] | null;
}

/** How far an account has read a conversation, and how far others have received its messages. */
export type ChatMarks = Pick<ChatSummary, 'name' | 'readUpTo' | 'receivedUpTo'>;

/** Sorts conversations by their last line, newest first, and then by name. */
export const newestFirst = (a: ChatSummary, b: ChatSummary): number =>
  b.last - a.last || (a.name < b.name ? -1 : 1);

/** A room as one account sees it. */
export interface RoomSummary extends GuestFields {
  readonly name: string;
  readonly displayName?: string | undefined;
  /** Who sent the caller's open invitation, if that is known. */
  readonly invitedBy?: string | undefined;
  /** Who added the caller to the room, if that account still exists. */
  readonly addedBy?: string | undefined;
  /** Set if the caller was added to the room, and has neither read it nor written there. */
  readonly isUnopened?: true | undefined;
  /** Whether the room is open to everyone, or by invitation only. */
  readonly entry: RoomEntry;
  /** Whether new members see the room's earlier history. */
  readonly shows: HistoryVisibility;
  readonly members: number;
  /** How many of the members are webhooks' bots. Set only if there are any. */
  readonly hooks?: number | undefined;
  /** Set for the owner and operators of a welcome room. */
  readonly isWelcome?: true | undefined;
  readonly topic: string;
  /** The caller's membership in the room. */
  readonly role: 'owner' | 'member' | 'invited' | 'none';
  /**
   * Whether the caller is also an operator (a member who manages the room), or is banned from it. Null if
   * neither.
   */
  readonly rank: 'operator' | 'banned' | null;
  /** Who may post. */
  readonly writes: RoomWriters;
  /** Who may set the topic. */
  readonly topics: TopicSetters;
  /** Whether the caller may post even if posting is restricted to room operators. */
  readonly speaks: boolean;
  /**
   * The other participants of a group conversation, which the protocol calls `talk`. Null for an ordinary
   * room.
   */
  readonly talk: ChatSummary['talk'];
}

/** A member of a room, as the others see it. */
export interface MemberSummary {
  readonly name: string;
  readonly role: 'owner' | 'member';
  readonly isOperator: boolean;
  /** Whether the member may post even if posting is restricted to room operators. */
  readonly speaks: boolean;
  readonly isOnline: boolean;
  readonly isGuest?: true;
  /** Empty if the member has none. */
  readonly displayName: string;
  /** The ID of their picture's file. */
  readonly picture?: string | undefined;
}

/** One emoji with which users reacted to a message. */
export interface ReactionSummary {
  readonly emoji: string;
  readonly count: number;
  /** Some of the people who reacted with it. */
  readonly names: readonly string[];
}

export interface MessageReactions {
  readonly id: MessageId;
  readonly conversation: string;
  readonly reactions: readonly ReactionSummary[];
}

export interface ReactionPage {
  readonly messages: readonly MessageReactions[];
  /** The message to continue from, or 0 if the whole range was scanned. */
  readonly next: number;
}

export interface PinnedMessages {
  readonly conversation: string;
  readonly messages: readonly MessageId[];
}

/** A user who is invited to a room, or was removed or banned from it. */
export interface OutsiderSummary {
  readonly name: string;
  readonly is: 'invited' | 'removed' | 'banned';
  readonly invitedBy?: string | undefined;
}

/** A webhook of a room. */
export interface HookSummary {
  readonly name: string;
  /** The name of the bot account that the webhook posts as. */
  readonly bot: string;
  /** The name of the webhook's creator. */
  readonly by: string;
  readonly createdMs: number;
  /** When it last posted; 0 if never. */
  readonly usedMs: number;
}
