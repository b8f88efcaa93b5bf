/*
 * Loads a script that is not part of the page's bundle. The page's Content Security Policy allows only
 * scripts from the page's own node. If that node is dead, another node's copy is put into the service
 * worker's cache, which then serves it under the page's own address.
 */

import { webNodes } from './connection.ts';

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
  const fromOwnNode = await load(script.address);
  return fromOwnNode ?? ((await cacheFromOtherNode(script)) ? load(script.address) : null);
}

/** Returns whether the script is now in the cache. A page on plain HTTP has no such cache. */
async function cacheFromOtherNode({ address, integrity }: Script): Promise<boolean> {
  if (!('caches' in globalThis)) return false;

  const headers = { 'content-type': 'text/javascript', 'content-security-policy': "default-src 'none'" };

  // The first node is the page's own, which has just failed.
  for (const { url } of webNodes().slice(1)) {
    try {
      // With `integrity`, the request fails unless the script is the one that the page was built with.
      const response = await fetch(url + address, {
        integrity,
        signal: AbortSignal.timeout(LOAD_TIMEOUT_MS),
      });
      const cache = await caches.open(ASSET_CACHE);
      await cache.put(address, new Response(await response.blob(), { headers }));
      return true;
    } catch {
      // The node is down, or runs another release. The next one is tried.
    }
  }
  return false;
}
