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
import type { PrivateProfile, PublicProfile } from './people-views.ts';
import { safeLine, encodeDeviceText } from '../text/visible-text.ts';

/*
 * Formats the results of views as lines of the pipe protocol. Programs get `|`-separated fields, and people
 * get readable text, mostly in brackets.
 */
const isoTime = (timeMs: number): string => new Date(timeMs).toISOString();
/** Formats a text as one line for a person. */
const singleLineText = (text: string): string =>
  safeLine(text.replaceAll('\n', ' / ').replaceAll('\t', '  '));

const isMessage = ({ kind }: Line): boolean => kind === 'text' || kind === 'edited' || kind === 'notice';

const flagSuffix = ({ flags = 0 }: Line): string =>
  `${(flags & FLAG.thread) === 0 ? '' : '+thread'}${(flags & FLAG.continued) === 0 ? '' : '+continued'}`;

/** A line with all its fields, as programs read it: `18|#room|ann|2026-01-31T12:00:01.000Z|text|0|hi`. */
export const fieldsOf = (it: Line, withFlags = false): string =>
  `${it.id}|${it.conversation}|${it.from}|${isoTime(it.wallTimeMs)}|${it.kind}${withFlags ? flagSuffix(it) : ''}|${it.about}|${encodeDeviceText(it.text)}`;

/** A line with all its fields, as it is pushed to a device. */
export const devicePushLine = (it: Line, withFlags = false): string => `@${fieldsOf(it, withFlags)}\n`;

/**
 * Formats a room's line for a person, as in `mason in #room: hello`. The form is unambiguous, because a
 * direct message begins with a name and a colon, and all other lines begin with a bracket.
 */
export const roomPushLine = (it: Line): string =>
  isMessage(it) ? `${it.from} in ${it.conversation}: ${singleLineText(it.text)}\n` : `[${eventText(it)}]\n`;

/** Formats a line of history for a person. With `withConversation`, it names the conversation. */
export const historyLine = (it: Line, withConversation: boolean): string => {
  const head = `${it.id} ${isoTime(it.wallTimeMs).slice(0, 16).replace('T', ' ')}`;
  const text = isMessage(it) ? `${it.from}: ${singleLineText(it.text)}` : eventText(it);
  return `[${head}${withConversation ? ` ${it.conversation}` : ''} ${text}]`;
};

/** Describes an event line for a person. */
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
export const reactionLine = ({ id, reactions }: MessageReactions): string =>
  `[${id} ${reactions.map(({ emoji, count, names }) => `${emoji} ${count}${names.length === 0 ? '' : ': '}${names.join(', ')}`).join('; ')}]`;

/** Formats an entry of the list of conversations, for a program or a person. */
export const chatLine = (it: ChatSummary, reader: 'program' | 'person'): string =>
  reader === 'program'
    ? `${it.name}|last=${it.last};at=${isoTime(it.lastMs)};unread=${it.unread};read=${it.readUpTo};received=${it.receivedUpTo}${notificationFields(it)}${markFields(it)}${writersField(it)}${participantsField(it)}${displayField(it)}`
    : `[${withDisplayName(it.name, it.displayName)}, ${unreadWords(it)}, ${isoTime(it.lastMs).slice(0, 16).replace('T', ' ')}]`;

const notificationFields = ({ notifications }: ChatSummary): string =>
  notifications === null ? '' : `;mentions=${notifications.mentions};notify=${notifications.notify}`;

const participantsField = ({ talk }: Pick<ChatSummary, 'talk'>): string =>
  talk === null ? '' : `;talk=${talk.join(',')}`;

/** A field that is left out where it does not apply. */
export const fieldIf = (name: string, value: string | undefined): string =>
  value === undefined ? '' : `;${name}=${value}`;

/** The `display` field. The name is percent-encoded, because it may contain `;` and `=`. */
const displayField = ({ displayName }: Pick<ChatSummary, 'displayName'>): string =>
  fieldIf('display', displayName && encodeURIComponent(displayName));

const markFields = ({ unreadFrom, isStarred }: ChatSummary): string =>
  `${unreadFrom === 0 ? '' : `;marked=${unreadFrom}`}${isStarred ? ';star=yes' : ''}`;

/** The `writes` field, which is omitted if it has the default. */
const writersField = ({ writes }: Pick<RoomSummary, 'writes'>): string =>
  writes === 'all' ? '' : `;writes=${writes}`;

