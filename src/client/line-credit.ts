import { requestLine } from './request-lines.ts';

/** The maximum number of lines that are queued for the user or in transit. */
const WINDOW = 1_000;

/**
 * Credit-based flow control for the lines (messages and events of conversations) that a node pushes. The
 * client grants credit with `credit|N`, and each line uses up one unit. A client cannot slow a node down by
 * not reading the socket, because replies arrive on the same one.
 */
export class LineCredit {
  /** The number of lines queued for the user. */
  backlog = 0;
  /** Lines that the node may still send on this connection. */
  #granted = 0;

  /**
   * Returns the `credit` request to send at the start of a connection, before the `hello` handshake.
   * @param client a `returning` client asks for every line that it missed. A `new` one lets the node skip
   * lines. Its stream starts at the account's oldest undelivered direct message, so it would otherwise get
   * every room line since then.
   */
  open(client: 'new' | 'returning'): string {
    this.#granted = Math.max(0, WINDOW - this.backlog);
    return `${requestLine('credit', this.#granted, client === 'new' ? undefined : 'all')}\n`;
  }

  /** Counts one received line. */
  received(): void {
    this.#granted -= 1;
  }

  /** Returns the line that grants more credit; empty until half of the window is free. */
  renew(): string {
    const free = WINDOW - this.backlog - this.#granted;
    if (free < WINDOW / 2) return '';
    this.#granted += free;
    return `${requestLine('credit', free)}\n`;
  }
}
