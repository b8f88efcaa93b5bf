import { allGuestNames, describeExpectedGuests } from '../text/other-guests.ts';
import { NO_MESSAGE } from '../ids.ts';
import type {
  ChatSummary,
  HookSummary,
  Line,
  MemberSummary,
  MessageReactions,
  RoomSummary,
} from './conversation-types.ts';
import { FLAG } from '../state/messages/message-codec.ts';
import type { AppPassword } from '../state/people.ts';
import type { ListedSignIn } from '../state/sign-in-list.ts';
import type { PrivateProfile, PublicProfile } from './people-views.ts';
import type { ThreadSummary } from './thread-summaries.ts';
import { safeLine, encodeDeviceText } from '../text/visible-text.ts';
import { hasText } from '../text/whole-message.ts';

/*
 * Formats history, conversations, rooms, people and webhooks as output lines of the pipe protocol. Most
 * functions have two forms. Programs get `|`-separated fields, and people get readable text, mostly in
 * brackets. A `Line` is one item of a conversation's history, a message or an event.
 */
export const isoTime = (timeMs: number): string => new Date(timeMs).toISOString();

/** Formats a time for a person, as in `2026-01-31 12:00`. */
const shortTime = (timeMs: number): string => isoTime(timeMs).slice(0, 16).replace('T', ' ');
/** Formats a text as one line for a person. */
export const singleLineText = (text: string): string =>
  safeLine(text.replaceAll('\n', ' / ').replaceAll('\t', '  '));

const flagSuffix = ({ flags = 0, isAuthorGone, isEdited, isSettled }: Line): string =>
  ((flags & FLAG.thread) === 0 ? '' : '+thread') +
  ((flags & FLAG.continued) === 0 ? '' : '+continued') +
  ((flags & FLAG.crossed) === 0 ? '' : '+crossed') +
  (isAuthorGone ? '+gone' : '') +
  (isEdited ? '+edited' : '') +
  (isSettled ? '+settled' : '');

/** A line with all its fields, as programs read it: `18|#room|ann|2026-01-31T12:00:01.000Z|text|0|hi`. */
export const fieldsOf = (line: Line, withFlags = false): string =>
  `${line.id}|${line.conversation}|${line.from}|${isoTime(line.wallTimeMs)}|${line.kind}${withFlags ? flagSuffix(line) : ''}|${line.about}|${encodeDeviceText(line.text)}`;

/** A line with all its fields, as it is pushed to a device (a client that syncs all conversations). */
export const devicePushLine = (line: Line, withFlags = false): string => `@${fieldsOf(line, withFlags)}\n`;

/**
 * Formats a room's line for a person, as in `mason in #room: hello`. The form is unambiguous, because a
 * direct message begins with a name and a colon, and all other lines begin with a bracket.
 */
export const roomPushLine = (line: Line): string =>
  hasText(line)
    ? `${line.from} in ${line.conversation}: ${singleLineText(line.text)}\n`
    : `[${eventText(line)}]\n`;

/** Formats a line of history for a person. With `withConversation`, it names the conversation. */
export const historyLine = (line: Line, withConversation: boolean): string => {
  const head = `${line.id} ${shortTime(line.wallTimeMs)}`;
  const text = hasText(line) ? `${line.from}: ${singleLineText(line.text)}` : eventText(line);
  return `[${head}${withConversation ? ` ${line.conversation}` : ''} ${text}]`;
};

/**
 * Describes an event for a person. `text` depends on the kind. For `left` and `deletion` it names who removed
 * the user or message, and is empty if they did it themselves. `invitation` and `removal` are lines of a
 * direct conversation, with the room in `text`. There, `conversation === from` means that the reader is the
 * target.
 */
