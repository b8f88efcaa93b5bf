/*
 * The reference model's reserved names, from version 13 of the rules on. It omits their quotas, which take
 * thousands of names to reach.
 */

import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ReferenceState } from './reference-state.ts';

const DAYS = 30;
const DAY_MS = 86_400_000;

const folded = (name: string): string => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

export class ReferenceNames {
  readonly #state: ReferenceState;
  readonly #reserved = new Map<string, { readonly holder: number; readonly untilMs: number }>();

  constructor(state: ReferenceState) {
    this.#state = state;
  }

  /** Reserves the names that this account gives up, unless anybody can open it. */
  release(holder: number, ...names: readonly string[]): void {
    if (this.#state.accounts.get(holder)?.passwordHash === null) return;
    for (const name of names) if (name !== '') this.assign(name, holder);
  }

  assign(name: string, holder: number): void {
    const { conversations } = this.#state;
    if (conversations?.hasVersion13 !== true) return;
    this.#reserved.set(folded(name), { holder, untilMs: Math.floor(conversations.atMs) + DAYS * DAY_MS });
  }

  expireAll(): void {
    this.#reserved.clear();
  }

  /** The refusal if the name of a room is reserved for another user; otherwise null. */
  roomRefusal(name: string, user: number): ChatResult | null {
    const holder = this.holderOf(name);
    return holder === null || holder === user ? null : refusalOf(name);
  }

  /** The refusal if the name, or its ID, is that of a recently deleted account; otherwise null. */
  accountRefusal(name: string): ChatResult | null {
    const spellings = [name, `${name}123`, name.replace(/123$/, '')];
    return spellings.some((it) => this.holderOf(it) !== null) ? refusalOf(name) : null;
  }

  holderOf(name: string): number | null {
    const reserved = this.#reserved.get(folded(name));
    return reserved !== undefined && this.#state.conversations!.atMs < reserved.untilMs
      ? reserved.holder
      : null;
  }
}

const refusalOf = (subject: string): ChatResult => ({
  kind: 'refused',
  why: 'name-used-recently',
  subject,
  limit: DAYS,
});
