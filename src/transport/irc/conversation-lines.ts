/*
 * Converts the chat's messages and events (`conversationLines`) and reactions (`Reactions`) to IRC messages.
 * Each client gets them in the form that its IRCv3 capabilities allow. The file also has the lookups of a
 * user's IRC account, real name and away message.
 * A `Line` is one item of a conversation's history, and a `ServerLine` is one IRC message. A line's `about`
 * is the ID of the message that it replies to, edits or deletes, or 0 if there is none. Its `conversation` is
 * a `#room` or, for direct messages, the other user's name.
 */

import { BoundedCache } from '../../base/caches.ts';
import { NO_MESSAGE } from '../../chat/ids.ts';
import { idOfName } from '../../chat/text/account-ids.ts';
import { withAbsoluteFileAddress, plainFileText } from '../../chat/text/file-address.ts';
import { withoutLiteralMarks } from '../../chat/text/literal-mark.ts';
import { roomEventIn, type RoomEvent } from '../../chat/text/room-events.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import { isSameName, timeTag } from './irc-context.ts';
import { temporaryAccountNamed } from './irc-records.ts';
import { firstCharacters, textCapacity, toIrc, toMultiline, type ServerLine } from './irc-line.ts';
import { CONCATENATED, MULTILINE } from './ircv3.ts';
import { actions, reasonFor } from './reasons.ts';
import type { IrcSession } from './session.ts';
import type { PublicProfile } from '../../chat/views/people-views.ts';
import { withoutFences } from '../../chat/text/code-spans.ts';
import { withoutYielding } from '../../base/work.ts';

/** Lines older than this get their time as a text prefix, for clients without `server-time`. */
const OLD_AFTER_MS = 60_000;

/** The IRC mode change for each room event. */
const MODES: Readonly<Partial<Record<RoomEvent['kind'], string>>> = {
  'made-operator': '+o',
  'made-member': '-o',
  closed: '+i',
  opened: '-i',
  voiced: '+v',
  silenced: '-v',
  'topics-all': '-t',
  'topics-operators': '+t',
  'writes-all': '-m',
  'writes-operators': '+m',
};

/**
 * Converts a line of a conversation (a message or an event) to IRC messages. Returns none if IRC has no
 * equivalent.
 */
export function conversationLines(session: IrcSession, stored: Line): readonly ServerLine[] {
  const line = { ...stored, from: nickOf(stored) };
  const { from, conversation, kind, text, about } = line;

  switch (kind) {
    // `edited` is a message whose text was changed, and `edit` is the later line that records the change.
    case 'text':
    case 'edited':
      return textLines(session, line, 'PRIVMSG', text);
    case 'notice':
      return textLines(session, line, 'NOTICE', text);
    // IRC cannot change a message, so the new text is sent as another one of the same kind.
    case 'edit': {
      const wasNotice = session.views.line(session.account, about as Line['id'])?.kind === 'notice';
      return textLines(session, line, wasNotice ? 'NOTICE' : 'PRIVMSG', withPrefix('(changed) ', text));
    }

    case 'joined':
      return [joinLine(session, line)];
    case 'left':
      return [partOrKickLine(session, line)];
    case 'topic':
      return [eventLine(session, line, 'TOPIC', [conversation, text.replace(/\s+/g, ' ')])];
    case 'owner':
      return [eventLine(session, line, 'MODE', [conversation, '+o', text])];
    case 'room':
      return roomEventLines(session, line);
    case 'invitation':
      return session.isMe(from) ? [] : [eventLine(session, line, 'INVITE', [session.nick, text])];

    // An operator has purged messages. The notice comes from the server, because `from` is not a nick here.
    case 'clearing': {
      const params = [targetOf(session, line), `${from} ${text}`];
      return [{ tags: tagsOf(session, line), command: 'NOTICE', params }];
    }
    // `deleted` is what remains of a message, and `deletion` the later line that records that.
    case 'deletion':
      return session.capabilities.has('draft/message-redaction') ? [redactLine(session, line)] : [];
    case 'deleted':
    case 'removal':
      return [];
    default:
      return kind satisfies never;
  }
}

/** An IRC message from the line's author, with the line's tags. */
const eventLine = (
  session: IrcSession,
  line: Line,
  command: string,
  params: readonly string[],
): ServerLine => ({ tags: tagsOf(session, line), source: session.maskOf(line.from), command, params });

