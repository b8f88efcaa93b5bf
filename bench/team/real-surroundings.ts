/*
 * Runs chat pages in this process, with real time and real WebSockets. It sets the few globals that a page
 * needs of a browser, and never restores them.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Options } from 'preact';
import { formatAddress } from '../../src/config/address.ts';
import type { NodeConfig } from '../../src/config/cluster-config.ts';
import type { Page } from '../../test/web/chat/reload/page.ts';
import { importFrom, type Release } from '../releases/release.ts';
import { DelayedSocket, type Network } from './network.ts';
import type { Surroundings } from './team.ts';

const POLL_EVERY_MS = 5;
const GIVE_UP_MS = 120_000;

const doNothing = (): void => undefined;

/**
 * The pages run the code of `release`. The users are spread evenly over the nodes. All waits reject once
 * `signal` aborts.
 */
export async function realSurroundings(
  release: Release,
  nodes: readonly NodeConfig[],
  network: Network,
  signal: AbortSignal,
): Promise<Surroundings> {
  const pages = await importFrom<{ Page: typeof Page }>(release, 'test/web/chat/reload/page.ts');
  const preact = await importFrom<{ options: Options }>(release, 'node_modules/preact/dist/preact.mjs');

  const siteNodes = nodes.map(({ id, http }) => ({ id, url: `http://${formatAddress(http)}` }));
  const nodesElement = { getAttribute: () => JSON.stringify(siteNodes) };
  setGlobals({
    WebSocket: class extends DelayedSocket {
      constructor(url: string) {
        super(url, network);
      }
    },
    // Each user has a browser of their own, so no page hears another.
    BroadcastChannel: class {
      addEventListener = doNothing;
      postMessage = doNothing;
    },
    document: {
      visibilityState: 'visible',
      hasFocus: () => true,
      querySelector: (selector: string) => (selector.includes('conclave-nodes') ? nodesElement : null),
      addEventListener: doNothing,
    },
    navigator: {},
    localStorage: undefined,
    isSecureContext: false,
    addEventListener: doNothing,
    removeEventListener: doNothing,
  });
  // `page.tsx` sets the same option.
  preact.options.requestAnimationFrame = queueMicrotask;

  return {
    load(user, storages) {
      // A page connects to the node that has served it.
      setGlobals({ location: new URL(siteNodes[user % siteNodes.length]!.url) });
      return pages.Page.load(storages);
    },

    pass: (ms) => sleep(ms, undefined, { signal }),

    async until(what, isTrue) {
      const deadlineMs = performance.now() + GIVE_UP_MS;
      while (!isTrue()) {
        if (performance.now() > deadlineMs) throw new Error(`Timed out waiting until ${what}.`);
        await sleep(POLL_EVERY_MS, undefined, { signal });
      }
    },
  };
}

/** Also replaces the globals that newer versions of Node define as getters. */
function setGlobals(globals: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
}
