/*
 * Browser tests of the chat page by keyboard, of its dialogs' backdrop, and of forced colors. Ben prepares
 * rooms and messages over a raw connection.
 *
 * A working day is played with key presses alone. After each step, and at every tab stop on the way, the
 * focus must be on a visible element with an outline, or on a dialog.
 */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { KeyboardUser } from './keyboard-user.ts';
import { Person } from './person.ts';

/** More messages than fit on the screen. */
const UNREAD_COUNT = 45;
/** One line of code that is long enough to be folded. */
const LONG_LOG = ['```', 'retrying '.repeat(300), '```'].join('');

/** Returns the parts of the page that the tests name. */
function partsOf(page: Page) {
  const dialog = page.getByRole('dialog');
  return {
    dialog,
    button: (name: string | RegExp) => page.getByRole('button', { name, exact: true }),
    /** A control of the open dialog or menu. */
    item: (name: string | RegExp) => dialog.getByRole('button', { name, exact: true }),
    composer: (name: string) => page.getByRole('textbox', { name: `Message to ${name}` }),
    list: page.getByRole('region', { name: 'Messages', exact: true }),
    entry: (name: string) => page.locator('nav a.entry', { hasText: name }),
    message: (text: string, within = '.conversation:not(.thread)') =>
      page.locator(`${within} .message[data-id]`, {
        has: page.locator('.text').getByText(text, { exact: true }),
      }),
  };
}

