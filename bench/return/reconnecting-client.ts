import irc from 'irc-framework';
import type { Address } from '../../src/config/address.ts';

/** An ordinary IRC client that reconnects to the next address when its node dies. */
export class ReconnectingClient {
  /**
   * When it last joined its room, connected to a node, and gave up. Each is null if that has not happened
   * since `resetTimes`.
   */
  backAtMs: number | null = null;
  reachedAtMs: number | null = null;
  gaveUpAtMs: number | null = null;
  readonly nick: string;
  readonly #client = new irc.Client();
  readonly #options: { host: string; port: number } & Readonly<Record<string, unknown>>;

  /** It connects to the first of `addresses`, and fails over to the others. */
  constructor(login: { readonly nick: string; readonly password: string }, addresses: readonly Address[]) {
    const { nick, password } = login;
    const [home = { host: '', port: 0 }, ...others] = addresses;
    this.nick = nick;
    this.#options = { ...home, nick, account: { account: nick, password }, auto_reconnect: true };
    this.#client.on('socket connected', () => {
      this.reachedAtMs = performance.now();
    });
    this.#client.on('join', (event: { nick: string }) => {
      if (event.nick === nick) this.backAtMs = performance.now();
    });
    this.#client.on('reconnecting', () => {
      const next = others.shift();
      if (next === undefined) return;
      others.push(next);
      Object.assign(this.#options, next);
    });
    this.#client.on('close', () => {
      this.gaveUpAtMs = performance.now();
    });
  }

  /** Connects, and joins the room, in which it stays from then on. */
  connect(room: string): void {
    this.#client.once('registered', () => this.#client.join(room));
    this.#client.connect(this.#options);
  }

  resetTimes(): void {
    this.backAtMs = null;
    this.reachedAtMs = null;
    this.gaveUpAtMs = null;
  }

  end(): void {
    this.#client.quit();
  }
}
