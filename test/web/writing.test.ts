import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { findChromium, startChromium } from './browsers/installed.ts';
import { Person } from './person.ts';

const file = findChromium();
const fieldOf = ({ page }: Person) => page.getByRole('textbox', { name: /^Message to/ });
const saved = ({ page }: Person, text: string) => page.locator('.message[data-id]', { hasText: text });

describe.skipIf(file === null || !IS_DEEP)('writing on the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.raise({ nodes: 2 }), startChromium(file ?? '')]);
    const others = await cluster.connect('n1');
    for (const line of ['1|ben', '1|carla']) await others.ask(line);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  async function come(name: string): Promise<Person> {
    const person = await Person.come(cluster, 'n1', name, browser);
    await person.createAccount();
    await person.turnTo('#general');
    // It appears when all parts of the page are loaded.
    await person.page.getByRole('link', { name: 'Activity' }).waitFor();
    return person;
  }

  it('a draft that another tab has sent leaves the field', async () => {
    const first = await come('ann');
    await fieldOf(first).fill('only once');
    const second = await Person.come(cluster, 'n1', 'ann', first.page.context());
    await until('the draft is there', async () => (await fieldOf(second).inputValue()) === 'only once');
    await fieldOf(second).press('Enter');
    await until('the draft is gone', async () => (await fieldOf(first).inputValue()) === '');
  });

  it('a link to a message at another node opens in this page', async () => {
    const dora = await come('dora');
    await dora.say('the plan');
    const id = await saved(dora, 'the plan').getAttribute('data-id');
    await dora.turnTo('dora');
    await dora.say(`http://${formatAddress(cluster.node('n2').http)}/#/${id}`);
    await saved(dora, 'http://').locator('.text a').click();
    await saved(dora, 'the plan').waitFor();
    expect(dora.page.context().pages()).toHaveLength(1);
  });

  it('keys that are pressed while a group conversation is created are not lost', async () => {
    const emil = await come('emil');
    const { page } = emil;
    await page.getByRole('button', { name: 'New message' }).click();
    for (const name of ['ben', 'carla']) {
      await page.getByRole('combobox').fill(name);
      await page.keyboard.press('Enter');
      await page.getByRole('button', { name: `Remove ${name}` }).waitFor();
    }
    cluster.signal('n1', 'SIGSTOP');
    await page.keyboard.press('Enter');
    await page.keyboard.type('Hi you two\nshall we ');
    cluster.signal('n1', 'SIGCONT');
    await page.keyboard.type('meet at the station at seven tomorrow?', { delay: 20 });
    await saved(emil, 'Hi you two').waitFor();
    expect(await fieldOf(emil).inputValue()).toBe('shall we meet at the station at seven tomorrow?');
    await emil.turnTo('#general');
    expect(await fieldOf(emil).inputValue()).toBe('');
    expect(emil.problems).toEqual([]);
  });

  it('@here mentions everyone, and a mention of an outsider offers an invitation', async () => {
    const fay = await come('fay');
    await fay.say('@here and `@channel`: ask @carla, not @nobody.');
    await saved(fay, '@here and @channel').locator('mark', { hasText: '@here' }).waitFor();
    const offer = fay.page.getByText('carla is not in this room');
    await offer.waitFor();
    await fay.page.getByRole('button', { name: 'Invite' }).click();
    await offer.waitFor({ state: 'detached' });
    await fay.turnTo('carla');
    await fay.page.getByText('You invited carla to').waitFor();
  });

  it('slash commands run, and one that is unknown or refused stays in the field', async () => {
    const jon = await come('jon');
    const { page } = jon;
    await jon.say('/me waves');
    await saved(jon, 'jon waves').waitFor();
    await jon.say('/giphy cats');
    await page.getByRole('button', { name: 'Send as a message' }).click();
    await saved(jon, '/giphy cats').waitFor();
    await jon.say('/join #nowhere');
    await page.getByRole('status').getByText('#nowhere').waitFor();
    await until('the command is back', async () => (await fieldOf(jon).inputValue()) === '/join #nowhere');
    await jon.say('/msg @ben a secret');
    await page.getByRole('region', { name: 'Conversation with ben' }).getByText('a secret').waitFor();
    await jon.turnTo('#general');
    await jon.say('/search waves');
    await page.getByRole('navigation').getByText('* waves').waitFor();
    expect(await saved(jon, 'a secret').count()).toBe(0);
    expect(jon.problems).toEqual([]);
  });

  it('@devs mentions the members of #devs, and a message can be forwarded and saved', async () => {
    const others = await cluster.connect('n1');
    for (const line of ['1|lea', 'create|#devs']) await others.ask(line);
    const kim = await come('kim');
    const { page } = kim;
    await kim.say('/join devs');
    await page.getByRole('region', { name: 'Conversation with #devs' }).getByText('2 members').waitFor();
    await kim.turnTo('#general');
    await kim.say('ready, @devs?');
    const message = saved(kim, 'ready, #devs (@lea)?');
    await message.press('Enter');
    await page.getByRole('button', { name: 'Save to your notes' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await message.press('Enter');
    await page.getByRole('button', { name: 'Forward' }).click();
    await page.getByLabel('To a room or a person').fill('dev');
    await page.keyboard.press('Enter');
    await page.getByRole('region', { name: 'Conversation with #devs' }).locator('blockquote').waitFor();
    await kim.turnTo('kim');
    await saved(kim, 'ready').locator('a[href^="#/"]').click();
    await page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
    expect(kim.problems).toEqual([]);
  });

  it('the chosen theme replaces that of the system, also after a reload', async () => {
    const max = await come('max');
    const background = () => max.page.evaluate(() => getComputedStyle(document.body).backgroundColor);
    const light = await background();
    await max.settings('You');
    await max.page.getByLabel('Theme').selectOption('dark');
    await max.page.reload();
    await fieldOf(max).waitFor();
    expect(await background()).toBe('rgb(20, 22, 27)');
    await max.page.emulateMedia({ colorScheme: 'dark' });
    await max.settings('You');
    await max.page.getByLabel('Theme').selectOption('light');
    expect(await background()).toBe(light);
  });

  it('a text that is too long can be sent as a file', async () => {
    const gus = await come('gus');
    await fieldOf(gus).fill('log line '.repeat(2_000));
    await gus.page.getByRole('button', { name: 'Attach it as a text file' }).click();
    await gus.page.getByText('message.txt').first().waitFor();
    await gus.say('the log');
    await saved(gus, 'message.txt').waitFor();
  });

  it('an edit shows after the browser has translated the page', async () => {
    const ida = await come('ida');
    await ida.say('lunch at 12');
    await saved(ida, 'lunch at 12').waitFor();
    const translated = await ida.page.evaluate(() => {
      const walker = document.createTreeWalker(document.querySelector('#page') as Node, NodeFilter.SHOW_TEXT);
      const texts: Text[] = [];
      while (walker.nextNode())
        if (walker.currentNode.parentElement?.translate) texts.push(walker.currentNode as Text);
      for (const text of texts)
        text.replaceWith(Object.assign(document.createElement('font'), { textContent: text.data }));
      return texts.map(({ data }) => data);
    });
    expect(translated).toContain('lunch at 12');
    expect(translated).not.toContain('general');
    await fieldOf(ida).press('ArrowUp');
    await ida.say('lunch at 13');
    await saved(ida, 'lunch at 13').waitFor();
    expect(await saved(ida, 'lunch at 12').count()).toBe(0);
  });
});
