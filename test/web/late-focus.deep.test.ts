import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';

describe('sign-in form in a slow browser (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('does not move the focus while the user is typing', async () => {
    const page = await browser.newPage();
    // Delay short timers and animation frames by a second, so that effects run long after rendering.
    await page.addInitScript(() => {
      const realSetTimeout = setTimeout;
      const late = (callback: () => void, ms = 0): number =>
        Number(realSetTimeout(callback, ms < 200 ? 1_000 : ms));
      Object.assign(globalThis, {
        setTimeout: late,
        requestAnimationFrame: (callback: () => void) => late(callback),
      });
    });
    await page.goto(`http://${formatAddress(cluster.node('n1').http)}/`);
    const name = page.getByLabel('Name');
    await name.pressSequentially('Ann Busy', { delay: 250 });
    expect(await name.inputValue()).toBe('Ann Busy');
    expect(await page.getByLabel('Password').inputValue()).toBe('');
  });
});