function eventText({ kind, from, conversation, about, text }: Line): string {
  switch (kind) {
    case 'text':
    case 'edited':
    case 'notice':
      return `${from}: ${singleLineText(text)}`;
    case 'deleted':
      return `${from}: deleted`;
    case 'joined':
      return `${from} joined ${conversation}`;
    case 'left':
      return text === ''
        ? `${from} left ${conversation}`
        : `${singleLineText(text)} removed ${from} from ${conversation}`;
    case 'topic':
      return text === ''
        ? `${from} cleared the topic of ${conversation}`
        : `${from} set the topic of ${conversation}: ${singleLineText(text)}`;
    case 'owner':
      return `${singleLineText(text)} now owns ${conversation}`;
    case 'edit':
      return `${from} changed message ${about}: ${singleLineText(text)}`;
    case 'deletion':
      return text === ''
        ? `${from} deleted message ${about}`
        : `${singleLineText(text)} deleted message ${about} of ${from}`;
    case 'invitation':
      return conversation === from
        ? `${from} invited you to ${singleLineText(text)}: join|${singleLineText(text)}`
        : `${from} invited ${conversation} to ${singleLineText(text)}`;
    case 'removal':
      return conversation === from
        ? `${from} removed you from ${singleLineText(text)}`
        : `${from} removed ${conversation} from ${singleLineText(text)}`;
    case 'room':
    case 'clearing':
      return `${from} ${singleLineText(text)}`;
    default:
      return kind satisfies never;
  }
}

/**
 * Formats a message's reactions for programs: `👍 3 ann,bob,zoe|🎉 1 ann`. Emoji and names never contain the
 * separators.
 */
export const reactionFields = ({ reactions }: MessageReactions): string =>
  reactions.map(({ emoji, count, names }) => `${emoji} ${count} ${names.join(',')}`).join('|');

/** Formats a message's reactions for a person. */
export function reactionLine({ id, reactions }: MessageReactions): string {
  const parts = reactions.map(({ emoji, count, names }) =>
    names.length === 0 ? `${emoji} ${count}` : `${emoji} ${count}: ${names.join(', ')}`,
  );
  return `[${id} ${parts.join('; ')}]`;
}

/**
 * Formats a thread's summary. For a program it is `17|count=3;last=42;at=…;by=ann,bob;comment=42`, with
 * percent-encoded names. For a person it is `[17 has 3 replies, the last on 2026-01-31 12:00: ann, bob]`.
 */
export function threadSummaryLine(summary: ThreadSummary, reader: 'program' | 'person'): string {
  const { id, count, lastReply, lastMs, repliers, lastComment } = summary;
  if (reader === 'person') {
    const replies = count === 1 ? '1 reply,' : `${count} replies, the last`;
    return `[${id} has ${replies} on ${shortTime(lastMs)}: ${repliers.join(', ')}]`;
  }

  const names = repliers.map(encodeURIComponent).join(',');
  const comment = lastComment === NO_MESSAGE ? '' : `;comment=${lastComment}`;
  return `${id}|count=${count};last=${lastReply};at=${isoTime(lastMs)};by=${names}${comment}`;
}

/**
 * Formats an entry of the list of conversations. For a program it is
 * `#tea|last=18;at=…;unread=2;read=15;received=18`, plus the optional fields below. For a person it is
 * `[#tea, 2 unread, 2026-01-31 12:00]`.
 */
export function chatLine(chat: ChatSummary, reader: 'program' | 'person'): string {
  if (reader === 'person')
    return `[${withDisplayName(chat.name, chat.displayName)}, ${statusText(chat)}, ${shortTime(chat.lastMs)}]`;

  const newest = `last=${chat.last};at=${isoTime(chat.lastMs)}`;
  const progress = `unread=${chat.unread};read=${chat.readUpTo};received=${chat.receivedUpTo}`;
  const optional =
    notificationFields(chat) +
    markFields(chat) +
    writersField(chat) +
    participantsField(chat) +
    displayField(chat) +
    fieldIf('section', chat.section && encodeURIComponent(chat.section)) +
    fieldIf('closed', chat.isClosed && 'yes');
  return `${chat.name}|${newest};${progress}${optional}`;
}

