import { YOU_ADDED } from '../base/released-phrases.ts';
import { decodeDeviceText } from '../chat/text/visible-text.ts';

/*
 * The types and parsers of the cluster's replies about rooms and conversations. Each reply line has the form
 * `name|key=value;key=value|text` (docs/reference/protocol.md, "Fields for programs").
 */

/** A room, as the account sees it. */
export interface Room {
  /** With its `#`. */
  readonly name: string;
  /** A name for display, without `#`. */
  readonly displayName?: string;
  /** The user who sent the account's pending invitation. */
  readonly invitedBy?: string;
  /** The user who added the account to the room. */
  readonly addedBy?: string;
  /** Set if the account was added, and has neither marked the room as read nor written there. */
  readonly isUnopened?: true;
  /** `open`: anyone may join. `invited`: people need an invitation. */
  readonly entry: 'open' | 'invited';
  /** How many accounts are in it, including webhooks' bots. */
  readonly members: number;
  /** How many of the members are webhooks' bots, if there are any. */
  readonly hooks?: number;
  /** How many of the members are guests, if there are any. */
  readonly guests?: number;
  /** How many guests are invited, if any are. Guests are not told this, nor the next three. */
  readonly invitedGuests?: number;
  /** How many new guests can still sign up with the room's links, if any can. */
  readonly guestSignUps?: number;
  /** The first 20 guests: members, and then invited ones. Only the owner and room operators get them. */
  readonly guestNames?: readonly string[];
  /** Set for the owner and room operators of a welcome room, which new members join unless it is private. */
  readonly isWelcome?: true;
  /**
   * The account's basic role in the room. It is `member` for a room operator, and `none` for a banned
   * account. See also `rank`.
   */
  readonly role: 'owner' | 'member' | 'invited' | 'none';
  /** The detailed form of `role`, with separate values for room operators and banned accounts. */
  readonly rank: Room['role'] | 'operator' | 'banned';
  /** Whether new members may read what was said before they joined. */
  readonly past: 'shown' | 'hidden';
  /** Empty if there is none. */
  readonly topic: string;
  /**
   * Who may write: all members, only operators and speakers (members who were given that right), or nobody
   * (the room is archived).
   */
  readonly writes: RoomWriters;
  /** Whether the account may write there now. */
  readonly mayWrite: boolean;
  /** Who may set the topic. */
  readonly topics: 'all' | 'operators';
  /** The other participants of a group conversation; null for a named room. */
  readonly talk: readonly string[] | null;
}

export type RoomWriters = 'all' | 'operators' | 'nobody';

/** A person in a room. */
export interface Member {
  readonly name: string;
  /** The name shown to people, in any script. Empty if there is none. */
  readonly displayName: string;
  /** The basic role, which is `member` for a room operator. `rank` tells the two apart. */
  readonly role: 'owner' | 'member';
  readonly rank: 'owner' | 'operator' | 'member';
  /** A member who may write where only operators may. */
  readonly isSpeaker: boolean;
  readonly isOnline: boolean;
  /** Present for a guest. */
  readonly isGuest?: true;
  /** The ID of their picture, which nodes serve at `/files/ID/picture`. */
  readonly picture?: string;
}

/** A person who is invited to a room, or was removed or banned. */
export interface Outsider {
  readonly name: string;
  readonly is: 'invited' | 'removed' | 'banned';
  /** Who sent the invitation. */
  readonly invitedBy?: string;
}

/** A webhook, through which other programs post into a room. Times are ISO-8601. */
export interface Hook {
  readonly name: string;
  /** The account that posts for it. */
  readonly bot: string;
  /** Who made it. */
  readonly by: string;
  readonly created: string;
  /** When it was last used for a post; null for never. */
  readonly used: string | null;
}

/** Which messages of a conversation notify the account. */
export type NotifyLevel = 'all' | 'mentions' | 'none';

