/*
 * The users of one room, each with a chat page. A page is the real one without its DOM, so it pings,
 * acknowledges, watches who is online, loads its lists and sends read marks as it does in a browser. The
 * benchmark runs a team against real nodes, and a test runs it with a virtual clock.
 */

import type { ConversationLine } from '../../src/client/server-line.ts';
import { keyOf } from '../../src/web/chat/model/conversation.ts';
import { onInput } from '../../src/web/chat/session/attention.ts';
import type { Page } from '../../test/web/chat/reload/page.ts';

/** The room that new accounts join. */
const ROOM = '#general';
const TEXT_LENGTH = 90;

/** The browsers and the clock of a team. */
export interface Surroundings {
  /** Loads the page of the user with this index. With `storages`, it is the page of a browser used before. */
  load(user: number, storages?: Page['storages']): Promise<Page>;
  /** Lets this much time pass. */
  pass(ms: number): Promise<void>;
  /** Lets the pages work until the condition holds. `what` describes it, for the error if it never does. */
  until(what: string, isTrue: () => boolean): Promise<void>;
}

/** A message that was sent, and the users who have not received it yet. */
interface Sent {
  readonly atMs: number;
  readonly awaitedBy: Set<number>;
}

const nameOfUser = (user: number): string => `user${user}`;

export class Team {
  readonly #surroundings: Surroundings;
  /** The page of each user. It is a closed one while the user is away. */
  readonly #pages: Page[] = [];
  /** By text. */
  readonly #sent = new Map<string, Sent>();
  /** Describes each message that a page has received twice, or should not have received. */
  readonly #surplus: string[] = [];
  readonly #latenciesMs: number[] = [];
  /** The highest ID of a message that any page has received in the room. */
  #lastRoomLine = 0;

  constructor(surroundings: Surroundings) {
    this.#surroundings = surroundings;
  }

  /** Signs this many users up, which makes them members of the room. */
  async gather(size: number): Promise<void> {
    for (let user = 0; user < size; user += 1) {
      const { session } = await this.#load(user);
      const account = nameOfUser(user);

      let hasOutcome = false;
      const signUp = session.createAccount({ account, displayName: '' }, '', '');
      void signUp.finally(() => (hasOutcome = true));
      await this.#surroundings.until(`${account} has signed up`, () => hasOutcome);

      const outcome = await signUp;
      if (outcome.kind !== 'welcomed')
        throw new Error(`${account} is in no room: ${JSON.stringify(outcome)}`);
    }
  }

  /** Sends lines to the room, each from the next user, with a pause after each. */
  async chat(lines: number, pauseMs: number): Promise<void> {
    for (let line = 0; line < lines; line += 1) {
      this.#send(line % this.#pages.length, ROOM, this.#pages.keys());
      await this.#surroundings.pass(pauseMs);
    }
    await this.#untilDelivered();
  }

  /** Sends direct messages, each from the next user to the one after, with a pause after each. */
  async sendDirect(messages: number, pauseMs: number): Promise<void> {
    for (let message = 0; message < messages; message += 1) {
      const sender = message % this.#pages.length;
      const recipient = (sender + 1) % this.#pages.length;
      this.#send(sender, nameOfUser(recipient), [sender, recipient]);
      await this.#surroundings.pass(pauseMs);
    }
    await this.#untilDelivered();
  }

  /** Has the last `viewers` users open the room, and waits until they have read it. They keep looking. */
  async view(viewers: number): Promise<void> {
    const pages = this.#pages.slice(this.#pages.length - viewers);
    for (const page of pages) openRoom(page);
    await this.#surroundings.until('the viewers have read the room', () =>
      pages.every((page) => this.#hasReadRoom(page)),
    );
  }

