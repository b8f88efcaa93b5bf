/* Sends a flood at its pace. The entry points write the requests, and this decides when their bytes leave. */

import { connect, type Socket } from 'node:net';
import { seededRandom, type Random } from '../../src/raft/core/random.ts';
import { connectPsk } from '../../src/secrets/cluster-keys.ts';
import { BYSTANDER_ADDRESS } from './bystanders.ts';
import { LOOPBACK } from './clients.ts';
import {
  HTTP_CUTS,
  INVALID_CREDENTIALS,
  NO_BYTES,
  times,
  type Context,
  type Entry,
  type Flood,
  type Request,
  type Size,
} from './flood.ts';
import { connectionName } from './node/reading.ts';
import { newUser, secretsOf } from './secrets.ts';
import type { Stage } from './stage.ts';

/** A flood's addresses begin with this. All of 127.0.0.0/8 is loopback. */
const ADDRESS_PREFIX = '127.9.0.';
/** The accounts and addresses of `many` senders. */
const MANY = 6;
/** This many connections open and write at once. It is below the node's limit, so that it reads them all. */
const BATCH = 30;
/** The pieces of a slow request, and the time between them. */
const SLOW_PIECES = 3;
const SLOW_PAUSE_MS = 50;
const BATCH_PAUSE_MS = 5;
/** What a request lacks if it is cut before the end. It is enough to drip for the whole test. */
const WITHHELD_BYTES = 16;

interface User {
  readonly name: string;
  readonly secrets: Awaited<ReturnType<typeof secretsOf>>;
}

interface Connection {
  readonly entry: Entry;
  readonly tcp: Socket;
  /** The TCP socket, or TLS on top of it. */
  readonly stream: Socket;
  /** The bytes to send, and those that an unfinished request lacks. */
  readonly toSend: readonly Buffer[];
  withheld: Buffer;
  /** Whether it is cut in an HTTP head or body, at a point where the node must not wait long for the rest. */
  readonly isCutInText: boolean;
}

export class Sender {
  readonly entries: readonly Entry[];
  readonly size: Size;
  readonly #stage: Stage;
  readonly #flood: Flood;
  readonly #random: Random;
  readonly #users: User[] = [];
  readonly #connections: Connection[] = [];
  /** The connections by their `connectionName`. A new one may have the name of a closed one. */
  readonly #byName = new Map<string, Connection>();

  constructor(stage: Stage, flood: Flood) {
    this.#stage = stage;
    this.#flood = flood;
    this.#random = seededRandom(flood.seed);
    this.entries = flood.group.entries(stage.routes).filter(({ name }) => name === (flood.focus ?? name));
    this.size = flood.group.size(flood, this.entries.length);
  }

