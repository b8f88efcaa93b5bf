/* Browser tests of the composer, the field in which a user writes messages. */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const composerOf = ({ page }: Person) => page.getByRole('textbox', { name: /^Message to/ });
/** The messages with this text that the cluster has confirmed. Only those have an ID. */
const savedMessage = ({ page }: Person, text: string) => page.locator('.message[data-id]', { hasText: text });

describe('composer of the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 2 }), startChromium()]);
    const others = await cluster.connect('n1');
    for (const line of ['1|ben', '1|carla']) await others.ask(line);
    for (const [name, shown] of [
      ['ben.okafor', 'Ben Okafor'],
      ['will', 'Will'],
      ['will.meet', 'Will Meet'],
      ['rosa.b', 'Rosa Bianchi'],
    ])
      for (const line of [`1|${name}`, `profile|name|${shown}`]) await others.ask(line);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  async function signUp(name: string): Promise<Person> {
    const person = await Person.open(cluster, 'n1', name, browser);
    await person.createAccount();
    await person.openConversation('#general');
    // The link appears when the page has finished loading.
    await person.page.getByRole('link', { name: 'Activity' }).waitFor();
    return person;
  }

  it('clears a draft that another tab has sent', async () => {
    const first = await signUp('ann');
    await typeInto(composerOf(first), 'only once');
    const second = await Person.open(cluster, 'n1', 'ann', first.page.context());
    await until(
      'the second tab shows the draft',
      async () => (await composerOf(second).inputValue()) === 'only once',
    );
    await composerOf(second).press('Enter');
    await until('the draft is gone', async () => (await composerOf(first).inputValue()) === '');
  });

  it("opens a message link with another node's address in the same tab", async () => {
    const dora = await signUp('dora');
    await dora.send('the plan');
    const id = await savedMessage(dora, 'the plan').getAttribute('data-id');
    await dora.openConversation('dora');
    await dora.send(`http://${formatAddress(cluster.node('n2').http)}/#/${id}`);
    await savedMessage(dora, 'http://').locator('.text a').click();
    await savedMessage(dora, 'the plan').waitFor();
    expect(dora.page.context().pages()).toHaveLength(1);
  });

  it('loses no keys that are pressed while a group conversation is being created', async () => {
    const emil = await signUp('emil');
    const { page } = emil;
    await page.getByRole('button', { name: 'New message' }).click();
    for (const name of ['ben', 'carla']) {
      await typeInto(page.getByRole('combobox'), name);
      await page.keyboard.press('Enter');
      await page.getByRole('button', { name: `Remove ${name}` }).waitFor();
    }

    // Freezes the node, so that the conversation is still being created while Emil types.
    cluster.signal('n1', 'SIGSTOP');
    await page.keyboard.press('Enter');
    await page.keyboard.type('Hi you two\nshall we ');
    cluster.signal('n1', 'SIGCONT');
    await page.keyboard.type('meet at the station at seven tomorrow?', { delay: 20 });

    await savedMessage(emil, 'Hi you two').waitFor();
    expect(await composerOf(emil).inputValue()).toBe('shall we meet at the station at seven tomorrow?');

    // Nothing was typed into the conversation that was open before.
    await emil.openConversation('#general');
    expect(await composerOf(emil).inputValue()).toBe('');
    expect(emil.errors).toEqual([]);
  });

  it('highlights @here, and offers to add a mentioned non-member, also one who is invited', async () => {
    const fay = await signUp('fay');
    await fay.send('@here and `@channel`: ask @carla, not @nobody.');
    await savedMessage(fay, '@here and @channel').locator('mark', { hasText: '@here' }).waitFor();

    await fay.page.getByText('carla is not in this room').waitFor();
    const addButton = fay.page.getByRole('button', { name: 'Add', exact: true });
    await addButton.waitFor();

    const terminal = await cluster.connect('n1');
    for (const line of ['0|fay123', 'invite|#general|carla']) await terminal.askAll(line);
    await fay.openConversation('carla');
    await fay.page.getByText('You invited carla to').waitFor();

    await fay.openConversation('#general');
    await fay.send('@carla, are you there?');
    await fay.page.getByText('Already invited: carla.').waitFor();
    await addButton.click();
    await fay.page.locator('.event', { hasText: 'fay added carla' }).waitFor();
  });

  /** The account names of the users whom the message with this text mentions. */
  const mentionsIn = async (person: Person, text: string): Promise<readonly (string | null)[]> => {
    await savedMessage(person, text).waitFor();
    const links = await savedMessage(person, text).locator('a.mention').all();
    return Promise.all(links.map((link) => link.getAttribute('title')));
  };

  it('sends a display name as a mention, in a message, an edit and a direct message by /msg', async () => {
    const nia = await signUp('nia');
    await composerOf(nia).pressSequentially('first, @Ben Oka');
    await nia.page.getByRole('option', { name: 'Ben Okafor' }).waitFor();
    await composerOf(nia).pressSequentially('for\n');
    expect(await mentionsIn(nia, 'first,')).toEqual(['ben.okafor']);

    // The up arrow edits the last message.
    await composerOf(nia).press('ArrowUp');
    await nia.send('second, @rosa bianchi?');
    expect(await mentionsIn(nia, 'second,')).toEqual(['rosa.b']);

    // A part of a display name mentions nobody.
    await nia.send('third, @Rosa?');
    await nia.page.getByText('Nobody was notified by @Rosa.').waitFor();

    await nia.send('/msg @carla fourth, ask @Rosa Bianchi.');
    expect(await mentionsIn(nia, 'fourth,')).toEqual(['rosa.b']);
  });

  it('asks who an ambiguous name is before it sends the message', async () => {
    const oda = await signUp('oda');
    const { page } = oda;

    // This can mean the user Will or the user Will Meet.
    await oda.send('@will meet at noon');
    await page.getByText('Who is @will meet?').waitFor();
    expect(await composerOf(oda).inputValue()).toBe('@will meet at noon');
    await page.getByRole('button', { name: 'Will (will)' }).click();
    expect(await mentionsIn(oda, 'at noon')).toEqual(['will']);

    await oda.send('/msg @carla ask @will meet first');
    await page.getByRole('region', { name: 'Conversation with carla' }).getByText('Who is @will').waitFor();
    await page.getByRole('button', { name: 'Will Meet (will.meet)' }).click();
    expect(await mentionsIn(oda, 'ask @Will Meet first')).toEqual(['will.meet']);
  });

  it('uses Escape only to close or cancel something', async () => {
    const pia = await signUp('pia');
    /** Presses Escape, and returns whether the composer consumed it with `preventDefault`. */
    const isUsed = () =>
      composerOf(pia).evaluate(
        (field) => !field.dispatchEvent(new KeyboardEvent('keydown', { key: 'Escape', cancelable: true })),
      );

    await pia.send('a typo');
    await savedMessage(pia, 'a typo').waitFor();
    await composerOf(pia).press('ArrowUp');
    await composerOf(pia).pressSequentially(' @Ros');
    await pia.page.getByRole('listbox').waitFor();

    // The first Escape closes the suggestions, the second ends the edit, and the third has nothing to do.
    expect(await isUsed()).toBe(true);
    await pia.page.getByRole('listbox').waitFor({ state: 'detached' });
    expect(await isUsed()).toBe(true);
    await until('the edit has ended', async () => (await composerOf(pia).inputValue()) === '');
    expect(await isUsed()).toBe(false);
  });

  it('edits and removes the caption of several files, also after they were forwarded', async () => {
    const rex = await signUp('rex');
    const { page } = rex;
    await rex.openConversation('rex');
    await page
      .locator('.composer input[type=file]')
      .setInputFiles(
        ['a.txt', 'b.txt'].map((name) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(name) })),
      );
    await rex.send('for @Rosa Bianchi');
    expect(await mentionsIn(rex, 'b.txt')).toEqual(['rosa.b']);

    // The up arrow edits the caption alone. Emptying it keeps the files.
    await composerOf(rex).press('ArrowUp');
    expect(await composerOf(rex).inputValue()).toBe('for @Rosa Bianchi');
    await typeInto(composerOf(rex), '');
    await composerOf(rex).press('Enter');
    await savedMessage(rex, 'Rosa').waitFor({ state: 'detached' });

    // Enter opens the message's menu.
    await savedMessage(rex, 'a.txt').press('Enter');
    await page.getByRole('button', { name: 'Forward' }).click();
    await typeInto(page.getByLabel('To a room or a person'), 'carla');
    await page.keyboard.press('Enter');
    await page.getByRole('region', { name: 'Conversation with carla' }).waitFor();
    await savedMessage(rex, 'b.txt').locator('blockquote').waitFor();

    // The editor has the quote, which starts with its author, but no address of a file.
    await composerOf(rex).press('ArrowUp');
    expect(await composerOf(rex).inputValue()).toMatch(/^> \*\*rex(?!.*\/files\/)/s);
    await rex.send('both files');
    expect(await savedMessage(rex, 'both files').textContent()).toMatch(/a\.txt.*b\.txt/);
  });

  it("explains the markup only while the field has Slack's *bold* or ~struck~", async () => {
    const sam = await signUp('sam');
    const hint = sam.page.getByText('is italic');
    for (const [text, state] of [
      ['this is *urgent*', 'visible'],
      ['**bold**, ~~struck~~, 2*3*4 and `*code*`', 'detached'],
      ['~no~', 'visible'],
    ] as const) {
      await typeInto(composerOf(sam), text);
      await hint.waitFor({ state });
    }
    expect(sam.errors).toEqual([]);
  });

  it('runs slash commands, and keeps an unknown or refused one in the field', async () => {
    const jon = await signUp('jon');
    const { page } = jon;
    await jon.send('/me waves');
    await savedMessage(jon, 'jon waves').waitFor();

    await jon.send('/giphy cats');
    await page.getByRole('button', { name: 'Send as a message' }).click();
    await savedMessage(jon, '/giphy cats').waitFor();

    await jon.send('/join #nowhere');
    await page.getByRole('status').getByText('#nowhere').waitFor();
    await until(
      'the command is back in the field',
      async () => (await composerOf(jon).inputValue()) === '/join #nowhere',
    );

    await jon.send('/msg @ben a secret');
    await page.getByRole('region', { name: 'Conversation with ben' }).getByText('a secret').waitFor();

    await jon.openConversation('#general');
    await jon.send('/search waves');
    await page.getByRole('region', { name: 'Search results' }).getByText('* waves').waitFor();
    expect(await savedMessage(jon, 'a secret').count()).toBe(0);
    expect(jon.errors).toEqual([]);
  });

  it('sends @devs and @devs/ui as typed beside a room #devs, and forwards the message', async () => {
    const others = await cluster.connect('n1');
    for (const line of ['1|lea', 'create|#devs']) await others.ask(line);
    const kim = await signUp('kim');
    const { page } = kim;
    await kim.send('/join devs');
    await page.getByRole('region', { name: 'Conversation with #devs' }).getByText('2 members').waitFor();

    await kim.openConversation('#general');
    await kim.send('ready, @devs and @devs/ui?');
    const message = savedMessage(kim, 'ready, @devs and @devs/ui?');

    // Enter opens the message's menu.
    await message.press('Enter');
    await page.getByRole('button', { name: 'Forward' }).click();
    await kim.forwardToNotes();

    await kim.openConversation('#general');
    await message.press('Enter');
    await page.getByRole('button', { name: 'Forward' }).click();
    await typeInto(page.getByLabel('To a room or a person'), 'dev');
    await page.keyboard.press('Enter');
    await page.getByRole('region', { name: 'Conversation with #devs' }).locator('blockquote').waitFor();

    // The copy in Kim's notes links back to the original.
    await kim.openConversation('kim');
    await savedMessage(kim, 'ready').locator('a[href^="#/"]').click();
    await page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
    expect(kim.errors).toEqual([]);
  });

  it("applies the chosen theme instead of the system's, also after a reload", async () => {
    const max = await signUp('max');
    const background = () => max.page.evaluate(() => getComputedStyle(document.body).backgroundColor);
    const light = await background();

    await max.openSettings('You');
    await max.page.getByLabel('Theme').selectOption('dark');
    await max.page.reload();
    await composerOf(max).waitFor();
    // The dark theme's background.
    expect(await background()).toBe('rgb(20, 22, 27)');

    await max.page.emulateMedia({ colorScheme: 'dark' });
    await max.openSettings('You');
    await max.page.getByLabel('Theme').selectOption('light');
    expect(await background()).toBe(light);
  });

  it('offers to send an overlong text as a file', async () => {
    const gus = await signUp('gus');
    await typeInto(composerOf(gus), 'log line '.repeat(2_000));
    await gus.page.getByRole('button', { name: 'Attach it as a text file' }).click();
    await gus.page.getByText('message.txt').first().waitFor();
    await gus.send('the log');
    await savedMessage(gus, 'message.txt').waitFor();
  });

  it('shows an edit after the browser has translated the page', async () => {
    const ida = await signUp('ida');
    await ida.send('lunch at 12');
    await savedMessage(ida, 'lunch at 12').waitFor();

    // Imitates a browser's translation, which replaces each text node with a <font> element.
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
    // Names of rooms are marked as not to be translated.
    expect(translated).not.toContain('general');

    // The up arrow edits the last message.
    await composerOf(ida).press('ArrowUp');
    await ida.send('lunch at 13');
    await savedMessage(ida, 'lunch at 13').waitFor();
    expect(await savedMessage(ida, 'lunch at 12').count()).toBe(0);
  });
});
