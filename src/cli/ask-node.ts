import { Agent, request, type RequestOptions } from 'node:http';
import { connect } from 'node:net';
import { pipeline, type Writable } from 'node:stream';
import { dialAddress, formatAddress, type Address } from '../config/address.ts';
import type { NodeId } from '../base/ordered-log.ts';
import type { MemberStatus, NodeStatus } from '../transport/http/node-status.ts';
import { PLAIN, giveProof, nameOfWay, waysTo, type SharedKey, type Way } from '../keys/cluster-keys.ts';
import { visibleText } from '../chat/text/visible-text.ts';

/** What became of asking a node for its status. */
export type NodeAnswer =
  | { readonly kind: 'up'; readonly node: NodeId; readonly status: NodeStatus }
  | ({ readonly kind: 'down'; readonly node: NodeId } & NoAnswer);

/** Why nothing came back. */
export interface NoAnswer {
  /** The end of a sentence that begins with the node's name. */
  readonly why: string;
  /** Something listens there that has not proved that it belongs to the cluster, so nothing was asked. */
  readonly isUnproved?: true;
}

const TIMEOUT_MS = 1_000;
const SILENT = 'does not answer';
const OK = 200;

/** What version 0.1.0 does not say of itself, as it is: a cluster is upgraded node by node, and looked at meanwhile. */
const SAID_LATER: Partial<NodeStatus> = { time: '', wrongClocks: [], unreached: [], folderGone: false };

/**
 * Asks one node. Never fails: a node that does not answer is an answer too.
 * @param ways how to connect: see `readerWays`.
 */
export async function askNode(
  node: NodeId,
  http: Address,
  ways: readonly Way[] = PLAIN,
): Promise<NodeAnswer> {
  const down = (why: string): NodeAnswer => ({ kind: 'down', node, why });
  if (http.port === 0) return down('its HTTP port is unknown, because the configuration sets it to 0');
  const answer = await askAddress(http, waysTo(node, ways));
  if (answer.kind === 'down') return { ...answer, node };
  if (answer.status?.node !== node) return down(`${atOf(http)} is not node ${node}`);
  return { kind: 'up', node, status: answer.status };
}

/** Whether a node ran out of time. Unlike one whose port is closed, it may be running. */
export const isSilent = (answer: NodeAnswer): boolean =>
  answer.kind === 'down' && answer.why.endsWith(SILENT);

/** What became of asking an address; `status` is null if it is no node that listens there. */
type AddressAnswer =
  { readonly kind: 'answered'; readonly status: NodeStatus | null } | ({ readonly kind: 'down' } & NoAnswer);

/** Asks the server at this address. Never fails. */
export async function askAddress(http: Address, ways: readonly Way[] = PLAIN): Promise<AddressAnswer> {
  const at = atOf(http);
  try {
    const reply = await askHttp(at, '/status', { timeoutMs: TIMEOUT_MS, ways });
    if (reply.status !== OK) return { kind: 'down', why: `${at} answers with status ${reply.status}` };
    const status = reply.json() as Partial<NodeStatus> | null;
    return {
      kind: 'answered',
      status: typeof status?.node === 'string' ? ({ ...SAID_LATER, ...status } as NodeStatus) : null,
    };
  } catch (error) {
    const why = `${at} ${reasonOf(error)}`;
    return error instanceof UnprovedError ? { kind: 'down', why, isUnproved: true } : { kind: 'down', why };
  }
}

/** Whether the node at this address calls itself ready. */
export async function askReady(http: Address): Promise<boolean> {
  try {
    const { status } = await askHttp(atOf(http), '/readyz', { timeoutMs: TIMEOUT_MS });
    return status === OK;
  } catch {
    return false;
  }
}

function atOf(http: Address): string {
  return formatAddress(dialAddress(http));
}

/** Why a request came to nothing, as the end of a sentence that begins with the address. */
export function reasonOf(error: unknown): string {
  return error instanceof RequestError ? error.message : 'cannot be queried';
}

/** Who belongs to the cluster, from the node that knows best: the leader, else the one that is furthest. Empty if no node knows. Pure. */
export function membersOf(answers: readonly NodeAnswer[]): readonly MemberStatus[] {
  const best = answers
    .flatMap((answer) => (answer.kind === 'up' && answer.status.members.length > 0 ? [answer.status] : []))
    .reduce<NodeStatus | null>(
      (best, status) => (best === null || knowsMore(status, best) ? status : best),
      null,
    );
  return best?.members ?? [];
}

