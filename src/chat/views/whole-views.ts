import {
  accountIndex,
  conversationIndex,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
} from '../ids.ts';
import {
  VERSION_WITH_HISTORY_ON_DISK,
  VERSION_WITH_IMPORTS,
  VERSION_WITH_IMPORT_UPDATES,
} from '../newest-rules.ts';
import { broughtEnd } from '../state/change-brought.ts';
import type { ChatState } from '../state/chat-state.ts';
import {
  inviterOf,
  isComing,
  isOperatorOf,
  memberOf,
  type Conversation,
  type Pair,
  type Room,
} from '../state/conversation.ts';
import { UPLOAD_KEY, fileLimits, isPinned, type Margin } from '../state/margins.ts';
import type { StoredLine } from '../state/message-codec.ts';
import { roomEventIn, type RoomEvent } from '../text/room-events.ts';
import { isText } from './who-sees.ts';

/** An account, for those who move the whole chat elsewhere. */
export interface WholePerson {
  readonly account: AccountIndex;
  readonly name: string;
  readonly displayName: string;
  readonly isBot: boolean;
  readonly isWebhook: boolean;
  readonly isBanned: boolean;
  /** The address that an operator or an import gave. Empty if there is none, or if the user entered it. */
  readonly givenMail: string;
}

/** A text, with all that was added to it. */
export interface WholeLine extends StoredLine {
  readonly margin: Margin | undefined;
  readonly isPinned: boolean;
}

/** What an import must know of a cluster before it begins. */
export interface ImportFacts {
  /** Whether the cluster can take one: that began with version 5 of the rules. */
  readonly takes: boolean;
  /** Present if the text of history does not count against `stateBytes`. */
  readonly isTextExempt?: true;
  /** Present if it takes late lines, revocations, display names and reactions without an account. */
  readonly takesUpdates?: true;
  readonly people: readonly KnownPerson[];
  readonly rooms: readonly KnownRoom[];
  /** Where people find the chat page; not known to the state. */
  readonly page?: string | null;
  /** How many messages are history. They may take half of all. */
  readonly history: number;
  /** Bytes of all files that are there. */
  readonly fileBytes: number;
  readonly limits: {
    /** Lines that are kept of one conversation, and for how many days. */
    readonly historyLines: number;
    readonly historyDays: number;
    readonly storedMessages: number;
    readonly stateBytes: number;
    readonly accounts: number;
    /** Talks have a limit of their own, which is ten times as high. */
    readonly rooms: number;
    /** Nodes before 0.5.2 omit it. */
    readonly roomMembers?: number;
    /** Bytes of one file, of all, and of those that one person has sent. */
    readonly file: number;
    readonly files: number;
    readonly filesOfSender: number;
  };
}

/** An account that an import may go on with. */
export interface KnownPerson {
  readonly account: number;
  readonly name: string;
  /** What an import brought them for: where it came from, and the ID there. Empty: they came otherwise. */
  readonly origin: string;
  /** Nodes before 0.5.2 omit this and the next field. */
  readonly mail?: string;
  readonly isBanned?: boolean;
}

/** Who can read and write an imported room. */
export interface RoomAccess extends Pick<Room, 'entry' | 'writes'> {
  readonly owner: number;
  /** Without webhooks, which only post. */
  readonly members: readonly number[];
  readonly invited: readonly number[];
  /** Those of both lists who were invited here, and by whom. This and the next fields are missing before version 6 of the rules. */
  readonly invitedBy?: readonly (readonly [account: number, by: number])[];
  readonly operators?: readonly number[];
  readonly speakers?: readonly number[];
}

/** A page of the lines of an imported conversation. */
export interface ImportedLines {
  /** The times of the imported messages. */
  readonly times: readonly number[];
  /** The names of the people who joined after the import. */
  readonly joined: readonly string[];
  /** What was changed about the room here. Older nodes omit it. */
  readonly events?: readonly RoomEvent[];
  /** The `after` of the next page. Null on the last one. */
  readonly next: number | null;
}

const LINES_PER_PAGE = 2_000;

/** A conversation that an import may go on with. */
export interface KnownRoom {
  /** Empty for the conversation of two people: only those are listed that an import has brought. */
  readonly name: string;
  readonly lines: number;
  /** The time of its last line; 0: it has none. That people have joined, left and the like since the import does not count. */
  readonly lastMs: number;
  /** The time of the last line that an import has brought; 0: none has. */
  readonly broughtMs: number;
  /** The original time of the last line that came, for the next late one. Missing if the cluster takes none, or if that line is gone. */
  readonly lateMs?: number;
  readonly displayName?: string;
  /** Whether an import still brings lines for it, and nobody is in it. */
  readonly isComing: boolean;
  /** What an import brought it for, as of a person. */
  readonly origin: string;
  /** Only for an imported room with a name of its own. Nodes before 0.5.2 omit it. */
  readonly access?: RoomAccess;
}

