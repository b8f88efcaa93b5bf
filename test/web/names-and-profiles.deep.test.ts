/*
 * Browser tests of display names of rooms, profile pictures, expiring statuses, quiet hours and invitations
 * by users. `PushService` is a fake push service, and a `Phone` can decrypt its notifications.
 */

import { fileURLToPath } from 'node:url';
import type { Browser, BrowserContextOptions, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { Browser as Phone, PushService } from '../support/push-service.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails } from './conversation-menu.ts';
import { LATITUDE, withPhoneExif } from './media-bytes.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const HOUR_MS = 3_600_000;
const ZONE = 'Asia/Kolkata';

const button = ({ page }: Person, name: string): Locator => page.getByRole('button', { name, exact: true });

describe('room display names and user profiles (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let service: PushService;
  let ben: LineClient;
  beforeAll(async () => {
    process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
    service = await PushService.open();
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ben = await cluster.connect('n1');
    for (const line of ['1|ben', 'profile|name|Ben Yılmaz']) await ben.ask(line);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    delete process.env['NODE_EXTRA_CA_CERTS'];
    await browser?.close();
    await cluster?.remove();
    service?.close();
  });

  const signUp = async (name: string, options: BrowserContextOptions = {}): Promise<Person> => {
    const person = await Person.open(cluster, 'n1', name, browser, options);
    await person.createAccount();
    await person.page.getByRole('textbox', { name: 'Message to #general' }).waitFor();
    return person;
  };
  /** Invites through the protocol, because the page adds people instead. */
  const inviteAs = async (name: string, room: string, invitee: string): Promise<void> => {
    const client = await cluster.connect('n1');
    for (const line of [`0|${name}123`, `invite|${room}|${invitee}`]) await client.askAll(line);
  };
  /** Runs the `conclave` command as the cluster's operator, and expects success. */

  it('creates, shows, links and renames a room with a name in any script', async () => {
    const [ann, cleo] = [await signUp('ann'), await signUp('cleo')];
    const { page } = ann;

    await button(ann, 'New room').click();
    await typeInto(page.getByLabel('Name', { exact: true }), 'a|invited');
    await button(ann, 'Create').click();
    await page.locator('.problem', { hasText: 'The character | is not allowed here.' }).waitFor();

    // No address (the room's ASCII name) can be derived from this name, so the form asks for one.
    await typeInto(page.getByLabel('Name', { exact: true }), '日本語');
    await typeInto(page.locator('dialog input:invalid'), 'nihongo');
    await button(ann, 'Create').click();
    await page
      .locator('[data-conversation="#nihongo"]')
      .getByRole('textbox', { name: 'Message to #日本語' })
      .waitFor();
    await page.getByRole('navigation').getByRole('link', { name: '日本語' }).waitFor();

    await inviteAs('ann', '#nihongo', 'cleo');
    await cleo.page.getByRole('link', { name: '#日本語 Invited by ann' }).click();
    await cleo.page.getByText('ann invited you to #日本語.').waitFor();
    await button(cleo, 'Join #日本語').click();

    const field = cleo.page.getByRole('textbox', { name: 'Message to #日本語' });
    await field.pressSequentially('see #日');
    await cleo.page.getByRole('option', { name: '#日本語' }).click();
    await field.press('Enter');
    await page.locator('.message .text').getByRole('link', { name: '#日本語' }).waitFor();

    await openDetails(page);
    await page.getByRole('tab', { name: 'Settings' }).click();
    await typeInto(page.getByLabel('Name', { exact: true }), '<b>Büro</b>');
    await button(ann, 'Save').first().click();
    await cleo.page.getByRole('heading', { name: '#<b>Büro</b>', exact: true }).waitFor();
    await cleo.page.getByText('ann named the room #<b>Büro</b>').waitFor();

    // A new address keeps the display name.
    await typeInto(page.getByLabel('Address, for links and IRC'), 'office');
    await button(ann, 'Save').last().click();
    const renamed = cleo.page.locator('[data-conversation="#office"]');
    await renamed.getByRole('heading', { name: '#<b>Büro</b>', exact: true }).waitFor();
    expect([...ann.errors, ...cleo.errors]).toEqual([]);
  });

  it('follows the previous address of a room in a newly loaded page', async () => {
    const tove = await signUp('tove');
    const other = await cluster.connect('n1');
    // Walt renames three rooms, each to its name plus "-new".
    for (const line of ['1|walt', 'welcome', 'create|#cellar|all', 'create|#loft|all', 'create|#shed|all'])
      await other.ask(line);
    for (const line of ['3|#general|see #cellar', '3|#shed|a rake', 'invite|#loft|tove'])
      await other.ask(line);
    for (const room of ['cellar', 'loft', 'shed']) await other.ask(`room|#${room}|name|#${room}-new`);

    // The old names still work in a message's link, in a search, in /msg and in the page's URL.
    const { page } = tove;
    await tove.openConversation('#general');
    await page.reload();
    await page.locator('.message a[href$="%23cellar-new"]').waitFor();
    await typeInto(page.getByRole('searchbox'), 'rake in:shed');
    await page.locator('.found', { hasText: '#shed-new' }).waitFor();
    await typeInto(page.getByRole('searchbox'), '');
    // The space closes the list of suggestions.
    await tove.send('/msg #loft ');
    await page.locator('[data-conversation="#loft-new"]').waitFor();
    await page.evaluate(() => void (location.hash = '%23shed'));
    await page.locator('[data-conversation="#shed-new"]').getByText('a rake').waitFor();
    expect(tove.errors).toEqual([]);
  });

  it('sends /msg to the picked private room, and refuses a name that can mean two rooms', async () => {
    const pia = await cluster.connect('n1');
    for (const line of ['1|pia', 'create|#sales', 'create|#Sales Leads|invited|name=#leads'])
      await pia.askAll(line);
    const mia = await signUp('mia');
    await pia.askAll('invite|#leads|mia');
    for (const room of ['#sales', '#leads']) {
      await mia.send(`/join ${room}`);
      await mia.page.locator(`[data-conversation="${room}"]`).getByRole('textbox').waitFor();
    }

    // Typed out, the name could also be #sales, followed by the word "Leads".
    const field = mia.page.getByRole('textbox', { name: 'Message to #Sales Leads' });
    await mia.send('/msg #Sales Leads is typed out');
    await mia.page.getByRole('status').getByText('can mean #sales or #leads').waitFor();
    await until('the command is back in the field', async () =>
      (await field.inputValue()).endsWith('is typed out'),
    );

    // Picked from the list, it is not ambiguous.
    await field.clear();
    await field.pressSequentially('/msg #Sales');
    await mia.page.getByRole('option', { name: '#Sales Leads' }).click();
    await field.pressSequentially('the bonus is cut');
    await field.press('Enter');

    // The message reaches only the private room, and "Leads" is not part of its text.
    const history = async (room: string): Promise<string> => (await pia.askAll(`history|${room}`)).join('\n');
    await until('the message arrives', async () =>
      /(?<!Leads )the bonus is cut/.test(await history('#leads')),
    );
    expect(await history('#sales')).not.toMatch(/bonus|typed out/);
  });

  it('tells people with one display name apart in messages, searches and New message', async () => {
    const [vera, twin] = [await cluster.connect('n1'), await cluster.connect('n1')];
    const uma = await signUp('uma');
    const { page } = uma;
    for (const [client, name] of [
      [vera, 'vera.k'],
      [twin, 'vera.x'],
    ] as const)
      for (const line of [
        `1|${name}`,
        'profile|name|Vera Klein',
        'join|#general',
        `3|#general|Greetings from ${name}`,
      ])
        await client.askAll(line);

    for (const name of ['vera.k', 'vera.x'])
      await page.locator('.message', { hasText: `Vera Klein (${name})` }).waitFor();
    await typeInto(page.getByPlaceholder('Search'), 'from:vera greetings');
    await page.getByText('@vera.k, @vera.x').waitFor();
    await typeInto(page.getByPlaceholder('Search'), '');

    // The two unambiguous names become recipients, and the third stays in the field.
    await button(uma, 'New message').click();
    const field = page.getByRole('dialog').getByRole('combobox');
    await typeInto(field, 'Ben Yılmaz, Vera Klein, vera.k');
    await field.press('Enter');
    await page.getByText('Several people are called Vera Klein').waitFor();
    expect(await field.inputValue()).toBe('Vera Klein');
    await expect
      .poll(() => page.locator('dialog .members .grows').allTextContents())
      .toEqual(['Ben Yılmaz', 'Vera Klein (vera.k)']);
  });

  it('derives the address of a new room, refuses a look-alike, and follows a link to a former address', async () => {
    const wim = await signUp('wim');
    const { page } = wim;
    await button(wim, 'New room').click();
    // The "a" is Cyrillic.
    await typeInto(page.getByLabel('Name', { exact: true }), 'gener\u0430l');
    await typeInto(page.getByLabel('Address, for links and IRC'), 'other');
    await button(wim, 'Create').click();
    await page.locator('.problem', { hasText: '#general' }).waitFor();

    await typeInto(page.getByLabel('Name', { exact: true }), 'Große Halle');
    await page.getByLabel('Address, for links and IRC').waitFor({ state: 'detached' });
    await button(wim, 'Create').click();
    await page.locator('[data-conversation="#grosse-halle"]').waitFor();

    for (const line of ['create|#old', 'room|#old|name|#fresh']) await ben.askAll(line);
    await page.evaluate(() => void (location.hash = '#%23old'));
    await button(wim, 'Join #fresh').click();
    await wim.send('It was #old before');
    await page.reload();
    await page.locator('.message .text').getByRole('link', { name: '#fresh' }).waitFor();
  });

  it('shows invitees of a new private room the messages sent before they accepted', async () => {
    const [nina, omar] = [await signUp('nina'), await signUp('omar')];
    await button(nina, 'New room').click();
    await typeInto(nina.page.getByLabel('Name', { exact: true }), 'plans');
    await nina.page.getByLabel('Only people who were invited').check();
    await button(nina, 'Create').click();
    await nina.page.getByRole('textbox', { name: 'Message to #plans' }).waitFor();

    await inviteAs('nina', '#plans', 'omar');
    await omar.page.getByRole('link', { name: '#plans Invited by nina' }).click();
    await nina.send('The first message');
    await nina.page.locator('.message[data-id]', { hasText: 'The first message' }).waitFor();

    await button(omar, 'Join #plans').click();
    await omar.page.locator('.message', { hasText: 'The first message' }).waitFor();
  });

  it('crops a profile picture, strips its metadata, and updates it for other users', async () => {
    const [dora, emil] = [await signUp('dora'), await signUp('emil')];
    const { page } = dora;
    await dora.send('Hello');

    // The left half is red and the right half blue. The Exif rotation turns the left half to the top.
    const photo = await page.evaluate(() => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 3_000, height: 1_500 });
      const context = canvas.getContext('2d')!;
      for (const [half, colour] of ['red', 'blue'].entries()) {
        context.fillStyle = colour;
        context.fillRect(1_500 * half, 0, 1_500, 1_500);
      }
      return canvas.toDataURL('image/jpeg').split(',')[1] ?? '';
    });

    await dora.openSettings('You');
    const choose = (buffer: Buffer): Promise<void> =>
      page
        .locator('dialog input[type=file]')
        .setInputFiles({ name: 'me.jpg', mimeType: 'image/jpeg', buffer });
    await choose(Buffer.from('not a picture'));
    await page.getByText('This browser can’t read the file as a picture.').waitFor();

    await choose(withPhoneExif(Buffer.from(photo, 'base64')));
    // Moves the picture up, so that the crop shows its lower, blue half.
    for (let step = 0; step < 12; step += 1) await page.locator('.cropper canvas').press('ArrowUp');
    await button(dora, 'Save').click();

    // Emil's page shows the picture, which is stored with 320 pixels a side. One pixel near its top gives
    // the colour.
    const avatar = emil.page.locator('.message', { hasText: 'Hello' }).locator('.avatar');
    const shown = await avatar.locator('img.loaded').evaluate((image: HTMLImageElement) => {
      const context = document.createElement('canvas').getContext('2d')!;
      context.drawImage(image, 0, 0, 10, 10);
      const [red = 0, , blue = 0] = context.getImageData(5, 2, 1, 1).data;
      return { size: [image.naturalWidth, image.naturalHeight], isBlue: blue > red, address: image.src };
    });
    expect(shown).toMatchObject({ size: [320, 320], isBlue: true });
    const stored = Buffer.from(await (await fetch(shown.address)).arrayBuffer());
    expect([stored.includes(LATITUDE), stored.includes('Exif')]).toEqual([false, false]);

    // Without a picture, the avatar shows Dora's initials.
    await page.getByRole('button', { name: /^Remove.*your picture$/ }).click();
    await avatar.locator('img').waitFor({ state: 'detached' });
    expect(await avatar.textContent()).toBe('Do');
    expect([...dora.errors, ...emil.errors]).toEqual([]);
  });

  it("keeps a status's expiry when its text changes, and clears it on an open page", async () => {
    const fay = await signUp('fay');

    // Gus watches Fay's status, in a browser whose clock the test controls.
    const context = await browser.newContext();
    await context.clock.install();
    const gus = await Person.open(cluster, 'n1', 'gus', context);
    await gus.createAccount();
    await gus.page.getByRole('textbox', { name: 'Message to #general' }).waitFor();
    await gus.openConversation('fay');

    await fay.openSettings('You');
    /** Saves Fay's status, and returns its expiry as the cluster reports it. */
    const save = async (): Promise<string | undefined> => {
      await button(fay, 'Save').click();
      await fay.page.getByText('Saved.').waitFor();
      return /until (\S+Z)/.exec((await ben.askAll('people|@fay')).join())?.[1];
    };
    await typeInto(fay.page.getByLabel('Status', { exact: true }), 'At lunch');
    await fay.page.getByLabel('Clear status').selectOption('In 30 minutes');
    const expiry = await save();
    expect(expiry).toBeDefined();

    await fay.page.keyboard.press('Escape');
    await fay.page.locator('dialog').waitFor({ state: 'detached' });
    await fay.openSettings('You');
    await typeInto(fay.page.getByLabel('Status', { exact: true }), 'At dinner');
    expect(await save()).toBe(expiry);

    await openDetails(gus.page);
    await gus.page.getByText(/At dinner \(until /).waitFor();
    await context.clock.fastForward(HOUR_MS);
    await until('the status is gone', async () => (await gus.page.getByText('At dinner').count()) === 0);
    expect([...fay.errors, ...gus.errors]).toEqual([]);
  });

  it("saves quiet hours in the browser's time zone, and sends no push notification in them", async () => {
    await conclave(cluster, 'push', 'on');
    await conclave(cluster, 'push', 'services', service.name);

    // Hal and Ida subscribe to push notifications, and join Ben's room, whose address is #kuche.
    await ben.ask('create|#Küche');
    const phone = new Phone();
    for (const name of ['hal', 'ida']) {
      const client = await cluster.connect('n1');
      await client.ask(`1|${name}`);
      const subscribe = `push|${service.addressOf(name)}|${phone.key}|${phone.auth}`;
      await until('the subscription is stored', async () =>
        (await client.ask(subscribe)).includes('is told of'),
      );
      await client.ask('join|#kuche');
      client.end();
    }

    // Only Hal sets quiet hours, which include the present.
    const hal = await Person.open(cluster, 'n1', 'hal', browser, { timezoneId: ZONE });
    await hal.signIn();
    await hal.openSettings('Notifications');
    const inHours = (hours: number): string =>
      new Date(Date.now() + hours * HOUR_MS).toLocaleTimeString('en-GB', {
        timeZone: ZONE,
        timeStyle: 'short',
      });
    await hal.page.getByLabel('From', { exact: true }).fill(inHours(-1));
    await hal.page.getByLabel('To', { exact: true }).fill(inHours(2));
    await button(hal, 'Save').last().click();
    await hal.page.getByText(/^Notifications are paused every day .* \(Asia\//).waitFor();
    await hal.page.locator('.account .icon-moon').waitFor();
    await hal.page.close();

    await until('both are offline', async () => !/\b(hal|ida)\b/.test((await ben.askAll('who')).join()));
    for (const name of ['hal', 'ida']) await ben.askAll(`3|#kuche|tea, @${name}?`);

    // Hal was mentioned first, but only Ida is notified.
    const notified = () => service.notices.map(({ body }) => phone.read(body) as { account: string });
    await until('ida is notified', () => notified().some(({ account }) => account === 'ida'));
    expect(notified()).toMatchObject([{ account: 'ida', conversation: '#kuche', room: '#Küche' }]);
  });

  it('shows a banned user as Deactivated, and suggests them nowhere', async () => {
    const nora = await signUp('nora');
    const { page } = nora;
    const dialog = page.getByRole('dialog');

    // Of three users whose names start with "zy", two are banned.
    const [, zyg] = await Promise.all(
      ['zyra', 'zyg', 'zyon'].map(async (name) => {
        const client = await cluster.connect('n1');
        for (const line of [`1|${name}`, 'join|#general']) await client.askAll(line);
        return client;
      }),
    );
    for (const line of ['3|#general|Farewell', '3|nora|Goodbye']) await zyg?.askAll(line);
    await conclave(cluster, 'users', 'ban', 'zyon');
    await conclave(cluster, 'users', 'ban', 'zyg');
    await page.locator('nav .entry', { hasText: 'zyg' }).getByText('Deactivated').waitFor();

    /** Types into the field, and expects exactly these suggestions. */
    const expectOptions = async (field: Locator, typed: string, names: string[]): Promise<void> => {
      await typeInto(field, typed);
      await expect.poll(() => page.getByRole('option').locator('.name').allTextContents()).toEqual(names);
      await typeInto(field, '');
    };
    const close = (): Promise<void> => dialog.getByRole('button', { name: 'Close', exact: true }).click();
    await expectOptions(page.getByRole('textbox', { name: 'Message to #general' }), '@zy', ['zyra']);
    await button(nora, 'New message').click();
    await expectOptions(dialog.getByRole('combobox'), 'zy', ['zyra']);
    await close();
    await page.keyboard.press('Control+k');
    // Nora has a conversation with Zyg.
    await expectOptions(dialog.getByRole('combobox'), 'zy', [
      'zyra',
      'zyg Deactivated',
      'Search messages for “zy”',
    ]);
    await close();

    await button(nora, 'All people').click();
    await dialog.getByRole('link', { name: 'zyon Deactivated' }).waitFor();
    await close();
    await page.getByRole('button', { name: /^\d+ members$/ }).click();
    await dialog.getByRole('listitem').filter({ hasText: 'zyon' }).getByText('Deactivated').waitFor();
    await close();
    await page.locator('.message', { hasText: 'Farewell' }).getByRole('button', { name: 'zyg' }).click();
    await dialog.getByText('Account: zyg · Deactivated').waitFor();
    await dialog.getByRole('link', { name: 'Write a direct message' }).click();
    await page.locator('[data-conversation="zyg"] > header').getByText('Deactivated').waitFor();
    expect(await page.getByText(/delivered later|Administrat/).count()).toBe(0);
  });

  it('prefers a colleague to a deactivated namesake and to a bot, and reports a mention of the namesake', async () => {
    for (const line of ['welcome', 'create|#seoul|all']) await ben.ask(line);
    for (const [name, profile] of [
      ['jun', 'name|Jun Park'],
      ['junbot', 'bot|yes'],
      ['jpark', 'name|Jun Park'],
    ]) {
      const client = await cluster.connect('n1');
      for (const line of [`1|${name}`, `profile|${profile}`, 'join|#seoul']) await client.askAll(line);
    }
    await conclave(cluster, 'users', 'ban', 'jun');
    const lotte = await signUp('lotte');
    const { page } = lotte;
    const dialog = page.getByRole('dialog');
    await ben.ask('add|#seoul|lotte');
    await lotte.openConversation('#seoul');

    await lotte.send('@Jun Park hello');
    await page.locator('.message .mention[title=jpark]').waitFor();
    await lotte.send('@jun goodbye');
    await page.getByText('Deactivated, and not notified: Jun Park (jun).').waitFor();

    await button(lotte, '4 members').click();
    await dialog.getByRole('heading', { name: '4 members, including 1 bot' }).waitFor();
    expect(await dialog.locator('.members a').allTextContents()).toEqual([
      'Ben Yılmaz',
      'Jun Park',
      'lotte',
      'junbot',
      'Jun Park',
    ]);
    await page.keyboard.press('Escape');

    await button(lotte, 'New message').click();
    await typeInto(dialog.getByRole('combobox'), 'jun');
    await expect
      .poll(() => dialog.getByRole('option').locator('.grows').allTextContents())
      .toEqual(['Jun Parkjpark', 'junbot Bot']);
    await typeInto(dialog.getByRole('combobox'), 'Jun Park');
    await button(lotte, 'Write').click();
    await page.locator('[data-conversation="jpark"]').waitFor();
    expect(lotte.errors).toEqual([]);
  });

  it('begins the pinned bar with an English text, although its author has an Arabic name', async () => {
    const pim = await signUp('pim');
    const layla = await cluster.connect('n1');
    for (const line of ['1|layla', 'profile|name|ليلى', 'create|#board|all', '3|#board|Read this first'])
      await layla.askAll(line);
    await layla.askAll('add|#board|pim');
    await pim.openConversation('#board');
    await layla.askAll(`pin|${await pim.page.locator('.message[data-id]').getAttribute('data-id')}`);

    const snippet = pim.page.locator('.pinned .snippet', { hasText: 'ليلى' });
    expect(await snippet.evaluate((it) => getComputedStyle(it).direction)).toBe('ltr');
  });

  // This test must run last, because it restricts registration.
  it('lets a user invite a colleague if the operator allows it', async () => {
    const kim = await signUp('kim');
    await conclave(cluster, 'users', 'registration', 'invited');
    await conclave(cluster, 'settings', 'invitationsPerUser=1');

    await until('the page offers invitations', async () => {
      await kim.page.reload();
      return (await kim.page.locator('meta[name="conclave-invitations"]').count()) > 0;
    });

    await button(kim, 'All people').click();
    await button(kim, 'Invite a colleague').click();
    const link = await kim.page.getByLabel(/^This link works once/).inputValue();
    await button(kim, 'Invite a colleague').click();
    await kim.page.getByText('You have reached the limit of unused invitations (1).').waitFor();

    const page = await (await browser.newContext()).newPage();
    await page.goto(link);
    await typeInto(page.getByLabel('Name', { exact: true }), 'lou');
    await page.getByRole('button', { name: 'Create account' }).click();
    await page.getByRole('textbox', { name: 'Message to #general' }).waitFor();
  });
});
