import { z } from 'zod';
import { RecentMap } from '../../base/memory.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import type { PipeClock } from '../pipe/pipe-context.ts';
import type { Line } from '../../chat/views/conversation-views.ts';
import type { MessageId } from '../../chat/ids.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { IrcSession } from './session.ts';

/** What the IRC connections of one node share. */
export interface IrcContext {
  /** The node's replica: who is in which room, what was said, who is online. */
  readonly chat: ChatViews;
  /** Whether the replica holds all that was stored before this node started. */
  readonly isCurrent: () => boolean;
  readonly clock: PipeClock;
  /** A name that no other client of the chat has. */
  readonly newId: () => string;
  /** The server's name: this node's. */
  readonly server: string;
  readonly version: string;
  readonly startedAtMs: number;
  /** The web page where people create accounts and see what IRC cannot show; null if it is not configured. */
  readonly page: string | null;
  /** Where browsers reach this node, for the addresses of files; null if it is unknown. */
  readonly site: string | null;
  readonly guestList: GuestList;
  readonly topics: TopicSetters;
  readonly readMarks: ReadMarks;
  readonly localClients: LocalClients;
  /** Tells the IRC clients of other nodes what these know. */
  readonly otherNodes: OtherNodes;
  readonly counts: IrcCounts;
  /** An error in the program has ended one client's connection, and nothing else. */
  failed(error: unknown): void;
}

/** The host name shown for everyone, as addresses are private. */
export const HOST = 'conclave';
export const NETWORK = 'Conclave';

export const isSameName = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

/** The form of an IRC message's time. */
export const timeTag = (timeMs: number): string => new Date(timeMs).toISOString();

/** A guest, as their client introduces them. Of an account only the account itself says who it is. */
export interface Guest {
  readonly name: string;
  readonly user: string;
  readonly realName: string;
}

/** A person who has left, for `WHOWAS`. */
interface Gone extends Guest {
  readonly atMs: number;
  /** The quit message, as others have seen it. */
  readonly why: string;
}

/** Actions with a reason, which the chat does not store. */
export const actions = {
  /** Also if they were removed by others. */
  leaves: (name: string, room: string): string => `leaves ${name} ${room}`.toLowerCase(),
  renamed: (room: string): string => `renamed ${room}`.toLowerCase(),
  deleted: (id: number): string => `deleted ${id}`,
} as const;

const MAX_GUESTS = 10_000;
/** How many names are kept for `WHOWAS`. */
const MAX_GONE = 200;
/** How many reasons are kept, and for how long. */
const MAX_REASONS = 200;
const REASON_FOR_MS = 10_000;

/** What IRC clients know and no account stores: why something was done, and who the guests are. */
export class GuestList {
  readonly #here = new RecentMap<string, Guest>(MAX_GUESTS);
  #gone: readonly Gone[] = [];
  /** The last time of each account. */
  readonly #quits = new RecentMap<string, Gone>(MAX_GUESTS);
  readonly #reasons = new RecentMap<string, { readonly why: string; readonly atMs: number }>(MAX_REASONS);

  enter(guest: Guest): void {
    this.#here.set(guest.name.toLowerCase(), guest);
  }

  /** Undefined for everybody but guests. */
  guest(name: string): Guest | undefined {
    return this.#here.get(name.toLowerCase());
  }

  /** A guest has become an account. */
  forget(name: string): void {
    this.#here.delete(name.toLowerCase());
  }

  /** A guest's account is deleted. */
  leave(guest: Gone): void {
    this.forget(guest.name);
    this.#gone = [guest, ...this.#gone].slice(0, MAX_GONE);
  }

  /** A client of an account has gone. */
  quit(person: Gone): void {
    this.#quits.set(person.name.toLowerCase(), person);
  }

  /** Notes the reason, which may be empty, of a `deed` that happens now. @returns whether that is news. */
  explain(deed: string, why: string, atMs: number): boolean {
    if (why === '') return this.#reasons.delete(deed);
    this.#reasons.set(deed, { why, atMs });
    return true;
  }

  /** The reason that was just given; empty: none. */
  whyWas(deed: string, nowMs: number): string {
    const reason = this.#reasons.get(deed);
    return reason !== undefined && nowMs - reason.atMs < REASON_FOR_MS ? reason.why : '';
  }

  /** The guests of this name, the most recent first. */
  gone(name: string): readonly Gone[] {
    const key = name.toLowerCase();
    return this.#gone.filter((it) => it.name.toLowerCase() === key);
  }

  /** When a client of this account has gone last. */
  lastQuit(name: string): Gone | undefined {
    return this.#quits.get(name.toLowerCase());
  }
}

const MAX_MARKS = 10_000;

/**
 * Up to when people have read, as precisely as their clients have said it. The chat knows up to which message, which may be long before or be none yet.
 */
export class ReadMarks {
  readonly #marks = new RecentMap<string, number>(MAX_MARKS);

  /** Marks only rise. */
  raise(account: string, conversation: string, timeMs: number): void {
    const key = `${account} ${conversation}`.toLowerCase();
    this.#marks.set(key, Math.max(timeMs, this.#marks.get(key) ?? 0));
  }

