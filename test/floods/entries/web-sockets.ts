/* WebSockets: their handshake and frames, and floods of frames that carry no command. */

import { NO_BYTES, type Context, type Entry, type Group } from '../flood.ts';
import { formatHead, proxyHeader } from './http-requests.ts';

export const WEB_SOCKET_PATHS = ['/pipe', '/irc', '/events'] as const;

/** The first byte of a frame: its opcode, and the bit that ends a message (RFC 6455 §5.2). */
const FINAL = 0x80;
const TEXT = 0x1;
const CONTINUATION = 0x0;
const PING = 0x9;
const PONG = 0xa;
const RESERVED = 0xf;

export const handshake = (path: string, context?: Context): Buffer =>
  formatHead(`GET ${path}`, {
    host: 'localhost',
    connection: 'upgrade',
    upgrade: 'websocket',
    'sec-websocket-version': 13,
    'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
    ...(context && proxyHeader(context)),
  });

/** The header of a frame. Its mask is zero, which leaves the payload as it is. */
export function frameHeader(bytes: number, firstByte = FINAL | TEXT): Buffer {
  const MASKED = 0x80;
  const mask = [0, 0, 0, 0];
  if (bytes < 126) return Buffer.from([firstByte, MASKED | bytes, ...mask]);

  const length = [bytes >> 24, bytes >> 16, bytes >> 8, bytes];
  return Buffer.from([firstByte, MASKED | 127, 0, 0, 0, 0, ...length, ...mask]);
}

const frame = (firstByte: number, bytes: number): Buffer =>
  Buffer.concat([frameHeader(bytes, firstByte), Buffer.alloc(bytes, 'a')]);

/** Each request repeats its frame up to this size. */
const RUN_BYTES = 30_000;

/** The first frame of a connection, and the one that is then repeated. */
const FRAMES: Readonly<Record<string, readonly [first: Buffer, repeated: Buffer]>> = {
  'empty pings': [NO_BYTES, frame(FINAL | PING, 0)],
  'full pings': [NO_BYTES, frame(FINAL | PING, 125)],
  pongs: [NO_BYTES, frame(FINAL | PONG, 0)],
  'empty messages': [NO_BYTES, frame(FINAL | TEXT, 0)],
  'empty fragments': [frame(TEXT, 1), frame(CONTINUATION, 0)],
  'small fragments': [frame(TEXT, 1), frame(CONTINUATION, 1)],
  'large fragments': [frame(TEXT, 1), frame(CONTINUATION, RUN_BYTES / 2)],
  'an endless frame': [frameHeader(2 ** 26), Buffer.from('a')],
  'invalid frames': [NO_BYTES, frame(FINAL | RESERVED, 0)],
};

const FRAME_ENTRIES = [...WEB_SOCKET_PATHS, '/missing'].flatMap((path) =>
  Object.entries(FRAMES).map(([name, [first, repeated]]): Entry => {
    const run = Buffer.alloc(RUN_BYTES - (RUN_BYTES % repeated.length), repeated);
    return {
      name: `WebSocket ${path}, ${name}`,
      port: 'http',
      opening: (context) => Buffer.concat([handshake(path, context), first]),
      request: ({ flood }) => ({ head: NO_BYTES, body: flood.body === 'dense' ? run : repeated }),
      mayIdle: () => path !== '/missing',
    };
  }),
);

export const WEB_SOCKET_FRAMES: Group = {
  name: 'WebSocket frames',
  sendsLines: true,
  credentials: ['none'],
  bodies: ['ordinary', 'dense'],
  paces: ['pipelined', 'never read', 'abandoned'],
  senders: ['one', 'many'],
  troubles: ['no trouble'],
  hardest: [{ body: 'dense', pace: 'never read', lingers: true }],
  entries: () => FRAME_ENTRIES,
  size: ({ body }) =>
    body === 'dense'
      ? { connections: FRAME_ENTRIES.length, requestsEach: 3 }
      : { connections: 400, requestsEach: 1 },
};
