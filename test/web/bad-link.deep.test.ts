/*
 * Tests what the chat page says and does on a silent link and on a slow one, and when the cluster itself
 * fails. The page reaches each cluster only through one proxy, which stands for the link.
 */

import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { LinkProxy } from './link-proxy.ts';
import { typeInto } from './typing.ts';

const PASSWORD = 'a long way from home';
const NO_SERVER = 'No server can be reached.';
const TOO_FEW = 'Too few servers are running';
const BLAMES_CLUSTER = /electing|Too few|not available/;

describe('the chat page on a bad link (needs Chromium)', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await startChromium();
  });
  afterAll(() => browser?.close());

  /** Opens the page through a link to n1. `banners` has every text that the banner has shown. */
  async function open(nodes: number) {
    const ports = new ReservedPorts();
    const [port = 0] = await ports.take(1);
    const publicUrl = `http://127.0.0.1:${port}`;
    const cluster = await RealCluster.launch({ nodes, publicUrl, timings: { commandTimeoutMs: 5_000 } });
    onTestFinished(() => cluster.remove());
    ports.release();
    const link = new LinkProxy(port, cluster.node('n1').http.port);
    onTestFinished(() => link.close());

    const page = await (await browser.newContext()).newPage();
    onTestFinished(() => page.context().close());
    const banners = new Set<string>();
    await page.exposeFunction('noteBanner', (text: string) => banners.add(text));
    await page.addInitScript(`new MutationObserver(() => noteBanner(document.querySelector('.link-line')?.textContent ?? ''))
      .observe(document, { subtree: true, childList: true, characterData: true })`);
    await page.goto(publicUrl);
    return { cluster, link, page, banners };
  }

  /** Signs up, or signs in if that form is shown. */
  async function submitForm(page: Page): Promise<void> {
    await typeInto(page.getByLabel('Name'), 'ann');
    await typeInto(page.getByLabel('Password'), PASSWORD);
    await page.keyboard.press('Enter');
  }

  async function send(page: Page, text: string): Promise<void> {
    await typeInto(page.getByRole('textbox', { name: /^Message to/ }), text);
    await page.keyboard.press('Enter');
  }

  const untilStored = (page: Page, text: string): Promise<void> =>
    page.locator('.message[data-id]', { hasText: text }).waitFor();
  const untilBanner = (page: Page, text: string): Promise<void> =>
    page.locator('.link-line', { hasText: text }).waitFor();
  const untilConnected = (page: Page): Promise<void> =>
    page.locator('[data-link="connected"]').waitFor({ state: 'attached' });

  it('does not blame the cluster for silence, or for a proxy that answers 502', async () => {
    const { cluster, link, page, banners } = await open(1);
    const ann = await cluster.connect('n1');
    for (const line of [`1|ann|${PASSWORD}`, 'welcome']) await ann.ask(line);
    await untilConnected(page);

    link.set('silent');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await submitForm(page);
    await untilBanner(page, NO_SERVER);
    link.set('open');
    await send(page, 'one');
    await untilStored(page, 'one');

    link.set('silent');
    await send(page, 'two');
    await untilBanner(page, `${NO_SERVER} Reconnecting… Your message will be sent later.`);
    link.set('open');
    await untilStored(page, 'two');

    link.set('bad-gateway');
    await untilBanner(page, NO_SERVER);
    link.set('open');
    await untilConnected(page);
    expect([...banners].filter((text) => BLAMES_CLUSTER.test(text))).toEqual([]);
  });

  it('reports a lost majority, but only while a node says so', async () => {
    const { cluster, link, page } = await open(3);
    await submitForm(page);
    await send(page, 'one');
    await untilStored(page, 'one');

    await Promise.all([cluster.kill('n2'), cluster.kill('n3')]);
    await send(page, 'two');
    await untilBanner(page, TOO_FEW);
    await page.locator('.link-line.failed').waitFor();
    link.set('silent');
    await page.locator('.link-line:not(.failed)', { hasText: NO_SERVER }).waitFor();
    link.set('open');
    await untilBanner(page, TOO_FEW);

    cluster.start('n2');
    await untilStored(page, 'two');
  });

  it('connects, signs up, sends and reconnects at a round trip of three seconds', async () => {
    const { link, page } = await open(1);
    await untilConnected(page);
    link.roundTripMs = 3_000;
    link.cut();
    await untilBanner(page, NO_SERVER);
    await submitForm(page);
    await send(page, 'one');
    await untilStored(page, 'one');

    let sockets = 0;
    page.on('websocket', () => (sockets += 1));
    link.cut();
    await send(page, 'two');
    await untilStored(page, 'two');
    await send(page, 'three');
    await untilStored(page, 'three');
    expect(sockets).toBe(1);
  });
});
