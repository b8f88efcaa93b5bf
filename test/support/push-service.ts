import { createECDH, randomBytes, type ECDH } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { decrypt } from 'http_ece';

const file = (name: string): string =>
  readFileSync(fileURLToPath(new URL(`certificates/${name}`, import.meta.url)), 'utf8');

/** A browser's push subscription. It holds the key that decrypts the notifications. */
export class Browser {
  readonly #pair: ECDH = createECDH('prime256v1');
  readonly key = this.#pair.generateKeys('base64url');
  readonly auth = randomBytes(16).toString('base64url');

  read(body: Buffer): unknown {
    const text = decrypt(body, { version: 'aes128gcm', privateKey: this.#pair, authSecret: this.auth });
    return JSON.parse(text.toString());
  }
}

interface Notice {
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Buffer;
}

/** The response to a notification. With `silence` there is none, and `reset` ends the connection. */
export type PushAnswering =
  { readonly status: number; readonly headers?: Readonly<Record<string, string>> } | 'silence' | 'reset';

/** A Web Push service on loopback that records every notification. */
export class PushService {
  readonly notices: Notice[] = [];
  /** Emits the name of a browser when a notification for it arrives, with the encrypted body. */
  readonly arrivals = new EventEmitter();
  /** The responses to the next notifications. When the list is empty, `answerTo` decides. */
  readonly answers: PushAnswering[] = [];
  answerTo: (browser: string) => PushAnswering = () => ({ status: 201 });
  readonly ca = file('authority.pem');
  readonly #server = createServer(
    // It never closes an idle connection, which a node might be about to reuse.
    { cert: file('first.pem'), key: file('first.key.pem'), keepAliveTimeout: 0 },
    (request, reply) => {
      const pieces: Buffer[] = [];
      request.on('data', (piece: Buffer) => pieces.push(piece));
      request.on('end', () => {
        const body = Buffer.concat(pieces);
        this.notices.push({ headers: request.headers, body });
        const browser = request.url?.slice(1) ?? '';
        this.arrivals.emit(browser, body);

        const answer = this.answers.shift() ?? this.answerTo(browser);
        if (answer === 'reset') request.socket.destroy();
        else if (answer !== 'silence') reply.writeHead(answer.status, answer.headers).end();
      });
    },
  );

  static async open(): Promise<PushService> {
    const service = new PushService();
    service.#server.listen(0, '127.0.0.1');
    await once(service.#server, 'listening');
    return service;
  }

  /** The `host:port` that an operator would allow. */
  get name(): string {
    return `localhost:${(this.#server.address() as AddressInfo).port}`;
  }

  addressOf(browser: string): string {
    return `https://${this.name}/${browser}`;
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}
