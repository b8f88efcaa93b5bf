/* Reads the event streams of the nodes for the cluster page, and keeps them open. */

import { openEvents, openSocket, refreshNodes } from '../shared/connections/open-connection.ts';
import { siteNodes } from '../shared/connections/site-nodes.ts';
import type { PageMessage } from './model/cluster-view.ts';

const RETRY_AFTER_MS = 500;

type MessageHandler = (message: PageMessage) => void;

/**
 * Reads the event streams of all nodes while the page is open. It starts with the server of the page. If that
 * is a node, the other nodes' streams are opened once it has introduced itself (`about`) or has failed. If it
 * is `conclave up`, which sends `controls`, its stream already includes all nodes.
 */
export class ClusterStreams {
  readonly #onMessage: MessageHandler;
  /** How the other nodes' events arrive: `direct` from each of them, or `merged` by `conclave up`. */
  #otherStreams: 'unknown' | 'direct' | 'merged' = 'unknown';
  /** The nodes whose own streams are being read. */
  readonly #streamedNodes = new Set<string>();

  constructor(onMessage: MessageHandler) {
    this.#onMessage = onMessage;
  }

  /** Opens the stream of the server that served the page. */
  start(): void {
    const onBroken = (): void => {
      if (this.#otherStreams === 'unknown') this.#openOtherStreams();
    };
    readStream(`${location.origin}/events`, [], (message) => this.#receiveFromPageServer(message), onBroken);
  }

  #receiveFromPageServer(message: PageMessage): void {
    if (message.kind === 'controls') this.#otherStreams = 'merged';

    if (message.kind === 'about' && this.#otherStreams !== 'merged') {
      this.#streamedNodes.add(message.node);
      if (this.#otherStreams === 'unknown') this.#openOtherStreams();
    }

    this.#receive(message);
  }

  #receive(message: PageMessage): void {
    // The page must learn the URL of a node that has joined before it can open that node's stream.
    const hasNewMember =
      message.kind === 'about' && message.members.some(({ id }) => !this.#streamedNodes.has(id));
    if (hasNewMember && this.#otherStreams === 'direct')
      void refreshNodes().then(() => this.#openOtherStreams());

    this.#onMessage(message);
  }

  /** Opens the stream of each node that has none yet. */
  #openOtherStreams(): void {
    this.#otherStreams = 'direct';
    for (const { id, url } of siteNodes()) {
      if (this.#streamedNodes.has(id) || url === location.origin) continue;
      this.#streamedNodes.add(id);
      readStream(
        `${url}/events`,
        [id],
        (message) => this.#receive(message),
        () => undefined,
      );
    }
  }
}

/**
 * Reads a stream, and reopens it whenever it ends. Prefers a WebSocket, because a browser allows only six
 * HTTP connections per server, and each open page would hold one. Falls back to server-sent events for older
 * nodes and for proxies.
 * @param nodes the nodes that this stream is already known to cover. When the stream ends, these and the
 *   nodes that have introduced themselves on it are reported as closed.
 */
function readStream(
  url: string,
  nodes: Iterable<string>,
  onMessage: MessageHandler,
  onBroken: () => void,
  transport: 'socket' | 'events' = 'socket',
): void {
  const coveredNodes = new Set(nodes);
  let hasReceived = false;
  const source = transport === 'socket' ? openSocket(url.replace(/^http/, 'ws')) : openEvents(url);

  source.addEventListener('message', (event) => {
    const message = JSON.parse((event as MessageEvent<string>).data) as PageMessage;
    hasReceived = true;
    if (message.kind === 'about') coveredNodes.add(message.node);
    onMessage(message);
  });

  const end = (): void => {
    source.close();
    for (const node of coveredNodes) onMessage({ kind: 'link', node, state: 'closed' });
    onBroken();

    // A WebSocket that never delivered anything may be unsupported, so the other transport is tried next.
    const next = transport === 'socket' && !hasReceived ? 'events' : 'socket';
    setTimeout(() => readStream(url, coveredNodes, onMessage, onBroken, next), RETRY_AFTER_MS);
  };
  source.addEventListener(transport === 'socket' ? 'close' : 'error', end, { once: true });
}
