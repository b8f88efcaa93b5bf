/*
 * Browser tests of finding, joining and creating conversations. Ben prepares rooms and messages over a raw
 * connection. His command `talk` starts a group conversation, and `outsiders` lists those who are invited to
 * a room or banned from it.
 */

import type { Browser, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { titleWithoutPlace } from './page-title.ts';
import { typeInto } from './typing.ts';

const composerOf = ({ page }: Person) => page.getByRole('textbox', { name: /^Message to/ });
/** The messages with this text that the cluster has confirmed. Only those have an ID. */
const savedMessage = ({ page }: Person, text: string) => page.locator('.message[data-id]', { hasText: text });
const button = ({ page }: Person, name: string) => page.getByRole('button', { name, exact: true });
const scrollTopOf = (list: Locator): Promise<number> => list.evaluate((it) => it.scrollTop);

/** Scrolls a list down, as soon as it is long enough. */
async function scrollDown(list: Locator): Promise<void> {
  await expect.poll(() => list.evaluate((it) => ((it.scrollTop = 100), it.scrollTop))).toBe(100);
}

describe('finding and joining conversations (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ben: LineClient;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ben = await cluster.connect('n1');
    for (const line of ['1|carla', '1|dieter', '1|ben', 'profile|name|Ben Yılmaz', 'welcome'])
      await ben.ask(line);
    for (const line of ['create|#zoo|all', 'create|#den|invited', 'create|#attic|invited'])
      await ben.ask(line);
    for (const text of ['the gas stove is here', 'no stove without gas']) await ben.ask(`3|#general|${text}`);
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
    // The shortcuts work once their hint is shown. The page may still be loading its lists.
    await button(person, 'Ctrl+K').waitFor();
    return person;
  }

  it('accepts typing while a room is being joined or created, and keeps the text on failure', async () => {
    const ann = await signUp('ann');
    for (const [room, action] of [
      ['#zoo', 'Join #zoo'],
      ['#nowhere', 'Create it'],
      ['#attic', 'Create it'],
    ] as const) {
      await ann.openConversation(room);
      await button(ann, action).waitFor();

      // The node is frozen, so that the room is still being joined or created while Ann types.
      cluster.signal('n1', 'SIGSTOP');
      try {
        await button(ann, action).click();
        await ann.page.keyboard.type('hello\nand then');
      } finally {
        cluster.signal('n1', 'SIGCONT');
      }

      // #attic is private, so the page cannot see that it exists, and creating it fails.
      if (room === '#attic') break;
      await savedMessage(ann, 'hello').waitFor();
      expect(await composerOf(ann).inputValue()).toBe('and then');
    }

    await ann.page.getByText('The room #attic already exists.').waitFor();
    await ann.page.locator('.refused', { hasText: 'hello' }).waitFor();
    expect(await ann.page.getByLabel('What you typed here').inputValue()).toBe('and then');
    expect(ann.errors).toEqual([]);
  });

  it('lists joinable rooms first, and lets the user decline an invitation', async () => {
    const emil = await signUp('emil');
    await ben.ask('invite|#den|emil');
    const invitation = emil.page.locator('.invitations a');
    await invitation.waitFor();

    // Emil may join #den, and is already in #general.
    await button(emil, 'All rooms').click();
    const names = await emil.page.locator('.directory .name').allTextContents();
    expect([names[0], names.at(-1)]).toEqual(['#den, Invitation-only', '#general']);

    await emil.page.locator('.directory a').first().click();
    await button(emil, 'No, thanks').click();
    await invitation.waitFor({ state: 'detached' });
    expect(JSON.stringify(await ben.ask('outsiders|#den'))).not.toContain('emil');
  });

  it("keeps a new room's name as typed, and adds several users at once", async () => {
    const fay = await signUp('fay');
    const { page } = fay;
    await button(fay, 'New room').click();
    await page.keyboard.type('Büro 2');
    await page.keyboard.press('Enter');
    await page.locator('[data-conversation="#buero-2"]').getByRole('heading', { name: '#Büro 2' }).waitFor();

    // The two known users are added, and the unknown name stays in the field.
    await button(fay, '1 member').click();
    const field = page.getByRole('combobox', { name: /^Add people/ });
    await typeInto(field, 'ben yilmaz, nobody, @carla');
    await button(fay, 'Add').click();
    await page.getByText('No one is called nobody.').waitFor();
    expect(await field.inputValue()).toBe('nobody');
    for (const name of ['Ben Yılmaz', 'carla']) await page.getByText(`${name} was added.`).waitFor();
  });

  it('opens a room from a URL with its display name', async () => {
    await ben.ask('create|#日本語|all|name=#nihongo');
    const { page, errors } = await signUp('ivo');
    const goTo = (hash: string): Promise<string> => page.evaluate((to) => (location.hash = to), hash);
    await goTo('%23Küche');
    await page.getByText('#Küche does not exist').waitFor();
    await goTo('%23日本語');
    await page.locator('[data-conversation="#nihongo"]').getByRole('heading', { name: '#日本語' }).waitFor();
    expect(errors).toEqual([]);
  });

  it('returns to the previous conversation, finds others by name, and searches with Ctrl+K', async () => {
    const gus = await signUp('gus');
    const { page } = gus;
    const switchTo = async (typed: string): Promise<void> => {
      await page.keyboard.press('Control+k');
      await page.keyboard.type(`${typed}\n`);
    };

    await switchTo('yilm');
    await page.keyboard.type('hi\n');
    await page.getByRole('region', { name: 'Conversation with Ben Yılmaz' }).waitFor();
    await savedMessage(gus, 'hi').waitFor();

    // With nothing typed, Enter returns to the previous conversation.
    await switchTo('');
    await page.locator('[data-conversation="#general"]').waitFor();

    // Words that name no conversation start a search, and the second search replaces the first.
    for (const words of ['coffee', '"gas stove"']) await switchTo(words);
    const results = page.getByRole('region', { name: 'Search results' });
    await results.locator('mark').waitFor();
    await expect.poll(() => results.locator('mark').allTextContents()).toEqual(['gas stove']);

    // Opening a result shows the conversation, and a click in the search box brings the results back.
    await results.locator('.found').click();
    await button(gus, 'New room').waitFor();
    await page.getByRole('searchbox').click();
    await results.locator('.found').waitFor();

    await page.keyboard.press('Control+/');
    await page.getByRole('dialog', { name: 'Keyboard shortcuts' }).waitFor();
    expect(gus.errors).toEqual([]);
  });

  it('shows search results in the wide pane, and returns to the conversation when they are closed', async () => {
    const sam = await signUp('sam');
    const { page } = sam;
    await typeInto(composerOf(sam), 'half a thought');
    await typeInto(page.getByRole('searchbox'), 'stove');
    const results = page.locator('main').getByRole('region', { name: 'Search results' });
    await until('both messages are found', async () => (await results.locator('.found').count()) === 2);
    // This is wider than the sidebar.
    expect((await results.locator('.found').first().boundingBox())?.width).toBeGreaterThan(600);

    // The conversation is not on the screen, so a new message in it stays unread.
    await ben.ask('3|#general|while you search');
    await page
      .getByRole('link', { name: /^general/ })
      .locator('.count')
      .waitFor();

    // The down arrow moves to the newest result.
    await page.keyboard.press('ArrowDown');
    expect(await page.locator(':focus').textContent()).toContain('no stove without gas');

    await results.getByRole('button', { name: 'Close' }).click();
    expect(await composerOf(sam).inputValue()).toBe('half a thought');
    expect(sam.errors).toEqual([]);
  });

  it('does not open a result of the previous search with Enter', async () => {
    const tim = await signUp('tim');
    const { page } = tim;
    await typeInto(page.getByRole('searchbox'), 'gas');
    await page.locator('[aria-busy=false] .found').first().waitFor();
    // Both events come before the next search can end.
    await page.getByRole('searchbox').evaluate(async (field: HTMLInputElement) => {
      field.value = 'pelican';
      field.dispatchEvent(new Event('input', { bubbles: true }));
      await Promise.resolve();
      field.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', bubbles: true }));
    });
    await page.getByText('Nothing was found for “pelican”').waitFor();
  });

  it('opens a person from a URL with their display name', async () => {
    const { page, errors } = await signUp('una');
    await page.evaluate(() => void (location.hash = 'Ben Yilmaz'));
    await page.locator('[data-conversation="ben"]').waitFor();
    expect(errors).toEqual([]);
  });

  it('drops the unread mentions of a room from the title when the user is removed', async () => {
    const vic = await signUp('vic');
    const { page } = vic;
    for (const line of ['create|#pit|all', 'invite|#pit|vic']) await ben.ask(line);
    await vic.openConversation('#pit');
    await page.getByRole('button', { name: /^Join/ }).click();
    await vic.send('hello');
    const id = await savedMessage(vic, 'hello').getAttribute('data-id');
    await vic.openConversation('#general');

    await ben.ask(`comment|${id}|@vic look`);
    await until('the mention counts', async () => (await titleWithoutPlace(page)) === '(1) Conclave');

    await ben.ask('remove|#pit|vic');
    await until('the mention is gone', async () => !(await page.title()).includes('('));
  });

  it('returns from a search result to the results on a phone', async () => {
    const phone = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
    const pia = await Person.open(cluster, 'n1', 'pia', browser, phone);
    const { page } = pia;
    await pia.createAccount();
    await page.getByRole('link', { name: 'All conversations' }).tap();
    await typeInto(page.getByRole('searchbox'), 'gas');
    const result = page.locator('.found', { hasText: 'the gas stove' });
    await result.tap();
    await savedMessage(pia, 'the gas stove').waitFor();

    // Both the browser's Back and the page's own link lead to the results.
    await page.goBack();
    await result.tap();
    await page.getByRole('link', { name: 'Search results' }).tap();
    await result.waitFor();
    expect(pia.errors).toEqual([]);
  });

  // Each row has the user, the button that answers the offer, and the button that the settings show
  // afterwards.
  it.each([
    ['nina', /^Enable notifications/, 'Turn off'],
    ['noah', /^No notifications/, 'Turn on'],
  ])('offers notifications to the newcomer %s once', async (name, answer, setting) => {
    const person = await Person.open(cluster, 'n1', name, browser, { permissions: ['notifications'] });
    const { page } = person;
    await person.createAccount();
    await page.getByRole('button', { name: answer }).click();
    await until('the choice is stored', () =>
      page.evaluate(() => localStorage.getItem('conclave.notifications') !== null),
    );

    await page.reload();
    await person.openSettings('Notifications');
    await button(person, setting).waitFor();
    expect(await page.locator('.offer').count()).toBe(0);
  });

  it('shows an away message that another client has set, and clears it', async () => {
    const irc = await cluster.connect('n1');
    for (const line of ['1|uma', 'profile|away|at lunch']) await irc.ask(line);
    const uma = await Person.open(cluster, 'n1', 'uma', browser);
    await uma.signIn();
    await uma.openSettings('You');
    await uma.page.getByText('Away: at lunch').waitFor();
    await button(uma, 'Clear away message').click();
    await uma.page.getByText('Away: at lunch').waitFor({ state: 'detached' });
    expect(uma.errors).toEqual([]);
  });

  it('starts a larger group conversation when a user is added to one', async () => {
    const hal = await signUp('hal');
    const { page } = hal;
    await ben.ask('talk|hal,carla');
    await page.getByRole('link', { name: /^Ben Yılmaz and carla/ }).click();
    await button(hal, '3 members').click();
    await button(hal, 'Add people').click();
    await page.keyboard.type('dieter');
    await button(hal, 'Write').click();
    await page.getByRole('heading', { name: 'Ben Yılmaz, carla and dieter' }).waitFor();
    await page.keyboard.type('welcome\n');
    await savedMessage(hal, 'welcome').waitFor();
  });

  describe('with many matching rooms', () => {
    const LONG_NAME = `#client-${'w'.repeat(24)}`;
    beforeAll(async () => {
      for (let at = 0; at < 12; at += 1) await ben.ask(`create|#client-${at}|all`);
      for (const line of [`create|${LONG_NAME}|all`, `topic|${LONG_NAME}|${'a long topic '.repeat(12)}`])
        await ben.ask(line);
      for (let at = 0; at < 20; at += 1) await ben.ask(`3|#general|the client called, ${at}`);
    });

    it('shows five before the messages, starts each search at its top, and returns to a position', async () => {
      const { page } = await signUp('wes');
      const list = page.locator('.results .activity');
      const rooms = list.locator('.entry:not(.found)');
      await typeInto(page.getByRole('searchbox'), 'client');
      await list.locator('[aria-busy=false] .found').first().waitFor();
      expect(await rooms.count()).toBe(5);
      await list.getByRole('button', { name: 'Show more' }).click();
      await expect.poll(() => rooms.count()).toBe(13);

      const result = list.locator('.found').last();
      await result.scrollIntoViewIfNeeded();
      const position = await scrollTopOf(list);
      expect(position).toBeGreaterThan(0);
      await result.click();
      await list.waitFor({ state: 'hidden' });
      await page.goBack();
      await list.waitFor();
      expect(await scrollTopOf(list)).toBe(position);

      await typeInto(page.getByRole('searchbox'), 'clien');
      await expect.poll(() => rooms.count()).toBe(5);
      expect(await scrollTopOf(list)).toBe(0);
    });

    it('starts the list of rooms and the emoji picker at their top after typing, and cuts no name', async () => {
      const xia = await signUp('xia');
      const { page } = xia;
      await page.getByRole('button', { name: 'Emoji' }).last().click();
      const emoji = page.locator('.emoji-picker .all');
      await scrollDown(emoji);
      await typeInto(page.locator('.emoji-picker input'), 'a');
      await expect.poll(() => scrollTopOf(emoji)).toBe(0);
      await page.keyboard.press('Escape');
      await page.keyboard.press('Escape');

      await button(xia, 'All rooms').click();
      const rooms = page.locator('.directory');
      await scrollDown(rooms);
      await typeInto(page.getByRole('dialog').getByRole('searchbox'), 'client');
      await expect.poll(() => scrollTopOf(rooms)).toBe(0);

      await page.setViewportSize({ width: 390, height: 844 });
      const texts = rooms.locator('.entry', { hasText: LONG_NAME }).locator('.name, .preview');
      expect(await texts.evaluateAll((all) => all.map((it) => it.scrollWidth > it.clientWidth))).toEqual([
        false,
        false,
      ]);
    });
  });

  it('shows one quote for consecutive replies, and leaves no row for a deleted message', async () => {
    const ida = await signUp('ida');
    await ida.send('lunch?');
    const id = await savedMessage(ida, 'lunch?').getAttribute('data-id');
    for (const text of ['yes', 'at twelve']) await ben.ask(`reply|${id}|${text}`);
    await savedMessage(ida, 'at twelve').waitFor();
    await expect.poll(() => ida.page.locator('.message .quote').count()).toBe(1);

    // Ben deletes the first reply, which has the quote.
    const first = ida.page.locator('.message', { has: ida.page.getByText('yes', { exact: true }) });
    const firstId = await first.getAttribute('data-id');
    await ben.ask(`delete|${firstId}`);
    await ida.page.locator(`[data-id="${firstId}"]`).waitFor({ state: 'detached' });
    await until(
      'the next reply has the quote',
      async () => (await savedMessage(ida, 'at twelve').locator('.quote').count()) === 1,
    );
  });
});
