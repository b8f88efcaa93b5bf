/* Tracks where the cluster has not stored the user's texts, files, edits, deletions or reactions. */

import { LATER_ADDRESS, conversationAddress, currentName, keyOf, parseRoute } from '../model/conversation.ts';
import { IN_LATER } from '../model/outgoing.ts';
import type { SentMessage } from './attachments.ts';
import type { ChatSession } from './chat-session.ts';
import { Store } from './store.ts';

/** Sending is shown outside its conversation only once it takes longer than this, and two round trips. */
const LATE_MS = 2_000;

/** `waiting` is sent without the user's help, and `failed` needs a decision. */
export type UnsentState = 'waiting' | 'failed';

/**
 * The conversations with unsent messages, by their address, such as `#%23lobby`. A group conversation that
 * does not exist yet has only that.
 */
export type UnsentPlaces = ReadonlyMap<string, UnsentState>;

/** The key of a conversation, or of Later, in `UnsentPlaces`. */
export const placeOf = (name: string): string =>
  name === IN_LATER ? LATER_ADDRESS : conversationAddress(keyOf(name));

/** The names of the conversations in `UnsentPlaces`. */
export const namesIn = (places: UnsentPlaces): readonly string[] =>
  [...places.keys()].flatMap((address) => parseRoute(address).conversation ?? []);

const hasFailed = ({ files }: SentMessage): boolean => files.some(({ state }) => state.kind === 'failed');

type Parts = Pick<ChatSession, 'state' | 'files' | 'firstMessages' | 'roundTripMs'>;

export class Unsent {
  /** What the page marks as unsent. That leaves out messages which have been waiting only briefly. */
  readonly shown = new Store<UnsentPlaces>(new Map());
  /** How many messages wait, with or without files. A deletion or a reaction is no message. */
  readonly waitingCount = new Store(0);
  readonly #parts: Parts;
  /** The timer of each place that is waiting, and not shown yet. */
  readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();

  constructor(parts: Parts) {
    this.#parts = parts;
    for (const store of [parts.state, parts.files.waiting, parts.firstMessages.unsent])
      store.listen(() => this.#update());
    this.#update();
  }

  /** Every place with an unsent message, however recent. */
  get all(): UnsentPlaces {
    const { account, outgoing, refused } = this.#parts.state.value;
    const places = new Map<string, UnsentState>();
    if (account === null) return places;

    const add = (name: string, state: UnsentState): void => {
      const place = placeOf(currentName(this.#parts.state.value, name));
      if (places.get(place) !== 'failed') places.set(place, state);
    };
    for (const { to } of refused) add(to, 'failed');
    for (const { to } of outgoing) add(to, 'waiting');
    for (const message of this.#parts.files.sent) add(message.to, hasFailed(message) ? 'failed' : 'waiting');

    for (const { draftKey, why } of this.#parts.firstMessages.unsent.value)
      places.set(`#${draftKey}`, why === undefined ? 'waiting' : 'failed');
    return places;
  }

  /** @param late the place whose timer has just run out. */
  #update(late?: string): void {
    const texts = this.#parts.state.value.outgoing.filter(({ command }) => command === undefined);
    const uploads = this.#parts.files.sent.filter((message) => !hasFailed(message));
    this.waitingCount.change(() => texts.length + uploads.length);

    const { all } = this;
    const before = this.shown.value;
    const shown = new Map(
      [...all].filter(([place, state]) => state === 'failed' || place === late || before.has(place)),
    );

    for (const [place, timer] of this.#timers) {
      if (all.has(place) && !shown.has(place)) continue;
      clearTimeout(timer);
      this.#timers.delete(place);
    }

    const lateMs = Math.max(LATE_MS, 2 * this.#parts.roundTripMs);
    for (const place of all.keys())
      if (!shown.has(place) && !this.#timers.has(place))
        this.#timers.set(
          place,
          setTimeout(() => this.#update(place), lateMs),
        );

    const isSame = shown.size === before.size && [...shown].every(([place, it]) => before.get(place) === it);
    if (!isSame) this.shown.change(() => shown);
  }
}
