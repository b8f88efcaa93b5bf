/*
 * The reference model's conversations, history and clocks, from version 2 of the rules on. All lines are in
 * one map.
 */

import type { ConversationLimits } from '../../../src/chat/state/conversation.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import type { WhenFull } from '../../../src/chat/state/when-full.ts';
import { ReferenceHooks } from './reference-hooks.ts';
import { markOpened } from './reference-opening.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';

/** One line of a conversation. `about` is the ID of the message that it replies to or changes, or 0. */
export interface RefLine {
  readonly id: MessageId;
  readonly conversation: RefConversation;
  readonly sender: number;
  readonly from: string;
  readonly wallTimeMs: number;
  readonly kind: string;
  readonly about: number;
  readonly text: string;
  /** What it counts against in a flood: its sender, or the negated user whose webhook or command added it. */
  readonly share: number;
}

export type RefConversation = RefPair | RefRoom;

interface Common {
  readonly number: number;
  /** Its ID in the export that it was imported from; absent if it was created here. */
  origin?: string;
  /** Lines before this one were imported, and are not pushed to devices. */
  shownFrom?: number;
  /** The time of the last line that was imported after local messages. */
  lateMs?: number;
  /** `ended`: it is unreadable, and its remaining lines are being trimmed. `abandoned`: they stay. */
  status: 'living' | 'abandoned' | 'ended' | 'gone';
}

export interface RefPair extends Common {
  readonly kind: 'pair';
  /** By account. Has a single entry if a user writes to themselves. */
  readonly people: Map<number, { readonly name: string; read: number; unread: number }>;
}

export interface RefRoom extends Common {
  readonly kind: 'room';
  name: string;
  /** Its previous name; empty if none. */
  formerName: string;
  /** All earlier names, each with the ID of the line that announced its replacement. */
  readonly earlierNames: Map<string, number>;
  /** Without `#`; empty: none. */
  displayName: string;
  entry: 'open' | 'invited';
  shows: 'joining' | 'all';
  /** If `shows` is `all`, the first message that new members can read. */
  opened: number;
  owner: number;
  topic: string;
  writes: 'all' | 'operators' | 'nobody';
  topics: 'all' | 'operators';
  /** The participants of a group conversation; null for a named room. */
  readonly of: readonly number[] | null;
  /** The account that began a group conversation. */
  begunBy?: number;
  readonly memberships: Map<number, RefMembership>;
  /**
   * The senders of void invitations, by invitee. These grant nothing, but a deleted invitee needs a step to
   * leave the room.
   */
  readonly voided: Map<number, number>;
  /** The accounts that have left, declined or were removed, from version 8 of the rules on. */
  readonly leavers: Set<number>;
}

export type RefMembership =
  | {
      readonly kind: 'member';
      readonly since: number;
      read: number;
      /** The message from which on the member marked the room unread; 0: `read` applies. */
      unread: number;
      /** The first message that the member may read, fixed on joining. */
      readonly from: number;
      rank: 'member' | 'operator';
      /** Whether the member may write in a room where only operators write. */
      speaks: boolean;
      /** Set if the member was added, from version 8 of the rules on. */
      readonly addition?: { readonly by: number; isOpened: boolean };
    }
  /** `by`: who sent the invitation, from version 6 of the rules on. */
  | { readonly kind: 'invited'; readonly by?: number; readonly wasBarred?: boolean }
  | { readonly kind: 'barred' | 'banned' };

export interface RefBlock {
  readonly who: number;
  readonly after: number;
  readonly upTo: number | null;
}

/**
 * How much trimming one command does. Copied from the real rules, because it decides which lines can still be
 * edited.
 */
const TRIM_LIMITS = { looks: 256, drops: 64, dropsAboveItsShare: 4, dropsOfALine: 2 };
/** A longer room is kept without members, whoever wrote there. */
const MAX_CHECKED_LINES = 100;
const HOUR_MS = 3_600_000;
const CLOCK_TOLERANCE_MS = 5_000;

/** Names fold only the letters A to Z. */
const folded = (name: string): string => name.replaceAll(/[A-Z]/g, (it) => it.toLowerCase());

export type NewRefLine = Pick<RefLine, 'sender' | 'from' | 'kind' | 'about' | 'text'> & {
  /** The user whose command adds the line, if that is not its sender. */
  readonly causedBy?: number;
};

export const wordingOf = ({ kind, text }: { readonly kind: string; readonly text: string }): string =>
  `${kind} ${text}`;