function unreadWords({ unread, notifications, isStarred, writes }: ChatSummary): string {
  const words = unread === 0 ? 'all read' : `${unread} unread`;
  const mentionText = (notifications?.mentions ?? 0) === 0 ? '' : `, ${notifications?.mentions} for you`;
  const muted = notifications?.notify === 'none' ? ', muted' : '';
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

/** Formats an entry of the list of rooms, for a program or a person. */
export const roomLine = (it: RoomSummary, reader: 'program' | 'person'): string => {
  const { name, entry, members, shows, role, rank, topic, writes, topics, speaks } = it;
  const rankField = rank === null ? '' : `;rank=${rank}`;
  const permissionFields = `${writersField(it)}${topics === 'all' ? '' : `;topics=${topics}`}${speaks ? ';speaks=yes' : ''}${participantsField(it)}`;
  if (reader === 'program')
    return `${name}|entry=${entry};members=${members};role=${role};shows=${shows}${rankField}${permissionFields}${displayField(it)}${fieldIf('by', it.invitedBy)}|${encodeDeviceText(topic)}`;
  const ownRoleText = rank === null ? OWN_ROLE[role] : OWN_RANK[rank];
  const writers = writes === 'operators' && speaks ? `${WRITERS.operators}, and you` : WRITERS[writes];
  const entryText = entry === 'open' ? 'open' : 'by invitation';
  const words = `${it.talk === null ? entryText : 'a talk'}, ${members} in it${ownRoleText}${it.invitedBy === undefined ? '' : ` by ${it.invitedBy}`}${writers}`;
  return `[${withDisplayName(name, it.displayName)} ${words}${topic === '' ? '' : `: ${singleLineText(topic)}`}]`;
};

/** Formats an entry of a room's list of members, for a program or a person. */
export const memberLine = (it: MemberSummary, reader: 'program' | 'person'): string => {
  const { name, role, isOperator, speaks, isOnline, displayName } = it;
  if (reader === 'person') {
    let rank = speaks ? ', speaker' : '';
    if (role === 'owner') rank = ', owner';
    else if (isOperator) rank = ', operator';
    return `[${withDisplayName(name, displayName)}${rank}${isOnline ? ', online' : ''}]`;
  }
  const details = `role=${role};online=${isOnline ? 'yes' : 'no'}${isOperator ? ';rank=operator' : ''}${speaks ? ';speaks=yes' : ''}`;
  return `${name}|${details}${fieldIf('picture', it.picture)}${displayName === '' ? '' : `|${singleLineText(displayName)}`}`;
};

/** Formats a result of `people`. `own` is set for the caller's own account. */
export const personLine = (
  it: PublicProfile,
  reader: 'program' | 'person',
  own: PrivateProfile | null = null,
): string => {
  const { name, displayName, status, away, isBot, isOnline } = it;
  const yesOrNo = (is: boolean): string => (is ? 'yes' : 'no');
  const {
    quietUntilMs = 0,
    quietHours = '',
    mail = '',
    ssoLoginMs = 0,
    loginsExpireMs = 0,
    password = 'own',
  } = own ?? {};
  if (reader === 'program') {
    const fields = [
      `online=${yesOrNo(isOnline)}`,
      `bot=${yesOrNo(isBot)}`,
      ...(it.statusUntilMs === undefined ? [] : [`until=${isoTime(it.statusUntilMs)}`]),
      ...(it.picture === undefined ? [] : [`picture=${it.picture}`]),
      ...(quietHours === '' ? [] : [`hours=${quietHours}`]),
      ...(quietUntilMs === 0 ? [] : [`quiet=${isoTime(quietUntilMs)}`]),
      ...(mail === '' ? [] : [`mail=${mail}`]),
      ...(loginsExpireMs === 0
        ? []
        : [`company=${isoTime(ssoLoginMs)}`, `lapses=${isoTime(loginsExpireMs)}`]),
      ...(password === 'own' ? [] : ['password=none']),
    ];
    return `${name}|${fields.join(';')}|${[displayName, status, away].map(singleLineText).join('|')}`;
  }
  const details = [
    isBot ? 'bot' : '',
    isOnline ? 'online' : '',
    away === '' ? '' : `away: ${away}`,
    it.statusUntilMs === undefined ? status : `${status} until ${isoTime(it.statusUntilMs)}`,
    quietHours === '' ? '' : `quiet hours ${quietHours}`,
    quietUntilMs === 0 ? '' : `notified of nothing until ${isoTime(quietUntilMs)}`,
    mail === '' ? '' : `mail goes to ${mail}`,
    loginsExpireMs === 0 ? '' : `logged in until ${isoTime(loginsExpireMs)}`,
  ];
  const words = [
    withDisplayName(name, displayName),
    ...details.filter((fact) => fact !== '').map(singleLineText),
  ];
  return `[${words.join(', ')}]`;
};

/** Formats a webhook in a list. */
export const hookLine = ({ name, bot, by, createdMs, usedMs }: HookSummary, reader: 'program' | 'person') => {
  const used = usedMs === 0 ? 'never' : isoTime(usedMs);
  return reader === 'program'
    ? `${name}|bot=${bot};by=${by};created=${isoTime(createdMs)};used=${used}`
    : `[${name}, made by ${by}, ${usedMs === 0 ? 'never used' : `last used ${used.slice(0, 16).replace('T', ' ')}`}]`;
};

/** Formats an app password in a list. */
export const appLine = ({ name, createdMs }: AppPassword, reader: 'program' | 'person') =>
  reader === 'program'
    ? `${singleLineText(name)}|created=${isoTime(createdMs)}`
    : `[${singleLineText(name)}, since ${isoTime(createdMs).slice(0, 16).replace('T', ' ')}]`;

const withDisplayName = (name: string, displayName = ''): string =>
  displayName === '' ? name : `${name} (${singleLineText(displayName)})`;
