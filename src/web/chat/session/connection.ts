/*
 * Connects the client library to the cluster's nodes over WebSockets. It also recognizes links to them,
 * and makes random names.
 */

import type {
  ClientPlatform,
  Connection,
  ConnectionListener,
  ShellOptions,
} from '../../../client/client-shell.ts';
import { SLOW_ROUND_TRIP_MS, type ClientNode } from '../../../client/client-types.ts';
import { openSocket } from '../../shared/connections/open-connection.ts';
import {
  firstNodeUrl,
  nodesInOrder,
  normalizeOrigin,
  recordConnection,
  siteNodes,
} from '../../shared/connections/site-nodes.ts';
import { MAX_QUERIES } from './scheduling.ts';
import { Store } from './store.ts';

/**
 * The options of the client library for a web page.
 * - `as`: receive the messages of all the account's conversations.
 * - `begin`: follow the page's order of nodes.
 * - `flags`: lines include `isComment` and `isContinued`.
 * - `learnNodes`: ignore the TCP addresses that nodes announce.
 * - `passwords`: wait in a busy node's login queue, instead of retrying.
 * - `pipelining`: send queries together, and writes one at a time, so that messages keep their order.
 */
export const webClientOptions = (): Pick<
  ShellOptions,
  'nodes' | 'as' | 'begin' | 'flags' | 'learnNodes' | 'limits' | 'passwords' | 'pipelining'
> => ({
  nodes: webNodes().map(({ node }) => node),
  as: 'device',
  begin: 'with-the-first',
  flags: true,
  learnNodes: 'never',
  passwords: 'in-queue',
  pipelining: 'queries',
  limits: { maxInFlight: MAX_QUERIES, maxRoundTripMs: SLOW_ROUND_TRIP_MS },
});

/** Opens a WebSocket connection to a node for the client library. */
export const connectWeb: ClientPlatform['connect'] = (node, listener, purpose) => {
  const known = webNodes().find((one) => one.node.host === node.host && one.node.port === node.port);
  const url = known?.url ?? location.origin;
  if (purpose === 'probe') return new WebSocketConnection(url, listener);

  let hasOpened = false;
  const ended: ConnectionListener['ended'] = (why) => {
    if (hasOpened) resets += 1;
    listener.ended(why);
  };

  const opened = (): void => {
    hasOpened = true;
    listener.opened();

    if (silentUrl !== null) silences.set(silentUrl, silencesOf(silentUrl) + 1);
    recordConnection(url, { afterSilence: silentUrl !== null });
    silentUrl = null;
    connectionCount.change((times) => times + 1);
  };
  return new WebSocketConnection(url, { ...listener, opened, ended });
};

/** A node's address for the client library, and the URL of its web pages. */
export interface WebNode {
  readonly node: ClientNode;
  readonly url: string;
}

/** The nodes that this page can reach, in the order to try them. */
export function webNodes(): readonly WebNode[] {
  return nodesInOrder().map(({ id, url }) => {
    const { hostname, port, protocol: scheme } = new URL(url);
    return { url, node: { id, host: hostname, port: Number(port) || (scheme === 'https:' ? 443 : 80) } };
  });
}

/**
 * Returns the hash of a link to the chat page on any node of this cluster; null if the link leads elsewhere.
 */
