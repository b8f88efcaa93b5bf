/*
 * Loads a script that is not part of the page's bundle. The page's Content Security Policy allows only
 * scripts from the page's own node. That node may be dead, so any node's copy is put into the service
 * worker's cache, which then serves it under the page's own address.
 */

import { cachedAsset, fetchFromAnyNode } from '../../shared/connections/site-nodes.ts';

/** The address and the hash of a script. */
export interface Script {
  readonly address: `/assets/${string}`;
  readonly integrity: string;
}

/** The cache from which `service-worker.js` serves assets. */
const ASSET_CACHE = 'conclave';
export const LOAD_TIMEOUT_MS = 15_000;

/** @param load runs the script at an address, and resolves with null if it cannot be had. */
export async function loadScript<Loaded>(
  script: Script,
  load: (address: Script['address']) => Promise<Loaded | null>,
): Promise<Loaded | null> {
  // A page on plain HTTP has no service worker.
  const hasWorker = Boolean(navigator.serviceWorker?.controller);
  if (hasWorker && (await cachedAsset(script.address)) === undefined) await cacheFromAnyNode(script);
  return load(script.address);
}

/** An import from a silent node would never end. */
const IMPORT_TIMEOUT_MS = 30_000;
let importCount = 0;

/** Resolves with a module's exports, or with null if it cannot be had now. */
export const importScript = <Module>(script: Script): Promise<Module | null> =>
  loadScript(script, (address) => {
    // A browser remembers a failed import by its URL, so each attempt has its own fragment.
    importCount += 1;
    const imported = (import(`${address}#${importCount}`) as Promise<Module>).catch(() => null);
    const timedOut = new Promise<null>((resolve) => setTimeout(resolve, IMPORT_TIMEOUT_MS, null));
    return Promise.race([imported, timedOut]);
  });

/** Returns a function that imports a module once. After a failure, its next call tries again. */
export function scriptLoader<Module>(script: Script): () => Promise<Module | null> {
  let loading: Promise<Module | null> | null = null;
  return async () => {
    loading ??= importScript<Module>(script);
    const loaded = await loading;
    if (loaded === null) loading = null;
    return loaded;
  };
}

/** Puts a script into the browser's own cache, without running it. */
export function prefetchScript({ address }: Script): void {
  fetch(address, { priority: 'low' })
    .then((response) => response.blob())
    .catch(() => undefined);
}

async function cacheFromAnyNode({ address, integrity }: Script): Promise<void> {
  const headers = { 'content-type': 'text/javascript', 'content-security-policy': "default-src 'none'" };
  const read = async (response: Response): Promise<'cached'> => {
    const cache = await caches.open(ASSET_CACHE);
    await cache.put(address, new Response(await response.blob(), { headers }));
    return 'cached';
  };

  // With `integrity`, the request fails unless the script is the one that the page was built with.
  await fetchFromAnyNode(address, { read, integrity, timeoutMs: LOAD_TIMEOUT_MS });
}