export class ReferenceConversations {
  limits: ConversationLimits;
  atMs = 0;
  offsetMs = 0;
  /** Messages before this one belong to no conversation. */
  readonly first: number;
  readonly all: RefConversation[] = [];
  /** The stored lines, in order. */
  readonly lines = new Map<number, RefLine>();
  /** The IDs of the lines that do not count as reading. */
  readonly crossed = new Set<number>();
  readonly hooks: ReferenceHooks;
  /**
   * By account, its blocks. Each covers the messages after `after` up to `upTo`, which is null while it
   * lasts.
   */
  readonly blocks = new Map<number, readonly RefBlock[]>();
  /** The accounts that are guests. */
  readonly guests = new Set<number>();
  /** By its key, the room of each invitation that creates a guest. */
  readonly guestInvitations = new Map<string, RefRoom>();
  /** Whether version 4 of the rules is in force. */
  hasVersion4 = false;
  /** Whether version 5 of the rules is in force. */
  hasVersion5 = false;
  /** Whether version 7 of the rules is in force. */
  hasVersion7 = false;
  /** Whether version 8 of the rules is in force. */
  hasVersion8 = false;
  /** Whether version 9 of the rules is in force. */
  hasVersion9 = false;
  /** Whether version 10 of the rules is in force. */
  hasVersion10 = false;
  /** Whether version 11 of the rules is in force. */
  hasVersion11 = false;
  /** Whether version 12 of the rules is in force. */
  hasVersion12 = false;
  /** Whether version 13 of the rules is in force. */
  hasVersion13 = false;
  /** Whether `whenFull` is `refuse`. */
  refuses = false;
  /** Set for a command that deletes something in a nearly full chat, and adds no line about that. */
  omitsLines = false;
  /** Deleted accounts that are still in rooms; null before version 6. */
  departing: Map<number, RefAccount> | null = null;
  /** By message, the line of its last edit. Kept from version 4 on. */
  readonly lastEdits = new Map<number, number>();
  /** All pinned messages, in the order of pinning. */
  readonly pins: number[] = [];
  /** The lines that are further files of the message before them. */
  readonly continued = new Set<number>();
  /** For every line ever written, all wordings that it has had, and the accounts that could read it. */
  readonly ever = new Map<number, { readonly wordings: Set<string>; readonly readers: Set<number> }>();
  /** By device, the line after which it must receive everything since its login. */
  readonly beginnings = new Map<string, number>();
  /** How many lines the webhooks of users have lost as flooders. */
  trimmedWebhookLines = 0;
  readonly #state: ReferenceState;
  /** By node, the offset of its wall clock from cluster time. */
  readonly #clocks = new Map<string, number>();
  /** By line, the hour of cluster time in which it was written. */
  readonly #hours = new Map<number, number>();
  /** Lines up to this ID are trimmed, unless they are pinned or undelivered. */
  #forgottenTo: number;
  /** By flooder, the message up to which its own lines are trimmed. Has the latest eight of each kind. */
  readonly #floodsForgottenTo = new Map<number, number>();
  /** The number of the next conversation to check against the length limit; 0 if none. */
  #thinning = 0;

  constructor(state: ReferenceState, limits: ConversationLimits) {
    this.#state = state;
    this.hooks = new ReferenceHooks(state, this);
    this.limits = limits;
    this.first = state.messages.length + 1;
    this.#forgottenTo = state.messages.length;
  }