  /** 0: none. */
  find(account: string, conversation: string): number {
    return this.#marks.get(`${account} ${conversation}`.toLowerCase()) ?? 0;
  }
}

/** So far back it is looked for who set a topic. */
const MAX_LINES = 500;
const PAGE = 100;
const MAX_ROOMS = 1_000;

/** A topic, and who set it. */
interface Known {
  readonly topic: string;
  /** The line that set it; null: that is too far back. */
  readonly line: MessageId | null;
}

/** Who set the topics of rooms, and when. The chat keeps a line of it, which may be far back: it is looked for once, and not by each member who comes. */
export class TopicSetters {
  readonly #rooms = new RecentMap<string, Known>(MAX_ROOMS);

  /** The line has set a topic. */
  note({ conversation, text, id }: Pick<Line, 'conversation' | 'text' | 'id'>): void {
    this.#know(conversation, { topic: text, line: id });
  }

  /** The line that set this topic; null if it is too far back, or not for this person to read. */
  find(session: IrcSession, room: string, topic: string): Line | null {
    const { views, account } = session;
    const known = this.#rooms.get(room.toLowerCase());
    if (known?.topic === topic) return known.line === null ? null : views.line(account, known.line);
    let from = Number.MAX_SAFE_INTEGER;
    for (let looked = 0; looked < MAX_LINES; looked += PAGE) {
      const page = views.page(account, room, { direction: 'before', from, max: PAGE });
      if (typeof page === 'string') return null;
      session.looked(10 * page.lines.length);
      const found = page.lines.findLast(({ kind }) => kind === 'topic');
      if (found !== undefined) {
        if (found.text !== topic) return null;
        this.note(found);
        return found;
      }
      const [first] = page.lines;
      // Others may read what was said before.
      if (!page.more || first === undefined) return null;
      from = first.id;
    }
    this.#know(room, { topic, line: null });
    return null;
  }

  #know(room: string, known: Known): void {
    this.#rooms.set(room.toLowerCase(), known);
  }
}

/** Tells the IRC clients of this node about events that the chat only reports to the people concerned. */
export class LocalClients {
  readonly #sessions = new Set<IrcSession>();

  open(session: IrcSession): void {
    this.#sessions.add(session);
  }

  close(session: IrcSession): void {
    this.#sessions.delete(session);
  }

