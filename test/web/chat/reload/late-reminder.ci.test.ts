/* Ann sets a timer for the next minute while she has no connection, and gets one three minutes later. */

import { describe, expect, it, onTestFinished } from 'vitest';
import { MINUTE_MS } from '../../../../src/base/units.ts';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster, START_MS } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

const OUTAGE_MS = 3 * MINUTE_MS;
const inMinutes = (minutes: number): string => new Date(Date.now() + minutes * MINUTE_MS).toISOString();

async function setUp() {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  cluster.apply('ann', { kind: 'send', to: 'ann', text: 'hi', wallTimeMs: START_MS });
  cluster.endBatch();

  const signIn = async (shared = new MemoryStorage()): Promise<Page> => {
    const loading = Page.load({ shared, own: new MemoryStorage() });
    await rest(browser);
    const page = await loading;
    void page.session.signIn('ann', '');
    await rest(browser);
    return page;
  };
  const first = await Page.load();
  void first.session.signIn('ann', '');
  await rest(browser);

  const passClusterTime = (ms: number): void => {
    cluster.chat.advanceTime(ms);
    cluster.apply('', { kind: 'clock', wallTimeMs: START_MS + cluster.chat.nowMs });
    cluster.endBatch();
  };
  const endOutage = async (page: Page): Promise<void> => {
    await browser.pass(OUTAGE_MS);
    passClusterTime(Date.now() - START_MS - cluster.chat.nowMs);
    browser.setNetwork('up');
    await browser.waitForConnection(page);
    for (let seconds = 0; seconds < 30; seconds += 5) {
      await rest(browser);
      await browser.pass(5_000);
    }
  };
  return { browser, page: first, signIn, passClusterTime, endOutage };
}

function expectOneReminder({ state }: Page): void {
  expect(state.refused).toEqual([]);
  expect(state.later).toMatchObject([{ kind: 'reminder', text: 'tea|$1' }]);
}

describe('a reminder whose time passes during an outage', () => {
  it.each(['open', 'closed'])('is stored once if its dialog is %s', async (dialog) => {
    const { browser, page, endOutage } = await setUp();
    browser.setNetwork('down');
    const outcome = page.session.command(rawLine(`remind|${inMinutes(1)}||tea|$1`), () => dialog === 'open');

    await endOutage(page);
    expect(await outcome).toEqual({ kind: 'done' });
    expectOneReminder(page);
  });

  it('is stored once after a reload', async () => {
    const { browser, page, endOutage } = await setUp();
    browser.setNetwork('down');
    void page.session.command(rawLine(`remind|${inMinutes(1)}||tea|$1`));
    await browser.runTasks();
    page.close();

    const reloaded = await Page.load(page.storages);
    await endOutage(reloaded);
    expectOneReminder(reloaded);
  });

  it('is stored once by another tab, if its own was closed', async () => {
    const { browser, page, signIn, endOutage } = await setUp();
    const closed = await signIn(page.storages.shared);
    browser.setNetwork('down');
    void closed.session.command(rawLine(`remind|${inMinutes(1)}||tea|$1`));
    await browser.runTasks();
    closed.close();

    const other = await Page.load(page.storages);
    await endOutage(other);
    expectOneReminder(other);
  });
});

describe('a timer that is refused as too late', () => {
  it('waits for its author if it is a post', async () => {
    const { browser, page, endOutage } = await setUp();
    browser.setNetwork('down');
    void page.session.command(rawLine(`schedule|ann|${inMinutes(1)}|hello`), () => false);

    await endOutage(page);
    expect(page.state.later).toEqual([]);
    expect(page.state.refused).toMatchObject([{ text: 'hello' }]);
  });

  it.each([
    ['the user has chosen a past time', -10, 0],
    ["the browser's clock is behind", 10, 60],
  ])('stays refused if %s', async (_, minutes, minutesBehind) => {
    const { browser, page, passClusterTime } = await setUp();
    passClusterTime(minutesBehind * MINUTE_MS);
    const outcome = page.session.command(rawLine(`remind|${inMinutes(minutes)}||tea`));

    await rest(browser);
    expect(await outcome).toMatchObject({ kind: 'refused', reason: 'time-passed' });
  });
});