  /** Creates the flood's accounts and credentials. */
  async prepare(): Promise<void> {
    const { credential, senders } = this.#flood;
    const kinds = new Set(this.entries.flatMap(({ needs }) => needs ?? []));

    // Only these credentials have a share for each account.
    const isPerAccount =
      credential === 'valid' &&
      (['login', 'administrator', 'code', 'ticket'] as const).some((it) => kinds.has(it));
    const accounts = senders === 'many' && isPerAccount ? MANY : 1;

    for (const each of credential === 'any invalid'
      ? INVALID_CREDENTIALS
      : times(accounts, () => credential)) {
      const name = await newUser(this.#stage);
      this.#users.push({ name, secrets: await secretsOf(this.#stage, name, kinds, each) });
    }
  }

  /** Opens further connections until it has opened this many, and sends their requests. */
  async sendUpTo(connections: number): Promise<void> {
    const { node } = this.#stage;
    const { pace } = this.#flood;
    if (pace === 'never read') await node.call('stallReaders', ADDRESS_PREFIX);

    while (this.#connections.length < connections) {
      const batch = times(Math.min(BATCH, connections - this.#connections.length), () => this.#open());
      await Promise.all(batch.map(untilConnected));

      const pieces = pace === 'slow' ? SLOW_PIECES : 1;
      for (let piece = 0; piece < pieces; piece++) {
        await node.receiveAtOnce(() => batch.forEach((connection) => writePiece(connection, piece, pieces)));
        await node.pass(pace === 'slow' ? SLOW_PAUSE_MS : BATCH_PAUSE_MS);
      }
      if (pace === 'abandoned') batch.forEach(reset);
    }
  }

  /** Sends one more byte of each unfinished request, so that no connection is idle. */
  drip(): void {
    for (const connection of this.#connections.filter(({ withheld }) => withheld.length > 1)) {
      connection.stream.write(connection.withheld.subarray(0, 1));
      connection.withheld = connection.withheld.subarray(1);
    }
  }

  /**
   * Returns the entry point of each open connection that the node should have closed by now.
   * @param after `dripping` for longer than the timeouts for a head and a body, or a long `silence`.
   */
  overdue(openNames: readonly string[], after: 'dripping' | 'silence'): readonly string[] {
    const isOverdue = ({ entry, isCutInText }: Connection): boolean =>
      after === 'dripping' ? isCutInText : entry.mayIdle?.(this.#flood) !== true;

    const open = openNames.flatMap((name) => this.#byName.get(name) ?? []);
    return open.filter(isOverdue).map(({ entry }) => entry.name);
  }

  async leave(): Promise<void> {
    this.#connections.forEach(reset);
    await this.#stage.node.call('stallReaders', null);
  }

  #open(): Connection {
    const flood = this.#flood;
    const number = this.#connections.length;

    const entry = this.entries[(flood.seed + number) % this.entries.length]!;
    const user = this.#users[this.#random.below(this.#users.length)]!;
    const values = (entry.needs && user.secrets.get(entry.needs)) ?? [''];
    const secret = values[number % values.length]!;

    const round = Math.floor(number / this.entries.length);
    const context = {
      flood,
      connection: number,
      round,
      index: 0,
      user: user.name,
      secret,
      random: this.#random,
    };
    const opening = entry.opening?.(context) ?? NO_BYTES;
    const requests = times(this.size.requestsEach, (index) => entry.request({ ...context, index }));
    const { sent, ...rest } = cut(requests.pop()!, context);
    const toSend = [opening, ...requests.flatMap(({ head, body }) => [head, body]), ...sent];

    const port = this.#stage.ports[entry.port];
    const tcp = connect({
      host: LOOPBACK,
      port,
      localAddress: this.#nextAddress(),
      allowHalfOpen: true,
      noDelay: true,
    });
    const stream = entry.needs === 'operator key' && secret !== '' ? withKey(tcp, secret) : tcp;
    for (const socket of [tcp, stream]) socket.on('error', () => undefined);
    stream.resume();

    const connection = { entry, tcp, stream, toSend, ...rest };
    this.#connections.push(connection);
    tcp.once('connect', () => {
      this.#byName.set(connectionName(tcp.localAddress, tcp.localPort, port), connection);
    });
    return connection;
  }

  #nextAddress(): string {
    const { senders } = this.#flood;
    if (senders === "one at the bystanders' address") return BYSTANDER_ADDRESS;
    return `${ADDRESS_PREFIX}${senders === 'many' ? 1 + this.#random.below(MANY) : 1}`;
  }
}

/** Splits a connection's last request into what is sent and what is withheld. */
function cut({ head, body, fileAt = Infinity }: Request, { flood, round }: Context) {
  if (flood.pace !== 'never finished') return { sent: [head, body], withheld: NO_BYTES, isCutInText: false };

  const isHttp = head.includes(' HTTP/1.');
  const place = isHttp ? (flood.cut ?? HTTP_CUTS[round % HTTP_CUTS.length]) : 'before the end';
  if (place === 'in the head' || body.length === 0) {
    const half = Math.floor(head.length / 2);
    return {
      sent: [head.subarray(0, half)],
      withheld: isHttp ? head.subarray(half) : NO_BYTES,
      isCutInText: isHttp,
    };
  }

  const at = place === "after the body's first byte" ? 1 : Math.max(0, body.length - WITHHELD_BYTES);
  return {
    sent: [head, body.subarray(0, at)],
    withheld: body.subarray(at),
    isCutInText: isHttp && at + WITHHELD_BYTES < fileAt,
  };
}

function withKey(tcp: Socket, secret: string): Socket {
  const [key = '', ...identity] = secret.split(' ');
  return connectPsk(tcp, { key: Buffer.from(key, 'hex'), identity: identity.join(' ') });
}

/** Resolves also if the node has refused the connection. */
const untilConnected = ({ tcp, stream }: Connection): Promise<void> =>
  new Promise((resolve) => {
    stream
      .once(stream === tcp ? 'connect' : 'secureConnect', resolve)
      .once('error', resolve)
      .once('close', resolve);
  });

/** Writes one of `pieces` equal parts of a connection's bytes. */
function writePiece({ stream, toSend }: Connection, piece: number, pieces: number): void {
  const total = toSend.reduce((bytes, { length }) => bytes + length, 0);
  let from = Math.floor((total * piece) / pieces);
  let to = Math.floor((total * (piece + 1)) / pieces);

  stream.cork();
  for (const bytes of toSend) {
    if (to > 0 && from < bytes.length) stream.write(bytes.subarray(Math.max(0, from), to));
    from -= bytes.length;
    to -= bytes.length;
  }
  stream.uncork();
}

function reset({ tcp, stream }: Connection): void {
  if (stream === tcp && !tcp.destroyed) tcp.resetAndDestroy();
  else stream.destroy();
}
