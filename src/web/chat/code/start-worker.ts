/*
 * Loads the worker that colors code. The page's Content Security Policy allows only workers from the page's
 * own node. If that node is dead, another node's copy of the script is put into the service worker's cache,
 * which then serves it under the page's own address.
 */

import { trustedScriptUrl } from '../../shared/connections/open-connection.ts';
import { webNodes } from '../session/connection.ts';
import { nextAnswer } from './highlighter.ts';

/** The address and the hash of the worker's script. `bin/build/web.js` defines this constant. */
declare const HIGHLIGHTER: { readonly address: `/assets/${string}`; readonly integrity: string };

/** The cache from which `service-worker.js` serves assets. */
const ASSET_CACHE = 'conclave';
const LOAD_TIMEOUT_MS = 15_000;

/** Resolves with a worker that has loaded, or with null if its script cannot be had now. */
export const startWorker = async (): Promise<Worker | null> => {
  const fromOwnNode = await loadWorker();
  return fromOwnNode ?? ((await cacheFromOtherNode()) ? loadWorker() : null);
};

async function loadWorker(): Promise<Worker | null> {
  const worker = new Worker(trustedScriptUrl(HIGHLIGHTER.address), { type: 'module' });

  // The worker posts an empty message as soon as it has loaded.
  const readyMessage = await nextAnswer(worker, LOAD_TIMEOUT_MS);
  return readyMessage === null ? null : worker;
}

/** Returns whether the script is now in the cache. A page on plain HTTP has no such cache. */
async function cacheFromOtherNode(): Promise<boolean> {
  if (!('caches' in globalThis)) return false;

  const { address, integrity } = HIGHLIGHTER;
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