const notificationFields = ({ notifications }: ChatSummary): string =>
  `;mentions=${notifications.mentions};notify=${notifications.notify}`;

/** The other participants of a group conversation, which the protocol calls `talk`. */
const participantsField = ({ talk }: Pick<ChatSummary, 'talk'>): string =>
  talk === null ? '' : `;talk=${talk.join(',')}`;

const yesOrNo = (value: boolean): string => (value ? 'yes' : 'no');

/** A field that is left out where it does not apply. */
export const fieldIf = (name: string, value: string | undefined): string =>
  value === undefined ? '' : `;${name}=${value}`;

/** The `display` field. The name is percent-encoded, because it may contain `;` and `=`. */
export const displayField = ({ displayName }: Pick<ChatSummary, 'displayName'>): string =>
  fieldIf('display', displayName && encodeURIComponent(displayName));

/** The message from which the account marked the conversation as unread, and its star. */
const markFields = ({ unreadFrom, isStarred }: ChatSummary): string =>
  `${unreadFrom === NO_MESSAGE ? '' : `;marked=${unreadFrom}`}${isStarred ? ';star=yes' : ''}`;

/** The `writes` field, which is omitted if it has the default. */
const writersField = ({ writes }: Pick<RoomSummary, 'writes'>): string =>
  writes === 'all' ? '' : `;writes=${writes}`;

function statusText({ unread, notifications, isStarred, writes }: ChatSummary): string {
  const words = unread === 0 ? 'all read' : `${unread} unread`;
  const mentionText = notifications.mentions === 0 ? '' : `, ${notifications.mentions} for you`;
  const muted = notifications.notify === 'none' ? ', muted' : '';
  return `${words}${mentionText}${muted}${isStarred ? ', starred' : ''}${writes === 'nobody' ? ', archived' : ''}`;
}

const OWN_ROLE = {
  owner: ', yours',
  member: ', you are in it',
  invited: ', you are invited',
  none: '',
} as const;
const OWN_RANK = { operator: ', you are an operator', banned: ', you are banned' } as const;
const WRITERS = { all: '', operators: ', only operators write', nobody: ', archived' } as const;

/**
 * Formats an entry of the list of rooms. For a program it is
 * `#tea|entry=open;members=3;role=member;shows=…|topic`. For a person it is `[#tea open, 3 in it, you are in
 * it: topic]`.
 */
export const roomLine = (room: RoomSummary, reader: 'program' | 'person'): string =>
  reader === 'program' ? roomLineForProgram(room) : roomLineForPerson(room);

function roomLineForProgram(room: RoomSummary): string {
  const { name, entry, members, shows, role, rank, topic, topics, speaks } = room;

  let fields = `entry=${entry};members=${members};role=${role};shows=${shows}`;
  if (rank !== null) fields += `;rank=${rank}`;
  fields += writersField(room);
  if (topics !== 'all') fields += `;topics=${topics}`;
  if (speaks) fields += ';speaks=yes';
  fields += participantsField(room) + displayField(room) + fieldIf('by', room.invitedBy);
  fields += fieldIf('added', room.addedBy);
  if (room.isUnopened) fields += ';opened=no';
  fields += fieldIf('hooks', room.hooks?.toString()) + fieldIf('guests', room.guests?.toString());
  fields += fieldIf('invited-guests', room.invitedGuests?.toString());
  fields += fieldIf('guest-sign-ups', room.guestSignUps?.toString());
  fields += fieldIf('guest-names', room.guestNames?.join(',')) + fieldIf('welcome', room.isWelcome && 'yes');

  return `${name}|${fields}|${encodeDeviceText(topic)}`;
}

