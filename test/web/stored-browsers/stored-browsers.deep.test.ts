/*
 * Today's page opens what the pages of earlier releases have left in a browser, and today's node opens the
 * data that goes with it. All clocks are set to a minute after the recording, so that no login has expired.
 */

import type { Browser, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { MINUTE_MS } from '../../../src/base/units.ts';
import { formatAddress } from '../../../src/config/address.ts';
import { MachineClocks } from '../../support/machine-clocks.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { startChromium } from '../browsers/installed-browsers.ts';
import { clickTool } from '../message-toolbar.ts';
import { Person } from '../person.ts';
import {
  PASSWORD,
  RECORDED_PAGES,
  TEXTS,
  unpackRecording,
  type Recording,
  type StoredItems,
} from './recording.ts';

let browser: Browser;

beforeAll(async () => {
  browser = await startChromium();
});
afterAll(async () => {
  await browser?.close();
});

const timesIn = (text: string, part: string): number => text.split(part).length - 1;

describe.each(RECORDED_PAGES)('the browser storage of %s (needs Chromium)', (version) => {
  let cluster: RealCluster;
  let recording: Recording;
  let clockErrorMs: number;
  let user: Person;

  beforeAll(async () => {
    cluster = await RealCluster.prepare({ nodes: 1 });
    recording = unpackRecording(version, cluster.folder);
    clockErrorMs = recording.closedAtMs + MINUTE_MS - Date.now();

    const clocks = new MachineClocks(cluster.folder);
    clocks.setError(clockErrorMs);
    cluster.start('n1', clocks.program);
    await cluster.untilReady();
  });
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
    expect(user.errors).toEqual([]);
  });
  afterAll(async () => {
    await cluster?.remove();
  });

  /** Opens the page in a German browser that has these items. */
  async function openWith(name: string, items: StoredItems, width = 1280): Promise<void> {
    const origin = `http://${formatAddress(cluster.node('n1').http)}`;
    const storageState = { cookies: [], origins: [{ origin, localStorage: [...items] }] };
    const context = await browser.newContext({
      storageState,
      locale: 'de-DE',
      viewport: { width, height: 720 },
    });
    await context.clock.setSystemTime(Date.now() + clockErrorMs);

    user = await Person.open(cluster, 'n1', name, context);
    await user.page.locator('.link-line.connected').waitFor({ state: 'attached' });
  }

  /** Returns a function that sends a query as this user, and returns the reply. */
  async function queriesAs(name: string): Promise<(query: string) => Promise<string>> {
    const client = await cluster.connect('n1');
    const ask = async (line: string): Promise<string> =>
      (await client.askAll(`#q|${line}`)).filter((it) => it.startsWith('#q|')).join('\n');

    expect(await ask(`0|${name}123|${PASSWORD}`)).toContain('#q|ok');
    return ask;
  }

  it('keeps the login, the preferences and the drafts, and sends each unsent message once', async () => {
    await openWith('ann', recording.ann);
    const { page } = user;
    const field = (name: RegExp): Locator => page.getByRole('textbox', { name });

    // The page is in English, as Ann has chosen, and in the room that she had open.
    await page.locator('[data-conversation="#team"]').waitFor();
    expect(await page.locator('html').getAttribute('data-theme')).toBe('dark');
    await page.getByRole('button', { name: 'People', exact: true, expanded: false }).waitFor();

    await expect.poll(() => field(/^Message to/).inputValue()).toBe(TEXTS.draft);
    await clickTool(page.locator('.message', { hasText: 'a question' }), 'Reply');
    await expect.poll(() => field(/^Your reply/).inputValue()).toBe(TEXTS.threadDraft);

    await user.openConversation('#general');
    await page.getByText('Editing a message').waitFor();
    expect(await page.locator('.composer textarea').inputValue()).toBe(TEXTS.edit);

    await user.openConversation('#archive');
    await page.locator('.refused', { hasText: TEXTS.refused }).waitFor();

    const ask = await queriesAs('ann');
    const sentTexts = [
      TEXTS.unanswered,
      TEXTS.unsent,
      TEXTS.unsentReply,
      TEXTS.unsentDirect,
      TEXTS.unsentFirst,
    ];
    const timerTexts = recording.hasTimers ? [TEXTS.reminder, TEXTS.post] : [];
    const expected = Object.fromEntries([...sentTexts, ...timerTexts].map((text) => [text, 1]));
    const storedCopies = async (): Promise<Record<string, number>> => {
      const groupName = /\|(#\S*ann[^|]*)\|/.exec(await ask('chats'))?.[1];
      let stored = await ask('later');
      for (const name of ['#team', 'ben', groupName]) stored += await ask(`history|${name}`);
      return Object.fromEntries(Object.keys(expected).map((text) => [text, timesIn(stored, text)]));
    };
    await expect.poll(storedCopies).toEqual(expected);

    // A second page finds nothing left to send.
    await page.reload();
    await user.openConversation('#team');
    await user.send('the end');
    await page.locator('.message[data-id]', { hasText: 'the end' }).waitFor();
    expect(await storedCopies()).toEqual(expected);
  });

  // Later releases serve no version of the rules under which the page kept the marks itself.
  if (!version.startsWith('1.')) return;

  it('moves the marks of Activity to the cluster', async () => {
    const items = recording.cleo ?? [];
    const ask = await queriesAs('cleo');
    const hasMarks = (keys: readonly string[]): boolean => keys.includes('conclave.activity.cleo');
    expect(hasMarks(items.map(({ name }) => name))).toBe(true);
    expect(await ask('activity-unread')).toContain('a read mention');
    expect(await ask('activity')).toContain('a muted reply');

    // Her last room would open, and be read. Without one, only a phone opens no conversation.
    await openWith(
      'cleo',
      items.filter(({ name }) => !name.startsWith('conclave.open.')),
      390,
    );

    await expect.poll(() => ask('activity-unread')).not.toContain('a read mention');
    await expect.poll(() => ask('activity')).not.toContain('a muted reply');
    expect(await user.page.locator('.message').count()).toBe(0);
    expect(await ask('activity-unread')).toContain('an unread mention');
    expect(hasMarks(await user.page.evaluate(() => Object.keys(localStorage)))).toBe(false);
  });
});