  /** The number of stored messages: undelivered, in history, or both. */
  get stored(): number {
    const older = [...this.#state.stored].filter((id) => !this.lines.has(id));
    return this.lines.size + older.length;
  }

  /** The number of stored lines that are not awaiting delivery. */
  get history(): number {
    return [...this.lines.keys()].filter((id) => !this.#state.stored.has(id)).length;
  }

  get trimmedTo(): number {
    return this.#forgottenTo;
  }

  get rooms(): readonly RefRoom[] {
    return this.all.filter((it) => it.kind === 'room' && it.status === 'living') as RefRoom[];
  }

  /** Whether the rules pass over this account, because it is deactivated. They do from version 8 on. */
  isPassedOver(account: number): boolean {
    return this.hasVersion8 && (this.#state.accounts.get(account)?.bannedBy ?? null) !== null;
  }

  /** The ID of the next line. */
  get nextLine(): number {
    return this.#state.messages.length + 1;
  }

  /** The refusal if this user cannot give the name to a room, which is `own` unless it is new. */
  nameRefusal(name: string, user: number, own?: RefRoom): ChatResult | null {
    const found = this.roomCalled(name);
    if (found === undefined) return this.#state.reservedNames.roomRefusal(name, user);
    return found === own ? null : { kind: 'refused', why: 'room-taken', subject: name, limit: 0 };
  }

  /** Reserves a former name that a renaming has dropped. */
  releaseName(name: string, user: number): void {
    if (this.roomCalled(name) === undefined) this.#state.reservedNames.release(user, name);
  }

  /** By its name, its previous name or its display name. */
  roomCalled(name: string): RefRoom | undefined {
    const isCalled = (it: string): boolean => folded(it) === folded(name);
    return this.rooms.find(
      (it) =>
        isCalled(it.name) ||
        isCalled(it.formerName) ||
        (it.displayName !== '' && isCalled(`#${it.displayName}`)),
    );
  }

  linesOf(conversation: RefConversation): readonly RefLine[] {
    return [...this.lines.values()].filter((it) => it.conversation === conversation);
  }

  pairOf(a: number, b: number): RefPair | undefined {
    return this.all.find(
      (it): it is RefPair =>
        it.kind === 'pair' &&
        it.status === 'living' &&
        it.people.size === new Set([a, b]).size &&
        it.people.has(a) &&
        it.people.has(b),
    );
  }

  /** The timestamp for a new line, which follows the previous one unless that is over a minute ahead. */
  timeIn(conversation: RefConversation | undefined): number {
    const last = conversation === undefined ? undefined : this.linesOf(conversation).at(-1);
    const [nowMs, lastMs] = [this.atMs + this.offsetMs, last?.wallTimeMs ?? 0];
    return this.hasVersion9 && lastMs > nowMs + 60_000 ? nowMs : Math.max(nowMs, lastMs + 1);
  }

  /** `waitsFor`: the account whose mailbox it belongs in; 0 for none. */
  add(
    conversation: RefConversation,
    { isImported = false, causedBy, ...line }: NewRefLine & { readonly isImported?: boolean },
    waitsFor = 0,
    atMs = this.timeIn(conversation),
  ): RefLine {
    if (this.omitsLines && ['deletion', 'left', 'clearing'].includes(line.kind))
      return { ...line, id: 0 as MessageId, conversation, wallTimeMs: 0, share: 0 };
    if (!isImported && ['text', 'notice'].includes(line.kind)) markOpened(conversation, line.sender);

    const id = (this.#state.messages.length + 1) as MessageId;
    const isCaused = this.hasVersion8 && causedBy !== undefined && causedBy !== line.sender;
    const isBuiltIn = line.sender === this.#state.timers?.builtIn?.index;
    const usualShare = isBuiltIn ? -waitsFor : this.hooks.shareOf(line.sender);
    const share = isCaused ? -causedBy : usualShare;
    const added = { ...line, id, conversation, wallTimeMs: atMs, share };
    const { from, wallTimeMs, text } = added;
    this.#state.messages.push({ id, from, wallTimeMs, text, account: waitsFor });
    if (waitsFor !== 0) this.#state.stored.add(id);
    this.lines.set(id, added);

    // Record how the line may be shown. An edit shows its message's text, and looks like a deletion to users
    // who block its sender.
    const now = line.kind === 'edit' ? (this.lines.get(line.about)?.text ?? '') : text;
    const wordings = new Set([wordingOf({ kind: line.kind, text: now })]);
    if (line.kind === 'edit' && this.#isBlocked(line.sender))
      wordings.add(wordingOf({ kind: 'deletion', text: '' }));
    this.ever.set(id, { wordings, readers: new Set() });

    this.#hours.set(id, Math.floor(this.atMs / HOUR_MS));
    this.#shorten(conversation, TRIM_LIMITS.dropsOfALine);
    return added;
  }

  rewrite(line: RefLine, kind: string, text: string): void {
    this.lines.set(line.id, { ...line, kind, text });
    this.ever.get(line.id)?.wordings.add(wordingOf({ kind, text }));
    // Edit lines show the message's current text.
    for (const [id, { wordings }] of this.ever)
      if (this.lines.get(id)?.about === line.id) wordings.add(wordingOf({ kind: 'edit', text }));
    if (this.#isBlocked(line.sender)) {
      // To users who block the sender, the message and its earlier edits look deleted.
      this.ever.get(line.id)?.wordings.add(wordingOf({ kind: 'deleted', text: '' }));
      for (const [id, { wordings }] of this.ever)
        if (this.lines.get(id)?.about === line.id) wordings.add(wordingOf({ kind: 'edit', text: '' }));
    }
    const message = this.#state.messages[line.id - 1]!;
    this.#state.messages[line.id - 1] = { ...message, text };
  }

  /** Whether any account blocks or has blocked this sender. */
  #isBlocked(sender: number): boolean {
    return [...this.blocks.values()].some((blocks) => blocks.some(({ who }) => who === sender));
  }

  /** Unpins the message, and drops it if only the pin kept it. */
  unpin(id: number): void {
    if (!this.pins.includes(id)) return;
    this.pins.splice(this.pins.indexOf(id), 1);
    const { conversation } = this.lines.get(id)!;
    const parts = this.#partsOf(id);
    this.#dropExpired(parts);
    if (this.hasVersion7) this.#shorten(conversation, parts.length);
  }

  /** The lines that a pin on this one protects. From version 7 on, those are all files of its message. */
  #partsOf(id: number): readonly number[] {
    const isJoined = (it: number): boolean =>
      this.hasVersion7 && this.continued.has(it) && this.lines.has(it) && this.lines.has(it - 1);
    const parts = [id];
    while (isJoined(parts[0]!)) parts.unshift(parts[0]! - 1);
    while (isJoined(parts.at(-1)! + 1)) parts.push(parts.at(-1)! + 1);
    return parts;
  }

  #isPinned(id: number): boolean {
    return this.#partsOf(id).some((it) => this.pins.includes(it));
  }

  #forgottenToOf(share: number): number {
    return Math.max(this.#forgottenTo, this.#floodsForgottenTo.get(share) ?? 0);
  }

  #isExpired(id: number): boolean {
    return id <= this.#forgottenToOf(this.lines.get(id)?.share ?? 0) && !this.#isPinned(id);
  }

  #dropExpired(ids: readonly number[]): void {
    for (const id of ids) if (this.#isExpired(id) && !this.#state.stored.has(id)) this.#drop(id);
  }

  openPair(a: number, b: number): RefPair {
    const person = (account: number) =>
      [account, { name: this.#state.accounts.get(account)!.name, read: 0, unread: 0 }] as const;
    const pair: RefPair = {
      kind: 'pair',
      number: this.all.length + 1,
      status: 'living',
      people: new Map([person(a), person(b)]),
    };
    this.all.push(pair);
    return pair;
  }

  end(conversation: RefConversation): void {
    if (conversation.kind === 'room') conversation.memberships.clear();
    conversation.status = this.linesOf(conversation).length === 0 ? 'gone' : 'ended';
  }

  /** Closes a room without members. `lastUser` has just left it, when it had `lineCount` lines. */
  close(room: RefRoom, lastUser: number, lineCount: number, isDeleted: boolean): void {
    this.end(room);
    const ignored = this.hasVersion10 && isDeleted && room.entry === 'open' ? null : lastUser;
    const keepsRooms = this.refuses || this.hasVersion13;
    if (keepsRooms && this.isWorthKeeping(room, ignored, lineCount)) room.status = 'abandoned';
    if (room.of === null) this.#state.reservedNames.release(lastUser, room.name, room.formerName);
  }

  /** Whether the room has messages of others than this user, or is too long to tell. */
  isWorthKeeping(room: RefRoom, user: number | null, lineCount = this.linesOf(room).length): boolean {
    const hasOthers = this.linesOf(room).some(
      ({ kind, sender }) => sender !== user && ['text', 'edited', 'notice'].includes(kind),
    );
    return hasOthers || lineCount > MAX_CHECKED_LINES;
  }

  /** Removes the message as if it had never been sent. */
  remove(id: number): void {
    this.#drop(id);
  }

  /** Marks the message as delivered, and drops it if it was due for trimming. */
  received(id: number): void {
    if (this.#isExpired(id)) this.#drop(id);
  }

  /** Records a node's wall clock. The cluster uses the median. */
  recordClock(node: string, wallTimeMs: number): void {
    const offset = wallTimeMs - this.atMs;
    const before = this.#clocks.get(node);
    if (before !== undefined && Math.abs(offset - before) <= CLOCK_TOLERANCE_MS) return;
    this.#clocks.set(node, offset);
    this.#useMedianClock();
  }

  /**
   * Records a node's wall clock before a message is sent. Returns a function that undoes this if the send
   * fails.
   */
  recordClockTentatively(node: string, wallTimeMs: number): () => void {
    const [before, offsetMs] = [this.#clocks.get(node), this.offsetMs];
    this.recordClock(node, wallTimeMs);
    return () => {
      if (before === undefined) this.#clocks.delete(node);
      else this.#clocks.set(node, before);
      this.offsetMs = offsetMs;
    };
  }

  nodeEnded(node: string): void {
    if (this.#clocks.delete(node)) this.#useMedianClock();
  }

  #useMedianClock(): void {
    const offsets = [...this.#clocks.values()].sort((a, b) => a - b);
    this.offsetMs = offsets[Math.ceil(offsets.length / 2) - 1] ?? this.offsetMs;
  }

  configure(limits: ConversationLimits): void {
    if (limits.historyLines < this.limits.historyLines) this.#thinning = 1;
    if (this.refuses && limits.historyDays > this.limits.historyDays) this.#restartExpiry();
    this.limits = limits;
  }

  setWhenFull(mode: WhenFull): void {
    if (this.refuses === (mode === 'refuse')) return;
    this.refuses = !this.refuses;
    if (this.refuses) this.#restartExpiry();
    else this.#thinning = 1;
  }

  /** The lines that trimming has passed get the age of the oldest that it has not. */
  #restartExpiry(): void {
    const hour = this.#hours.get(this.#forgottenTo + 1) ?? this.#hours.get(this.#forgottenTo) ?? 0;
    for (let id = this.first; id <= this.#forgottenTo; id += 1) this.#hours.set(id, hour);
    this.#forgottenTo = this.first - 1;
    this.#floodsForgottenTo.clear();
  }

  /** Whether any lines are due for trimming. */
  get needsTrimming(): boolean {
    const { length } = this.#state.messages;
    return (
      this.#thinning !== 0 ||
      this.all.some((it) => it.status === 'ended') ||
      this.#forgottenTo < this.#expiredTo() ||
      (this.#forgottenTo < length && this.#isCrowded())
    );
  }

  trim(): void {
    const ended = this.all.find((it) => it.status === 'ended');
    if (ended !== undefined)
      for (const { id } of this.linesOf(ended).slice(0, TRIM_LIMITS.drops)) this.#drop(id);
    this.#thinOut();
    this.#forget(this.#expiredTo(), TRIM_LIMITS.drops);

    // If history is still too large, it is taken from flooders, else from a busy conversation, else from all.
    if (!this.#isCrowded()) return;
    const maxDrops = this.#isNearlyFull() ? TRIM_LIMITS.drops : TRIM_LIMITS.dropsAboveItsShare;
    if (this.hasVersion7 && this.#flooders().some((it) => this.#trimFlooder(it, maxDrops))) return;
    if (!this.#trimBusiestConversation(maxDrops)) this.#forget(this.#state.messages.length, maxDrops);
  }

  /** The shares with more than a quarter of the history: users' webhooks first, and then the largest. */
  #flooders(): readonly number[] {
    const counts = new Map<number, number>();
    for (const { id, share } of this.lines.values())
      if (!this.#state.stored.has(id)) counts.set(share, (counts.get(share) ?? 0) + 1);
    const { history } = this;
    return [...counts]
      .filter(([share, count]) => share !== 0 && count > history / 4)
      .sort((a, b) => Math.sign(a[0]) - Math.sign(b[0]) || b[1] - a[1] || a[0] - b[0])
      .map(([share]) => share);
  }

  /** Trims a flooder's oldest lines. Returns whether any were, or may follow. The newest line stays. */
  #trimFlooder(share: number, maxDrops: number): boolean {
    const upTo = this.#state.messages.length - 1;
    let [id, looks, drops] = [this.#forgottenToOf(share), 0, 0];
    while (id < upTo && looks < TRIM_LIMITS.looks) {
      id += 1;
      if (this.lines.has(id)) looks += 1;
      if (this.lines.get(id)?.share !== share || this.#state.stored.has(id) || this.#isPinned(id)) continue;
      this.#drop(id);
      drops += 1;
      if (share < 0) this.trimmedWebhookLines += 1;
      if (drops === maxDrops || !this.#flooders().includes(share)) break;
    }
    const marks = this.#floodsForgottenTo;
    marks.delete(share);
    marks.set(share, id);
    const ofSameKind = [...marks.keys()].filter((it) => Math.sign(it) === Math.sign(share));
    if (ofSameKind.length > 8) marks.delete(ofSameKind[0]!);
    return drops > 0 || id < upTo;
  }

  /**
   * From version 3 on, if the conversation with the newest line is longer than average, its oldest lines are
   * trimmed instead of the oldest overall. Returns whether any were.
   */
  #trimBusiestConversation(maxDrops: number): boolean {
    const last = this.lines.get(this.#state.messages.length);
    if (this.#state.quotas === null || last === undefined) return false;
    const candidates = this.linesOf(last.conversation).slice(0, TRIM_LIMITS.looks);
    let drops = 0;
    for (const { id } of candidates) {
      const history = [...this.lines.values()].filter((it) => !this.#state.stored.has(it.id));
      const conversations = new Set(history.map((it) => it.conversation));
      const here = history.filter((it) => it.conversation === last.conversation);
      if (here.length <= history.length / conversations.size || drops === maxDrops || id === last.id) break;
      if (this.#state.stored.has(id) || this.#isPinned(id)) continue;
      this.#drop(id);
      drops += 1;
    }
    return drops > 0;
  }

  /** Whether history must shrink: it takes more than half of the store, or the store is nearly full. */
  #isCrowded(): boolean {
    if (this.refuses) return false;
    const { history } = this;
    return history > 0 && (history > this.#state.limits.storedMessages / 2 || this.#isNearlyFull());
  }

  #isNearlyFull(): boolean {
    return this.stored >= (this.#state.limits.storedMessages * 7) / 8;
  }

  /** A skipped ID expires with the one before it. */
  noteSkipped(id: number): void {
    this.#hours.set(id, this.#hours.get(id - 1) ?? Math.floor(this.atMs / HOUR_MS));
  }

  /** The last message that is older than the retention period. */
  #expiredTo(): number {
    const oldest = Math.floor(this.atMs / HOUR_MS) - 24 * this.limits.historyDays;
    let upTo = this.#forgottenTo;
    while ((this.#hours.get(upTo + 1) ?? Infinity) < oldest) upTo += 1;
    return upTo;
  }

  /** Trims the oldest lines. An undelivered message stays until it is delivered. */
  #forget(upTo: number, maxDrops: number): void {
    let [looks, drops] = [0, 0];
    while (this.#forgottenTo < upTo && looks < TRIM_LIMITS.looks) {
      const id = this.#forgottenTo + 1;
      const waits = this.#state.stored.has(id);
      const isPinned = this.#isPinned(id);
      const isHistory = this.lines.has(id) && !waits && !isPinned;
      if (isHistory && drops === maxDrops) return;
      this.#forgottenTo = id;
      if (isHistory) {
        this.#drop(id);
        drops += 1;
      }
      if (isHistory || waits || isPinned) looks += 1;
    }
  }

  /** After the length limit was lowered, shortens the conversations one after another. */
  #thinOut(): void {
    for (let looks = 0; looks < TRIM_LIMITS.looks && this.#thinning !== 0; looks++) {
      const conversation = this.all[this.#thinning - 1];
      if (conversation !== undefined && this.#shorten(conversation, TRIM_LIMITS.drops) === 'longer') return;
      this.#thinning = this.#thinning >= this.all.length ? 0 : this.#thinning + 1;
    }
  }

  /** Drops the oldest lines beyond the length limit. Returns `longer` if `maxDrops` was not enough. */
  #shorten(conversation: RefConversation, maxDrops: number): 'longer' | 'short-enough' {
    if (this.refuses) return 'short-enough';
    const lines = this.linesOf(conversation).filter(({ id }) => !this.#isPinned(id));
    const tooMany = lines.slice(0, Math.max(0, lines.length - this.limits.historyLines));
    for (const [at, { id }] of tooMany.entries()) {
      if (this.#state.stored.has(id)) return 'short-enough';
      if (at === maxDrops) return 'longer';
      this.#drop(id);
    }
    return 'short-enough';
  }

  /** Drops a line. A direct conversation ends with its last line. */
  #drop(id: number): void {
    const released = this.lines.has(id) && this.#isPinned(id) ? this.#partsOf(id) : [];
    const conversation = this.lines.get(id)?.conversation;
    this.lines.delete(id);
    this.lastEdits.delete(id);
    if (this.pins.includes(id)) this.pins.splice(this.pins.indexOf(id), 1);
    this.#dropExpired(released);
    if (conversation === undefined || this.linesOf(conversation).length > 0) return;
    // A room without members has ended, or is still being imported.
    if (
      conversation.kind === 'pair' ||
      ![...conversation.memberships.values()].some(({ kind }) => kind === 'member')
    )
      conversation.status = 'gone';
  }
}