  /** Closes all pages. The first user stays for a while, and writes lines that the others miss. */
  async leave(missedLines: number): Promise<void> {
    for (const page of this.#pages.slice(1)) page.close();

    for (let line = 0; line < missedLines; line += 1) {
      const { awaitedBy } = this.#send(0, ROOM, this.#pages.keys());
      await this.#surroundings.until('the first user has sent a line', () => !awaitedBy.has(0));
    }
    this.#pages[0]!.close();
  }

  /**
   * Opens all pages at once, with their saved devices. Each loads its lists and Activity, opens the room, and
   * reads it. Returns how long that took for each.
   */
  async comeBack(): Promise<readonly number[]> {
    const beganMs = performance.now();
    for (const [user, { storages }] of this.#pages.entries()) openRoom(await this.#load(user, storages));

    const durationsMs = new Map<Page, number>();
    await this.#surroundings.until('everybody has read the room', () => {
      for (const page of this.#pages) {
        const isBack = page.state.activity !== null && this.#hasReadRoom(page);
        if (isBack && !durationsMs.has(page)) durationsMs.set(page, performance.now() - beganMs);
      }
      return durationsMs.size === this.#pages.length;
    });

    await this.#untilDelivered();
    return [...durationsMs.values()];
  }

  /** Returns the times from sending to each recipient, for the deliveries since the last call. */
  takeLatenciesMs(): readonly number[] {
    return this.#latenciesMs.splice(0);
  }

  /** Throws unless each user has received each message for them exactly once. */
  assertExactlyOnce(): void {
    const missing = [...this.#sent].flatMap(([text, { awaitedBy }]) =>
      [...awaitedBy].map((user) => `${nameOfUser(user)} lacks "${text}"`),
    );
    const faults = [...this.#surplus, ...missing];
    if (faults.length > 0) throw new Error(`${faults.length} deliveries are wrong. The first: ${faults[0]}.`);
  }

  close(): void {
    for (const page of this.#pages) page.close();
  }

  async #load(user: number, storages?: Page['storages']): Promise<Page> {
    const page = await this.#surroundings.load(user, storages);
    this.#pages[user] = page;

    // The session passes each line to its refresher. Its state would not show a line that came twice.
    const { refresher } = page.session;
    const onLine = refresher.onLine.bind(refresher);
    refresher.onLine = (line) => {
      if (line.kind === 'text') this.#received(user, line);
      onLine(line);
    };
    return page;
  }

  /** `recipients` includes the sender, whose page also receives the message. */
  #send(sender: number, to: string, recipients: Iterable<number>): Sent {
    const text = `Message ${this.#sent.size + 1} `.padEnd(TEXT_LENGTH, 'x');
    const sent = { atMs: performance.now(), awaitedBy: new Set(recipients) };
    this.#sent.set(text, sent);

    // All pages share one record of input, so the viewers count as present too.
    onInput();
    this.#pages[sender]!.session.send({ to, text, about: 0 });
    return sent;
  }

  #received(user: number, { id, conversation, from, text }: ConversationLine): void {
    const sent = this.#sent.get(text);
    if (sent?.awaitedBy.delete(user) !== true) {
      this.#surplus.push(`${nameOfUser(user)} received "${text}" once too often`);
      return;
    }

    if (conversation === ROOM) this.#lastRoomLine = Math.max(this.#lastRoomLine, id);
    if (from !== nameOfUser(user)) this.#latenciesMs.push(performance.now() - sent.atMs);
  }

  #hasReadRoom({ state }: Page): boolean {
    const room = state.conversations.get(keyOf(ROOM));
    return state.isLoaded && room !== undefined && room.readUpTo >= this.#lastRoomLine;
  }

  #untilDelivered(): Promise<void> {
    return this.#surroundings.until('every message has reached its recipients', () =>
      [...this.#sent.values()].every(({ awaitedBy }) => awaitedBy.size === 0),
    );
  }
}

function openRoom({ screen }: Page): void {
  onInput();
  screen.go({ kind: 'conversation', name: ROOM, thread: 0 });
}
