/* The page's node keeps running, but loses its peers. The nodes have the default timings. */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { checkReady } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import { TimingsSchema } from '../../src/config/limits-schema.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const SOON = { timeout: 30_000 };

let browser: Browser;
let cluster: RealCluster;
let ann: Person;

beforeAll(async () => {
  browser = await startChromium();
});
afterEach(async () => {
  await Promise.all(browser.contexts().map((it) => it.close()));
  await cluster.remove();
  expect(ann.errors).toEqual([]);
});
afterAll(() => browser?.close());

/** Sends `peer-cut.js` its message. */
function cutPeers(id: string, cut: 'both' | 'outgoing' | 'none'): void {
  cluster.process(id).send({ peerPort: cluster.node(id).peer.port, cut } as never);
}

/** Waits until the page gets only beats, so that no request of its own reveals a fault. */
const untilIdle = (lines: readonly string[]) =>
  expect.poll(() => lines.slice(-2), SOON).toEqual(['!beat|', '!beat|']);

/** Signs Ann in at a node of this role, and opens her notes. `lines` has what her page receives. */
async function setUp(role: 'leader' | 'follower') {
  const { commandTimeoutMs, electionTimeoutMs } = TimingsSchema.parse({});
  vi.stubEnv('NODE_OPTIONS', `--import=${new URL('peer-cut.js', import.meta.url).href}`);
  cluster = await RealCluster.launch({ timings: { commandTimeoutMs, electionTimeoutMs } }).finally(() =>
    vi.unstubAllEnvs(),
  );

  // A new cluster has no key for files yet, and its refusal would move the page.
  const first = await cluster.connect('n1');
  await first.askAll('#q|1|zoe');
  await expect.poll(async () => (await first.askAll('#q|upload|1')).at(-1), SOON).toMatch(/^#q\|ok/);

  const own = await cluster[role]();

  ann = await Person.open(cluster, own, 'ann', browser);
  const lines: string[] = [];
  ann.page.on('websocket', (socket) =>
    socket.on('framereceived', ({ payload }) => lines.push(...String(payload).trim().split('\n'))),
  );
  await ann.page.reload();
  await ann.createAccount();
  await ann.openConversation('ann');
  await untilIdle(lines);
  return { own, lines, page: ann.page };
}

describe('a page whose node is cut off', () => {
  it.each(['leader', 'follower'] as const)('leaves a %s, although it only reads', async (role) => {
    const { own, lines } = await setUp(role);
    const ben = await Person.open(cluster, cluster.others(own)[0]!, 'ben', browser);
    await ben.createAccount();
    await Promise.all([ben.openConversation('ann'), ann.openConversation('ben')]);
    await untilIdle(lines);
    const states = await ann.recordConnectionStates();

    cutPeers(own, 'both');
    await expect.poll(states, SOON).toEqual(['held', 'connected']);
    await ben.send('are you there?');
    await ann.untilShown('are you there?');

    expect(lines).toContain('!beat|no-leader');
  });

  it('leaves a follower that still hears its leader, and that node is not ready', async () => {
    const { own, page } = await setUp('follower');

    cutPeers(own, 'outgoing');
    await page.locator(`.link-line.connected:not([data-node=${own}])`).waitFor({ state: 'attached' });

    expect(await checkReady(cluster.node(own).http)).toBe(false);
  });

  it('opens at that node, and connects to another', async () => {
    const { own, lines, page } = await setUp('follower');
    cutPeers(own, 'both');
    await expect.poll(() => lines, SOON).toContain('!beat|no-leader');
    await ann.send('moved');
    await ann.untilShown('moved');

    await page.evaluate(() => localStorage.removeItem('conclave.node'));
    await page.goto(`http://${formatAddress(cluster.node(own).http)}/?again#ann`);

    // The page shows an unsent message before it connects, so only the connection proves that it has moved.
    await page.locator(`.link-line.connected:not([data-node=${own}])`).waitFor({ state: 'attached' });
    await ann.untilShown('moved');
    expect(lines).toContainEqual(expect.stringMatching(/^!hello\|unavailable\|.* within 3 s/));
  });

  it('moves an upload that is under way, and posts the file once', async () => {
    const { own, page } = await setUp('follower');
    const file = { name: 'plan.bin', mimeType: '', buffer: Buffer.alloc(50_000, 1) };
    await page.locator('input[type=file]').setInputFiles(file);
    await page.locator('.attached li.ready').waitFor();

    await page.route('**/files?*', (request) => (cutPeers(own, 'both'), request.continue()), { times: 1 });
    await ann.send('the plan');

    await page.locator('.attached li').waitFor({ state: 'detached' });
    await expect.poll(() => ann.messages(), SOON).toEqual([expect.stringContaining('the plan')]);
  });
});

describe('a node that is cut off', () => {
  it('refuses a webhook’s post for certain', async () => {
    const { own, lines } = await setUp('follower');
    const code = 'a'.repeat(32);
    const admin = await cluster.connect(own);
    for (const line of ['1|ops', 'create|#ops', `hook|#ops|alerts|${code}`]) await admin.askAll(`#q|${line}`);

    cutPeers(own, 'both');
    await expect.poll(() => lines, SOON).toContain('!beat|no-leader');
    const url = `http://${formatAddress(cluster.node(own).http)}/hooks/${code}`;
    const response = await fetch(url, { method: 'POST', body: 'disk full' });

    expect([response.status, await response.text()]).toEqual([
      503,
      expect.stringContaining('Nothing was posted'),
    ]);
  });
});

describe('a page', () => {
  it('reports a lost majority, keeps what is typed, and recovers by itself', async () => {
    const { own, page } = await setUp('leader');
    const composer = page.getByRole('textbox', { name: /^Message to/ });

    for (const id of cluster.others(own)) cutPeers(id, 'both');
    await page.locator('.link-line', { hasText: 'Too few servers are running' }).waitFor();
    await ann.send('sent in the outage');
    await typeInto(composer, 'still typing');

    for (const id of cluster.others(own)) cutPeers(id, 'none');
    await expect.poll(() => ann.connectionState(), SOON).toBe('connected');
    await expect.poll(() => ann.messages(), SOON).toEqual([expect.stringMatching(/^sent in the outage/)]);
    expect(await composer.inputValue()).toBe('still typing');
  });

  it('stays, without a banner, while a frozen leader is replaced', async () => {
    const { lines } = await setUp('follower');
    const states = await ann.recordConnectionStates();

    cluster.signal(await cluster.leader(), 'SIGSTOP');
    lines.length = 0;
    await expect.poll(() => lines.filter((line) => line === '!beat|').length, SOON).toBeGreaterThan(5);

    expect(lines).toContainEqual(expect.stringMatching(/^!leader\|/));
    expect(await states()).toEqual([]);
  });
});