function knowsMore(one: NodeStatus, other: NodeStatus): boolean {
  if (one.term !== other.term) return one.term > other.term;
  if ((one.role === 'leader') !== (other.role === 'leader')) return one.role === 'leader';
  return one.commitIndex > other.commitIndex;
}

interface HttpRequest {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly body?: Readonly<Record<string, unknown>>;
  readonly timeoutMs: number;
  /** An answer that is longer is broken off. */
  readonly mostBytes?: number;
  /**
   * Opens the stream that receives the body of a reply with status 200. Only a silence of `timeoutMs` ends that transfer.
   * It is called when the reply arrives, because `pipeline` throws from Node 24 on if its destination has already failed.
   */
  readonly into?: () => Writable;
  /** How to connect, in the order in which it is tried; plainly unless given. The next is tried only if the node has not proved itself by this one. */
  readonly ways?: readonly Way[];
  /** Keeps its connections for further requests; each has one of its own unless given. */
  readonly keep?: KeptConnections;
}

/** Connections for many requests: each costs both ends some milliseconds until the node has proved itself. */
export class KeptConnections {
  /** By how they are made. */
  readonly #agents = new Map<string, Agent>();

  agentFor(way: Way, timeoutMs: number): Agent {
    const known = this.#agents.get(nameOfWay(way));
    if (known !== undefined) return known;
    const agent = new Agent({ keepAlive: true });
    if (way.kind === 'proved') Object.assign(agent, { createConnection: provingBy(way.key, timeoutMs) });
    this.#agents.set(nameOfWay(way), agent);
    return agent;
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }
}

export interface HttpReply {
  readonly status: number;
  /** With nothing in its texts that a terminal would obey. @throws {RequestError} if it is no JSON. */
  json(): unknown;
  /** The same with its texts as they are, to be stored. */
  exactJson(): unknown;
}

/** The key by which each address has proved itself last: it is tried first. */
const proved = new Map<string, string>();

/** Of an answer that is kept in memory. The longest is the list of all files. */
const MAX_BYTES = 64 * 2 ** 20;

/** How often it is looked whether an answer has come, until it is given up. */
const LOOKS = 10;

/** A request that came to nothing. */
export class RequestError extends Error {
  readonly code = 'REQUEST';
  /** Who was asked: `host:port`. */
  at = '';
  /** Whether the server may have read it. */
  readonly wasSent: boolean;

  /** `why` ends a sentence that begins with the address. */
  constructor(why: string, wasSent: boolean, options?: ErrorOptions) {
    super(why, options);
    this.name = 'RequestError';
    this.wasSent = wasSent;
  }
}

/** The node has not proved that it holds the key, so it was told nothing. */
class UnprovedError extends RequestError {}

/**
 * Asks the node at `host:port`. Not by `fetch`, which refuses the ports that web browsers refuse (6669 is one), and does not say
 * whether a request that failed had been sent.
 * @throws {RequestError}
 */
export async function askHttp(at: string, path: string, asked: HttpRequest): Promise<HttpReply> {
  const ways = asked.ways ?? PLAIN;
  const way = ways.find((one) => nameOfWay(one) === proved.get(at)) ?? ways[0] ?? { kind: 'plain' };
  const others = ways.filter((one) => one !== way);
  try {
    const reply = await ask(at, path, asked, way);
    if (way.kind === 'proved') proved.set(at, nameOfWay(way));
    return reply;
  } catch (error) {
    if (error instanceof RequestError) error.at = at;
    if (!(error instanceof UnprovedError) || others.length === 0) throw error;
    return askHttp(at, path, { ...asked, ways: others });
  }
}