/** Everything that is stored, and not what one account may see of it. For an export, and for what an import must know. */
export class WholeViews {
  readonly #state: ChatState;

  constructor(state: ChatState) {
    this.#state = state;
  }

  /** A secret that only this chat has, also after it was restored; empty: it has none yet. */
  get secret(): string {
    return this.#state.settings.get(UPLOAD_KEY)?.value ?? '';
  }

  *people(): Generator<WholePerson> {
    const { accounts, people, hooks } = this.#state;
    for (const { index, name } of accounts.values()) {
      const { displayName, isBot, ban, mail, isMailGiven } = people.personOf(index);
      const rights = { isWebhook: hooks.has(index), isBanned: ban !== null };
      yield { account: index, name, displayName, isBot, ...rights, givenMail: isMailGiven ? mail : '' };
    }
  }

  /** All rooms, in the order in which they were founded. */
  rooms(): readonly Readonly<Room>[] {
    return this.#all().filter((it): it is Readonly<Room> => it.kind === 'room');
  }

  /** Conversations of two people, and notes to oneself. */
  pairs(): readonly Readonly<Pair>[] {
    return this.#all().filter((it): it is Readonly<Pair> => it.kind === 'pair');
  }

  #all(): readonly Readonly<Conversation>[] {
    const { table, ended } = this.#state.conversations;
    return [...table.values()]
      .filter(({ index }) => !ended.includes(index))
      .sort((a, b) => a.index - b.index);
  }

  /** The members of a room: the owner first, then its operators. */
  membersOf(room: Readonly<Room>): readonly AccountIndex[] {
    const rankOf = (account: AccountIndex): number => {
      if (account === room.owner) return 0;
      return isOperatorOf(room, account) ? 1 : 2;
    };
    return [...room.places.keys()]
      .filter((account) => memberOf(room, account) !== null && !this.#state.people.departures.has(account))
      .sort((a, b) => rankOf(a) - rankOf(b) || a - b);
  }

  isOperator(room: Readonly<Room>, account: AccountIndex): boolean {
    return isOperatorOf(room, account);
  }

  /** How many lines a conversation has. */
  linesIn(conversation: ConversationIndex): number {
    return this.#state.conversations.lines.size(conversation);
  }

  /** For each text that was answered, directly or not, all its answers. Texts whose first message is gone begin anew. */
  threadsIn(conversation: ConversationIndex): ReadonlyMap<MessageId, readonly MessageId[]> {
    const { conversations, messages } = this.#state;
    const threads = new Map<MessageId, MessageId[]>();
    const firstOf = new Map<MessageId, MessageId>();
    for (const id of conversations.lines.of(conversation)) {
      const head = messages.lineHead(id);
      if (head === undefined || !isText(head.kind) || head.about === 0) continue;
      const answered = messages.lineHead(head.about);
      if (answered === undefined || !isText(answered.kind)) continue;
      const first = firstOf.get(head.about) ?? head.about;
      firstOf.set(id, first);
      const known = threads.get(first);
      if (known === undefined) threads.set(first, [id]);
      else known.push(id);
    }
    return threads;
  }

  /** What people and programs wrote in a conversation, the oldest first. */
  *textsIn(conversation: ConversationIndex): Generator<WholeLine> {
    for (const id of this.#state.conversations.lines.of(conversation)) {
      const line = this.text(id);
      if (line !== null) yield line;
    }
  }

  /** Null for what is no text. */
  text(id: MessageId): WholeLine | null {
    const line = this.#state.messages.line(id);
    if (line === undefined || !isText(line.kind)) return null;
    const margin = this.#state.margins.get(id);
    return { ...line, margin, isPinned: isPinned(this.#state, line.conversation, id) };
  }

  get takesImports(): boolean {
    return this.#state.rules >= VERSION_WITH_IMPORTS;
  }

  get takesUpdates(): boolean {
    return this.#state.rules >= VERSION_WITH_IMPORT_UPDATES;
  }

  facts(): ImportFacts {
    const people = [...this.knownPeople()].filter((it) => it !== undefined);
    const rooms = [...this.knownRooms()].filter((it) => it !== undefined);
    return { ...this.bounds(), people, rooms };
  }

  /** The same without people and rooms, of which there may be many. */
  bounds(): Omit<ImportFacts, 'people' | 'rooms'> {
    const { limits, conversations } = this.#state;
    const { historyLines, historyDays, rooms, roomMembers } = conversations.limits;
    const { storedMessages, stateBytes, accounts } = limits;
    const { file, inAll: files, ofSender: filesOfSender } = fileLimits(this.#state);
    return {
      takes: this.takesImports,
      ...(this.#state.rules >= VERSION_WITH_HISTORY_ON_DISK && { isTextExempt: true }),
      ...(this.takesUpdates && { takesUpdates: true }),
      history: conversations.history.messages,
      fileBytes: this.#state.files.bytes,
      limits: {
        historyLines,
        historyDays,
        storedMessages,
        stateBytes,
        accounts,
        rooms,
        roomMembers,
        file,
        files,
        filesOfSender,
      },
    };
  }

  /** May be read with pauses, while the state changes. Undefined: a number that nobody has any more. */
  *knownPeople(): Generator<KnownPerson | undefined> {
    const { accounts, people } = this.#state;
    for (let index = 1; index < this.#state.nextAccount; index += 1) {
      const it = accounts.get(accountIndex(index));
      const { origin, mail, ban } = people.personOf(accountIndex(index));
      yield it && { account: it.index, name: it.name, origin, mail, isBanned: ban !== null };
    }
  }

  /** As for people. Undefined also for what people say to each other, unless an import has brought it. */
  *knownRooms(): Generator<KnownRoom | undefined> {
    const { conversations } = this.#state;
    for (let index = 1; index < conversations.next; index += 1) {
      const it = conversations.table.get(conversationIndex(index));
      const isListed = it !== undefined && (it.kind === 'room' || it.origin !== '');
      yield isListed && !conversations.ended.includes(it.index) ? this.#knownRoom(it) : undefined;
    }
  }

  #knownRoom(it: Readonly<Conversation>): KnownRoom {
    const isRoom = it.kind === 'room';
    const { broughtMs, lastMs } =
      it.origin === ''
        ? { broughtMs: 0, lastMs: this.#state.conversations.lines.latestMs(it.index) }
        : broughtEnd(this.#state, it.index);
    const lateMs = Math.max(it.lateMs, broughtMs);
    const isKnown = this.takesUpdates && it.origin !== '' && (lateMs > 0 || it.shownFrom === 0);
    return {
      ...(isKnown && { lateMs }),
      ...(isRoom && it.displayName !== '' && { displayName: it.displayName }),
      name: isRoom ? it.name : '',
      lines: this.linesIn(it.index),
      lastMs,
      broughtMs,
      isComing: isRoom && isComing(it),
      origin: it.origin,
      ...(isRoom && it.origin !== '' && it.talk === null && { access: this.#accessTo(it) }),
    };
  }

  #accessTo({ entry, writes, owner, places }: Readonly<Room>): RoomAccess {
    const [members, invited]: [number[], number[]] = [[], []];
    for (const [account, { kind }] of places)
      if (kind === 'invited') invited.push(account);
      else if (kind === 'member' && !this.#state.hooks.has(account)) members.push(account);
    const access = { entry, writes, owner, members, invited };
    if (!this.takesUpdates) return access;
    const [invitedBy, operators, speakers]: [[number, number][], number[], number[]] = [[], [], []];
    for (const [account, place] of places) {
      const by = inviterOf(place);
      if (by !== undefined) invitedBy.push([account, by]);
      if (place.kind === 'member' && place.rank === 'operator') operators.push(account);
      else if (place.kind === 'member' && place.speaks) speakers.push(account);
    }
    return { ...access, invitedBy, operators, speakers };
  }

  /** The lines after a message ID in the conversation with this origin. */
  importedLines(origin: string, after: number): ImportedLines {
    const { conversations, messages, hooks } = this.#state;
    const index = conversations.broughtFrom(origin);
    if (index === undefined) return { times: [], joined: [], next: null };
    const { shownFrom = 0 } = conversations.table.get(index) ?? {};
    const ids = conversations.lines.of(index).after(after, LINES_PER_PAGE);
    const lines = ids.flatMap((id) => messages.line(id) ?? []);
    return {
      times: lines.filter(({ id }) => id < shownFrom).map(({ wallTimeMs }) => wallTimeMs),
      joined: lines
        .filter(({ kind, sender }) => kind === 'joined' && !hooks.has(sender))
        .map(({ from }) => from),
      events: lines.flatMap(({ kind, text }) => (kind === 'room' ? (roomEventIn(text) ?? []) : [])),
      next: ids.length < LINES_PER_PAGE ? null : (ids.at(-1) ?? null),
    };
  }

  nameOf(account: AccountIndex): string | undefined {
    return this.#state.accounts.get(account)?.name;
  }
}
