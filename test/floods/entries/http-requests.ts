/* Writes HTTP requests, and sizes the floods of them. */

import { ENTRY_HEADER } from '../node/reading.ts';
import {
  pick,
  type BodyKind,
  type Context,
  type Entry,
  type Flood,
  type Request,
  type Size,
} from '../flood.ts';
import { DENSE_BODIES, MEDIUM_BYTES, bodyFor, type Body, type Content } from './http-bodies.ts';

/** A well-formed request. */
export interface HttpRequest {
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly content?: Content;
}

/** Headers that a route or a check may misread. */
const ODD_HEADERS: readonly Readonly<Record<string, string>>[] = [
  { host: '[' },
  { origin: 'null' },
  { origin: 'http://[', 'sec-fetch-site': 'cross-site' },
  { 'x-forwarded-for': ',"[::', 'x-forwarded-proto': '%' },
  { 'accept-language': '__proto__;q=x,*', 'accept-encoding': 'br;q=,gzip' },
  { range: 'bytes=9999999-,-0,a' },
  { range: 'bytes=9999999-' },
  { 'if-none-match': '*', 'if-match': 'W/' },
  { cookie: 'conclave-login=%; conclave-replay=%' },
  { expect: '100-continue' },
  { expect: 'nothing' },
  { 'content-encoding': 'gzip' },
];

/** Repeats, empties or garbles the parameters of a query. */
function withOddQuery(path: string, { random }: Context): string {
  const [route = '', query = ''] = path.split('?');
  const odd = [
    `${query}&${query}`,
    query.replaceAll(/=[^&]*/g, '='),
    `${query}%ff&name=%&name=a&__proto__=a`,
  ];
  return `${route}?${pick(random, odd)}`;
}

/** With `many` senders, each request comes from another client behind a proxy on the node's machine. */
export function proxyHeader({ flood, connection, index }: Context): Readonly<Record<string, string>> {
  const client = `10.${index % 256}.${Math.floor(connection / 256)}.${connection % 256}`;
  return flood.senders === 'many' ? { 'x-forwarded-for': client } : {};
}

export const formatHead = (line: string, headers: Readonly<Record<string, string | number>>): Buffer =>
  Buffer.from(
    [`${line} HTTP/1.1`, ...Object.entries(headers).map((header) => header.join(': ')), '', ''].join('\r\n'),
  );

/** The headers that frame a body, and its bytes on the wire. Some senders do not declare a length. */
function framed({ type, bytes }: Body, { connection }: Context) {
  if (bytes.length === 0) return { headers: {}, bytes };
  if (connection % 5 !== 4)
    return { headers: { 'content-type': type, 'content-length': bytes.length }, bytes };

  const chunked = [Buffer.from(`${bytes.length.toString(16)}\r\n`), bytes, Buffer.from('\r\n0\r\n\r\n')];
  return { headers: { 'content-type': type, 'transfer-encoding': 'chunked' }, bytes: Buffer.concat(chunked) };
}

function writeRequest(
  name: string,
  { path, headers, content = 'nothing' }: HttpRequest,
  context: Context,
): Request {
  const { flood, random } = context;
  const body = bodyFor(content, context);
  const frame = framed(body, context);

  // A request with an odd head rarely gets as far as its body, so that is reserved for a few.
  const oddity = flood.body === 'malformed' ? random.below(content === 'nothing' ? 3 : 10) : null;
  const target = oddity === 0 ? withOddQuery(path, context) : path;
  const head = formatHead(`${name.split(' ')[0]} ${target}`, {
    host: 'localhost',
    [ENTRY_HEADER]: name,
    ...proxyHeader(context),
    ...headers,
    ...frame.headers,
    ...(oddity === 1 && pick(random, ODD_HEADERS)),
    ...(flood.body === 'long head' && { 'x-padding': 'a'.repeat(MEDIUM_BYTES - path.length - 2_000) }),
  });
  return { head, body: frame.bytes, ...(body.fileAt !== undefined && { fileAt: body.fileAt }) };
}

/** @param name the method and the route, and after a comma what else distinguishes the entry. */
export const httpEntry = (
  name: string,
  request: (context: Context) => HttpRequest,
  options: Pick<Entry, 'needs' | 'mayIdle'> = {},
): Entry => ({
  name,
  port: 'http',
  ...options,
  request: (context) => writeRequest(name, request(context), context),
});

/** The requests of a flood at 10 N. Large ones add up to more than the bytes that may wait in a node. */
const REQUESTS: Readonly<Record<Exclude<BodyKind, 'dense'>, number>> = {
  ordinary: 200,
  malformed: 240,
  'long head': 200,
  large: 120,
  streamed: 90,
  oversized: 30,
};
/** Requests that wait for a stalled disk cost little, and have a larger bound. */
const LARGE_WAITING_REQUESTS = 360;
/** More than a node accepts on one connection. */
const LONG_PIPELINE = 110;
const PIPELINING_CONNECTIONS = 10;

function requestsOf({ body, trouble }: Flood, entries: number): number {
  // The routes have different parsers, so each gets every dense body.
  if (body === 'dense') return entries * DENSE_BODIES;
  return body === 'large' && trouble === 'a stalled disk' ? LARGE_WAITING_REQUESTS : REQUESTS[body];
}

export function httpSize(flood: Flood, entries: number): Size {
  const { body, pace } = flood;
  const requests = requestsOf(flood, entries);
  if (pace !== 'pipelined' && pace !== 'never read') return { connections: requests, requestsEach: 1 };

  const connections = Math.max(PIPELINING_CONNECTIONS, entries);
  const total = body === 'long head' ? PIPELINING_CONNECTIONS * LONG_PIPELINE : requests;
  return { connections, requestsEach: Math.ceil(total / connections) };
}