/** One of the account's conversations. Messages are given as IDs, with 0 for none. */
export interface Chat {
  /** `#room`, or the name of the other person. */
  readonly name: string;
  /** The room's display name, if it has one, without `#`. */
  readonly displayName?: string;
  /** The ID of the newest message. */
  readonly last: number;
  /** When that was sent, as an ISO-8601 time. */
  readonly time: string;
  /** The number of unread messages from others, up to 100. */
  readonly unread: number;
  /** How many of the unread messages mention the account or reply to it. */
  readonly mentions: number;
  /** Which messages notify the account. */
  readonly notify: NotifyLevel;
  /** The account has read up to this message. */
  readonly readUpTo: number;
  /** The account marked this message and all later ones as unread; 0 for none. */
  readonly unreadFrom: number;
  /** Starred conversations are listed first. */
  readonly isStarred: boolean;
  /** Its section in the account's sidebar. */
  readonly section?: string;
  /** Set if the account has closed it, and it has had no message since. */
  readonly isClosed?: true;
  /** The others have received what the account wrote, up to this message. */
  readonly receivedUpTo: number;
  /** Who may write there. `nobody`: an archived room. */
  readonly writes: RoomWriters;
  /** The other participants of a group conversation; null for other conversations. */
  readonly talk: readonly string[] | null;
}

/** Parses `#lobby|entry=open;members=3;role=owner;shows=joining|topic`. */
export function readRoom(fields: string): Room {
  const [name = '', attributes = ''] = fields.split('|', 2);
  const attribute = fieldReader(attributes);

  const roleText = attribute('role');
  const rank = attribute('rank');
  const role = roleText === 'owner' || roleText === 'member' || roleText === 'invited' ? roleText : 'none';
  const writes = writersOf(attribute('writes'));
  const isMember = role === 'owner' || role === 'member';
  const mayWriteIfRestricted = role === 'owner' || rank === 'operator' || attribute('speaks') === 'yes';
  const mayWrite = (writes === 'all' && isMember) || (writes === 'operators' && mayWriteIfRestricted);

  return {
    name,
    ...optional('displayName', decodeURIComponent(attribute('display'))),
    ...optional('invitedBy', attribute('by')),
    ...optional('addedBy', attribute('added')),
    ...(attribute('opened') === 'no' && { isUnopened: true }),
    entry: attribute('entry') === 'invited' ? 'invited' : 'open',
    members: Number(attribute('members')),
    ...(attribute('hooks') !== '' && { hooks: Number(attribute('hooks')) }),
    ...(attribute('guests') !== '' && { guests: Number(attribute('guests')) }),
    ...(attribute('invited-guests') !== '' && { invitedGuests: Number(attribute('invited-guests')) }),
    ...(attribute('guest-sign-ups') !== '' && { guestSignUps: Number(attribute('guest-sign-ups')) }),
    ...(attribute('guest-names') !== '' && { guestNames: attribute('guest-names').split(',') }),
    ...(attribute('welcome') === 'yes' && { isWelcome: true }),
    role,
    rank: rank === 'operator' || rank === 'banned' ? rank : role,
    past: attribute('shows') === 'all' ? 'shown' : 'hidden',
    // The topic is everything after the second `|`, and may contain more of them.
    topic: decodeDeviceText(fields.slice(name.length + attributes.length + 2)),
    writes,
    mayWrite,
    topics: attribute('topics') === 'operators' ? 'operators' : 'all',
    talk: participantsIn(attributes),
  };
}

/** Reads from the text of a successful reply to `add` whether the user was added, or only invited. */
export const readAddition = (text: string): 'added' | 'invited' =>
  text.startsWith(`[${YOU_ADDED} `) ? 'added' : 'invited';