export function clusterLinkHash(link: string): string | null {
  // Splits `https://chat.example.com/#ann/17` at the `#`. A link with a path or a query does not match.
  const [, origin = '', hash = null] = /^(https?:\/\/[^/?#]+)\/?(#.+)$/i.exec(link) ?? [];
  const own = [location.origin, ...siteNodes().map(({ url }) => url)];
  return own.some((url) => normalizeOrigin(url) === normalizeOrigin(origin.toLowerCase())) ? hash : null;
}

/**
 * The longest WebSocket message, in UTF-16 code units. Each takes at most 3 bytes, and 60,000 bytes are below
 * the 64 KiB that a node accepts.
 */
const MAX_MESSAGE_LENGTH = 20_000;

/** The reason for every closed connection, because browsers do not report the real one. */
const NOT_REACHED = 'the connection ended';

/** Counts the connections that have been opened. */
export const connectionCount = new Store(0);

let resets = 0;

/** Counts the connections that the other side has ended. A link that is only slow does not do that. */
export const resetCount = (): number => resets;

/** The URL that the page has left because it went silent or was cut off, until the next connection opens. */
let silentUrl: string | null = null;
const silences = new Map<string, number>();

export function recordSilentNode(): void {
  silentUrl = firstNodeUrl();
}

/**
 * How often the machine behind this URL has gone silent. Transfers that began under a lower count are stuck.
 * It changes together with `connectionCount`, when they can start again.
 */
export const silencesOf = (url: string): number => silences.get(url) ?? 0;

/** Matches the last line of a numbered reply, such as `#7|ok|end`. */
const REPLY_END = /(?:^|\n)#\d+\|[a-z][^\n]*\n/;

/** Implements the client library's `Connection` for the pipe protocol over a WebSocket. */
class WebSocketConnection implements Connection {
  readonly #socket: WebSocket;
  readonly #encoder = new TextEncoder();
  #listener: ConnectionListener | null;
  /** What has arrived behind a reply, and has not been passed on yet. */
  #textAfterReply = '';
  /** Starts the task that passes that text on. A timer would take up to a minute in a background tab. */
  readonly #nextTask = new MessageChannel();
  #hasEnded = false;

  /** @param node the URL of the node's web pages, such as `http://127.0.0.1:8001`. */
  constructor(node: string, listener: ConnectionListener) {
    this.#listener = listener;
    this.#socket = openSocket(`${node.replace(/^http/, 'ws')}/pipe`);

    this.#socket.addEventListener('open', () => this.#listener?.opened());
    this.#socket.addEventListener('message', ({ data }: MessageEvent<string>) => this.#passOn(data));
    this.#socket.addEventListener('close', () => {
      this.#hasEnded = true;
      this.#passOn('');
    });
    this.#nextTask.port1.addEventListener('message', () => this.#passOn(''));
    this.#nextTask.port1.start();
  }

  /**
   * Passes received text on, up to the end of a reply. The rest follows in a later task, in a call with
   * empty `data`. The end of the connection is reported last.
   *
   * That keeps the order, because a reply is handled when its promise resolves, and a pushed line at once.
   * An edit that follows a page of history would otherwise be applied first, and then be overwritten.
   */
  #passOn(data: string): void {
    const text = this.#textAfterReply + data;
    if (text === '' && this.#hasEnded) {
      const listener = this.#listener;
      this.abandon();
      return listener?.ended(NOT_REACHED);
    }

    const reply = REPLY_END.exec(text);
    const end = reply === null ? text.length : reply.index + reply[0].length;

    this.#textAfterReply = text.slice(end);
    if (this.#textAfterReply !== '' || this.#hasEnded) this.#nextTask.port2.postMessage(null);
    if (end > 0) this.#listener?.received(this.#encoder.encode(text.slice(0, end)));
  }

  write(text: string): void {
    for (const message of messagesOf(text)) this.#socket.send(message);
  }

  abandon(): void {
    this.#listener = null;
    this.#nextTask.port1.close();
    this.#socket.close();
  }
}

/** Packs whole lines into WebSocket messages within the size limit. */
export function messagesOf(text: string): readonly string[] {
  const messages: string[] = [];
  // Each line keeps its line break.
  for (const line of text.split(/(?<=\n)/)) {
    const last = messages.at(-1);
    if (last === undefined || last.length + line.length > MAX_MESSAGE_LENGTH) messages.push(line);
    else messages[messages.length - 1] = last + line;
  }
  return messages;
}

/** Returns a unique random name. `crypto.randomUUID` is not available over plain HTTP. */
export const randomName = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => byte.toString(16).padStart(2, '0')).join(
    '',
  );