function roomLineForPerson(room: RoomSummary): string {
  const { name, entry, members, role, rank, topic, writes, speaks, invitedBy } = room;
  const entryText = entry === 'open' ? 'open' : 'by invitation';
  const kindText = room.talk === null ? entryText : 'a talk';

  let words = `${kindText}, ${members} in it`;
  if (room.guests !== undefined) words += ` with ${room.guests} ${room.guests === 1 ? 'guest' : 'guests'}`;
  const names = allGuestNames(room);
  if (names !== '') words += ` (${names})`;
  const expected = describeExpectedGuests(room);
  if (expected !== '') words += `, expects guests (${expected})`;
  words += rank === null ? OWN_ROLE[role] : OWN_RANK[rank];
  if (invitedBy !== undefined) words += ` by ${invitedBy}`;
  if (room.addedBy !== undefined) words += `, added by ${room.addedBy}`;
  words += WRITERS[writes];
  if (writes === 'operators' && speaks) words += ', and you';
  if (topic !== '') words += `: ${singleLineText(topic)}`;

  return `[${withDisplayName(name, room.displayName)} ${words}]`;
}

/** Formats an entry of a room's list of members, for a program or a person. */
export const memberLine = (member: MemberSummary, reader: 'program' | 'person'): string => {
  const { name, role, isOperator, speaks, isOnline, displayName } = member;
  if (reader === 'person') {
    let title = speaks ? ', speaker' : '';
    if (role === 'owner') title = ', owner';
    else if (isOperator) title = ', operator';
    if (member.isGuest) title += ', guest';
    return `[${withDisplayName(name, displayName)}${title}${isOnline ? ', online' : ''}]`;
  }

  let fields = `role=${role};online=${yesOrNo(isOnline)}`;
  if (isOperator) fields += ';rank=operator';
  if (speaks) fields += ';speaks=yes';
  if (member.isGuest) fields += ';guest=yes';
  fields += fieldIf('picture', member.picture);

  return displayName === '' ? `${name}|${fields}` : `${name}|${fields}|${singleLineText(displayName)}`;
};

/**
 * Formats a user's profile for a program or a person. `own` has the private details, and is set only for the
 * caller's own account. In the protocol, `company` is the time of the last single sign-on, and `lapses` its
 * expiry.
 */
export const personLine = (
  profile: PublicProfile,
  reader: 'program' | 'person',
  own: PrivateProfile | null = null,
): string =>
  reader === 'program'
    ? profileForProgram(profile, own ?? NO_DETAILS)
    : profileForPerson(profile, own ?? NO_DETAILS);

/** The private details as other users get them. None of these values is shown. */
const NO_DETAILS: PrivateProfile = {
  quietUntilMs: 0,
  quietHours: '',
  mail: '',
  ssoLoginMs: 0,
  loginsExpireMs: 0,
  password: 'own',
};

function profileForProgram(profile: PublicProfile, own: PrivateProfile): string {
  const { name, displayName, status, away, statusUntilMs, picture } = profile;
  const { quietUntilMs, quietHours, mail, ssoLoginMs, loginsExpireMs, password } = own;

  const fields = [`online=${yesOrNo(profile.isOnline)}`, `bot=${yesOrNo(profile.isBot)}`];
  if (profile.isBuiltIn === true) fields.push('builtin=yes');
  if (profile.isAdministrator === true) fields.push('admin=yes');
  if (profile.isGuest === true) fields.push('guest=yes');
  if (profile.isDeactivated === true) fields.push('deactivated=yes');
  if (profile.isPaused === true) fields.push('paused=yes');
  if (statusUntilMs !== undefined) fields.push(`until=${isoTime(statusUntilMs)}`);
  if (picture !== undefined) fields.push(`picture=${picture}`);

  if (quietHours !== '') fields.push(`hours=${quietHours}`);
  if (quietUntilMs !== 0) fields.push(`quiet=${isoTime(quietUntilMs)}`);
  if (mail !== '') fields.push(`mail=${mail}`);
  if (loginsExpireMs !== 0)
    fields.push(`company=${isoTime(ssoLoginMs)}`, `lapses=${isoTime(loginsExpireMs)}`);
  if (own.awaitsLink === true) fields.push('linked=no');
  if (password !== 'own') fields.push('password=none');
  if (own.hasFactor === true) fields.push('factor=on');
  if (own.isFactorRequired === true) fields.push('factor-required=yes');
  if (own.loginEndsMs !== undefined) fields.push(`ends=${isoTime(own.loginEndsMs)}`);

  return `${name}|${fields.join(';')}|${[displayName, status, away].map(singleLineText).join('|')}`;
}

