import type { ClientReply } from '../client-types.ts';
import { readPerson } from '../people.ts';
import { requestLine } from '../request-lines.ts';

/**
 * How long a message waits for its author's display name. After that, it appears with the account name alone.
 */
const WAIT_MS = 1_000;
/** The limit for cached names, and for output that is held back. */
const MAX_ENTRIES = 10_000;

/** Output that is held back until the display names of these accounts are known. */
interface PendingOutput {
  readonly names: readonly string[];
  readonly show: () => void;
}

/**
 * Looks up and caches the display names of authors for the terminal chat. Their messages are held back during
 * the lookup, and keep their order.
 */
export class DisplayNames {
  readonly #request: (line: string) => Promise<ClientReply>;
  /** Display names by account name. An empty string means that the account has none. */
  readonly #cache = new Map<string, string>();
  readonly #waiting: PendingOutput[] = [];
  /**
   * `overdue` means that a lookup has taken longer than `WAIT_MS`. Until it ends, output is not held back.
   */
  #state: 'idle' | 'looking-up' | 'overdue' = 'idle';
  #isSubscribed = false;

  constructor(request: (line: string) => Promise<ClientReply>) {
    this.#request = request;
  }

  get(name: string): string {
    return this.#cache.get(name) ?? '';
  }

  /** Calls `show` once these names are known, after all earlier calls. */
  whenKnown(names: readonly string[], show: () => void): void {
    this.#waiting.push({ names, show });
    this.#drain();
  }

  /** Drops a cached name after its profile has changed. */
  forget(name: string): void {
    this.#cache.delete(name);
  }

  /** Clears the cache for a new connection, which has no subscription and may have missed changes. */
  reset(): void {
    this.#cache.clear();
    this.#isSubscribed = false;
  }

  /** Shows all held-back output now. */
  flush(): void {
    for (const { show } of this.#waiting.splice(0)) show();
  }

  #drain(): void {
    if (this.#state === 'overdue' || this.#waiting.length > MAX_ENTRIES) return this.flush();
    while (this.#state === 'idle' && this.#waiting.length > 0) {
      const uncachedName = this.#waiting[0]?.names.find((name) => !this.#cache.has(name));
      if (uncachedName === undefined) this.#waiting.shift()?.show();
      else void this.#lookUp(uncachedName);
    }
  }

  async #lookUp(name: string): Promise<void> {
    this.#state = 'looking-up';
    const timer = setTimeout(() => {
      this.#state = 'overdue';
      this.flush();
    }, WAIT_MS).unref();

    const request = (line: string): Promise<ClientReply | null> => this.#request(line).catch(() => null);
    if (!this.#isSubscribed) {
      this.#isSubscribed = true;
      // Subscribes to notices of presence and profile changes.
      await request(requestLine('who', 'on'));
    }

    // Loads the account's profile.
    const reply = await request(requestLine('people', `@${name}`));
    clearTimeout(timer);

    if (this.#cache.size >= MAX_ENTRIES) this.#cache.clear();
    this.#cache.set(name, reply?.code === 'ok' ? readPerson(reply.lines[0] ?? '').displayName : '');
    this.#state = 'idle';
    this.#drain();
  }
}
