import type { PushedMessage } from '../../../src/client/server-line.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { ReferenceLog } from './reference-log.ts';

/** The messages that one client received. */
interface Shown {
  readonly ids: Set<number>;
  readonly lastOfSender: Map<string, number>;
  /** By sender with a single fixed client, the highest number among its texts (`m123`). */
  readonly lastTextOfSender: Map<string, number>;
}

/**
 * Checks the messages pushed to `hello` clients: only messages that were sent, and only to their recipients.
 * A client that stays logged in to one account gets each message exactly once, in each sender's order.
 */
export class ShownOracle {
  readonly #reference: ReferenceLog;
  readonly #shown = new Map<string, Shown>();
  /** Texts that later ones of the same sender may overtake. */
  readonly #overtakable = new Set<string>();
  count = 0;

  constructor(reference: ReferenceLog) {
    this.#reference = reference;
  }

  /**
   * Allows later messages to overtake this one, because it or an earlier pipelined command must be resent.
   */
  mayBeOvertaken(text: string): void {
    this.#overtakable.add(text);
  }

  /** Checks a pushed message. `key` is the client key. `strict`: the client always uses the same account. */
  shown(who: string, key: string, { id, from, text }: PushedMessage, strict: 'strict' | 'loose'): void {
    this.count += 1;
    const state = this.#reference.chat?.state;
    const message = state?.messages[id - 1];
    const isSent = message?.text === text || this.#isWithdrawn(id);
    if (message === undefined || !isSent || message.from !== from)
      throw new BrokenInvariant(
        'Nothing Is Invented',
        `${who} was shown message ${id} "${text}" from ${from}, and ${message === undefined ? 'there is none' : `that one is "${message.text}" from ${message.from}`}`,
      );
    if (state?.loginsOf(key).has(message.account) !== true)
      throw new BrokenInvariant(
        'To The Right Account',
        `${who} was shown message ${id}, which is for somebody else`,
      );
    const shown = this.#shownTo(who);
    if (shown.ids.has(id))
      throw new BrokenInvariant('Shown Exactly Once', `${who} was shown message ${id} twice`);
    shown.ids.add(id);
    if (strict === 'strict') this.#inOrder(who, shown, id, from, text);
  }

  /** Final check: the client has received every message that was accepted for its account. */
  settle(who: string, account: string): void {
    const message = this.#missing(who, account);
    if (message !== undefined)
      throw new BrokenInvariant(
        'Acknowledged Is Shown',
        `${who} was never shown message ${message.id} "${message.text}" from ${message.from}`,
      );
  }

  /** Whether the client has received every message that was accepted for its account. */
  hasAll(who: string, account: string): boolean {
    return this.#missing(who, account) === undefined;
  }

  #missing(who: string, account: string) {
    const shown = this.#shown.get(who)?.ids;
    const { chat } = this.#reference;
    const index = chat?.state.accountCalled(account)?.index;
    if (index === undefined) return undefined;
    return chat?.state.messages.find(
      ({ id, account }) => account === index && shown?.has(id) !== true && !this.#isWithdrawn(id),
    );
  }

  /** Whether the message was purged, or deleted by its sender. It need not be shown then. */
  #isWithdrawn(id: number): boolean {
    const state = this.#reference.chat?.state;
    return state?.removed.has(id) === true || state?.messages[id - 1]?.text === '';
  }

  #shownTo(who: string): Shown {
    const known = this.#shown.get(who);
    if (known !== undefined) return known;
    const made: Shown = { ids: new Set(), lastOfSender: new Map(), lastTextOfSender: new Map() };
    this.#shown.set(who, made);
    return made;
  }

  #inOrder(who: string, shown: Shown, id: number, from: string, text: string): void {
    const last = shown.lastOfSender.get(from) ?? 0;
    if (id < last)
      throw new BrokenInvariant(
        "Each Sender's Order",
        `${who} was shown message ${id} from ${from} after message ${last}`,
      );
    shown.lastOfSender.set(from, id);

    // The accounts `c0`, `c1` and so on have one client each, so their texts (`m123`) show the order of
    // sending.
    if (!/^c\d+$/.test(from)) return;
    const asked = Number(text.slice(1));
    const lastAsked = shown.lastTextOfSender.get(from) ?? 0;
    if (asked < lastAsked && !this.#overtakable.has(text))
      throw new BrokenInvariant(
        "Each Sender's Order",
        `${who} was shown "${text}" from ${from}, which asked for it before "m${lastAsked}"`,
      );
    shown.lastTextOfSender.set(from, Math.max(asked, lastAsked));
  }
}