  /** For members who want to know about invitations. */
  invited({ by, name, room }: { readonly by: string; readonly name: string; readonly room: string }): void {
    for (const session of this.#others('invite-notify', by))
      if (!isSameName(session.nick, name) && session.rooms.has(room))
        session.write({ source: session.maskOf(by), command: 'INVITE', params: [name, room] });
  }

  /** A guest has become an account. */
  hasAccount(name: string): void {
    for (const session of this.#others('account-notify', name))
      if (session.watch.isNear(name))
        session.write({ source: session.maskOf(name), command: 'ACCOUNT', params: [name] });
  }

  /** A client has read on, here or on another node: tells the others of the same person. */
  read(by: IrcSession | string, conversation: string): void {
    const name = typeof by === 'string' ? by : by.nick;
    for (const session of this.#sessions)
      if (session !== by && session.capabilities.has('draft/read-marker') && session.isMe(name))
        session.rooms.tellMark(conversation);
  }

  /** For those who watch a guest who leaves. */
  gone(name: string): void {
    for (const session of this.#sessions) session.watch.gone(name);
  }

  *#others(capability: 'invite-notify' | 'account-notify', name: string): Iterable<IrcSession> {
    for (const session of this.#sessions)
      if (session.capabilities.has(capability) && !isSameName(session.nick, name)) yield session;
  }
}

/** What IRC clients of this node did since it started, for its metrics. */
export class IrcCounts {
  /** How many there were with each result: `ok`, or the code with which the chat refused. */
  readonly logins = new Map<string, number>();
  /** Lines `in` from clients, and `out` to them. */
  readonly lines = new Map<string, number>([
    ['in', 0],
    ['out', 0],
  ]);
  /** People who were online at one time. */
  mostOnline = 0;
  /** How often a client had to wait because it sent too much. */
  slowed = 0;

  seeOnline(people: number): void {
    this.mostOnline = Math.max(this.mostOnline, people);
  }

  login(result: string): void {
    this.logins.set(result, (this.logins.get(result) ?? 0) + 1);
  }

  line(direction: 'in' | 'out'): void {
    this.lines.set(direction, (this.lines.get(direction) ?? 0) + 1);
  }
}

/* What IRC clients of one node know and no account stores, such as the reason of a kick, is told to those of the other nodes beside the log. It may get lost. */

const text = z.string().max(1_000);
const oneOfThem = z.discriminatedUnion('kind', [
  /** The reason of a deed that is about to happen. Empty: there is none. */
  z.object({ kind: z.literal('why'), deed: text, why: text }),
  /** A guest comes in, and leaves. */
  z.object({ kind: z.literal('guest'), name: text, user: text, realName: text }),
  z.object({ kind: z.literal('gone'), name: text, user: text, realName: text, why: text }),
  /** A client of an account has gone. */
  z.object({ kind: z.literal('quit'), name: text, user: text, realName: text, why: text }),
  z.object({ kind: z.literal('invited'), by: text, name: text, room: text }),
  /** A guest has become an account. */
  z.object({ kind: z.literal('account'), name: text }),
  /** Somebody has read a conversation, up to this time. */
  z.object({ kind: z.literal('read'), account: text, conversation: text, timeMs: z.number() }),
]);

export type IrcNews = Readonly<z.infer<typeof oneOfThem>>;

/** Takes what another node has told. What a later release may tell besides is passed over. */
export function takeNews({ guestList, localClients, readMarks, clock }: IrcContext, body: string): void {
  const atMs = clock.wallTimeMs();
  for (const news of newsIn(body))
    switch (news.kind) {
      case 'why':
        guestList.explain(news.deed, news.why, atMs);
        break;
      case 'guest':
        guestList.enter(news);
        break;
      case 'gone':
        guestList.leave({ ...news, atMs });
        localClients.gone(news.name);
        break;
      case 'quit':
        guestList.quit({ ...news, atMs });
        break;
      case 'invited':
        localClients.invited(news);
        break;
      case 'account':
        guestList.forget(news.name);
        localClients.hasAccount(news.name);
        break;
      case 'read':
        readMarks.raise(news.account, news.conversation, news.timeMs);
        localClients.read(news.account, news.conversation);
        break;
      default:
        news satisfies never;
    }
}

function newsIn(body: string): readonly IrcNews[] {
  try {
    const all: unknown = JSON.parse(body);
    return Array.isArray(all) ? all.flatMap((it) => oneOfThem.safeParse(it).data ?? []) : [];
  } catch {
    return [];
  }
}

/** How long a client waits until the others know. */
const WAIT_MS = 300;
/** A node that could not be told is left alone for so long, as it may be gone. */
const REST_MS = 10_000;
const MAX_WAITING = 500;
const MAX_AT_ONCE = 100;

export interface OtherNodesParts {
  readonly others: () => readonly NodeId[];
  readonly send: (to: NodeId, body: string) => Promise<void>;
  readonly nowMs: () => number;
}

/** Tells the other nodes. */
export class OtherNodes {
  readonly #parts: OtherNodesParts;
  readonly #queues = new Map<NodeId, NodeQueue>();
  #state: 'open' | 'closed' = 'open';

  constructor(parts: OtherNodesParts) {
    this.#parts = parts;
  }

  /** @param then called once the others know, or have had time to. It must not throw. */
  tell(news: IrcNews, then: () => void = () => undefined): void {
    const others = this.#state === 'open' ? this.#parts.others() : [];
    for (const id of this.#queues.keys()) if (!others.includes(id)) this.#queues.delete(id);
    const queues = others.map((id) => this.#queueTo(id)).filter((it) => it.isOpen);
    let left = queues.length;
    if (left === 0) {
      then();
      return;
    }
    const end = (): void => {
      clearTimeout(timer);
      left = 0;
      then();
    };
    const timer = setTimeout(end, WAIT_MS);
    const told = (): void => {
      left -= 1;
      if (left === 0) end();
    };
    for (const queue of queues) queue.add(news, told);
  }

  /** Nobody waits for it any more. */
  close(): void {
    this.#state = 'closed';
  }

  #queueTo(id: NodeId): NodeQueue {
    const known = this.#queues.get(id) ?? new NodeQueue(id, this.#parts);
    this.#queues.set(id, known);
    return known;
  }
}

/** News for one node, and whom to tell once that node has it. */
interface Item {
  readonly news: IrcNews;
  readonly told: () => void;
}

/** The way to one node. Goes once at a time, and takes along what has come up meanwhile. */
class NodeQueue {
  readonly #to: NodeId;
  readonly #parts: OtherNodesParts;
  #waiting: Item[] = [];
  #isUnderWay = false;
  #restsUntilMs = Number.NEGATIVE_INFINITY;

  constructor(to: NodeId, parts: OtherNodesParts) {
    this.#to = to;
    this.#parts = parts;
  }

  get isOpen(): boolean {
    return this.#parts.nowMs() >= this.#restsUntilMs && this.#waiting.length < MAX_WAITING;
  }

  add(news: IrcNews, told: () => void): void {
    this.#waiting.push({ news, told });
    if (!this.#isUnderWay) void this.#go();
  }

  async #go(): Promise<void> {
    this.#isUnderWay = true;
    while (this.#waiting.length > 0) {
      const items = this.#waiting.splice(0, MAX_AT_ONCE);
      try {
        await this.#parts.send(this.#to, JSON.stringify(items.map(({ news }) => news)));
      } catch {
        this.#restsUntilMs = this.#parts.nowMs() + REST_MS;
        items.push(...this.#waiting.splice(0));
      }
      for (const { told } of items) told();
    }
    this.#isUnderWay = false;
  }
}
