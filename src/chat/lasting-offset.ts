import { MINUTE_MS } from '../base/units.ts';
import type { ChatState } from './state/chat-state.ts';

/** How long a new date must last before it is trusted. */
export const SETTLING_MS = 5 * MINUTE_MS;

/**
 * The chat's offset from cluster time to the date, without the changes of the last five minutes. The state
 * follows a wrong clock at once, so a node that starts after the others cannot judge its date by the state.
 * This is not part of the state, and no decision depends on it.
 */
export class LastingOffset {
  #lastingMs = 0;
  #currentMs = 0;
  #changedAtMs = 0;

  /** Call this before each entry. Returns the offset, or 0 if no node has reported its clock yet. */
  observe({ atMs, conversations: { offsetMs } }: ChatState): number {
    if (atMs - this.#changedAtMs >= SETTLING_MS) this.#lastingMs = this.#currentMs;

    if (offsetMs !== this.#currentMs) {
      this.#currentMs = offsetMs;
      this.#changedAtMs = atMs;
      this.#lastingMs ||= offsetMs;
    }
    return this.#lastingMs;
  }
}
