/*
 * What one IRC client has been sent about rooms (`RoomList`) and about other users' presence
 * (`PresenceWatch`). Generators are jobs, which yield to other clients. A mask is IRC's `nick!user@host`, and
 * a temporary account is one that is deleted when its client leaves.
 * Three-digit strings are IRC numeric replies: 332 is a topic, 333 who set it, 353 a member list, and 730 and
 * 731 report monitored users as online and offline.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { ConversationIndex } from '../../chat/ids.ts';
import { idOfName } from '../../chat/text/account-ids.ts';
import type { Line, MemberSummary, RoomSummary } from '../../chat/views/conversation-types.ts';
import { mapInSteps } from '../../chat/views/in-steps.ts';
import { requestLine } from '../../client/request-lines.ts';
import { accountOf, awayText, nickOf, profileOf, realNameOf } from './conversation-lines.ts';
import { isSameName, timeTag } from './irc-context.ts';
import { wrapWords, type ServerLine } from './irc-line.ts';
import { readView, type IrcJob } from './commands/command.ts';
import { findReadMark } from './read-marks.ts';
import { actions, reasonFor, type Actor } from './reasons.ts';
import type { IrcSession } from './session.ts';

/** The most bytes of names in one line of `NAMES`. */
const NAMES_BYTES = 380;
const REFRESH_DELAY_MS = 500;
/** How many names of deleted accounts are kept, so that leaving several rooms produces only one QUIT. */
const MAX_QUIT_NAMES = 100;

/** A room's name and owner, as last sent to the client. */
interface JoinedRoom {
  readonly name: string;
  readonly index: ConversationIndex;
  readonly owner: string | null;
}

/**
 * Tracks the rooms that this client has been sent a JOIN for. Membership belongs to the account, so any of
 * its devices may change it.
 */
export class RoomList {
  readonly #session: IrcSession;
  /** The joined rooms, by their names in lower case. */
  readonly #joined = new Map<string, JoinedRoom>();
  /** The deleted accounts for which a QUIT has been sent. */
  readonly #quitSentFor = new Set<string>();
  /** When the account's rooms last changed; null if no refresh is pending. */
  #changedAtMs: number | null = null;

  constructor(session: IrcSession) {
    this.#session = session;
  }

  has(name: string): boolean {
    return this.#joined.has(name.toLowerCase());
  }

  /** The index of the room that the client has joined under this name. */
  indexOf(name: string): ConversationIndex | undefined {
    return this.#joined.get(name.toLowerCase())?.index;
  }

  get all(): readonly string[] {
    return Array.from(this.#joined.values(), ({ name }) => name);
  }

  /** Notes that the account's rooms have changed. `tick` refreshes them a little later. */
  changed(nowMs: number): void {
    this.#changedAtMs = nowMs;
  }

  /**
   * Refreshes the rooms shortly after a change. The delay lets the event arrive first that says who removed
   * the user or renamed the room.
   */
  tick(nowMs: number): void {
    if (this.#changedAtMs === null || nowMs - this.#changedAtMs < REFRESH_DELAY_MS) return;
    this.#changedAtMs = null;
    // All clients are ticked in one turn of the event loop, so the work is queued as a job.
    this.#session.startJob(this.#refreshLater());
  }

  *#refreshLater(): IrcJob {
    yield;
    this.refresh();
    yield* this.#session.guestNotices.refresh();
  }

  /** Sends JOIN and PART for the rooms that the account has joined or left meanwhile. */
  refresh(): void {
    this.#changedAtMs = null;
    const { views, account } = this.#session;
    const currentRooms = views.roomNamesOf(account);
    const names = new Set(currentRooms.map((name) => name.toLowerCase()));
    for (const name of this.all) if (!names.has(name.toLowerCase())) this.#goneOrRenamed(name);
    this.#session.startJob(this.#joinAll(currentRooms.filter((name) => !this.has(name)).sort()));
  }

  *#joinAll(names: readonly string[]): IrcJob {
    for (const name of names) {
      this.joined(name);
      yield;
    }
  }

  /** Sends a JOIN for a room that the account has joined, unless the client already has it. */
  joined(name: string): void {
    // The account may have left an earlier room of this name since the last refresh.
    const { views, account } = this.#session;
    if (this.has(name) && this.indexOf(name) !== views.roomIndex(account, name)) this.left(name, null);

    const room = this.has(name) ? null : this.find(name);
    if (room !== null && (room.role === 'owner' || room.role === 'member')) this.#join(room);
  }

