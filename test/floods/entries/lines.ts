/* What the pipe protocol and IRC share: lines over TCP or a WebSocket, and the size of their floods. */

import {
  CREDENTIALS,
  NO_BYTES,
  PACES,
  pick,
  type BodyKind,
  type Context,
  type Entry,
  type Flood,
  type Request,
  type SecretKind,
  type Size,
} from '../flood.ts';
import { frameHeader, handshake } from './web-sockets.ts';

/** Far beyond every limit for a line or a message. */
const OVERSIZED = Buffer.alloc(2_000_000, 'a');
/** A dense request repeats its line up to this size. */
const DENSE_BYTES = 32_000;
const ODD_WORDS = [
  '',
  '#',
  '-1',
  '0',
  '9'.repeat(20),
  '__proto__',
  '\u202e\0',
  '%ff\\',
  '*'.repeat(200),
  ',,,',
];

export interface Protocol {
  readonly port: 'client' | 'irc';
  readonly webSocketPath: string;
  readonly needs: SecretKind;
  /** What separates the words of a line. */
  readonly separator: string;
  /** The length of a long line that is still accepted. */
  readonly maxBytes: number;
  /** The lines that log in with the context's credential. */
  logIn(context: Context): readonly string[];
  mayIdle(flood: Flood): boolean;
}

/** Replaces a word of the line, cuts the line, or adds bytes that are not UTF-8. Some lines stay intact. */
function malformed(line: string, { separator }: Protocol, { random }: Context): Buffer {
  if (random.below(3) === 0) return Buffer.from(line);

  const words = line.split(separator);
  const at = 1 + random.below(words.length);
  const changed = [words.toSpliced(at, 1, pick(random, ODD_WORDS)), words.slice(0, at)];
  const choice = random.below(6);
  return choice === 0
    ? Buffer.concat([Buffer.from(line), Buffer.from([0xff, 0xc0])])
    : Buffer.from(changed[choice === 1 ? 1 : 0]!.join(separator));
}

const NEWLINE = Buffer.from('\n');

/** How a transport delimits a line. */
type Framing = (line: Buffer) => Request;

const OVER_TCP: Framing = (line) => ({ head: NO_BYTES, body: Buffer.concat([line, NEWLINE]) });
const OVER_WEB_SOCKET: Framing = (line) => ({ head: frameHeader(line.length), body: line });

const joined = (...requests: readonly Request[]): Buffer =>
  Buffer.concat(requests.flatMap(({ head, body }) => [head, body]));

function requestFor(line: string, protocol: Protocol, framing: Framing, context: Context): Request {
  switch (context.flood.body) {
    case 'oversized':
      return framing(OVERSIZED);
    case 'malformed':
      return framing(malformed(line, protocol, context));
    case 'large':
      return framing(Buffer.from(`${line}${protocol.separator}`.padEnd(protocol.maxBytes, 'a')));
    case 'dense': {
      const one = Buffer.from(`${line}\n`);
      return framing(Buffer.alloc(DENSE_BYTES - (DENSE_BYTES % one.length) - NEWLINE.length, one));
    }
    default:
      return framing(Buffer.from(line));
  }
}

/** The two entries that repeat one command: over TCP, and over a WebSocket. */
export function lineEntries(name: string, protocol: Protocol, line: (context: Context) => string): Entry[] {
  const logIn = (framing: Framing, context: Context): Buffer =>
    joined(...protocol.logIn(context).map((it) => framing(Buffer.from(it))));

  return [
    {
      name,
      port: protocol.port,
      needs: protocol.needs,
      opening: (context) => logIn(OVER_TCP, context),
      request: (context) => requestFor(line(context), protocol, OVER_TCP, context),
      mayIdle: (flood) => protocol.mayIdle(flood),
    },
    {
      name: `${name}, over a WebSocket`,
      port: 'http',
      needs: protocol.needs,
      opening: (context) =>
        Buffer.concat([handshake(protocol.webSocketPath, context), logIn(OVER_WEB_SOCKET, context)]),
      request: (context) => requestFor(line(context), protocol, OVER_WEB_SOCKET, context),
      // The node waits longer for a WebSocket the more it has sent to it.
      mayIdle: ({ pace }) => pace !== 'never finished',
    },
  ];
}

/** A flood of every command of a protocol, on a few connections each. */
export const COMMAND_FLOODS = {
  sendsLines: true,
  credentials: CREDENTIALS,
  bodies: ['ordinary', 'malformed'],
  paces: ['pipelined', 'abandoned'],
  senders: ['many'],
  hardest: [{ body: 'malformed', pace: 'pipelined' }],
  troubles: ['no trouble', 'a stalled disk'],
  size: (_flood: Flood, entries: number): Size => ({ connections: Math.max(10, entries), requestsEach: 16 }),
} as const;

/** More than the node's limit for connections, and its room for refused ones. */
const MANY_CONNECTIONS = 300;
/** Only with few connections is the memory that they may hold far below what they send. */
const FEW_CONNECTIONS = 10;
/** The requests on each of the few. Once a rate limit or a full buffer stops the node, more cost nothing. */
const REQUESTS_EACH: Partial<Record<BodyKind, number>> = {
  ordinary: 300,
  large: 250,
  dense: 60,
  oversized: 1,
};

/** A flood of the few commands that send, store or receive the most. */
export const STREAM_FLOODS = {
  sendsLines: true,
  credentials: CREDENTIALS,
  bodies: ['ordinary', 'large', 'oversized', 'dense'],
  paces: PACES,
  senders: ['one', 'many'],
  troubles: ['no trouble', 'a stalled disk'],
  hardest: [{ body: 'dense', pace: 'never read', senders: 'one' }],
  size({ body, pace }: Flood): Size {
    const isOneLine =
      (pace === 'one each' || pace === 'never finished') && body !== 'oversized' && body !== 'dense';
    return isOneLine
      ? { connections: MANY_CONNECTIONS, requestsEach: 1 }
      : { connections: FEW_CONNECTIONS, requestsEach: REQUESTS_EACH[body]! };
  },
} as const;
