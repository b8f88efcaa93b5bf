/* Fifty real sessions without a DOM move to another node at once. The nodes have their default limits. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { rawLine } from '../../../src/client/request-lines.ts';
import { formatAddress } from '../../../src/config/address.ts';
import { DEATHS, takeDown } from '../../support/deaths.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { until } from '../../support/until.ts';
import { Page } from '../chat/reload/page.ts';
import { STEADY_TIMINGS, TEAM, numbered, runAll } from './team.ts';

const NAMES = numbered('p', 50);
const ROOMS = numbered('#r', TEAM.rooms);
/** The abuse limits exempt loopback, so the pages come through a proxy for this address. */
const OFFICE = { 'x-forwarded-for': '203.0.113.7' };

const doNothing = (): void => undefined;

/** Where new sockets lead, and what each of them has received. */
interface Route {
  node: string;
  headers: Record<string, string>;
  sockets: { received: string }[];
}

function stubBrowser(cluster: RealCluster, route: Route): void {
  const urlOf = (node: string): URL => new URL(`http://${formatAddress(cluster.node(node).http)}`);
  const globals = {
    WebSocket: class extends WebSocket {
      received = '';

      constructor() {
        super(`ws://${urlOf(route.node).host}/pipe`, { headers: route.headers });
        this.on('message', (data: Buffer) => (this.received += data.toString())).on('error', doNothing);
        route.sockets.push(this);
      }
    },
    BroadcastChannel: class {
      addEventListener = doNothing;
      postMessage = doNothing;
    },
    // The pages know one address, as behind a load balancer.
    fetch: async () => Response.json([]),
    document: { hasFocus: () => false, querySelector: () => null, addEventListener: doNothing },
    location: urlOf(route.node),
    navigator: {},
    localStorage: undefined,
    isSecureContext: false,
    addEventListener: doNothing,
    removeEventListener: doNothing,
  };
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
  onTestFinished(() => void vi.unstubAllGlobals());
}

/** Everybody is in all rooms, and writes to the next five people, which makes ten direct conversations. */
const commandsOf = (name: string, index: number): readonly string[] => [
  `0|${name}123`,
  ...ROOMS.map((room, owner) => (owner === index ? `3|${room}|hello` : `join|${room}`)),
  ...[1, 2, 3, 4, 5].map((step) => `3|${NAMES[(index + step) % NAMES.length]}|hello`),
];

it.each(DEATHS)('fifty pages at one address leave a %s node, unrefused and in one attempt', async (death) => {
  const cluster = await RealCluster.launch({ timings: STEADY_TIMINGS });
  const [first = '', second = ''] = cluster.others(await cluster.leader());
  const route: Route = { node: first, headers: {}, sockets: [] };
  stubBrowser(cluster, route);
  onTestFinished(() => cluster.remove());
  await runAll(cluster, [
    ...NAMES.flatMap((name, index) => [`1|${name}`, ...(index < ROOMS.length ? [`create|#r${index}`] : [])]),
    ...NAMES.flatMap(commandsOf),
  ]);

  const pages: Page[] = [];
  for (const name of NAMES) {
    const page = await Page.load();
    onTestFinished(() => page.close());
    expect(await page.session.signIn(name, '')).toEqual({ kind: 'done' });
    page.screen.go({ kind: 'conversation', name: '#r0', thread: 0 });
    await page.session.lists.load();
    pages.push(page);
  }

  // Reloading the open room's reactions is the last step of a return, and a further query waits behind it.
  const returns = pages.map(async ({ session }) => {
    const reload = vi.spyOn(session.annotations, 'reload');
    await until('a page has returned', () => reload.mock.calls.some(([name]) => name === undefined));
    await session.request(rawLine('quota'));
  });
  Object.assign(route, { node: second, headers: OFFICE, sockets: [] });
  await takeDown(cluster, first, death);
  await Promise.all(returns);

  const codes = route.sockets.flatMap(
    ({ received }) => received.match(/(?<=^(#\d+|!hello)\|)[a-z-]+/gm) ?? [],
  );
  // The probes that check a silent node send no `hello`.
  const connections = route.sockets.filter(
    ({ received }) => death === 'killed' || received.includes('!hello|'),
  );
  expect([connections.length, new Set(codes)]).toEqual([NAMES.length, new Set(['ok'])]);
  expect(pages.map(({ state }) => state.conversations.size)).toEqual(NAMES.map(() => ROOMS.length + 10));
});