  /**
   * Sends a PART under the client's former mask. A later refresh rejoins the room if the account is a member.
   */
  forget(name: string, mask: string): void {
    if (this.#joined.delete(name.toLowerCase()))
      this.#session.answer({ source: mask, command: 'PART', params: [name] });
  }

  /** Handles a joined room whose name is no longer among the account's rooms. */
  #goneOrRenamed(name: string): void {
    // `find` also knows a room by its previous name. If the user is still in that room, it was renamed.
    const room = this.find(name);
    if (room !== null && room.role !== 'none' && room.role !== 'invited')
      this.renamed(name, { name: this.#session.nick });
    else this.left(name, null);
  }

  /**
   * Sends a PART or KICK for a room that the account is no longer in. `by` is who removed this client's user,
   * or null if the user has left on their own.
   */
  left(name: string, by: Actor | null): void {
    const room = this.indexOf(name);
    if (room === undefined) return;
    this.#joined.delete(name.toLowerCase());

    const { nick, mask } = this.#session;
    const why = reasonFor(this.#session, by ?? { name: nick }, actions.leaves(nick, room));
    if (by === null) {
      this.#session.answer({ source: mask, command: 'PART', params: why === '' ? [name] : [name, why] });
    } else {
      const params = [name, nick, why === '' ? by.name : why];
      this.#session.answer({ source: this.#session.maskOf(by.name), command: 'KICK', params });
    }
  }

  /**
   * Sends a `RENAME` for a renamed room. Clients without that capability get a PART for the old name and a
   * JOIN for the new one.
   */
  renamed(oldName: string, by: Actor): void {
    const session = this.#session;
    const room = this.find(oldName);
    const joined = this.#joined.get(oldName.toLowerCase());
    if (room === null || joined === undefined || joined.name === room.name) return;

    const why = reasonFor(session, by, actions.renamed(joined.index));
    this.#joined.delete(oldName.toLowerCase());
    if (session.capabilities.has('draft/channel-rename')) {
      this.#record(room);
      session.answer({
        source: session.maskOf(by.name),
        command: 'RENAME',
        params: [oldName, room.name, why],
      });
      return;
    }

    // Room names ignore case, so a client need not leave the room if only that has changed.
    if (isSameName(oldName, room.name)) {
      this.#record(room);
      return;
    }

    const partMessage = why === '' ? `renamed to ${room.name} by ${by.name}` : why;
    session.answer({ source: session.mask, command: 'PART', params: [oldName, partMessage] });
    this.#join(room);
  }

  /**
   * Returns the IRC lines for another user leaving a room. `lines` is the plain PART or KICK, which gets its
   * reason here. A deleted account leaves all its rooms, so its PARTs are replaced by a single `QUIT`.
   */
  departureLines(left: Line, lines: readonly ServerLine[]): readonly ServerLine[] {
    const { id, from, text, conversation } = left;
    const key = from.toLowerCase();

    // A removed user's line has the room operator's name in `text`, and stays a KICK.
    const actor = { name: text === '' ? from : text, line: id };
    const room = this.indexOf(conversation);
    const reason = room === undefined ? '' : reasonFor(this.#session, actor, actions.leaves(from, room));
    const linesWithReason = reason === '' ? lines : lines.map((line) => withReason(line, reason));
    const wasRemoved = text !== '';
    if (wasRemoved) return linesWithReason;

    // The user has left on their own. That is a PART, unless the account is gone.
    if (this.#quitSentFor.has(key)) return [];
    const accountExists = profileOf(this.#session, from) !== null;
    if (accountExists) return linesWithReason;

    if (this.#quitSentFor.size >= MAX_QUIT_NAMES) this.#quitSentFor.clear();
    this.#quitSentFor.add(key);
    return [{ source: this.#session.maskOf(from), command: 'QUIT', params: [this.#quitMessageOf(left)] }];
  }

  /**
   * The quit message for a deleted account's departure. Earlier temporary accounts may have had the same
   * name, so this one is identified by the index of the account that the line is from.
   */
  #quitMessageOf({ id, from }: Line): string {
    const { views, account, context } = this.#session;
    const sender = views.originOf(account, id)?.sender ?? null;
    const temporary = context.records.departures(from).find((past) => past.account === sender);
    return temporary?.why ?? 'the account was deleted';
  }

  /** Records that a deleted account's name is in use again, so that its next deletion produces a QUIT. */
  forgetQuit(name: string): void {
    this.#quitSentFor.delete(name.toLowerCase());
  }

  /** Returns a `MODE +o` if the room has a new owner, as happens when its owner leaves. */
  newOwnerLines(name: string): readonly ServerLine[] {
    const joined = this.#joined.get(name.toLowerCase());
    const owner = joined === undefined ? null : this.#ownerOf(name);
    if (joined === undefined || owner === null || owner === joined.owner) return [];
    this.#joined.set(name.toLowerCase(), { ...joined, owner });
    return [{ command: 'MODE', params: [joined.name, '+o', owner] }];
  }

  #join(room: RoomSummary): void {
    this.#record(room);
    this.#session.startJob(this.#showJoined(room));
  }

  *#showJoined(room: RoomSummary): IrcJob {
    const session = this.#session;
    const { capabilities, nick } = session;
    const profile = profileOf(session, nick);
    const realName = profile === null ? nick : realNameOf(session, profile);
    const params = capabilities.has('extended-join')
      ? [room.name, accountOf(session, nick) ?? '*', realName]
      : [room.name];
    session.answer({ source: session.mask, command: 'JOIN', params });
    yield;

    if (room.topic !== '') yield* this.topic(room);
    yield;

    if (capabilities.has('draft/read-marker'))
      session.answer(yield* readView(session, () => this.#readMarkLine(room.name)));
    if (!capabilities.has('no-implicit-names') && !capabilities.has('draft/no-implicit-names'))
      yield* this.names(room.name);
    yield* session.guestNotices.afterJoin(room.name);
  }

  #record({ name }: RoomSummary): void {
    const index = this.#session.views.roomIndex(this.#session.account, name);
    if (index !== null) this.#joined.set(name.toLowerCase(), { name, index, owner: this.#ownerOf(name) });
  }

  #ownerOf(name: string): string | null {
    return this.#session.views.ownerOf(this.#session.account, name);
  }

  /** Sends the room's topic, and who set it when. */
  *topic({ name, topic }: RoomSummary): IrcJob {
    const session = this.#session;
    if (topic === '') {
      session.reply('331', name, 'No topic is set');
      return;
    }
    session.reply('332', name, topic.replace(/\s+/g, ' '));
    const line = yield* session.context.topics.find(session, name, topic);
    if (line !== null) session.reply('333', name, nickOf(line), `${Math.floor(line.wallTimeMs / 1_000)}`);
  }

  *names(name: string): IrcJob {
    yield* this.membersIn(name);
    this.#session.reply('366', name, 'End of /NAMES list');
  }

  /** Sends the room's member list, which is empty for a room that the user may not see. */
  *membersIn(name: string): IrcJob {
    const session = this.#session;
    const { capabilities } = session;
    const room = this.find(name);
    // IRC marks a secret room with `@`, and a public one with `=`.
    const kind = room?.entry === 'invited' ? '@' : '=';

    const members = yield* this.members(name);
    const shown = yield* mapInSteps(members, (member) => {
      const who = capabilities.has('userhost-in-names') ? session.maskOf(member.name) : member.name;
      return `${prefixOf(member)}${who}`;
    });
    for (const line of wrapWords(shown, ' ', NAMES_BYTES)) {
      session.reply('353', kind, room?.name ?? name, line);
      yield;
    }
  }

  /** Replies with the account's read mark, the time up to which it has read the conversation. */
  replyReadMark(name: string): void {
    this.#session.answer(this.#readMarkLine(name));
  }

  #readMarkLine(name: string): ServerLine {
    const { context, feed, nick } = this.#session;
    // Take the later of two times: that of the last line read, and the last one sent in a `MARKREAD`.
    const readMs = Math.max(feed.readTimeOf(name), findReadMark(context, nick, name));
    return { command: 'MARKREAD', params: [name, readMs === 0 ? '*' : `timestamp=${timeTag(readMs)}`] };
  }

  /** Pushes the read mark after another client has moved it. */
  pushReadMark(name: string): void {
    this.#session.write(this.#readMarkLine(name));
  }

  /** Returns the room's members; none if the view refuses (with a string) to show them. */
  *members(name: string): Pausing<readonly MemberSummary[]> {
    const members = yield* this.#session.views.members(this.#session.account, name);
    if (typeof members === 'string') return [];
    this.#session.chargeWork(members.length);
    return members;
  }

  /**
   * Returns the room as this user sees it, also by its previous name. Null if it does not exist or is hidden.
   */
  find(name: string): RoomSummary | null {
    return this.#session.views.room(this.#session.account, name);
  }
}

/** Sets the reason of a `PART` or `KICK` line. */
const withReason = (line: ServerLine, why: string): ServerLine => ({
  ...line,
  params: [...line.params.slice(0, line.command === 'KICK' ? 2 : 1), why],
});

/** Returns the prefix of a member's nick: `@` for an operator, `+` for a member with voice. */
export function prefixOf(member: Pick<MemberSummary, 'role' | 'isOperator' | 'speaks'>): string {
  if (member.role === 'owner' || member.isOperator) return '@';
  return member.speaks ? '+' : '';
}

/** Whether this person is an operator of the room. */
export const isOperator = ({ role, rank }: RoomSummary): boolean => role === 'owner' || rank === 'operator';

export const MAX_WATCHED = 100;

/**
 * Sends presence changes to a client. They cover the users on its `MONITOR` list and, with `away-notify`, the
 * members of its rooms.
 */
export class PresenceWatch {
  readonly #session: IrcSession;
  /** The monitored nicks as the client wrote them, by their form in lower case. */
  readonly #names = new Map<string, string>();
  /** The monitored users that were last reported as online. */
  readonly #online = new Set<string>();
  #isSubscribed = false;

  constructor(session: IrcSession) {
    this.#session = session;
  }

  get names(): readonly string[] {
    return [...this.#names.values()];
  }

  has(name: string): boolean {
    return this.#names.has(name.toLowerCase());
  }

  add(name: string): 'added' | 'full' {
    if (!this.has(name) && this.#names.size >= MAX_WATCHED) return 'full';

    // A copy of the name does not keep the rest of its line in memory.
    const copy = structuredClone(name);
    this.#names.set(copy.toLowerCase(), copy);
    this.subscribe();
    return 'added';
  }

  remove(name: string): void {
    this.#names.delete(name.toLowerCase());
    this.#online.delete(name.toLowerCase());
  }

  clear(): void {
    this.#names.clear();
    this.#online.clear();
  }

  /**
   * Subscribes to presence and profile changes if the client's capabilities need them, even without
   * `MONITOR`.
   */
  subscribeIfNeeded(): void {
    const { capabilities } = this.#session;
    if (capabilities.has('away-notify') || capabilities.has('setname')) this.subscribe();
  }

  /** Subscribes again after the client has switched to another account and connection. */
  resubscribe(): void {
    this.#isSubscribed = false;
    if (this.#names.size > 0) this.subscribe();
    else this.subscribeIfNeeded();
  }

  /** Subscribes to the chat's presence notices, with the command `who|on` of its own protocol. */
  subscribe(): void {
    if (this.#isSubscribed || this.#session.person === null) return;
    this.#isSubscribed = true;
    this.#session.requestInBackground(requestLine('who', 'on'));
  }

  /** Handles the chat's notice that a user went online or offline. */
  changed(name: string, presence: 'online' | 'offline'): void {
    const session = this.#session;
    if (session.state !== 'open' || session.isMe(name)) return;
    // A deleted temporary account may have been reported as offline already.
    if (this.has(name) && (presence === 'online' || this.#online.has(name.toLowerCase())))
      this.#sendPresence(name, presence);
    if (session.capabilities.has('away-notify') && this.sharesRoom(name)) this.#sendAway(name);
  }

  /**
   * Reports deleted accounts, such as temporary ones, as offline. The chat sends no presence notices for
   * them.
   */
  tick(): void {
    for (const name of this.#online)
      if (this.#session.context.chat.credentialById(idOfName(name)) === undefined)
        this.#sendPresence(name, 'offline');
  }

  /** Reports a deleted temporary account as offline. */
  gone(name: string): void {
    if (this.#online.has(name.toLowerCase())) this.#sendPresence(name, 'offline');
  }

  /** Records that this user was reported as online. */
  markOnline(name: string): void {
    if (this.has(name)) this.#online.add(name.toLowerCase());
  }

  #sendPresence(name: string, presence: 'online' | 'offline'): void {
    const { nick } = this.#session;
    if (presence === 'online') {
      this.markOnline(name);
      this.#session.write({ command: '730', params: [nick, this.#session.maskOf(name)] });
    } else {
      this.#online.delete(name.toLowerCase());
      this.#session.write({ command: '731', params: [nick, this.#names.get(name.toLowerCase()) ?? name] });
    }
  }

  /** Handles the notice that these fields of a user's profile have changed. */
  onProfileChanged(name: string, changedFields: readonly string[]): void {
    const session = this.#session;
    const { capabilities } = session;
    if (session.state !== 'open' || session.isMe(name) || !this.isInterestedIn(name)) return;
    if (capabilities.has('away-notify') && changedFields.includes('away')) this.#sendAway(name);
    if (capabilities.has('setname') && changedFields.includes('displayName')) {
      const shown = profileOf(session, name)?.displayName ?? '';
      session.write({
        source: session.maskOf(name),
        command: 'SETNAME',
        params: [shown === '' ? name : shown],
      });
    }
  }

  #sendAway(name: string): void {
    const profile = profileOf(this.#session, name);
    const away = profile === null ? null : awayText(profile);
    this.#session.write({
      source: this.#session.maskOf(name),
      command: 'AWAY',
      params: away === null ? [] : [away],
    });
  }

  /**
   * Whether the client should get this user's changes, because it shares a room with them or monitors them
   * with `extended-monitor`.
   */
  isInterestedIn(name: string): boolean {
    return (this.#session.capabilities.has('extended-monitor') && this.has(name)) || this.sharesRoom(name);
  }

  sharesRoom(name: string): boolean {
    const { views, account, context } = this.#session;
    const other = context.chat.credentialById(idOfName(name))?.account;
    return other !== undefined && views.shareRoom(account, other);
  }
}
