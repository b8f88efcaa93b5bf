/*
 * Measures the usage of the chat's limits for a node's status. The status is built in one turn of the event
 * loop, but a measurement visits every conversation, and every sender of files. If that fits into a turn,
 * each request gets current figures. A larger chat is measured in the background.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { Usage } from '../../chat/views/limit-usage.ts';

const INTERVAL_MS = 10_000;

export class UsageMeter {
  readonly #measure: () => Pausing<Usage>;
  #latest: Usage = { limits: [], senders: [], floodingBots: {} };
  /** Whether the last measurement that began has ended without a pause. */
  #fitsOneTurn = true;
  /** Null unless a measurement is paused. */
  #nextStep: NodeJS.Immediate | null = null;
  #dueAtMs = 0;

  constructor(measure: () => Pausing<Usage>) {
    this.#measure = measure;
  }

  /** Returns the latest figures. The lists are empty until the first measurement ends. */
  read(): Usage {
    if (this.#fitsOneTurn) this.#begin();
    return this.#latest;
  }

  /** Call this about once a second. It measures small chats too, which may be large at the next request. */
  poll(nowMs: number): void {
    if (nowMs < this.#dueAtMs || this.#nextStep !== null) return;
    this.#dueAtMs = nowMs + INTERVAL_MS;
    this.#begin();
  }

  close(): void {
    if (this.#nextStep !== null) clearImmediate(this.#nextStep);
  }

  #begin(): void {
    this.#advance(this.#measure());
    this.#fitsOneTurn = this.#nextStep === null;
  }

  #advance(measurement: Pausing<Usage>): void {
    const step = measurement.next();
    if (step.done === true) {
      this.#latest = step.value;
      this.#nextStep = null;
    } else {
      this.#nextStep = setImmediate(() => this.#advance(measurement));
    }
  }
}
