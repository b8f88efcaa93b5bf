/**
 * Measures how long no message is acknowledged after a leader fault. Only messages sent after the fault
 * count, because earlier replies may already be in transit.
 */
export class SilenceMeter {
  /** The total over all trials. */
  acknowledgedCount = 0;
  /** Messages that were refused, in doubt or on a broken connection. They may or may not be stored. */
  unknownCount = 0;
  #open = 0;
  #faultAtMs = Number.POSITIVE_INFINITY;
  #lastAtMs = 0;
  #longestMs = 0;
  #firstAfterMs: number | null = null;

  sent(): void {
    this.#open += 1;
  }

  acknowledged(sentAtMs: number, atMs: number): void {
    this.#open -= 1;
    this.acknowledgedCount += 1;
    if (sentAtMs < this.#faultAtMs) return;
    this.#firstAfterMs ??= atMs - this.#faultAtMs;
    this.#longestMs = Math.max(this.#longestMs, atMs - this.#lastAtMs);
    this.#lastAtMs = atMs;
  }

  notAcknowledged(): void {
    this.#open -= 1;
    this.unknownCount += 1;
  }

  /** The number of messages that await a reply. */
  get open(): number {
    return this.#open;
  }

  /** Starts a trial with a fault at this time. */
  markFault(atMs: number): void {
    this.#faultAtMs = atMs;
    this.#lastAtMs = atMs;
    this.#longestMs = 0;
    this.#firstAfterMs = null;
  }

  /** Milliseconds from the fault to the first acknowledgement, or null if there was none yet. */
  get firstAfterMs(): number | null {
    return this.#firstAfterMs;
  }

  /** The longest gap between acknowledgements since the fault, in milliseconds. */
  get longestMs(): number {
    return this.#longestMs;
  }
}