/** With `extended-join`, a JOIN also has the user's account (`*` for none) and real name. */
function joinLine(session: IrcSession, line: Line): ServerLine {
  const { conversation, from } = line;
  if (!session.capabilities.has('extended-join')) return eventLine(session, line, 'JOIN', [conversation]);

  const profile = profileOf(session, from);
  const realName = profile === null ? from : realNameOf(session, profile);
  return eventLine(session, line, 'JOIN', [conversation, accountOf(session, from) ?? '*', realName]);
}

/** Reports that `from` has left. If they were removed, `text` names the room operator who did it. */
function partOrKickLine(session: IrcSession, line: Line): ServerLine {
  const { conversation, from, text: removedBy } = line;
  if (removedBy === '') return eventLine(session, line, 'PART', [conversation]);

  // The default reason of a KICK is the nick of who kicks (RFC 2812, section 3.2.8).
  return eventLine(session, { ...line, from: removedBy }, 'KICK', [conversation, from, removedBy]);
}

/** Shows a change of a room's settings or ranks as a MODE, or as a NOTICE if IRC has no such mode. */
function roomEventLines(session: IrcSession, line: Line): readonly ServerLine[] {
  const { conversation, text } = line;
  const roomEvent = roomEventIn(text);
  if (roomEvent === null) return textLines(session, line, 'NOTICE', text);

  const mode = MODES[roomEvent.kind];
  if (mode !== undefined) {
    const params = 'name' in roomEvent ? [conversation, mode, roomEvent.name] : [conversation, mode];
    return [eventLine(session, line, 'MODE', params)];
  }

  // IRC has no archived rooms, so archiving is also shown as mode +m.
  const isArchived = roomEvent.kind === 'writes-nobody';
  const modeLines = isArchived ? [eventLine(session, line, 'MODE', [conversation, '+m'])] : [];
  return [...modeLines, ...textLines(session, line, 'NOTICE', text)];
}

/** Reports that the message `about` was deleted. If a room operator did that, `text` has their name. */
function redactLine(session: IrcSession, line: Line): ServerLine {
  const { id, from, text, about } = line;
  const deletedBy = text === '' ? from : text;
  const why = reasonFor(session, { name: deletedBy, line: id }, actions.deleted(about));

  const params = [targetOf(session, line), `${about}`];
  if (why !== '') params.push(why);
  return { tags: tagsOf(session, line), source: session.maskOf(deletedBy), command: 'REDACT', params };
}

/**
 * The nick of a line's author. One whose account is gone gets a nick that no user can have. Joins and parts
 * have the real nick, because clients update their member lists from them.
 */
export const nickOf = ({ from, kind, isAuthorGone }: Line): string =>
  isAuthorGone && kind !== 'left' && kind !== 'joined' ? `${from}[gone]` : from;

/** The IRC target of a line, which is a room or the recipient's nick. */
export const targetOf = (session: IrcSession, { conversation, from }: Line): string =>
  conversation.startsWith('#') || session.isMe(from) ? conversation : session.nick;

/** The most characters quoted from a message. */
const MAX_QUOTED = 40;

/**
 * Returns a prefix such as `(on "lunch at 12?") ` for clients that cannot display replies. Empty if none is
 * needed.
 */
function replyPrefix(session: IrcSession, { about, kind, from, conversation, text }: Line): string {
  // An edit also has an `about`, but is no reply.
  const isReply = about !== NO_MESSAGE && kind !== 'edit';
  if (!isReply || session.isMe(from) || text.startsWith('/me ')) return '';

  // Clients that support redaction, or have sent a reply, also display replies.
  const displaysReplies = session.hasReplied || session.capabilities.has('draft/message-redaction');
  if (displaysReplies) return '';

  const original = session.views.line(session.account, about);
  if (original === null || original.conversation !== conversation || original.text === '')
    return '(in reply) ';
  return `(on "${quoted(original.text)}") `;
}

/** Returns the beginning of a message, for quoting. */
export function quoted(text: string): string {
  const whole = plainFileText(withoutFences(text)).trim();
  const [first = ''] = whole.split('\n', 1);
  const beginning = firstCharacters(first, MAX_QUOTED);
  return `${withoutLiteralMarks(beginning)}${beginning === whole ? '' : '…'}`;
}

/** Matches a text that begins with a block of code. */
const OPENING_FENCE = /^```[^\s`]*\n/;