/** Parses `ann|role=owner;online=yes|Anna Müller`. */
export function readMember(fields: string): Member {
  const [name = '', attributes = '', displayName = ''] = fields.split('|', 3);
  const attribute = fieldReader(attributes);
  const role = attribute('role') === 'owner' ? 'owner' : 'member';
  const rank = attribute('rank') === 'operator' ? 'operator' : role;
  const isOnline = attribute('online') === 'yes';
  const isSpeaker = attribute('speaks') === 'yes';
  return {
    name,
    displayName,
    role,
    rank,
    isSpeaker,
    isOnline,
    ...(attribute('guest') === 'yes' && { isGuest: true }),
    ...optional('picture', attribute('picture')),
  };
}

/** Parses `eve|is=invited`. */
export function readOutsider(fields: string): Outsider {
  const [name = '', attributes = ''] = fields.split('|', 2);
  const attribute = fieldReader(attributes);
  const is = attribute('is');
  return {
    name,
    is: is === 'removed' || is === 'banned' ? is : 'invited',
    ...optional('invitedBy', attribute('by')),
  };
}

/** Parses `alerts|bot=alerts-bot;by=ann;created=2026-01-31T12:00:00.000Z;used=never`. */
export function readHook(fields: string): Hook {
  const [name = '', attributes = ''] = fields.split('|', 2);
  const attribute = fieldReader(attributes);
  const used = attribute('used');
  return {
    name,
    bot: attribute('bot'),
    by: attribute('by'),
    created: attribute('created'),
    used: used === 'never' ? null : used,
  };
}

/** Parses `#lobby|last=20;at=2026-01-31T12:00:09.000Z;unread=3;read=17;received=20`. */
export function readChat(fields: string): Chat {
  const [name = '', attributes = ''] = fields.split('|', 2);
  const attribute = fieldReader(attributes);
  return {
    name,
    ...optional('displayName', decodeURIComponent(attribute('display'))),
    last: Number(attribute('last')),
    time: attribute('at'),
    unread: Number(attribute('unread')),
    mentions: Number(attribute('mentions')),
    notify: notifyLevelOf(attribute('notify'), name),
    readUpTo: Number(attribute('read')),
    unreadFrom: Number(attribute('marked')),
    isStarred: attribute('star') === 'yes',
    ...optional('section', decodeURIComponent(attribute('section'))),
    ...(attribute('closed') === 'yes' && { isClosed: true }),
    receivedUpTo: Number(attribute('received')),
    writes: writersOf(attribute('writes')),
    talk: participantsIn(attributes),
  };
}

/**
 * The other participants of a group conversation, which the protocol calls `talk`. The list is empty if they
 * have all left.
 */
function participantsIn(attributes: string): readonly string[] | null {
  const value = parseFields(attributes).get('talk');
  return value === undefined ? null : value.split(',').filter((name) => name !== '');
}

/** Defaults to `all` if the field is missing. */
const writersOf = (value: string): RoomWriters =>
  value === 'operators' || value === 'nobody' ? value : 'all';

/**
 * Parses a notification level. Without one, the default for the kind of conversation applies.
 */
function notifyLevelOf(value: string, conversation: string): NotifyLevel {
  if (value === 'all' || value === 'mentions' || value === 'none') return value;
  return conversation.startsWith('#') ? 'mentions' : 'all';
}

/** Returns `{ [key]: value }` for spreading into an object, or nothing if the value is empty. */
export const optional = <Key extends string>(key: Key, value: string): Partial<Record<Key, string>> =>
  value === '' ? {} : ({ [key]: value } as Record<Key, string>);

/** Parses `key=value;key=value`, and returns a getter. A missing key gives an empty string. */
export function fieldReader(text: string): (name: string) => string {
  const attributes = parseFields(text);
  return (name) => attributes.get(name) ?? '';
}

/** Parses a list of fields such as `role=owner;online=yes`. A value may contain `=`. */
export const parseFields = (text: string): ReadonlyMap<string, string> =>
  new Map(
    text.split(';').map((attribute): [string, string] => {
      const [name = '', ...value] = attribute.split('=');
      return [name, value.join('=')];
    }),
  );
