/*
 * Words go only where the user began to type them, and only when the user sends them. In each test, Ann types
 * on the page, something happens elsewhere, and she types on and presses Enter. Each test has a new room, and
 * a new account that owns it.
 */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { whileOffline, withRepliesHeld } from './slow-link.ts';
import { typeInto } from './typing.ts';

let cluster: RealCluster;
let browser: Browser;
let ann: Person;
let page: Page;
let annElsewhere: LineClient;
let owner: LineClient;
let ownerName: string;
let room: string;
let count = 0;

beforeAll(async () => {
  vi.stubEnv('TEST_LATENCY_MS', '20');
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
});
beforeEach(async () => {
  count += 1;
  [room, ownerName] = [`#room${count}`, `owner${count}`];
  [owner, annElsewhere] = await Promise.all([cluster.connect('n1'), cluster.connect('n1')]);
  await run(annElsewhere, `1|ann${count}`);
  await run(owner, `1|${ownerName}`, `create|${room}|invited|all`, `add|${room}|ann${count}`);
  await run(annElsewhere, `3|${room}|mine`, `3|${ownerName}|mine`);
  await run(owner, `3|${room}|theirs`, `3|ann${count}|theirs`);

  ann = await Person.open(cluster, 'n1', `ann${count}`, browser);
  page = ann.page;
  await ann.signIn();
  await open(room);
});
afterEach(async () => {
  await page.context().close();
  for (const client of [owner, annElsewhere]) client.destroy();
  expect(ann.errors).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

/** Runs commands, which must succeed, and returns the last reply. */
async function run(client: LineClient, ...commands: readonly string[]): Promise<string> {
  let reply = '';
  for (const command of commands) {
    reply = (await client.askAll(`#x|${command}`)).filter((line) => line.startsWith('#x|')).join('\n');
    expect(reply, command).toContain('#x|ok');
  }
  return reply;
}

const type = (text: string): Promise<void> => page.keyboard.type(text);
const row = (text: string): Locator => page.locator('.message[data-id]', { hasText: text }).first();
const idOf = async (text: string): Promise<string | null> => row(text).getAttribute('data-id');
const focusedText = (): Promise<string> => page.locator(':focus').inputValue();
const history = (name: string): Promise<string> => run(annElsewhere, `history|${name}`);

async function open(name: string): Promise<void> {
  await ann.openConversation(name);
  await row('theirs').waitFor();
  await page.locator('.composer textarea').focus();
}

async function reply(): Promise<void> {
  await clickTool(row('theirs'), 'Reply');
  await page.locator('textarea:focus').waitFor();
}

async function edit(): Promise<void> {
  await page.keyboard.press('ArrowUp');
  await page.getByText('Editing a message').waitFor();
}

/** Waits until the page has handled all that has happened, and has the replies to what it has sent. */
async function settle(): Promise<void> {
  const client = await cluster.connect('n1');
  const name = `marker${(markers += 1)}`;
  await run(client, `1|${name}`, `3|${ann.name}|ping`);
  client.destroy();
  await page.locator('nav a', { hasText: name }).waitFor({ state: 'attached' });
  await expect.poll(() => page.locator('.message.waiting').count()).toBe(0);
}
let markers = 0;

const rename = (): Promise<string> => run(owner, `room|${room}|name|${room}-new`);
/** A room keeps its previous name reserved, so that name is free only after a second rename. */
async function renameAndReuse(): Promise<void> {
  await run(owner, `create|${room}-other`, `add|${room}-other|${ann.name}`);
  await run(owner, `room|${room}|name|${room}-next`, `room|${room}-next|name|${room}-new`);
  await run(owner, `room|${room}-other|name|${room}`);
}

/** Writes so many lines that a page that has missed them gets `!gap`. */
async function flood(): Promise<void> {
  await run(owner, `create|#busy${count}`, `add|#busy${count}|${ann.name}`);
  for (let batch = 0; batch < 11; batch += 1) await owner.askAll(`3|#busy${count}|x\n`.repeat(100).trim());
}

async function replaceOwner(): Promise<void> {
  await conclave(cluster, 'users', 'delete', ownerName);
  owner = await cluster.connect('n1');
  await run(owner, `1|${ownerName}`);
}

describe('the target of typed words (needs Chromium)', () => {
  const PLACES = {
    room: { begin: async () => undefined, stored: /\|text\|0\|one two/ },
    thread: { begin: reply, stored: /\|text\|[1-9]\d*\|one two/ },
    edit: { begin: edit, stored: /\|edited\|0\|mineone two/ },
    'room beside a thread': {
      begin: () => reply().then(() => page.locator('.composer textarea').first().focus()),
      stored: /\|text\|0\|one two/,
    },
  };

  /** Each event, with what it appends to the room's name. */
  const EVENTS: Record<string, readonly [() => Promise<unknown>, string]> = {
    'a rename': [rename, '-new'],
    'a rename, after which another room takes the name': [renameAndReuse, '-new'],
    'both while offline': [() => whileOffline(page, renameAndReuse), '-new'],
    'both in a gap': [() => whileOffline(page, () => renameAndReuse().then(flood)), '-new'],
    'a rename in a gap': [() => whileOffline(page, () => rename().then(flood)), '-new'],
    'a gap': [() => whileOffline(page, flood), ''],
    'archiving and its undoing': [
      async () => {
        await run(owner, `room|${room}|writes|nobody`);
        await page.locator('.read-only').first().waitFor();
        await run(owner, `room|${room}|writes|all`);
        await page.locator('.composer').first().waitFor();
      },
      '',
    ],
  };

  describe.each(Object.entries(PLACES))('%s', (_place, { begin, stored }) => {
    it.each(Object.entries(EVENTS))('stays through %s', async (_event, [happen, suffix]) => {
      await begin();
      await type('one');
      await happen();
      await page.locator(`[data-conversation="${room}${suffix}"]`).waitFor();
      await settle();
      await type(' two\n');
      await expect.poll(() => history(room + suffix)).toMatch(stored);
    });

    it.each([
      ['archived', () => `room|${room}|writes|nobody`],
      ['removed', () => `remove|${room}|${ann.name}`],
      ['banned', () => `rank|${room}|${ann.name}|banned`],
    ])('keeps the words in sight, and Enter does nothing: %s', async (_event, command) => {
      await begin();
      await type('one');
      await run(owner, command());
      await page.locator('textarea[readonly]:focus').waitFor();
      await settle();
      await type(' two\n');
      await settle();
      expect(await focusedText()).toMatch(/one$/);
      expect(await run(owner, `history|${room}`)).not.toMatch(/one/);
    });
  });

  it('closing a thread returns to its renamed room', async () => {
    await reply();
    await renameAndReuse();
    await settle();
    await page.getByRole('button', { name: 'Close the replies' }).click();
    await page.locator('.thread').waitFor({ state: 'detached' });
    await ann.send('one');
    await expect.poll(() => history(`${room}-new`)).toContain('|one');
  });

  it('a rename leaves the focus in the search field', async () => {
    await typeInto(page.getByRole('searchbox'), 'one');
    await rename();
    await settle();
    await type(' two');
    expect(await page.getByRole('searchbox').inputValue()).toBe('one two');
  });

  it.each([
    ['deleted', async () => run(annElsewhere, `delete|${await idOf('mine')}`)],
    ['purged', () => conclave(cluster, 'users', 'purge', ann.name)],
  ])('an edit does not become a message if its own is %s, also after a reload', async (_event, happen) => {
    await edit();
    await type(' one');
    await happen();
    const notice = page.getByText('The message that you are editing was deleted.');
    await notice.waitFor();
    await type(' two\n');
    await page.reload();
    await notice.waitFor();
    await type('\n');
    await settle();
    expect(await focusedText()).toBe('mine one two');
    expect(await history(room)).not.toContain('one');
  });

  it('a refused edit is rewritten as an edit', async () => {
    await edit();
    await withRepliesHeld(page, async () => {
      await run(owner, `room|${room}|writes|nobody`);
      await type(' one\n');
    });
    await page.locator('.refused').waitFor();

    // The page learns that the room is archived only after the refusal.
    await page.locator('.composer').waitFor({ state: 'detached' });
    await run(owner, `room|${room}|writes|all`);
    await page.locator('.composer').waitFor();
    await page.locator('.refused .actions button').nth(1).click();
    await type('\n');
    await expect.poll(() => history(room)).toContain('|edited|0|mine one');
  });

  describe.each(['thread', 'quote'])('a reply in a %s', (place) => {
    const conversation = (): string => (place === 'thread' ? room : ownerName);
    beforeEach(async () => {
      await open(conversation());
      await reply();
      await type('one');
    });

    it('stays a reply if the message is deleted', async () => {
      const id = await idOf('theirs');
      await run(owner, `delete|${id}`);
      await settle();
      await type(' two\n');
      await expect.poll(() => history(conversation())).toContain(`|text|${id}|one two`);
    });

    it('is shown as unsent if the message is purged', async () => {
      await conclave(cluster, 'users', 'purge', ownerName);
      await settle();
      await type(' two\n');
      await page.locator('.refused', { hasText: 'one two' }).first().waitFor();
      expect(await history(conversation())).not.toContain('one');
    });
  });

  it.each([
    ['online', replaceOwner],
    ['offline', () => whileOffline(page, replaceOwner)],
  ])('a direct message does not go to a new account with the same name: %s', async (_event, happen) => {
    await open(ownerName);
    await type('one');
    await happen();
    await page.locator(`[data-conversation^="${ownerName}~"]`).waitFor();
    await type(' two\n');
    await page.locator('.refused', { hasText: 'one two' }).waitFor();

    await ann.openConversation(ownerName);
    await ann.send('welcome');
    await expect.poll(() => history(ownerName)).toContain('welcome');
    expect(await history(ownerName)).not.toContain('one');
  });

  it('the next space does not join a room that the user was removed from', async () => {
    await run(owner, `room|${room}|entry|open`);
    await run(annElsewhere, `leave|${room}`);
    await page.getByRole('button', { name: /^Join/ }).waitFor();
    await type('and another thing\n');
    await settle();
    expect(await run(owner, `members|${room}`)).not.toContain(ann.name);
  });

  it('Enter saves a restored edit once its message is loaded', async () => {
    await edit();
    await type(' fixed');
    await withRepliesHeld(page, async () => {
      await page.reload();
      await page.getByText('Editing a message').waitFor();
      await page.locator('.composer textarea').press('Enter');
    });
    await expect.poll(() => history(room)).toContain('mine fixed');
  });

  it('a sign-out by an operator deletes the draft, and later words reach no field', async () => {
    await type('one');
    await conclave(cluster, 'users', 'logout', ann.name);
    await page.locator('.sign-in').waitFor();
    await type(' two\n');
    expect(await page.getByLabel('Password').inputValue()).toBe('');
    await ann.signIn();
    await open(room);
    await type('three');
    expect(await focusedText()).toBe('three');
  });

  it('a late /join does not take the user out of a thread', async () => {
    await run(owner, `create|#late${count}`);
    await reply();
    await page.locator('.composer textarea').first().focus();
    await withRepliesHeld(page, async () => {
      await type(`/join #late${count} \n`);
      await page.locator('.thread textarea').click();
      await type('one');
    });
    await page.locator('nav a', { hasText: `late${count}` }).waitFor();
    await settle();
    await type(' two\n');
    await expect.poll(() => history(room)).toMatch(PLACES.thread.stored);
  });

  it('a link to a reply opens no thread once the user is writing in the room', async () => {
    const id = /id=(\d+)/.exec(await run(owner, `comment|${await idOf('theirs')}|aside`))?.[1];
    await ann.openConversation(ownerName);
    await withRepliesHeld(page, async () => {
      await page.reload();
      await page.evaluate((hash) => (location.hash = hash), `${encodeURIComponent(room)}/${id}`);
      await page.locator('.composer textarea').click();
      await type('one');
    });
    await row('theirs').waitFor();
    await settle();
    await type(' two\n');
    await expect.poll(() => history(room)).toMatch(PLACES.room.stored);
  });

  it('a link to a message does not take the focus from the search field', async () => {
    const id = await idOf('theirs');
    await withRepliesHeld(page, async () => {
      await page.evaluate((hash) => (location.hash = hash), `/${id}`);
      await page.locator('.placeholder').waitFor();
      await typeInto(page.getByRole('searchbox'), 'one');
    });
    await settle();
    await type(' two');
    expect(await page.getByRole('searchbox').inputValue()).toBe('one two');
  });

  it('Enter whose wait is cut short sends nothing, and the next one does', async () => {
    await withRepliesHeld(page, async () => {
      await type('hi @zz\n');
      await page.keyboard.press('End');
      expect(await focusedText()).toBe('hi @zz');
      await type('\n');
      expect(await focusedText()).toBe('');
    });
    await expect.poll(() => history(room)).toContain('hi @zz');
  });

  describe('a list that changes before Enter', () => {
    const addRoom = (name: string): Promise<string> =>
      run(owner, `create|${name}`, `add|${name}|${ann.name}`, `3|${name}|news`);
    const selected = (): Promise<string | null> => page.locator('[aria-selected=true] .name').textContent();

    beforeEach(async () => {
      for (const letter of 'bc') await addRoom(`#list${count}${letter}`);
      await page.locator('nav a', { hasText: `list${count}c` }).waitFor();
    });
    async function reorder(): Promise<void> {
      await addRoom(`#list${count}a`);
      await run(owner, `3|#list${count}b|later`);
      await page.locator('nav a', { hasText: `list${count}a` }).waitFor();
      await settle();
    }

    it('keeps the selected completion', async () => {
      await type(`#list${count}`);
      await page.locator('.completion li').nth(1).waitFor();
      await page.keyboard.press('ArrowDown');
      const before = await selected();
      await addRoom(`#list${count}`);
      await page.locator('.completion li').nth(2).waitFor();
      await settle();
      expect(await selected()).toBe(before);
    });

    it('keeps the options of the switcher', async () => {
      await page.keyboard.press('Control+k');
      await type(`list${count}`);
      await settle();
      const before = await selected();
      await reorder();
      await type('\n');
      await page.locator(`[data-conversation="${before}"]`).waitFor();
    });

    it('forwards to the conversation that was preselected', async () => {
      await clickTool(row('theirs'), 'More');
      await page.getByText('Forward').click();
      await type(`list${count}`);
      const before = await page
        .locator('.targets label:has(:checked)')
        .evaluate((it) => it.lastChild?.textContent);
      await reorder();
      await type('\n');
      await expect.poll(() => history(before ?? '')).toContain('theirs');
    });
  });
});

describe('rows under the pointer (needs Chromium)', () => {
  const positions = (): Promise<Record<string, number>> =>
    page
      .locator('nav .list a, main header, .composer')
      .evaluateAll((all) =>
        Object.fromEntries(
          all.map((it) => [it.getAttribute('href') ?? it.tagName, it.getBoundingClientRect().top]),
        ),
      );

  it('stay put when conversations come, go and change sections, and still count messages', async () => {
    await settle();
    await page.locator('nav a', { hasText: ownerName }).hover();
    const before = await positions();

    await run(owner, `create|#aaa${count}`, `add|#aaa${count}|${ann.name}`, `3|${ann.name}|news`);
    await run(owner, `create|#bbb${count}|invited`, `invite|#bbb${count}|${ann.name}`);
    await run(annElsewhere, `star|${ownerName}|yes`);
    await run(owner, `room|${room}|writes|nobody`, `room|${room}|writes|all`);
    await page
      .locator('nav a', { hasText: `bbb${count}` })
      .first()
      .waitFor();
    await settle();
    expect(await positions()).toMatchObject(before);
    expect(await page.locator('nav a:hover').textContent()).toContain('news');

    await page.locator('.composer').hover();
    await page.getByRole('heading', { name: 'Favourites' }).waitFor();
  });

  it('follow a renamed room in place', async () => {
    await settle();
    await page.locator('nav a', { hasText: ownerName }).hover();
    const before = Object.values(await positions());

    await rename();
    await page.locator(`nav a[aria-current][href$="-new"]`).waitFor();
    expect(Object.values(await positions())).toEqual(before);
  });

  it('get new messages of a collapsed section below them, until a shortcut is used', async () => {
    await open(ownerName);
    await page.locator('nav .count').waitFor({ state: 'detached' });
    await open(room);
    await page.getByRole('button', { name: 'People', exact: true }).click();
    await page.locator('nav a[aria-current]').hover();
    await run(owner, `3|${ann.name}|news`);
    await page.getByRole('heading', { name: 'New', exact: true }).waitFor();

    await page.keyboard.press('Alt+Shift+ArrowDown');
    await page.locator(`[data-conversation="${ownerName}"]`).waitFor();
    await page.getByRole('heading', { name: 'New', exact: true }).waitFor({ state: 'detached' });
  });

  it('a click after the link breaks opens the row that the pointer was on', async () => {
    await run(owner, `create|${room}b`, `add|${room}b|${ann.name}`);
    await open(ownerName);
    await settle();
    await page.locator(`nav a[href$="${room.slice(1)}b"]`).hover({ position: { x: 50, y: 15 } });

    await whileOffline(page, async () => {
      await page.mouse.down();
      await page.mouse.up();
    });
    expect(await page.locator('.conversation').getAttribute('data-conversation')).toBe(`${room}b`);
  });

  it.each([1280, 390])('the connection banner moves and covers no control at %d pixels', async (width) => {
    await run(owner, `pin|${await idOf('theirs')}`);
    await page.locator('.pinned').waitFor();
    await page.setViewportSize({ width, height: 700 });
    await settle();
    await page
      .locator('nav .list')
      .evaluate((list) => list.scrollTo({ top: list.scrollHeight, behavior: 'instant' }));
    const before = await positions();

    await whileOffline(page, async () => {
      const covered = await page.locator('.link-line p').evaluate((banner) => {
        const { top, bottom, left, right } = banner.getBoundingClientRect();
        return [...document.querySelectorAll('header :is(a, button, h2), .pinned, .composer, nav a')]
          .map((control) => control.getBoundingClientRect())
          .filter((it) => it.top < bottom && it.bottom > top && it.left < right && it.right > left).length;
      });
      expect(covered).toBe(0);
      expect(await positions()).toEqual(before);
    });
  });
});
