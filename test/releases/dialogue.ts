/** A line-based connection to a node. */
export interface Lines {
  send(line: string): void;
  nextLine(): Promise<string>;
}

/**
 * Sends one request at a time, and separates replies from pushed messages. Skips notices, which start with
 * `!`.
 */
export class Dialogue {
  /** The pushed messages, one line each. */
  readonly pushed: string[] = [];
  readonly #lines: Lines;
  #requestCount = 0;

  constructor(lines: Lines) {
    this.#lines = lines;
  }

  /** Sends an untagged command. Resolves with all lines of its reply, without tags and codes. */
  async ask(command: string): Promise<readonly string[]> {
    this.#requestCount += 1;
    const reply = await this.askTagged(`#t${this.#requestCount}|${command}`);
    return reply.map((line) => line.replace(/^#[^|]*\|[^|]*\|/, ''));
  }

  /**
   * Sends `#tag|command`, and resolves with the raw lines of its reply. Retries while the node is unavailable
   * or busy.
   */
  async askTagged(line: string): Promise<readonly string[]> {
    const tag = line.slice(0, line.indexOf('|') + 1);
    for (;;) {
      const reply = await this.#askOnce(line, tag);
      const code = reply.at(-1)?.slice(tag.length).split('|')[0];
      if (code === 'unknown') throw new Error(`nobody knows what became of ${line}`);
      if (code !== 'unavailable' && code !== 'busy') return reply;
    }
  }

  async #askOnce(line: string, tag: string): Promise<readonly string[]> {
    const reply: string[] = [];
    this.#lines.send(line);
    for (;;) {
      const next = await this.#nextLine();
      if (!next.startsWith(tag)) this.pushed.push(next);
      else if (reply.push(next) > 0 && !next.startsWith(`${tag}+|`)) return reply;
    }
  }

  /** Waits until at least `count` messages have been pushed, then removes and returns all of them. */
  async takePushed(count: number): Promise<readonly string[]> {
    while (this.pushed.length < count) this.pushed.push(await this.#nextLine());
    return this.pushed.splice(0);
  }

  async #nextLine(): Promise<string> {
    for (;;) {
      const line = await this.#lines.nextLine();
      if (!line.startsWith('!')) return line;
    }
  }
}
