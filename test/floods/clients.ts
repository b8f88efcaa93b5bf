/* The well-behaved clients, which prepare a flood and act as its bystanders. */

import { request, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';

export const LOOPBACK = '127.0.0.1';

/** A connection of the pipe protocol. Unlike `LineClient`, it has an address of its own, and pipelines. */
export class ChatClient {
  readonly #socket: Socket;
  #received = '';
  #lastTag = 0;
  readonly #waiting = new Set<() => void>();

  constructor(port: number, localAddress = LOOPBACK) {
    const wake = (): void => this.#waiting.forEach((check) => check());
    this.#socket = connect({ host: LOOPBACK, port, localAddress, noDelay: true }).setEncoding('utf8');
    this.#socket.on('error', () => undefined).on('close', wake);
    this.#socket.on('data', (lines: string) => {
      this.#received += lines;
      wake();
    });
  }

  get received(): string {
    return this.#received;
  }

  /** Sends commands, and resolves with the last line of each reply. Rejects unless all succeed. */
  async run(...commands: readonly string[]): Promise<readonly string[]> {
    const from = this.#received.length;
    const tags = commands.map(() => `#t${++this.#lastTag}|`);
    this.#socket.write(commands.map((command, at) => `${tags[at]}${command}\n`).join(''));

    // A reply ends with a code such as `ok`. Its earlier lines have `+` instead.
    await this.untilReceived(new RegExp(`^#t${this.#lastTag}\\|[a-z].*\\n`, 'm'));
    const lastLines = this.#received.slice(from).match(/^#t\d+\|[a-z].*/gm) ?? [];
    const replies = tags.map((tag) => lastLines.find((line) => line.startsWith(tag)) ?? '');
    const failed = replies.findIndex((reply) => !/^#t\d+\|ok/.test(reply));
    if (failed !== -1) throw new Error(`${commands[failed]} got the reply ${replies[failed]}`);
    return replies;
  }

  /** Resolves once the node has sent this. Rejects if it closes the connection first. */
  untilReceived(pattern: RegExp): Promise<void> {
    return new Promise((resolve, reject) => {
      const check = (): void => {
        if (pattern.test(this.#received)) resolve();
        else if (this.#socket.destroyed)
          reject(new Error(`disconnected after: ${this.#received.slice(-200)}`));
        else return;
        this.#waiting.delete(check);
      };
      this.#waiting.add(check);
      check();
    });
  }

  /** Resolves with the path to which one file of this size can be uploaded. */
  async uploadPath(bytes: number): Promise<string> {
    const [reply = ''] = await this.run(`upload|${bytes}`);
    return `/files?ticket=${ticketIn(reply)}&name=a.txt`;
  }

  close(): void {
    this.#socket.destroy();
  }
}

export const ticketIn = (reply: string): string => /ticket=([\w.-]+)/.exec(reply)![1]!;

export interface HttpCall {
  readonly path: string;
  /** With a body, the method is POST. */
  readonly body?: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
  readonly from?: string;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Sends an HTTP request, except for the last byte of its body. Returns a function that completes it. */
export function beginRequest(port: number, call: HttpCall): () => Promise<HttpResponse> {
  const { path, body = '', from = LOOPBACK } = call;
  const bytes = Buffer.from(body);
  const method = call.body === undefined ? 'GET' : 'POST';
  const headers = { 'content-length': bytes.length, ...call.headers };
  const outgoing = request({ host: LOOPBACK, port, localAddress: from, method, path, headers, agent: false });

  const response = new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.on('response', resolve);
    outgoing.on('error', (cause) => reject(new Error(`${method} ${path} failed: ${cause.message}`)));
  });
  // The request may fail before it is completed.
  response.catch(() => undefined);
  outgoing.write(bytes.subarray(0, -1));

  return async () => {
    outgoing.end(bytes.subarray(-1));
    const incoming = await response;
    return { status: incoming.statusCode!, headers: incoming.headers, text: await text(incoming) };
  };
}

export const sendRequest = (port: number, call: HttpCall): Promise<HttpResponse> =>
  beginRequest(port, call)();

/** Rejects unless the request has succeeded. */
export async function succeeded(pending: Promise<HttpResponse>): Promise<HttpResponse> {
  const response = await pending;
  if (response.status >= 400) throw new Error(`a request got ${response.status} ${response.text}`);
  return response;
}
