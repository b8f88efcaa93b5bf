/*
 * The cluster's nodes, and the one order in which a page tries them for connections, downloads and uploads.
 * A silent node refuses nothing, so each request that starts there waits for its timeout. The order therefore
 * begins with the node of the latest connection, which the browser remembers for new tabs.
 */

/** A node and its URL for browsers, such as `http://127.0.0.1:8001`. */
export interface SiteNode {
  readonly id: string;
  readonly url: string;
}

/** The most recently fetched list of nodes; null before the first one. */
let fetchedNodes: readonly SiteNode[] | null = null;

/**
 * Returns all nodes of the cluster. The page embeds the list, because the node that served it may fail at any
 * time.
 */
export const siteNodes = (): readonly SiteNode[] => fetchedNodes ?? embeddedNodes();

/** Returns the nodes that were embedded in the page when it was served. */
export function embeddedNodes(): readonly SiteNode[] {
  const content = document.querySelector('meta[name="conclave-nodes"]')?.getAttribute('content');
  const nodes = content === null || content === undefined ? [] : (JSON.parse(content) as SiteNode[]);
  return nodes.length > 0 ? nodes : [{ id: location.host, url: location.origin }];
}

/** Fetches the current list of nodes. If no node has one, the previous list stays. */
export async function fetchNodes(): Promise<void> {
  const found = await fetchJsonFromAnyNode('/nodes', (nodes) => (nodes as SiteNode[]).length > 0);
  fetchedNodes = (found as SiteNode[] | null) ?? fetchedNodes;
}

// ---- the order ----

const STORAGE_KEY = 'conclave.node';
/** An empty cache that exists while the page uses another node than its own. See `service-worker.js`. */
const MOVED_CACHE = 'conclave-moved';
const OWN_NODE_TIMEOUT_MS = 20_000;

let connectedUrl = readConnectedUrl();
const moveListeners = new Set<() => void>();

function readConnectedUrl(): string | null {
  try {
    return localStorage.getItem(STORAGE_KEY);
  } catch {
    return null;
  }
}

async function saveConnectedUrl(url: string): Promise<void> {
  try {
    if (url === location.origin) {
      localStorage.removeItem(STORAGE_KEY);
      await caches.delete(MOVED_CACHE);
    } else {
      localStorage.setItem(STORAGE_KEY, url);
      await caches.open(MOVED_CACHE);
    }
  } catch {
    // The browser blocks storage, or the page has no caches because it uses plain HTTP.
  }
}

/** Normalizes loopback addresses to `localhost`, so that URLs can be compared. */
export const normalizeOrigin = (url: string): string =>
  url.replace('://127.0.0.1', '://localhost').replace('://[::1]', '://localhost');

/** The nodes that this page can reach, in the order to try them. A page on HTTPS can only use HTTPS. */
export function nodesInOrder(): readonly SiteNode[] {
  const { origin, protocol } = location;
  const known = siteNodes().filter(({ url }) => protocol !== 'https:' || url.startsWith('https:'));

  const own = known.find(({ url }) => normalizeOrigin(url) === normalizeOrigin(origin));
  const others = known.filter(({ url }) => normalizeOrigin(url) !== normalizeOrigin(origin));
  const unique = others.filter(({ url }, index) => others.findIndex((other) => other.url === url) === index);
  const all = [{ id: own?.id ?? location.host, url: origin }, ...unique];

  // The nodes that the page has passed over come last.
  const first = all.findIndex(({ url }) => url === connectedUrl);
  return first === -1 ? all : [...all.slice(first), ...all.slice(0, first)];
}

export const firstNodeUrl = (): string => nodesInOrder()[0]?.url ?? location.origin;

/** Puts the node of a new connection first. Behind a proxy, only `afterSilence` shows that it is another. */
export function recordConnection(url: string, { afterSilence }: { readonly afterSilence: boolean }): void {
  const hasMoved = afterSilence || url !== firstNodeUrl();
  connectedUrl = url;
  if (!hasMoved) return;

  void saveConnectedUrl(url);
  for (const listener of moveListeners) listener();
}

/** Lets later tabs start at the page's own node again, if that is back. Nothing waits for this check. */
export async function checkOwnNode(): Promise<void> {
  if (readConnectedUrl() === null) return;

  const signal = AbortSignal.timeout(OWN_NODE_TIMEOUT_MS);
  const response = await fetch('/readyz', { cache: 'no-store', signal }).catch(() => null);
  if (response?.ok === true) await saveConnectedUrl(location.origin);
}

// ---- fetching ----

const TIMEOUT_MS = 3_000;

interface FetchOptions<Value> {
  /** Reads a successful response. After null or an error, the next node is tried. */
  readonly read: (response: Response) => Promise<Value | null>;
  /** The limit for each node. */
  readonly timeoutMs: number;
  readonly integrity?: string;
}

/**
 * Fetches from each node in turn, and resolves with null if all fail. If the page moves meanwhile, a second
 * round starts at its new node. The first continues, because it may only be slow.
 */
export function fetchFromAnyNode<Value>(
  address: string,
  { read, timeoutMs, integrity = '' }: FetchOptions<Value>,
): Promise<Value | null> {
  return new Promise((resolve) => {
    let openRounds = 0;
    let found: Value | null = null;

    const runRound = async (cache: RequestCache): Promise<void> => {
      openRounds += 1;
      for (const { url } of nodesInOrder()) {
        const value = await fetch(url + address, { cache, integrity, signal: AbortSignal.timeout(timeoutMs) })
          .then((response) => (response.ok ? read(response) : null))
          .catch(() => null);
        found ??= value;
        if (found !== null) break;
      }

      openRounds -= 1;
      if (found === null && openRounds > 0) return;
      moveListeners.delete(onMove);
      resolve(found);
    };

    // The browser's cache would queue this request behind an unanswered one for the same URL.
    const onMove = (): void => void runRound('no-store');
    moveListeners.add(onMove);
    void runRound('default');
  });
}

/** Returns the service worker's copy of an asset, if there is one. */
export const cachedAsset = async (address: string): Promise<Response | undefined> =>
  globalThis.caches?.match(address).catch(() => undefined);

/** Fetches JSON, unless the service worker has it. Resolves with null if all nodes fail. */
export async function fetchJsonFromAnyNode(
  address: string,
  isWanted: (found: unknown) => boolean = () => true,
  timeoutMs: number = TIMEOUT_MS,
): Promise<unknown> {
  const read = async (response: Response | undefined): Promise<unknown> => {
    const found: unknown = (await response?.json().catch(() => null)) ?? null;
    return found !== null && isWanted(found) ? found : null;
  };
  return (await read(await cachedAsset(address))) ?? fetchFromAnyNode(address, { read, timeoutMs });
}
