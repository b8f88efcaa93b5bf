import { parseConversationLine, type ConversationLine } from '../../../src/client/server-line.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { ReferenceLog } from './reference-log.ts';
import { isShown, nameFor, readableBy } from './reference-reading.ts';
import { wordingOf } from './reference-conversations.ts';

/**
 * Checks the lines pushed to devices. All devices of an account get the same lines, each once, in ID order,
 * without gaps, and only those that the account may read. Lines that were trimmed, or are in a room that the
 * account has left, may be missing.
 */
export class DeviceOracle {
  readonly #reference: ReferenceLog;
  /** By simulated client, the last line that it received, and its client key at that time. */
  readonly #last = new Map<string, { readonly key: string; readonly id: number }>();
  /** By device, the last line ID of the gap that it was notified of. */
  readonly #gaps = new Map<string, number>();
  count = 0;

  constructor(reference: ReferenceLog) {
    this.#reference = reference;
  }

  shown(who: string, key: string, line: ConversationLine): void {
    this.count += 1;
    const before = this.#last.get(who);
    const last = before?.id ?? this.#conversations?.beginnings.get(key) ?? 0;
    if (line.id <= last && before?.key !== key) {
      // The cluster had forgotten this client, so it starts over as a new device.
      this.#assertMayBeShown(who, key, line);
      return;
    }
    if (line.id <= last)
      throw new BrokenInvariant(
        'Devices Are Shown Each Line Once, In Order',
        `${who} was shown line ${line.id} after line ${last}`,
      );
    this.#assertMayBeShown(who, key, line);

    const hole = this.#unseen(key, last).find(({ id }) => id < line.id);
    if (hole !== undefined)
      throw new BrokenInvariant(
        'Devices Are Shown Everything',
        `${who} was shown line ${line.id} after line ${last}, and never line ${hole.id} of ${hole.conversation}: "${hole.text}"`,
      );
    this.#last.set(who, { key, id: line.id });
  }

  /** Records a gap notice. Undelivered messages within the gap must still arrive. */
  onGapNotice(key: string, upTo: number): void {
    this.#gaps.set(key, upTo);
  }

  /** Checks a page of history, or a search result. */
  onQueryReply(who: string, key: string, asked: string, lines: readonly string[]): void {
    const read = lines.map((line) => parseConversationLine(line));
    const ids = read.map((line) => line?.id ?? 0);
    const [, conversation = ''] = asked.split('|');
    const isHistory = asked.startsWith('history|');
    for (const line of read) {
      if (line === undefined) throw new BrokenInvariant('History', `${who} was told no line of history`);
      this.#assertMayBeShown(who, key, line);
      if (!isHistory && !line.text.includes(conversation))
        throw new BrokenInvariant('Search', `${who} asked for ${asked}, and was told "${line.text}"`);
    }

    // A search lists the newest line first. A page of history must also have no holes.
    const ascending = isHistory ? ids : ids.toReversed();
    const [first = 0, last = 0] = [ascending[0], ascending.at(-1)];
    const missing = this.#readable(key, first).find(
      (it) => isHistory && it.id < last && it.conversation === conversation && !ids.includes(it.id),
    );
    if (missing !== undefined || ascending.some((id, at) => id <= (ascending[at - 1] ?? 0)))
      throw new BrokenInvariant(
        'History Is Whole, In Order',
        `${who} asked for ${asked}, and was told lines ${ids.join(', ')}${missing === undefined ? '' : `, without line ${missing.id}`}`,
      );
  }

  /** Whether the device has received all its lines. */
  hasAll(who: string, key: string): boolean {
    const last = this.#last.get(who)?.id ?? this.#conversations?.beginnings.get(key);
    return last !== undefined && this.#unseen(key, last).length === 0;
  }

  get #conversations() {
    return this.#reference.chat?.state.conversations ?? null;
  }

  #accountOf(key: string): number | undefined {
    return [...(this.#reference.chat?.state.loginsOf(key) ?? [])][0];
  }

  /** The lines after this ID that the device must receive. */
  #unseen(key: string, above: number) {
    const gap = this.#gaps.get(key) ?? 0;
    const state = this.#reference.chat?.state;
    const account = this.#accountOf(key);
    const waits = (id: number): boolean =>
      state?.stored.has(id) === true && state.messages[id - 1]?.account === account;
    return this.#readable(key, above).filter(({ id }) => id > gap || waits(id));
  }

  /** The lines after this ID that are pushed to the device's account. */
  #readable(key: string, above: number) {
    const account = this.#accountOf(key);
    const state = this.#reference.chat?.state;
    if (account === undefined || state === undefined || state.conversations === null) return [];
    const { conversations } = state;
    return readableBy(state, conversations, account).filter(
      ({ id }) => id > above && isShown(conversations, account, id),
    );
  }

  #assertMayBeShown(
    who: string,
    key: string,
    { id, conversation, from, kind, text }: ConversationLine,
  ): void {
    const account = this.#accountOf(key);
    const state = this.#reference.chat?.state;
    const message = state?.messages[id - 1];
    const original = state?.conversations?.ever.get(id);
    const wasSent = original?.wordings.has(wordingOf({ kind, text })) ?? message?.text === text;
    if (message === undefined || !wasSent || message.from !== from)
      throw new BrokenInvariant('Nothing Is Invented', `${who} was shown line ${id} "${text}" from ${from}`);

    // The line was really sent. The account must also be a reader, and see the conversation's right name.
    const isTheirs =
      original === undefined ? message.account === account : original.readers.has(account ?? 0);
    const line = state?.conversations?.lines.get(id);
    const expectedName =
      line === undefined || state === undefined ? null : nameFor(state, account ?? 0, line.conversation);
    // The room may have been renamed since the node sent the line.
    const wasItsName =
      line?.conversation.kind === 'room' && (line.conversation.earlierNames.get(conversation) ?? 0) >= id;
    const isItsName = expectedName === null || withoutNumber(expectedName) === withoutNumber(conversation);
    if (!isTheirs || !(isItsName || wasItsName))
      throw new BrokenInvariant(
        'Only What One May Read',
        `${who} was shown line ${id} of ${conversation}: "${text}", which its account could not read`,
      );
  }
}

/** Strips the suffix of a deleted account, which may still have existed when the node replied. */
const withoutNumber = (conversation: string): string => conversation.replace(/~\d+$/, '');