describe('the chat page by keyboard (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ben: LineClient;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ben = await cluster.connect('n1');
    for (const line of ['1|carla', '1|ben', 'welcome', 'create|#zoo|all', '3|#zoo|the pelican is back'])
      await ben.askAll(line);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /** Signs up by keyboard, which leads to the composer of #general. */
  async function signUp(name: string, options = {}) {
    const person = await Person.open(cluster, 'n1', name, browser, options);
    const { page } = person;
    const user = new KeyboardUser(page);
    const parts = partsOf(page);

    await user.expectFocusOn(page.getByLabel('Name'));
    await user.type(name);
    await user.press('Enter', parts.composer('#general'));

    /** Opens a conversation with Ctrl+K. */
    const goTo = async (conversation: string, next: Locator): Promise<void> => {
      await user.press('Control+k', parts.dialog.getByRole('combobox'));
      await user.type(conversation);
      await page
        .getByRole('option', { name: conversation, selected: true })
        .and(page.locator(':has(.avatar)'))
        .waitFor();
      await user.press('Enter', next);
    };
    return { person, page, user, goTo, ...parts };
  }

  it('lasts a whole day, with a visible focus after every key', async () => {
    const { person, page, user, goTo, dialog, button, item, composer, list, entry, message } =
      await signUp('ann');
    const inDialog = dialog.locator('*').or(dialog);
    const inSidebar = page.locator('nav *');

    /** Opens the menu of the focused message, and chooses an item. */
    const chooseInMenu = async (name: string, next: Locator): Promise<void> => {
      await user.press('Enter', item(/./).first());
      await user.choose(item(name), next);
    };
    const send = async (text: string, field: Locator): Promise<void> => {
      await user.type(text);
      await user.press('Enter', field);
    };

    // The first tab stop skips the sidebar, and F6 goes round the regions.
    await user.choose(button('Skip the sidebar'), composer('#general'), 'Shift+Tab');
    await user.press('F6', entry('general'));
    await user.press('F6', list);
    await user.press('Shift+F6', entry('general'));

    // She opens a room that she is not in, and joins it.
    await goTo('#zoo', list);
    await user.press('F6', button('Join #zoo'));
    await user.press('Enter', composer('#zoo'));

    // She catches up. The arrow keys start at the first unread message, and the rest stays unread.
    for (let n = 1; n <= UNREAD_COUNT; n += 1) await ben.askAll(`3|#general|news ${n}`);
    await entry('general').getByText(String(UNREAD_COUNT)).waitFor();
    await user.press('Alt+Shift+ArrowDown', composer('#general'));
    await page.locator('.day.unread').waitFor();
    await button(/^\d+ new$/).waitFor();
    await user.press('Shift+F6', list);
    await user.press('ArrowDown', message('news 1'));
    await user.press('ArrowDown', message('news 2'));
    await expect.poll(() => entry('general').locator('.count').count()).toBe(1);
    await user.moveTo(message(`news ${UNREAD_COUNT}`), 'ArrowDown');
    await entry('general').locator('.count').waitFor({ state: 'detached' });

    // She creates a room, in which she may pin, and writes and edits.
    await user.press('Shift+F6', entry('general'));
    await user.choose(button('New room'), dialog.getByRole('textbox').first(), 'Shift+Tab');
    await send('plans', composer('#plans'));
    for (const text of ['one', 'two', 'thre']) await send(text, composer('#plans'));
    await message('thre').waitFor();
    await user.press('ArrowUp', composer('#plans'));
    await expect.poll(() => composer('#plans').inputValue()).toBe('thre');
    await send('e', composer('#plans'));
    await message('three').waitFor();

    // She adds a colleague, and uses the other buttons of the header.
    await user.choose(button('1 member'), dialog.getByRole('combobox'), 'Shift+Tab');
    await send('carla', dialog.getByRole('combobox'));
    await dialog.getByRole('status').getByText('carla was added.').waitFor();
    await user.press('Escape', button('2 members'));
    await user.choose(button('Notifications'), dialog.getByRole('radio', { checked: true }));
    await user.press('ArrowUp', dialog.getByRole('radio', { name: 'Every message', checked: true }));
    await user.press('Escape', button('Notifications'));
    await user.choose(button('Search in #plans'), page.getByRole('searchbox'), 'Shift+Tab');
    await user.press('Escape', composer('#plans'));

    // She reacts, in the menu and in the picker, and takes a reaction back.
    await user.press('Escape', list);
    await user.press('ArrowUp', message('three'));
    await user.press('ArrowUp', message('two'));
    await chooseInMenu('👍', message('two'));
    await chooseInMenu('Other emoji', dialog.getByRole('searchbox'));
    await user.type('rocket');
    await item('rocket').waitFor();
    await user.press('Enter', message('two'));
    await button(/^🚀/).waitFor();
    await user.choose(button(/^👍/), message('two'));

    // She pins and unpins. The last pin takes its dialog and the bar that opened it along.
    await chooseInMenu('Pin', message('two'));
    await user.choose(page.locator('.pinned'), dialog, 'Shift+Tab');
    await user.choose(item('Unpin'), composer('#plans'));

    // She cancels a forward, deletes a message, and forwards the next.
    await user.press('Shift+F6', list);
    await user.moveTo(message('two'), 'ArrowUp');
    await chooseInMenu('Forward', dialog.getByLabel('To a room or a person'));
    await user.press('Escape', message('two'));
    await chooseInMenu('Delete', item(/^Keep/));
    await user.choose(item('Delete'), message('three'));
    await chooseInMenu('Forward', dialog.getByLabel('To a room or a person'));
    await send('zoo', composer('#zoo'));

    // She reads a folded log, follows its thread, and answers with the formatting row.
    await ben.askAll(`3|#zoo|${LONG_LOG}`);
    const log = page.locator('.message', { has: page.locator('.code-block') });
    await log.waitFor();
    await user.press('Shift+F6', list);
    await user.moveTo(log, 'ArrowDown');
    await chooseInMenu('Follow thread', log);
    await user.choose(button('Copy'), log.locator('.copy'));
    await user.choose(button('Show all'), log.locator('pre'));
    await user.choose(button('Show less'), button('Show all'));
    await user.press('F6', composer('#zoo'));
    await user.moveTo(button('Bold'));
    await user.choose(button('Italic'), composer('#zoo'), 'ArrowRight');
    await send('thanks', composer('#zoo'));
    await page.locator('.message[data-id] em', { hasText: 'thanks' }).waitFor();

    // She finds a message. The arrow keys start there, and she replies in its thread.
    await user.press('F6', entry('zoo'));
    await user.moveTo(page.getByRole('searchbox'), 'ArrowUp');
    await user.type('"news 20"');
    await page.locator('.results [aria-busy=false] .found').waitFor();
    await user.press('ArrowDown', page.locator('.found'));
    await user.press('Enter', composer('#general'));
    await page.getByRole('status').getByText('ben: news 20').waitFor();
    await user.press('Shift+F6', list);
    await user.press('ArrowUp', message('news 20'));
    const replyField = page.getByRole('textbox', { name: 'Your reply' });
    await chooseInMenu('Reply', replyField);
    await send('is that so?', replyField);
    await message('is that so?', '.thread').waitFor();
    await user.press('Escape', page.locator('.thread .scroller'));
    await user.press('ArrowUp', message('is that so?', '.thread'));
    await user.press('Escape', message('news 20'));

    // The button that leads to the newest messages disappears when it has done so.
    await user.press('F6', composer('#general'));
    await user.choose(button('Newest'), list, 'Shift+Tab');

    // She reads Activity.
    await ben.askAll('3|#zoo|@ann come and see');
    await entry('Activity').locator('.count').waitFor();
    await user.press('Shift+F6', entry('general'));
    await user.choose(entry('Activity'), entry('Activity'), 'ArrowUp');
    const mention = page.locator('.activity a.entry', { hasText: 'come and see' });
    await mention.waitFor();
    await user.press('F6', mention);
    await user.choose(button('Mark all as read'), mention, 'Shift+Tab');
    await user.press('Enter', composer('#zoo'));

    // She attaches two files, and removes one.
    const chooser = page.waitForEvent('filechooser');
    await user.choose(button('Send files'), button('Send files'), 'Shift+Tab');
    const files = ['map.bin', 'wrong.bin'].map((name) => ({
      name,
      mimeType: 'application/octet-stream',
      buffer: Buffer.from(name),
    }));
    await (await chooser).setFiles(files);
    await user.expectFocusOn(composer('#zoo'));
    await user.choose(button(/^(Remove|Cancel) wrong/), composer('#zoo'), 'Shift+Tab');
    await send('the way', composer('#zoo'));
    await page.locator('.message[data-id]', { hasText: 'map.bin' }).waitFor();

    // She reads the list of shortcuts, visits every tab of the settings, and signs out.
    await user.press('Control+/', dialog);
    await user.press('Escape', composer('#zoo'));
    expect(await accessibilityViolations(page)).toEqual([]);
    await user.press('F6', inSidebar);
    await user.choose(button(/^Your account/), inDialog, 'Shift+Tab');
    await user.moveTo(dialog.getByRole('tab', { selected: true }), 'Shift+Tab');
    await user.moveTo(dialog.getByRole('tab', { name: 'Account' }), 'ArrowRight');
    expect(person.errors).toEqual([]);
    await user.moveTo(item('Sign out'));
    await Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')]);
    await user.expectFocusOn(page.getByLabel('Name'));
  });

  it('reaches the menus of the sidebar and the header, and unread rows that are out of view', async () => {
    const { page, user, dialog, button, item, entry } = await signUp('gina', {
      viewport: { width: 1280, height: 400 },
    });
    for (let n = 0; n < 10; n += 1)
      for (const line of [`create|#hall${n}|all`, `add|#hall${n}|gina`]) await ben.askAll(line);
    await expect.poll(() => page.locator('nav .list .unread').count()).toBe(10);
    await page.keyboard.press('Shift+Escape');
    await expect.poll(() => page.locator('nav .list .unread').count()).toBe(0);

    // The header's menu leads to the details, and the focus returns to its button.
    await user.choose(button('Conversation actions'), item('Details'), 'Shift+Tab');
    await user.press('Enter', dialog.locator('input').or(dialog));
    await user.press('Escape', button('Conversation actions'));

    // A row is one tab stop. When it moves to the favourites, the next row takes the focus.
    await user.moveTo(entry('general'), 'Shift+F6');
    await user.press('Tab', entry('hall0'));
    await user.press('Shift+F10', item('Mute'));
    await user.press('Escape', entry('hall0'));
    await user.press('ContextMenu', item('Mute'));
    await user.choose(item('Add to favourites'), entry('hall1'), 'ArrowDown');

    // The button at the list's edge hands the focus to the unread row.
    await ben.askAll('3|gina|down here');
    await button('1 new for you , further down').focus();
    await user.press('Enter', entry('ben'));

    await user.choose(button('Sidebar menu'), item('All rooms'), 'Shift+Tab');
    await user.choose(item('Mark all as read'), item('Cancel'), 'ArrowDown');
    await user.choose(item('Mark as read'), button('Sidebar menu'));
    await page.locator('nav .unread').waitFor({ state: 'detached' });
  });

  it('lets a screen reader reply to a message that has neither the focus nor the mouse', async () => {
    const { page, user, item, message } = await signUp('cleo');
    for (const text of ['lunch at noon?', 'never mind']) await ben.askAll(`3|#general|${text}`);
    await message('never mind').waitFor();

    // In browse mode, the arrow keys never reach the page. The screen reader focuses each button on its way.
    await message('lunch at noon?').getByRole('button', { name: 'Message actions' }).focus();
    await user.press('Enter', item(/./).first());
    await user.choose(item('Reply'), page.getByRole('textbox', { name: 'Your reply' }));
    await message('lunch at noon?', '.thread').waitFor();
  });

  it('keeps the focus when a column or the offer of notifications disappears at 200 % zoom', async () => {
    const { page, user, button, composer, entry } = await signUp('dana', {
      viewport: { width: 720, height: 450 },
      permissions: ['notifications'],
    });

    await user.press('Shift+F6', page.locator('.scroller'));
    await user.choose(page.getByRole('link', { name: 'All conversations' }), entry('general'), 'Shift+Tab');
    await user.choose(button('No notifications'), button('Rooms'), 'Shift+Tab');
    await user.choose(entry('general'), composer('#general'));
  });

  it('closes a dialog on a click on its backdrop, but not after a drag that ends or begins there', async () => {
    const { page, user, dialog } = await signUp('emil');
    await user.press('Control+/', dialog);
    const { x, y } = (await dialog.locator('dt').first().boundingBox()) ?? { x: 0, y: 0 };
    const drag = async (from: readonly [number, number], to: readonly [number, number]): Promise<void> => {
      await page.mouse.move(...from);
      await page.mouse.down();
      await page.mouse.move(...to);
      await page.mouse.up();
    };

    await drag([x + 20, y + 5], [5, 5]);
    await drag([5, 5], [x + 20, y + 5]);
    await expect.poll(() => dialog.count()).toBe(1);

    await page.mouse.click(5, 5);
    await dialog.waitFor({ state: 'detached' });
  });

  it('marks the open room in forced colors, and draws no bar above messages', async () => {
    const { page, person, entry, message } = await signUp('finn', { forcedColors: 'active' });
    await person.send('in contrast');
    const styleOf = (target: Locator, property: string): Promise<string> =>
      target.evaluate((element, name) => getComputedStyle(element).getPropertyValue(name), property);

    const background = await styleOf(page.locator('body'), 'background-color');
    expect(await styleOf(message('in contrast'), 'border-top-color')).toBe(background);
    expect(await styleOf(entry('general'), 'forced-color-adjust')).toBe('none');
    expect(await styleOf(entry('general'), 'background-color')).not.toBe(background);
  });
});