function ask(at: string, path: string, asked: HttpRequest, way: Way): Promise<HttpReply> {
  const { method = 'GET', body, timeoutMs, mostBytes = MAX_BYTES } = asked;
  return new Promise((resolve, reject) => {
    let wasSent = false;
    let looks = 0;
    const connecting =
      asked.keep !== undefined
        ? { agent: asked.keep.agentFor(way, timeoutMs) }
        : way.kind === 'plain'
          ? { agent: false }
          : { createConnection: provingBy(way.key, timeoutMs) };
    // The path is passed on its own: in a URL `..` would mean the folder above, but here it is an account's name.
    const sent = request(`http://${at}`, { path, method, ...connecting }, (reply) => {
      if (asked.into !== undefined && reply.statusCode === 200) {
        clearInterval(timer);
        reply.setTimeout(timeoutMs, () => reply.destroy(new Error('timed out')));
        pipeline(reply, asked.into(), (error) => (error ? fail(error) : resolve(replyOf(200, ''))));
        return;
      }
      const parts: Buffer[] = [];
      let bytes = 0;
      reply
        .on('data', (part: Buffer) => {
          parts.push(part);
          bytes += part.byteLength;
          if (bytes > mostBytes) reply.destroy(new RequestError('sent a response that is too large', true));
        })
        .on('error', fail)
        .on('end', () => {
          clearInterval(timer);
          resolve(replyOf(reply.statusCode ?? 0, Buffer.concat(parts).toString()));
        });
    });
    // In looks, not by one timer: if this process itself stood still, that is no silence of the other.
    const timer = setInterval(() => {
      looks += 1;
      if (looks === LOOKS) sent.destroy(new Error('timed out'));
    }, timeoutMs / LOOKS);
    // The node is at work, and says so.
    sent.on('information', () => (looks = 0));
    sent.on('error', fail).on('socket', (socket) => {
      // One that is proved was connected before.
      if (socket.connecting) socket.once('connect', () => (wasSent = true));
      else wasSent = true;
    });
    const text = body === undefined ? '' : JSON.stringify(body);
    if (body !== undefined) sent.setHeader('content-type', 'application/json');
    // Said for DELETE, too, of which Node supposes that it has no body.
    sent.setHeader('content-length', Buffer.byteLength(text)).end(text);

    function fail(error: Error): void {
      clearInterval(timer);
      if (error instanceof RequestError) return reject(error);
      const why = looks === LOOKS ? SILENT : whyNot(error);
      reject(new RequestError(why, wasSent, { cause: error }));
    }
  });
}

/** Connects, and has the node prove that it holds the key before it is told anything. */
function provingBy(key: SharedKey, timeoutMs: number): NonNullable<RequestOptions['createConnection']> {
  return ({ host, port }, done) => {
    const socket = connect({ host: host ?? '', port: Number(port) });
    const fail = (error: Error): void => {
      clearTimeout(timer);
      done(error, socket);
      socket.destroy();
    };
    const timer = setTimeout(() => fail(new RequestError(SILENT, false)), timeoutMs);
    const refuse = (cause?: Error): void =>
      fail(
        new UnprovedError(
          "rejected this command's key. The key was revoked, or the node has a different cluster.secret.json, or none",
          false,
          { cause },
        ),
      );
    socket.on('error', fail).once('connect', () => {
      const proving = giveProof(socket, key);
      proving
        .on('error', refuse)
        .on('close', refuse)
        .once('secureConnect', () => {
          if (proving.destroyed) return;
          clearTimeout(timer);
          proving.off('error', refuse).off('close', refuse);
          done(null, proving);
        });
    });
    return undefined;
  };
}

function replyOf(status: number, text: string): HttpReply {
  const exactJson = (): unknown => {
    try {
      return JSON.parse(text);
    } catch (error) {
      throw new RequestError('does not answer with JSON', true, { cause: error });
    }
  };
  const json = (): unknown => {
    const value = exactJson();
    try {
      return harmless(value);
    } catch (error) {
      // Nobody nests as deep as that but to do harm.
      throw new RequestError('sent JSON that is not a Conclave response', true, { cause: error });
    }
  };
  return { status, exactJson, json };
}

/** Whoever listens there may not be a node at all. Newlines stay: some answers have several lines. */
function harmless(value: unknown): unknown {
  if (typeof value === 'string') return value.split('\n').map(visibleText).join('\n');
  if (Array.isArray(value)) return value.map(harmless);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [visibleText(key), harmless(inner)]));
}

function whyNot(error: NodeJS.ErrnoException): string {
  const code = error.code ?? error.message;
  if (code === 'ECONNREFUSED') return 'refuses connections';
  if (code === 'ECONNRESET') return 'closed the connection';
  return code.startsWith('HPE_') ? 'does not speak HTTP' : `cannot be reached (${code})`;
}
