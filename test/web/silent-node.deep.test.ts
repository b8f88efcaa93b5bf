/* The page's node freezes. Like a machine without power, it closes no connection and refuses no request. */

import { randomBytes } from 'node:crypto';
import { createServer, request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { checkReady } from '../../src/cli/api/query-node.ts';
import { restart } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { LinkProxy } from './link-proxy.ts';
import { picture } from './media-bytes.ts';
import { Person } from './person.ts';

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

/** Signs Ann in at n1. The proxy passes new requests to n2 after `reroute`, as nginx would. */
async function setUp(route: string) {
  const ports = new ReservedPorts();
  const [port = 0, proxyPort = 0] = await ports.take(2);
  const publicUrl = `http://127.0.0.1:${port}`;
  cluster = await RealCluster.launch({ faultyDisks: true, ...(route !== 'directly' && { publicUrl }) });
  ports.release();
  let upstream = 'n1';
  startProxy(proxyPort, () => cluster.node(upstream).http.port);
  const link = new LinkProxy(port, proxyPort);
  onTestFinished(() => link.close());

  ann = await Person.open(cluster, 'n1', 'ann', browser);
  const { page } = ann;
  const lines = recordLines(page);
  await page.goto(route === 'directly' ? page.url() : publicUrl);
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  await ann.createAccount('plum harbour 7');
  await ann.openConversation('ann');

  const freeze = (): void => cluster.signal('n1', 'SIGSTOP');
  const reroute = (): void => {
    upstream = 'n2';
  };
  return { page, lines, link, freeze, reroute };
}

function startProxy(port: number, nodePort: () => number): void {
  const [host, ignore] = ['127.0.0.1', () => undefined];
  const server = createServer((request, response) => {
    const { method, url: path, headers } = request;
    const upstream = httpRequest({ host, port: nodePort(), method, path, headers }, (answer) =>
      pipeline(answer, response.writeHead(answer.statusCode!, answer.headers), ignore),
    );
    request.pipe(upstream.on('error', () => response.destroy()));
  });
  server.on('upgrade', ({ url, headers }, socket) => {
    const fields = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    const node = connect(nodePort(), host);
    node.write(`GET ${url} HTTP/1.1\r\n${fields.join('')}\r\n`);
    pipeline(socket, node, socket, ignore);
  });
  server.listen(port, host);
  onTestFinished(() => server.close().closeAllConnections());
}

function recordLines(page: Page): string[] {
  const lines: string[] = [];
  const record = ({ payload }: { payload: unknown }) => lines.push(...String(payload).trim().split('\n'));
  page.on('websocket', (socket) => socket.on('framesent', record).on('framereceived', record));
  return lines;
}

async function attach(name: string, buffer: Buffer): Promise<void> {
  await ann.page.locator('input[type=file]').setInputFiles({ name, mimeType: '', buffer });
  await ann.page.locator('.attached li.ready').waitFor();
}

const untilTrue = (what: string, check: () => boolean) => until(what, async () => check() || undefined);

const setVisibility = (page: Page, value: string) =>
  page.evaluate((state) => {
    Object.defineProperty(document, 'visibilityState', { value: state, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  }, value);

describe.each(['directly', 'through a proxy'])('a page that reaches a frozen node %s', (route) => {
  it('moves an upload that is under way, and posts the file once', async () => {
    const { page, lines, freeze, reroute } = await setUp(route);
    const devTools = await page.context().newCDPSession(page);
    const throttle = (uploadThroughput: number) =>
      devTools.send('Network.emulateNetworkConditions', {
        offline: false,
        latency: 0,
        downloadThroughput: -1,
        uploadThroughput,
      });
    await attach('big.bin', randomBytes(12_000_000));

    await throttle(1_000_000);
    await ann.send('the file');
    await page.waitForFunction(() => (document.querySelector('progress')?.position ?? 0) > 0.05);
    freeze();
    reroute();
    await throttle(-1);

    await page.locator('.attached li').waitFor({ state: 'detached' });
    await page
      .getByRole('link', { name: /big\.bin/ })
      .first()
      .waitFor();
    expect(await ann.messages()).toHaveLength(1);
    expect(lines).toContain('#1|ok|no');
  });

  it('moves the downloads of a picture and of the emoji list', async () => {
    const { page, freeze, reroute } = await setUp(route);
    await attach('hut.png', picture());

    // The node freezes between the message and the request for its picture.
    await page.route('**/files/*/hut.*', (request) => (freeze(), request.continue()), { times: 1 });
    await Promise.all([page.waitForRequest('**/files/*/hut.*'), ann.send('the hut')]);
    await Promise.all([
      page.waitForRequest(/assets\/emoji/),
      page.getByRole('textbox', { name: /^Message to/ }).pressSequentially(':tada'),
    ]);
    await page.waitForEvent('websocket');
    reroute();

    await page.waitForFunction(() => document.querySelector<HTMLImageElement>('.picture img')?.naturalWidth);
    await page.getByRole('option', { name: /tada/ }).waitFor();
  });
});

describe.each(['directly', 'through a proxy'])('a page that reaches a node with a hung disk %s', (route) => {
  it('repeats its upload at another node, and posts the file once', async () => {
    const { page, reroute } = await setUp(route);
    cluster.disks.hang('n1');
    await attach('note.bin', randomBytes(2_000));
    await ann.send('the file');

    await until('n1 is not ready', async () => !(await checkReady(cluster.node('n1').http)));
    reroute();
    await page
      .getByRole('link', { name: /note\.bin/ })
      .first()
      .waitFor();
    await page.locator('.attached li').waitFor({ state: 'detached' });
    expect(await ann.messages()).toHaveLength(1);
  });
});

describe('a page', () => {
  it('waits for nothing from the frozen node after its move, also in a new tab', async () => {
    const { page, lines, freeze } = await setUp('directly');
    const frozen = `:${cluster.node('n1').http.port}/`;
    await attach('first.bin', randomBytes(50_000));
    freeze();
    await untilTrue('the page has moved', () => lines.includes('!beats|ok|n2'));

    const stuck = new Set<{ url(): string }>();
    const tab = await page.context().newPage();
    for (const it of [page, tab]) {
      it.on('request', (request) => stuck.add(request)).on('websocket', (socket) => stuck.add(socket));
      it.on('response', (response) => stuck.delete(response.request()));
    }
    await ann.send('```js\nconst moved = true;\n```');
    await page.locator('.code-keyword').waitFor();
    await page.getByRole('textbox', { name: /^Message to/ }).pressSequentially(':tada');
    await page.getByRole('option', { name: /tada/ }).waitFor();
    await tab.goto(page.url());
    await tab.locator('.code-keyword').waitFor();

    // Nothing waits for the tab's icon, or for the check whether the node is back.
    expect(
      [...stuck]
        .map((it) => it.url())
        .filter((url) => url.includes(frozen) && !/(icon\.svg|readyz)$/.test(url)),
    ).toEqual([]);
  });

  it('without a service worker signs in, sends a file and colors code after its node has frozen', async () => {
    cluster = await RealCluster.launch();
    const context = await browser.newContext();
    await context.addInitScript(() => Reflect.deleteProperty(Navigator.prototype, 'serviceWorker'));
    ann = await Person.open(cluster, 'n1', 'ann', context);
    await ann.page.waitForFunction(() => {
      const loaded = performance.getEntriesByType('resource');
      return loaded.filter(({ name }) => /highlighter|file-tools/.test(name)).length === 2;
    });
    cluster.signal('n1', 'SIGSTOP');

    await ann.createAccount('plum harbour 7');
    await ann.openConversation('ann');
    await attach('a.py', Buffer.from('import os'));
    await ann.send('the script');
    expect(await ann.page.locator('.file-text .code-keyword').textContent()).toBe('import');
  });

  it('starts at its own node again once that is back', async () => {
    const { page, lines, freeze } = await setUp('directly');
    freeze();
    await untilTrue('the page has moved', () => lines.includes('!beats|ok|n2'));
    await restart(cluster, 'n1');
    await cluster.untilNodeReady('n1');

    await page.reload();
    await expect.poll(() => page.evaluate(() => caches.has('conclave-moved'))).toBe(false);
    lines.length = 0;
    await page.reload();
    await untilTrue('the page is at n1', () => lines.includes('!beats|ok|n1'));
  });

  it('stops the beats while it is hidden, and checks its node when it is shown', async () => {
    const { page, lines, freeze } = await setUp('directly');
    await untilTrue('a beat has come', () => lines.includes('!beat|'));

    await setVisibility(page, 'hidden');
    await untilTrue('the beats are off', () => lines.includes('beats|off'));
    freeze();
    await setVisibility(page, 'visible');

    await untilTrue('the page has moved', () => lines.includes('!beats|ok|n2'));
    expect(lines).toContain('#1|ok|no');
  });

  it('stays when only its link stalls', async () => {
    const { page, lines, link } = await setUp('through a proxy');
    const states = await ann.recordConnectionStates();

    link.set('silent');
    await page.waitForEvent('websocket');
    await page.waitForEvent('websocket');
    lines.length = 0;
    link.set('open');

    await untilTrue('beats come again', () => lines.filter((line) => line === '!beat|').length > 4);
    expect(await states()).toEqual([]);
  });
});
