import type { ConversationLimits } from '../../../src/chat/state/conversation.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import { ReferenceHooks } from './reference-hooks.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';

/** Rooms, history and clocks as the model keeps them from version 2 of the rules on: all that was ever said, in one list. */

export interface RefLine {
  readonly id: MessageId;
  readonly conversation: RefConversation;
  readonly sender: number;
  readonly from: string;
  readonly wallTimeMs: number;
  readonly kind: string;
  readonly about: number;
  readonly text: string;
}

export type RefConversation = RefPair | RefRoom;

interface Common {
  readonly number: number;
  /** Where it came from; missing: it began here. */
  origin?: string;
  /** Devices are shown nothing before this line: it came from elsewhere. */
  shownFrom?: number;
  /** When the last line was written that came behind those of people here. */
  lateMs?: number;
  /** `ended`: nobody can read it, and what is left of its lines is let go. */
  standing: 'living' | 'ended' | 'gone';
}

export interface RefPair extends Common {
  readonly kind: 'pair';
  /** By account; one, where somebody talks to himself. */
  readonly people: Map<number, { readonly name: string; read: number; unread: number }>;
}

export interface RefRoom extends Common {
  readonly kind: 'room';
  name: string;
  /** What it was called before; empty: nothing else. */
  formerName: string;
  /** Without `#`; empty: none. */
  displayName: string;
  entry: 'open' | 'invited';
  shows: 'joining' | 'all';
  /** From which message on newcomers read where it shows all. */
  opened: number;
  owner: number;
  topic: string;
  writes: 'all' | 'operators' | 'nobody';
  topics: 'all' | 'operators';
  /** For whom a talk was begun; null: it is none. */
  readonly of: readonly number[] | null;
  readonly places: Map<number, RefPlace>;
}

export type RefPlace =
  | {
      readonly kind: 'member';
      readonly since: number;
      read: number;
      /** From this message on, what others wrote is unread again; 0: `read` says it. */
      unread: number;
      /** The first message that they may read, which is settled when they join. */
      readonly from: number;
      rank: 'member' | 'operator';
      /** Where only operators write, this one may, too. */
      speaks: boolean;
    }
  /** `by`: who sent the invitation, from version 6 of the rules on. */
  | { readonly kind: 'invited'; readonly by?: number }
  | { readonly kind: 'barred' | 'banned' };

export interface RefBlock {
  readonly who: number;
  readonly after: number;
  readonly upTo: number | null;
}

/** How much of the work one command does. Told here once more, because which lines are there decides what can be edited. */
const AT_ONCE = { looks: 256, drops: 64, dropsAboveItsShare: 4, dropsOfALine: 2 };
const HOUR_MS = 3_600_000;
const CLOCK_TOLERANCE_MS = 5_000;

/** Only A to Z have a lower case in names. */
const folded = (name: string): string => name.replaceAll(/[A-Z]/g, (it) => it.toLowerCase());

export type NewRefLine = Pick<RefLine, 'sender' | 'from' | 'kind' | 'about' | 'text'>;

export const wordingOf = ({ kind, text }: { readonly kind: string; readonly text: string }): string =>
  `${kind} ${text}`;

export class ReferenceTalk {
  limits: ConversationLimits;
  atMs = 0;
  offsetMs = 0;
  /** Messages before this one belong to no conversation. */
  readonly first: number;
  readonly conversations: RefConversation[] = [];
  /** Lines that are kept, in order. */
  readonly lines = new Map<number, RefLine>();
  readonly hooks: ReferenceHooks;
  /** By account, whom it takes nothing from, and after which message up to which one; null: it lasts. */
  readonly blocks = new Map<number, readonly RefBlock[]>();
  /** From version 4 of the rules on. */
  hasMargins = false;
  /** From version 5 on. */
  hasOrder = false;
  /** Deleted accounts that are still in rooms; null before version 6. */
  departing: Map<number, RefAccount> | null = null;
  /** By message, the line that changed it last since then. */
  readonly lastEdits = new Map<number, number>();
  /** All pinned messages, the last one pinned last. */
  readonly pins: number[] = [];
  /** All that was ever said: how it has read, and who could read it when it was said. */
  readonly ever = new Map<number, { readonly wordings: Set<string>; readonly readers: Set<number> }>();
  /** By device, from where on it has been shown everything since it logged in. */
  readonly beginnings = new Map<string, number>();
  readonly #state: ReferenceState;
  readonly #clocks = new Map<string, number>();
  readonly #hours = new Map<number, number>();
  #forgottenTo: number;
  /** The conversation from which on some may be too long. */
  #thinning = 0;