function profileForPerson(profile: PublicProfile, own: PrivateProfile): string {
  const { name, displayName, status, away, statusUntilMs } = profile;
  const { quietUntilMs, quietHours, mail, loginsExpireMs } = own;

  const details: string[] = [];
  if (profile.isBot) details.push('bot');
  if (profile.isAdministrator === true) details.push('administrator');
  if (profile.isGuest === true) details.push('guest');
  if (profile.isDeactivated === true) details.push('deactivated');
  if (profile.isOnline) details.push('online');
  if (profile.isPaused === true) details.push('notifications paused');
  if (away !== '') details.push(`away: ${away}`);
  if (statusUntilMs !== undefined) details.push(`${status} until ${isoTime(statusUntilMs)}`);
  else if (status !== '') details.push(status);

  if (quietHours !== '') details.push(`quiet hours ${quietHours}`);
  if (quietUntilMs !== 0) details.push(`notified of nothing until ${isoTime(quietUntilMs)}`);
  if (mail !== '') details.push(`mail goes to ${mail}`);
  if (own.hasFactor === true) details.push('second factor');
  if (loginsExpireMs !== 0) details.push(`logged in until ${isoTime(loginsExpireMs)}`);

  const words = [withDisplayName(name, displayName), ...details.map(singleLineText)];
  return `[${words.join(', ')}]`;
}

/** Formats a webhook in a list. */
export const hookLine = ({ name, bot, by, createdMs, usedMs }: HookSummary, reader: 'program' | 'person') => {
  const used = usedMs === 0 ? 'never' : isoTime(usedMs);
  return reader === 'program'
    ? `${name}|bot=${bot};by=${by};created=${isoTime(createdMs)};used=${used}`
    : `[${name}, made by ${by}, ${usedMs === 0 ? 'never used' : `last used ${shortTime(usedMs)}`}]`;
};

/** Formats an app password in a list. */
export const appLine = ({ name, createdMs }: AppPassword, reader: 'program' | 'person') =>
  reader === 'program'
    ? `${singleLineText(name)}|created=${isoTime(createdMs)}`
    : `[${singleLineText(name)}, since ${shortTime(createdMs)}]`;

/** Formats one of an account's sign-ins. `isOwn` marks the one that the reader's login comes from. */
export function signInLine(
  { id, by, atMs, label, logins, hasPush }: ListedSignIn,
  isOwn: boolean,
  reader: 'program' | 'person',
): string {
  if (reader === 'person') {
    const facts = [
      label,
      `by ${by}`,
      atMs === 0 ? '' : `since ${shortTime(atMs)}`,
      isOwn ? 'this device' : '',
    ];
    return `[${singleLineText(`${id}: ${facts.filter((it) => it !== '').join(', ')}`)}]`;
  }

  const at = atMs === 0 ? '' : `;at=${isoTime(atMs)}`;
  const marks = (hasPush ? ';push=yes' : '') + (isOwn ? ';own=yes' : '');
  return singleLineText(`${id}|by=${by}${at};logins=${logins}${marks}|${label}`);
}

const withDisplayName = (name: string, displayName = ''): string =>
  displayName === '' ? name : `${name} (${singleLineText(displayName)})`;
