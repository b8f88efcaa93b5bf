import { ClientShell, type Connection, type ConnectionListener } from '../../src/client/client-shell.ts';
import type { ClientNode } from '../../src/client/client-types.ts';
import { NodeConnection } from '../../src/client/create-client.ts';

/** The queries that the chat page sends after each connect. */
const QUERIES = ['chats', 'rooms', 'who|on', 'who', 'blocked'] as const;

/** Simulates one user's chat page, with the same client and queries, but over TCP. */
export class Page {
  /** How often a node answered "try again". */
  heldBack = 0;
  readonly #shell: ClientShell;
  readonly #name: string;
  readonly #password: string;
  #connection: { readonly connection: Connection; readonly listener: ConnectionListener } | null = null;

  /** An empty `password` means none. */
  constructor(node: ClientNode, name: string, password: string) {
    this.#name = name;
    this.#password = password === '' ? '' : `|${password}`;
    this.#shell = new ClientShell(
      {
        nodes: [node],
        as: 'device',
        learnNodes: 'never',
        acknowledge: 'when-shown',
        passwords: 'in-queue',
        pipelining: 'queries',
      },
      {
        connect: (to, listener) => {
          const connection = new NodeConnection(to, listener);
          this.#connection = { connection, listener };
          return connection;
        },
        saved: null,
        save: null,
      },
      (event) => {
        if (event.kind === 'status' && event.status.kind === 'held') this.heldBack += 1;
      },
    );
  }

  async signUp(): Promise<void> {
    this.#shell.start();
    await this.ask(`1|${this.#name}${this.#password}`);
  }

  /** Logs in and loads the conversations. Returns the duration of the login, and of both together. */
  async signIn(): Promise<{ readonly loginMs: number; readonly allMs: number }> {
    const beganMs = performance.now();
    this.#shell.start();
    await this.ask(`0|${this.#name}123${this.#password}`);
    const loginMs = performance.now() - beganMs;
    await this.#runQueries();
    return { loginMs, allMs: performance.now() - beganMs };
  }

  /**
   * Breaks the connection. Returns the milliseconds until the page has reconnected and reloaded everything.
   */
  async reconnect(): Promise<number> {
    const beganMs = performance.now();
    const broken = this.#connection;
    broken?.connection.abandon();
    broken?.listener.ended('the connection was cut');
    await this.#runQueries();
    return performance.now() - beganMs;
  }

  async close(): Promise<void> {
    await this.#shell.close(0);
  }

  async ask(line: string): Promise<void> {
    const { code, text } = await this.#shell.request(line);
    if (code !== 'ok') throw new Error(`${line.split('|', 1)[0]} was answered with ${code}: ${text}`);
  }

  async #runQueries(): Promise<void> {
    await Promise.all(QUERIES.map((query) => this.ask(query)));
  }
}
