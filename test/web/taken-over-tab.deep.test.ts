/* A tab that loses its device while commands are unanswered. Each test has its own Mia, in her own room. */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { button, freeze } from './logins.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

let cluster: RealCluster;
let browser: Browser;
let count = 0;
let room: string;
let terminal: LineClient;
let mia: Person;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
});
beforeEach(async () => {
  count += 1;
  room = `#den${count}`;
  terminal = await cluster.connect('n1');
  for (const line of [`1|mia${count}`, `create|${room}|all`]) await query(line);

  mia = await Person.open(cluster, 'n1', `mia${count}`, browser, { serviceWorkers: 'block' });
  await mia.signIn();
  await mia.openConversation(room);
  await button(mia, 'Send later').waitFor();
});
afterEach(async () => {
  cluster.signal('n1', 'SIGCONT');
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

const query = async (line: string) => (await terminal.askAll(`#q|${line}`)).join('\n');

/** The stored drafts and refused messages. */
const storedTexts = ({ page }: Person): Promise<string> =>
  page.evaluate(() =>
    Object.entries(localStorage)
      .flatMap(([key, value]) => (key.startsWith('conclave.draft.') ? String(value) : []))
      .join(),
  );

/** Sends a message and schedules a post to a silent node. The dialog stays open. */
async function sendWithoutReplies(): Promise<void> {
  cluster.signal('n1', 'SIGSTOP');
  await mia.send('a message');
  await typeInto(mia.page.locator('.composer textarea'), 'a post');
  await button(mia, 'Send later').click();
  await button(mia, 'Schedule').click();
  await button(mia, 'One moment…').waitFor();
}

describe('a tab with unanswered commands (needs Chromium)', () => {
  it('offers none of them again after another tab has taken its device and sent them', async () => {
    await sendWithoutReplies();
    const thaw = await freeze(mia);
    cluster.signal('n1', 'SIGCONT');
    const heir = await Person.open(cluster, 'n1', mia.name, mia.page.context());
    await heir.openConversation(room);
    await heir.page.getByText('A message is scheduled').waitFor();

    await thaw();
    await mia.page.getByText('The chat is now open in another tab.').waitFor();
    expect(await storedTexts(mia)).not.toMatch(/a message|a post/);
    expect((await query(`history|${room}`)).match(/a message/g)).toHaveLength(1);
    expect((await query('later')).match(/a post/g)).toHaveLength(1);
  });

  it('offers only the one that it could not save when the storage is full', async () => {
    await sendWithoutReplies();
    await mia.page.keyboard.press('Escape');
    await mia.page.getByText('Your text waits in Later').waitFor();
    await mia.page.evaluate(() => {
      const setItem = Reflect.get(Storage.prototype, 'setItem');
      Storage.prototype.setItem = function (key, value) {
        if (key.startsWith('conclave.device.') && value.includes('too much')) throw new Error('It is full.');
        setItem.call(this, key, value);
      };
    });

    await mia.send('too much');
    await mia.page.locator('pre', { hasText: 'too much' }).waitFor();
    expect(await mia.page.locator('pre').allTextContents()).toEqual(['too much']);

    cluster.signal('n1', 'SIGCONT');
    await button(mia, 'Use it here').click();
    await mia.page.getByText('A message is scheduled').waitFor();
    expect((await query(`history|${room}`)).match(/a message|too much/g)).toEqual(['a message']);
  });

  it('leaves no text in the browser when another tab signs out', async () => {
    const other = await Person.open(cluster, 'n1', mia.name, mia.page.context());
    await other.page.locator('nav').waitFor();
    await sendWithoutReplies();

    await other.openSettings('Account');
    await button(other, 'Sign out').click();
    await other.page.locator('.confirmation').getByRole('button', { name: 'Sign out' }).click();
    cluster.signal('n1', 'SIGCONT');
    await mia.page.getByLabel('Password').waitFor();
    expect(await storedTexts(mia)).toBe('');
  });
});
