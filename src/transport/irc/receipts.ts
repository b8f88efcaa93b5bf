import type { IrcSession } from './session.ts';

/** The shortest interval between two questions. */
const ASK_EVERY_MS = 300;
/** The same for clients that limit how much they send, such as irssi and HexChat: their answers would delay what their user says. */
const ASK_RARELY_MS = 3_000;
/** Even these are asked so many times in a row without a break, as long as there was a rest before. */
const QUICK_QUESTIONS = 3;
const REST_MS = 30_000;
/** An answer that takes longer has waited in the client. */
const PROMPT_MS = 1_000;
const MARK = 'upto-';

/**
 * Finds out up to which line a client has read. IRC has no receipts, so a `PING` follows the lines, and its `PONG` proves that they have arrived. Only then they
 * are acknowledged. If the connection breaks before, the next one gets the lines again.
 */
export class Receipts {
  readonly #session: IrcSession;
  #shownUpTo = 0;
  #confirmedUpTo = 0;
  /** The last line of somebody else. */
  #othersUpTo = 0;
  /** The last direct message from another user. */
  #directUpTo = 0;
  /** Nothing from this line on is acknowledged. */
  #heldFrom = Infinity;
  #unconfirmedSinceMs = 0;
  #asking: number | null = null;
  /** When the last questions were asked, the newest first. */
  #askedAtMs: readonly number[] = [];
  #answers: 'at-once' | 'limited' = 'at-once';

  constructor(session: IrcSession) {
    this.#session = session;
  }

  /** The client has had all lines up to this one before it connected. */
  begin(after: number): void {
    this.#shownUpTo = after;
    this.#confirmedUpTo = after;
    this.#othersUpTo = after;
    // It concerned what the client was sent as a guest.
    this.#asking = null;
  }

  /** The client was sent all lines up to this one. What its user has said or done can wait to be confirmed. */
  shown(upTo: number, whose: 'own' | 'others' | 'direct'): void {
    this.#shownUpTo = Math.max(this.#shownUpTo, upTo);
    if (whose !== 'own') this.#othersUpTo = this.#shownUpTo;
    if (whose === 'direct') this.#directUpTo = this.#shownUpTo;
  }

  /** This line has not been sent to the client yet, although later ones may be. */
  holdFrom(id: number): void {
    this.#heldFrom = id;
  }

  /** All held lines have been sent. Only a new `PING` can confirm them. */
  release(): void {
    this.#confirmedUpTo = Math.min(this.#confirmedUpTo, this.#heldFrom - 1);
    this.#heldFrom = Infinity;
    this.#asking = null;
    this.shown(this.#shownUpTo, 'direct');
  }

  /** Whether the client has confirmed everything. */
  get areAll(): boolean {
    return this.#shownUpTo <= this.#confirmedUpTo;
  }

  get isAsking(): boolean {
    return this.#asking !== null;
  }

  tick(nowMs: number): void {
    if (this.areAll) this.#unconfirmedSinceMs = nowMs;
    else if (this.#needsNone) {
      this.#confirm(this.#shownUpTo);
      return;
    }
    if (this.#asking === null && !this.areAll && nowMs >= this.#dueAtMs) this.ask(nowMs);
  }

  /** A guest does not return. A client with `chathistory` fetches what it missed, but its direct messages need proof, because senders see a receipt. */
  get #needsNone(): boolean {
    const { person, capabilities } = this.#session;
    if (person?.isGuest === true) return true;
    return capabilities.has('draft/chathistory') && this.#directUpTo <= this.#confirmedUpTo;
  }

  #confirm(upTo: number): void {
    this.#confirmedUpTo = upTo;
    const received = Math.min(upTo, this.#heldFrom - 1);
    if (received > 0) this.#session.tell(`6|${received}`);
  }

  get #dueAtMs(): number {
    const [last = Number.NEGATIVE_INFINITY] = this.#askedAtMs;
    if (this.#othersUpTo <= this.#confirmedUpTo) return this.#unconfirmedSinceMs + ASK_RARELY_MS;
    const oldest = this.#askedAtMs[QUICK_QUESTIONS - 1] ?? Number.NEGATIVE_INFINITY;
    const isTired = this.#answers === 'limited' && last - oldest < REST_MS;
    return last + (isTired ? ASK_RARELY_MS : ASK_EVERY_MS);
  }

  ask(nowMs: number): void {
    this.#asking = this.#shownUpTo;
    this.#askedAtMs = [nowMs, ...this.#askedAtMs].slice(0, QUICK_QUESTIONS);
    this.#session.write({ command: 'PING', params: [`${MARK}${this.#asking}`] });
  }

  /** The client has answered a `PING`. */
  answered(text: string, nowMs: number): void {
    if (this.#asking === null || text !== `${MARK}${this.#asking}`) return;
    const confirmed = this.#asking;
    this.#asking = null;
    if (nowMs - (this.#askedAtMs[0] ?? nowMs) > PROMPT_MS) this.#answers = 'limited';
    this.#confirm(confirmed);
  }
}
