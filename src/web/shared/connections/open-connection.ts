/*
 * Opens WebSockets and event streams to any node of the cluster. The page's Content Security Policy allows
 * only the nodes that existed when it was served, so connections to newer nodes go through a worker
 * (`worker.ts`).
 */

import { embeddedNodes, fetchNodes, siteNodes } from './site-nodes.ts';

/** The values of `WebSocket.CLOSED` and `EventSource.CLOSED`. */
const CLOSED = { socket: 3, events: 2 } as const;

/** Relays connections to nodes that were added after the page loaded; null while there are none. */
let worker: Worker | null = null;
/** The node URLs that the worker may connect to. */
let workerUrls: ReadonlySet<string> = new Set();

/**
 * Refreshes the list of nodes. New nodes are reachable from then on, even if the node that served this page
 * goes down.
 */
export async function refreshNodes(): Promise<void> {
  await fetchNodes();
  const urls = siteNodes().map(({ url }) => url);
  if (urls.every((url) => cspAllows(url) || workerUrls.has(url))) return;

  // A worker's policy is fixed when it loads, so further nodes need a new worker.
  workerUrls = new Set(urls);
  worker = new Worker(trustedScriptUrl('/connections.js'), { type: 'module' });
  // If the worker fails to load, the next call tries again.
  worker.addEventListener('error', () => {
    workerUrls = new Set();
  });
}

/** Opens a WebSocket to a node, through the worker if necessary. */
export const openSocket = (url: string): WebSocket =>
  cspAllows(url.replace(/^ws/, 'http'))
    ? new WebSocket(url)
    : (openRelayed({ kind: 'socket', url }) as unknown as WebSocket);

/** Opens a stream of server-sent events from a node, through the worker if necessary. */
export const openEvents = (url: string): EventSource =>
  cspAllows(url) ? new EventSource(url) : (openRelayed({ kind: 'events', url }) as unknown as EventSource);

/**
 * Whether the page's Content Security Policy allows a direct connection to this URL. It allows the page's own
 * server, and the nodes that are listed in its HTML.
 */
function cspAllows(url: string): boolean {
  const { origin } = new URL(url, location.href);
  return origin === location.origin || embeddedNodes().some((node) => new URL(node.url).origin === origin);
}

/** Opens a connection through the worker. The result imitates a WebSocket or an EventSource. */
function openRelayed(request: OpenRequest): EventTarget {
  const { port1: port, port2 } = new MessageChannel();
  const connection = Object.assign(new EventTarget(), {
    readyState: 0,
    send: (text: string) => port.postMessage(text satisfies RelayCommand),
    close: () => port.postMessage(null satisfies RelayCommand),
  });

  const dispatch = ({ type, data, readyState }: RelayEvent): void => {
    connection.readyState = readyState;
    connection.dispatchEvent(type === 'message' ? new MessageEvent(type, { data }) : new Event(type));
  };

  const end = (): void => {
    for (const type of ['error', 'close'] as const)
      dispatch({ type, data: null, readyState: CLOSED[request.kind] });
  };
  port.addEventListener('message', ({ data }: MessageEvent<RelayEvent>) => dispatch(data));
  port.start();

  // Closes the connection if the worker's script fails to load.
  worker?.addEventListener('error', end);
  if (worker === null) queueMicrotask(end);
  else worker.postMessage(request, [port2]);
  return connection;
}

/** The page's request to the worker to open a connection. It is sent with a message port. */
export interface OpenRequest {
  readonly kind: 'socket' | 'events';
  readonly url: string;
}

/** An event of a connection, relayed by the worker. */
export interface RelayEvent {
  readonly type: 'open' | 'message' | 'error' | 'close';
  /** The payload of a message event; otherwise null. */
  readonly data: string | null;
  readonly readyState: number;
}

/** A command for a relayed connection. A string is sent, and null closes the connection. */
export type RelayCommand = string | null;

interface TrustedTypesPolicy {
  createScriptURL(url: string): string;
}

/**
 * Returns the URL of one of our scripts as a Trusted Types value, which the page's Content Security Policy
 * requires.
 */
export function trustedScriptUrl(
  address: '/service-worker.js' | '/connections.js' | `/assets/${string}`,
): string {
  const { trustedTypes } = globalThis as {
    trustedTypes?: { createPolicy(name: string, rules: TrustedTypesPolicy): TrustedTypesPolicy };
  };
  const policy = trustedTypes?.createPolicy('conclave', { createScriptURL: () => address });
  return policy?.createScriptURL(address) ?? address;
}
