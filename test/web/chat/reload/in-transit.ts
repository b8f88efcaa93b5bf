/** The text that is under way in one direction of a connection. It keeps its order, as in TCP. */
export class InTransit {
  readonly #parts: { readonly text: string; readonly dueMs: number }[] = [];

  get text(): string {
    return this.#parts.map(({ text }) => text).join('');
  }

  add(text: string, delayMs: number): void {
    if (text !== '') this.#parts.push({ text, dueMs: Date.now() + delayMs });
  }

  /** Removes what has arrived by this time, and returns it. */
  take(nowMs: number): string {
    let text = '';
    while (this.#parts[0] !== undefined && this.#parts[0].dueMs <= nowMs) text += this.#parts.shift()!.text;
    return text;
  }
}
