/*
 * Checks that a guest learns of no stranger and of no other room, in replies to queries and in notices.
 * The reference model decides the guest's commands, and `DeviceOracle` checks the lines that it receives.
 */

import type { ChatResult } from '../../../src/chat/state/result.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { Invocation } from './client-oracle.ts';
import { knows, knowsRoom } from './reference-guests.ts';
import type { ReferenceState } from './reference-state.ts';

/** The names of the people and rooms that exist for the guest, from one position in the log on. */
interface GuestView {
  readonly ordinal: number;
  readonly names: readonly string[];
}

/** The queries whose reply has a line for each person or room, which begins with the name. */
const LISTING_QUERY = /^(?:rooms|who|people|members\|.*)$/;
const ACCOUNT_LIST = 'Showing all accounts: ';
const SEES_ONLY_ITS_OWN = 'A Guest Sees Only Their Rooms And People';

const isRoom = (name: string): boolean => name.startsWith('#');

export class GuestChecks {
  /** `guestSecrets` counts the checked lists that had to omit a person or a room. */
  readonly counts = { guestPosts: 0, guestRefusals: 0, guestLines: 0, guestNotices: 0, guestSecrets: 0 };
  readonly #views: GuestView[] = [];
  readonly #everKnown = new Set<string>();
  /** The people and rooms that exist now, and have never existed for the guest. */
  #secrets: ReadonlySet<string> = new Set();

  /** Call this after the model has applied a command. `login` is the account that sent it. */
  afterCommand(state: ReferenceState, ordinal: number, login: number | null, result: ChatResult): void {
    const { conversations } = state;
    const [guest] = conversations?.guests ?? [];
    if (conversations === null || guest === undefined) return;

    if (login === guest) this.#count(result);

    const people = [...state.accounts.values()].filter(({ index }) => knows(conversations, guest, index));
    const rooms = conversations.rooms.filter((room) => knowsRoom(conversations, guest, room));
    const names = [...people, ...rooms].map(({ name }) => name);
    if (names.join() !== this.#views.at(-1)?.names.join()) this.#views.push({ ordinal, names });
    for (const name of names) this.#everKnown.add(name);

    const allNames = [...state.names, ...conversations.rooms.map(({ name }) => name)];
    this.#secrets = new Set(allNames.filter((name) => !this.#everKnown.has(name)));
  }

  #count(result: ChatResult): void {
    if (result.kind === 'sent' || (result.kind === 'done' && result.action === 'said'))
      this.counts.guestPosts += 1;
    if (result.kind === 'refused' && result.why === 'not-for-guests') this.counts.guestRefusals += 1;
  }

  /** Checks a successful reply to the guest. `lines` precede its last line, which is `text`. */
  onReply(invocation: Invocation, lines: readonly string[], text: string): void {
    const { line } = invocation;
    const listed = lines.map((it) => it.split('|', 1)[0]!);

    if (line === '2')
      this.#checkList(invocation, text.replace(ACCOUNT_LIST, '').split(','), (name) => !isRoom(name));
    else if (LISTING_QUERY.test(line))
      this.#checkList(invocation, listed, (name) => line === 'rooms' && isRoom(name));
  }

  /**
   * Each listed name must have been known at some moment between request and reply. A name that was known all
   * that time must be listed if it `belongs` there.
   */
  #checkList(
    { who, line, floor }: Invocation,
    listed: readonly string[],
    belongs: (name: string) => boolean,
  ): void {
    const oldest = this.#views.findLastIndex(({ ordinal }) => ordinal <= floor);
    const views = this.#views.slice(Math.max(0, oldest)).map(({ names }) => names);
    if (this.#secrets.size > 0) this.counts.guestSecrets += 1;

    const leaked = listed.find((name) => !views.some((names) => names.includes(name)));
    if (leaked !== undefined)
      throw new BrokenInvariant(SEES_ONLY_ITS_OWN, `${who} asked for "${line}", and was told of ${leaked}`);

    const alwaysKnown = (views[0] ?? []).filter((name) => views.every((names) => names.includes(name)));
    const missing = alwaysKnown.find((name) => belongs(name) && !listed.includes(name));
    if (missing !== undefined)
      throw new BrokenInvariant(
        'A Guest Sees All Their Rooms And People',
        `${who} asked for "${line}", and was not told of ${missing}`,
      );
  }

  onNotice(who: string, name: string, text: string): void {
    this.counts.guestNotices += 1;
    const leaked = text.split(/[|,;= ]/).find((word) => this.#secrets.has(word));
    if (leaked !== undefined)
      throw new BrokenInvariant(SEES_ONLY_ITS_OWN, `${who} got the notice "${name}|${text}"`);
  }
}