  constructor(state: ReferenceState, limits: ConversationLimits) {
    this.#state = state;
    this.hooks = new ReferenceHooks(state, this);
    this.limits = limits;
    this.first = state.messages.length + 1;
    this.#forgottenTo = state.messages.length;
  }

  /** Messages that are stored: waiting for somebody, or history, or both. */
  get stored(): number {
    const older = [...this.#state.stored].filter((id) => !this.lines.has(id));
    return this.lines.size + older.length;
  }

  /** Lines that nobody waits for. */
  get history(): number {
    return [...this.lines.keys()].filter((id) => !this.#state.stored.has(id)).length;
  }

  get forgottenTo(): number {
    return this.#forgottenTo;
  }

  get rooms(): readonly RefRoom[] {
    return this.conversations.filter((it) => it.kind === 'room' && it.standing === 'living') as RefRoom[];
  }

  /** The ID of what is said next. */
  get nextLine(): number {
    return this.#state.messages.length + 1;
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
    return this.conversations.find(
      (it): it is RefPair =>
        it.kind === 'pair' &&
        it.standing === 'living' &&
        it.people.size === new Set([a, b]).size &&
        it.people.has(a) &&
        it.people.has(b),
    );
  }

  /** The time of what is said now: later than what was said there before. */
  timeIn(conversation: RefConversation | undefined): number {
    const last = conversation === undefined ? undefined : this.linesOf(conversation).at(-1);
    return Math.max(this.atMs + this.offsetMs, (last?.wallTimeMs ?? 0) + 1);
  }

  /** `waitsFor`: the account in whose mailbox it belongs; 0: nobody's. */
  add(
    conversation: RefConversation,
    line: NewRefLine,
    waitsFor = 0,
    atMs = this.timeIn(conversation),
  ): RefLine {
    const id = (this.#state.messages.length + 1) as MessageId;
    const added = { ...line, id, conversation, wallTimeMs: atMs };
    const { from, wallTimeMs, text } = added;
    this.#state.messages.push({ id, from, wallTimeMs, text, account: waitsFor });
    if (waitsFor !== 0) this.#state.stored.add(id);
    this.lines.set(id, added);
    const now = line.kind === 'edit' ? (this.lines.get(line.about)?.text ?? '') : text;
    const wordings = new Set([wordingOf({ kind: line.kind, text: now })]);
    if (line.kind === 'edit' && this.#isBlocked(line.sender))
      wordings.add(wordingOf({ kind: 'deletion', text: '' }));
    this.ever.set(id, { wordings, readers: new Set() });
    this.#hours.set(id, Math.floor(this.atMs / HOUR_MS));
    this.#shorten(conversation, AT_ONCE.dropsOfALine);
    return added;
  }

  rewrite(line: RefLine, kind: string, text: string): void {
    this.lines.set(line.id, { ...line, kind, text });
    this.ever.get(line.id)?.wordings.add(wordingOf({ kind, text }));
    // Lines that tell of a change tell how the message reads now.
    for (const [id, { wordings }] of this.ever)
      if (this.lines.get(id)?.about === line.id) wordings.add(wordingOf({ kind: 'edit', text }));
    if (this.#isBlocked(line.sender)) {
      // To who blocks the sender it looks deleted, and so do earlier changes of it.
      this.ever.get(line.id)?.wordings.add(wordingOf({ kind: 'deleted', text: '' }));
      for (const [id, { wordings }] of this.ever)
        if (this.lines.get(id)?.about === line.id) wordings.add(wordingOf({ kind: 'edit', text: '' }));
    }
    const message = this.#state.messages[line.id - 1]!;
    this.#state.messages[line.id - 1] = { ...message, text };
  }

  /** Does anybody take nothing from this account, or did? */
  #isBlocked(sender: number): boolean {
    return [...this.blocks.values()].some((blocks) => blocks.some(({ who }) => who === sender));
  }

  /** If nothing else kept the message, it goes. */
  unpin(id: number): void {
    if (!this.pins.includes(id)) return;
    this.pins.splice(this.pins.indexOf(id), 1);
    if (id <= this.#forgottenTo && !this.#state.stored.has(id)) this.#drop(id);
  }

  openPair(a: number, b: number): RefPair {
    const person = (account: number) =>
      [account, { name: this.#state.accounts.get(account)!.name, read: 0, unread: 0 }] as const;
    const pair: RefPair = {
      kind: 'pair',
      number: this.conversations.length + 1,
      standing: 'living',
      people: new Map([person(a), person(b)]),
    };
    this.conversations.push(pair);
    return pair;
  }

  end(conversation: RefConversation): void {
    if (conversation.kind === 'room') conversation.places.clear();
    conversation.standing = this.linesOf(conversation).length === 0 ? 'gone' : 'ended';
  }

  /** The message is gone, as if it had not been sent. */
  remove(id: number): void {
    this.#drop(id);
  }

  /** Nobody waits for the message any more. */
  received(id: number): void {
    if (id <= this.#forgottenTo && !this.pins.includes(id)) this.#drop(id);
  }

  /** What a node's clock shows. All go by the one in the middle. */
  heardClock(node: string, wallTimeMs: number): void {
    const offset = wallTimeMs - this.atMs;
    const before = this.#clocks.get(node);
    if (before !== undefined && Math.abs(offset - before) <= CLOCK_TOLERANCE_MS) return;
    this.#clocks.set(node, offset);
    this.#follow();
  }

  /** The same before something is said, whose time it counts for. Gives what takes it back, if nothing was. */
  hearClockOf(node: string, wallTimeMs: number): () => void {
    const [before, offsetMs] = [this.#clocks.get(node), this.offsetMs];
    this.heardClock(node, wallTimeMs);
    return () => {
      if (before === undefined) this.#clocks.delete(node);
      else this.#clocks.set(node, before);
      this.offsetMs = offsetMs;
    };
  }

  nodeEnded(node: string): void {
    if (this.#clocks.delete(node)) this.#follow();
  }

  #follow(): void {
    const offsets = [...this.#clocks.values()].sort((a, b) => a - b);
    this.offsetMs = offsets[Math.ceil(offsets.length / 2) - 1] ?? this.offsetMs;
  }

  configure(limits: ConversationLimits): void {
    if (limits.historyLines < this.limits.historyLines) this.#thinning = 1;
    this.limits = limits;
  }

  /** Is there something to be let go of? */
  get hasTooMuch(): boolean {
    const { length } = this.#state.messages;
    return (
      this.#thinning !== 0 ||
      this.conversations.some((it) => it.standing === 'ended') ||
      this.#forgottenTo < this.#expiredTo() ||
      (this.#forgottenTo < length && this.#isCrowded())
    );
  }

  trim(): void {
    const ended = this.conversations.find((it) => it.standing === 'ended');
    if (ended !== undefined) for (const { id } of this.linesOf(ended).slice(0, AT_ONCE.drops)) this.#drop(id);
    this.#thinOut();
    this.#forget(this.#expiredTo(), AT_ONCE.drops);
    if (!this.#isCrowded()) return;
    const most = this.#isNearlyFull() ? AT_ONCE.drops : AT_ONCE.dropsAboveItsShare;
    if (!this.#quieten(most)) this.#forget(this.#state.messages.length, most);
  }

  /** From version 3 of the rules on, where somebody spoke last, and more is kept than elsewhere, the oldest lines there go instead of the oldest of all. */
  #quieten(most: number): boolean {
    const last = this.lines.get(this.#state.messages.length);
    if (this.#state.people === null || last === undefined) return false;
    const candidates = this.linesOf(last.conversation).slice(0, AT_ONCE.looks);
    let drops = 0;
    for (const { id } of candidates) {
      const history = [...this.lines.values()].filter((it) => !this.#state.stored.has(it.id));
      const conversations = new Set(history.map((it) => it.conversation));
      const here = history.filter((it) => it.conversation === last.conversation);
      if (here.length <= history.length / conversations.size || drops === most || id === last.id) break;
      if (this.#state.stored.has(id) || this.pins.includes(id)) continue;
      this.#drop(id);
      drops += 1;
    }
    return drops > 0;
  }

  /** History gives way where it takes more than half of what can be stored, and where little room is left. */
  #isCrowded(): boolean {
    const { history } = this;
    return history > 0 && (history > this.#state.limits.storedMessages / 2 || this.#isNearlyFull());
  }

  #isNearlyFull(): boolean {
    return this.stored >= (this.#state.limits.storedMessages * 7) / 8;
  }

  /** The last message whose days are over. */
  #expiredTo(): number {
    const oldest = Math.floor(this.atMs / HOUR_MS) - 24 * this.limits.historyDays;
    let upTo = this.#forgottenTo;
    while ((this.#hours.get(upTo + 1) ?? Infinity) < oldest) upTo += 1;
    return upTo;
  }

  /** Lets go of the oldest. What somebody waits for stays until he has it. */
  #forget(upTo: number, most: number): void {
    let [looks, drops] = [0, 0];
    while (this.#forgottenTo < upTo && looks < AT_ONCE.looks) {
      const id = this.#forgottenTo + 1;
      const waits = this.#state.stored.has(id);
      const isPinned = this.pins.includes(id);
      const isHistory = this.lines.has(id) && !waits && !isPinned;
      if (isHistory && drops === most) return;
      this.#forgottenTo = id;
      if (isHistory) {
        this.#drop(id);
        drops += 1;
      }
      if (isHistory || waits || isPinned) looks += 1;
    }
  }

  #thinOut(): void {
    for (let looks = 0; looks < AT_ONCE.looks && this.#thinning !== 0; looks++) {
      const conversation = this.conversations[this.#thinning - 1];
      if (conversation !== undefined && this.#shorten(conversation, AT_ONCE.drops) === 'longer') return;
      this.#thinning = this.#thinning >= this.conversations.length ? 0 : this.#thinning + 1;
    }
  }

  #shorten(conversation: RefConversation, most: number): 'longer' | 'short-enough' {
    const lines = this.linesOf(conversation).filter(({ id }) => !this.pins.includes(id));
    const tooMany = lines.slice(0, Math.max(0, lines.length - this.limits.historyLines));
    for (const [at, { id }] of tooMany.entries()) {
      if (this.#state.stored.has(id)) return 'short-enough';
      if (at === most) return 'longer';
      this.#drop(id);
    }
    return 'short-enough';
  }

  /** A conversation of two ends with its last line. */
  #drop(id: number): void {
    const conversation = this.lines.get(id)?.conversation;
    this.lines.delete(id);
    this.lastEdits.delete(id);
    if (this.pins.includes(id)) this.pins.splice(this.pins.indexOf(id), 1);
    if (conversation === undefined || this.linesOf(conversation).length > 0) return;
    if (conversation.kind === 'pair' || conversation.standing === 'ended') conversation.standing = 'gone';
  }
}