/** Prepends a remark such as `(changed) `. An opening fence keeps its own line, or it would open nothing. */
const withPrefix = (prefix: string, text: string): string =>
  prefix !== '' && OPENING_FENCE.test(text) ? `${prefix.trimEnd()}\n${text}` : prefix + text;

/** Converts a text into as many IRC messages as it needs. */
function textLines(
  session: IrcSession,
  line: Line,
  command: 'PRIVMSG' | 'NOTICE',
  text: string,
): readonly ServerLine[] {
  const source = session.maskOf(line.from);
  const target = targetOf(session, line);
  const body = bodyOf(session, line, text);

  // The pieces of a split text are a little shorter than a text that is sent in one line may be.
  const capacity = textCapacity(command, target, source);
  const fitsOneLine = !body.includes('\n') && Buffer.byteLength(body) <= capacity.line;
  const bytesPerPiece = fitsOneLine ? capacity.line : capacity.piece;

  // A client that supports it gets the pieces in one batch, which it shows as one message.
  const { capabilities, responses } = session;
  const supportsMultiline = capabilities.has(MULTILINE) && capabilities.has('batch');
  const multiline = supportsMultiline ? toMultiline(body, bytesPerPiece) : null;
  if (multiline !== null) {
    const batch = responses.newBatch();
    return [
      { tags: tagsOf(session, line), source, command: 'BATCH', params: [`+${batch}`, MULTILINE, target] },
      ...multiline.map((piece) => ({
        tags: { batch, ...(piece.isContinuation ? { [CONCATENATED]: '' } : {}) },
        source,
        command,
        params: [target, piece.text],
      })),
      { command: 'BATCH', params: [`-${batch}`] },
    ];
  }

  return toIrc(withoutFences(body), bytesPerPiece).map((piece, index) => ({
    tags: tagsOf(session, line, index),
    source,
    command,
    params: [target, piece],
  }));
}

/** A message's text as the client shows it. It spells out what the client cannot learn from tags. */
function bodyOf(session: IrcSession, line: Line, text: string): string {
  const { site, clock, chat } = session.context;
  const plain = plainFileText(withAbsoluteFileAddress(text, site), (id) => chat.files().carrierIn(line, id));
  const body = withPrefix(replyPrefix(session, line), plain);

  const isOld = clock.wallTimeMs() - line.wallTimeMs > OLD_AFTER_MS;
  if (!isOld || session.capabilities.has('server-time')) return body;

  // Takes `09:30` from `2026-05-04T09:30:00.000Z`.
  const hoursAndMinutes = timeTag(line.wallTimeMs).slice(11, 16);
  return withPrefix(`[${hoursAndMinutes}] `, body);
}

/**
 * Returns a line's IRCv3 tags. `index` is the piece's position in a split text, and only the first piece gets
 * the `msgid`.
 */
function tagsOf(session: IrcSession, line: Line, index = 0): Readonly<Record<string, string>> {
  const { capabilities } = session;
  const tags: Record<string, string> = {};
  const hasTags = capabilities.has('message-tags');
  if (capabilities.has('server-time')) tags['time'] = timeTag(line.wallTimeMs);
  if (hasTags && index === 0) tags['msgid'] = `${line.id}`;

  const account = capabilities.has('account-tag') ? accountOf(session, line.from) : null;
  if (account !== null) tags['account'] = account;
  if (hasTags && profileOf(session, line.from)?.isBot === true) tags['bot'] = '';

  // A reply or an edit refers to its message, under both the draft name and the final name of the tag.
  if (hasTags && line.about !== NO_MESSAGE && line.kind !== 'deletion') {
    tags['+draft/reply'] = `${line.about}`;
    tags['+reply'] = `${line.about}`;
  }
  return tags;
}

/**
 * Returns the profile of the user with exactly this name. `views.publicProfile` also accepts account IDs such
 * as `ann123`, which are not nicks.
 */
export function profileOf({ views, account }: IrcSession, name: string): PublicProfile | null {
  const profile = views.publicProfile(account, name);
  return profile !== null && isSameName(profile.name, name) ? profile : null;
}

/** Returns `name` if that account has a password, and otherwise null, as for a temporary account. */
export function accountOf({ context }: IrcSession, name: string): string | null {
  const hash = context.chat.credentialById(idOfName(name))?.passwordHash ?? null;
  return hash === null ? null : name;
}

/** A person's away message; null if they are not away. */
export function awayText({ away, isOnline }: PublicProfile): string | null {
  if (away !== '') return away;
  return isOnline ? null : 'offline, messages are saved';
}

/**
 * Returns IRC's real name. An account uses its display name, because its clients may send different real
 * names. A temporary account falls back to the one from `USER`.
 */
export const realNameOf = ({ context }: IrcSession, { name, displayName }: PublicProfile): string =>
  displayName === '' ? (temporaryAccountNamed(context, name)?.realName ?? name) : displayName;

/**
 * A connection caches each message's last known reactions, to find out which one has changed. This bound fits
 * one message with the most reactions allowed, or hundreds of usual messages.
 */
const MAX_CACHED_BYTES = 256 * 1_024;

/** A message's reactions, each in the form `👍 ann`. */
type ReactionSet = ReadonlySet<string>;

/**
 * Sends reactions as `TAGMSG`. The chat sends the current set of reactions, while IRC needs each change.
 * Clients without tag support get a NOTICE instead, and only for their own messages.
 */
export class Reactions {
  readonly #session: IrcSession;
  readonly #cache = new BoundedCache<number, ReactionSet>(
    'IRC reactions',
    MAX_CACHED_BYTES,
    // The estimated bytes of an entry.
    ({ size }) => 400 + 200 * size,
  );

  constructor(session: IrcSession) {
    this.#session = session;
  }

  /** Handles the notice that a message's reactions have changed. */
  changed(conversation: string, id: number): void {
    const session = this.#session;
    if (session.state !== 'open') return;

    // A client without tags gets a NOTICE that quotes the message, and only if its user wrote that message.
    // If `lineForNotice` is null, the changes are sent as `TAGMSG` instead.
    const lineForNotice = session.capabilities.has('message-tags')
      ? null
      : session.views.line(session.account, id as Line['id']);
    if (lineForNotice !== null && !session.isMe(nickOf(lineForNotice))) return;

    const current = this.#read(conversation, id);
    if (current === null) return;
    const previous = this.#cache.get(id) ?? this.#guessPrevious(current);
    this.#cache.set(id, current);

    const added = [...current].filter((reaction) => !previous.has(reaction));
    if (lineForNotice !== null) {
      for (const reaction of added) this.#sendNotice(reaction, lineForNotice);
      return;
    }

    const removed = [...previous].filter((reaction) => !current.has(reaction));
    for (const reaction of added) this.#sendTagmsg('+draft/react', reaction, conversation, id);
    for (const reaction of removed) this.#sendTagmsg('+draft/unreact', reaction, conversation, id);
  }

  /** Returns a message's current reactions; null if the view refuses (with a string) to show them. */
  #read(conversation: string, id: number): ReactionSet | null {
    const { views, account } = this.#session;
    const page = withoutYielding(views.reactions(account, conversation, { first: id, last: id }));
    if (typeof page === 'string') return null;

    const reactions = page.messages[0]?.reactions ?? [];
    return new Set(reactions.flatMap(({ emoji, names }) => names.map((by) => `${emoji} ${by}`)));
  }

  /**
   * Guesses the previous reactions of a message that is not cached. A lone reaction counts as new. Among
   * several, the new one cannot be told, so none is reported.
   */
  #guessPrevious(current: ReactionSet): ReactionSet {
    return current.size === 1 ? new Set() : current;
  }

  /** Sends a reaction as a NOTICE, which bots do not reply to. */
  #sendNotice(reaction: string, { conversation, text }: Line): void {
    const session = this.#session;
    const [emoji = '', name = ''] = reaction.split(' ');
    if (isSameName(name, session.nick)) return;
    session.write({
      source: session.maskOf(name),
      command: 'NOTICE',
      params: [conversation.startsWith('#') ? conversation : session.nick, `${emoji} on "${quoted(text)}"`],
    });
  }

  #sendTagmsg(tag: string, reaction: string, conversation: string, id: number): void {
    const session = this.#session;
    const space = reaction.indexOf(' ');
    const name = reaction.slice(space + 1);
    const isOwn = isSameName(name, session.nick);
    if (isOwn && !session.capabilities.has('echo-message')) return;
    session.write({
      tags: { [tag]: reaction.slice(0, space), '+draft/reply': `${id}`, '+reply': `${id}` },
      source: session.maskOf(name),
      command: 'TAGMSG',
      params: [conversation.startsWith('#') || isOwn ? conversation : session.nick],
    });
  }
}
