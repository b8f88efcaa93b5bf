/* Code, text files, formatting and right-to-left text on the chat page. The tests share one page. */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DEATHS, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { picture } from './media-bytes.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const LOG = Array.from({ length: 90 }, (_, at) => `line ${at + 1}`).join('\n');
const SCRIPT = '```js\n// Note\nconst a = f("<b>", 12);\n```\n```diff\n-old\n+new\n```';

/** Returns the visible characters of an element's first line, as they stand from left to right. */
const leftToRight = (element: Locator): Promise<string> =>
  element.evaluate((root) => {
    const placed: { readonly character: string; readonly left: number }[] = [];
    const texts = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
    for (let node = texts.nextNode(); node !== null; node = texts.nextNode())
      for (const { index, 0: character } of (node.textContent ?? '').matchAll(/\P{Cf}/gu)) {
        const range = new Range();
        range.setStart(node, index);
        range.setEnd(node, index + 1);
        placed.push({ character, left: range.getBoundingClientRect().left });
      }
    return placed
      .sort((a, b) => a.left - b.left)
      .map(({ character }) => character)
      .join('');
  });

const topOf = async (element: Locator): Promise<number> => (await element.boundingBox())?.y ?? NaN;

describe.each(DEATHS)('code and text on the chat page, with a %s node (needs Chromium)', (death) => {
  let cluster: RealCluster;
  let browser: Browser;
  let carla: Awaited<ReturnType<RealCluster['connect']>>;
  let ann: Person;
  let page: Page;
  const highlighterRequests: string[] = [];

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 3 }), startChromium()]);
    carla = await cluster.connect('n2');
    for (const line of ['1|carla.gomez', 'profile|name|Carla Gomez']) await carla.ask(line);

    ann = await Person.open(cluster, 'n1', 'ann', browser);
    ({ page } = ann);
    page.context().on('request', (request) => {
      if (request.url().includes('highlighter')) highlighterRequests.push(request.url());
    });
    await ann.createAccount();
    await page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  const field = (): Locator => page.getByRole('textbox', { name: /^Message to/ });
  const saved = (text: string): Locator => page.locator('.message[data-id]', { hasText: text });
  const untilTyped = (text: string): Promise<unknown> =>
    until(`the field has ${text}`, async () => (await field().inputValue()) === text);

  async function sendFile(name: string, content: string | Buffer): Promise<void> {
    await page
      .locator('input[type=file]')
      .setInputFiles({ name, mimeType: '', buffer: Buffer.from(content) });
    await page.locator('.attached li.ready').waitFor();
    await page.getByRole('button', { name: 'Send', exact: true }).click();
  }

  it('Enter adds a line in an open fence, also in an edit, and sends once it is closed', async () => {
    await field().pressSequentially('```\nfirst @car\n');
    await page.getByText('In code, Enter adds a line').waitFor();
    await field().pressSequentially('```\n');
    await saved('first @car').waitFor();

    await field().press('ArrowUp');
    await untilTyped('```\nfirst @car\n```');
    await field().evaluate((it: HTMLTextAreaElement) => it.setSelectionRange(14, 14));
    await page.keyboard.type('\nsecond');
    await page.keyboard.press('Control+Enter');
    expect(await saved('second').locator('pre').textContent()).toBe('first @car\nsecond');
  });

  it('folds a long block, and unfolds and folds it without moving it', async () => {
    await ann.send(`\`\`\`\n${LOG}\n\`\`\``);
    const block = saved('line 90').locator('.code-block');
    expect((await block.boundingBox())?.height).toBeLessThan(300);

    // The list must be longer than the window, or it could not keep its place.
    await ann.send(`after${'\n.'.repeat(30)}`);
    await saved('after').waitFor();
    await block.scrollIntoViewIfNeeded();
    const top = await topOf(block);
    await block.getByRole('button', { name: 'Show all' }).click();
    const fold = block.getByRole('button', { name: 'Show less' });
    await fold.waitFor();
    expect((await block.boundingBox())?.height).toBeGreaterThan(1_500);
    expect(Math.abs((await topOf(block)) - top)).toBeLessThan(2);

    await fold.evaluate((button) => button.scrollIntoView({ block: 'end' }));
    const buttonTop = await topOf(fold);
    await fold.press('Enter');
    expect(Math.abs((await topOf(block.getByRole('button', { name: 'Show all' }))) - buttonTop)).toBeLessThan(
      2,
    );
  });

  it('copies all of a folded block without the Clipboard API, and keeps the focus', async () => {
    await page.evaluate(() => Object.defineProperty(navigator, 'clipboard', { value: undefined }));
    await saved('line 90').getByRole('button', { name: 'Copy' }).press('Enter');
    await page.locator('.copy:focus').waitFor();

    await field().press('Control+v');
    await untilTyped(LOG);
    await typeInto(field(), '');
  });

  it('folds a single very long line', async () => {
    await ann.send(`\`\`\`\n${'wide '.repeat(1_000)}\n\`\`\``);
    await saved('wide wide').getByRole('button', { name: 'Show all' }).waitFor();
    expect((await saved('wide wide').boundingBox())?.height).toBeLessThan(350);
  });

  it('scrolls to a sent file, and shows the beginning of a text file as text', async () => {
    await page.locator('.scroller').evaluate((list) => list.scrollTo({ top: -600 }));
    await page.locator('.to-end').waitFor();
    await sendFile('server.log', `<img src=x>\n${'more\n'.repeat(10_000)}the end`);

    // The file is read only once it is in view.
    const text = await saved('server.log').locator('pre').textContent();
    expect(text).toMatch(/^<img src=x>\nmore\n/);
    expect(text?.length).toBeLessThanOrEqual(16_384);

    // A binary file keeps its card, and loses the preview that its name suggested.
    await sendFile('core.log', '\x7fELF\x02\x01\x01\0\0\x04\0\x03');
    await saved('core.log').waitFor();
    await saved('core.log').locator('.file-text').waitFor({ state: 'detached' });
  });

  it('names the encoding instead of showing the garbled letters of a text file', async () => {
    await sendFile('excel.csv', Buffer.from('Jörg;Köln', 'latin1'));
    await saved('excel.csv').getByText('No preview, because the text is not in UTF-8.').waitFor();
    expect(await saved('excel.csv').textContent()).not.toContain('rg;K');
  });

  it('formats the selection by button and shortcut, with undo and one tab stop', async () => {
    await typeInto(field(), 'one two');
    await field().evaluate((it: HTMLTextAreaElement) => it.setSelectionRange(4, 7));
    await page.getByRole('button', { name: 'Bold' }).click();
    await untilTyped('one **two**');
    await page.keyboard.press('Control+Shift+Digit9');
    await untilTyped('> one **two**');
    await page.keyboard.press('Control+z');
    await untilTyped('one **two**');

    const toolbar = page.getByRole('toolbar', { name: 'Formatting' });
    await expect.poll(() => toolbar.locator('[tabindex="0"]').count()).toBe(1);
    await toolbar.getByRole('button', { name: 'Bold' }).press('ArrowLeft');
    await page.keyboard.press('Enter');
    await untilTyped('- one **two**');
    await typeInto(field(), '');
  });

  it('shows display names in an edit, and keeps the mention of somebody who is renamed meanwhile', async () => {
    await ann.send('ask @carla.gomez');
    await saved('ask @Carla Gomez').waitFor();
    await field().press('ArrowUp');
    await untilTyped('ask @Carla Gomez');

    await carla.ask('profile|name|Carla Ruiz');
    await saved('ask @Carla Ruiz').waitFor();
    await typeInto(field(), 'ask @Carla Gomez today');
    await field().press('Enter');
    await saved('ask @Carla Ruiz today').waitFor();
  });

  it('shows display names in the caption of the picture viewer', async () => {
    const file = { name: 'hut.png', mimeType: 'image/png', buffer: picture() };
    await page.locator('input[type=file]').setInputFiles(file);
    await page.locator('.attached li.ready').waitFor();
    await ann.send('the hut of @carla.gomez');
    await saved('the hut of').locator('.picture').click();

    const viewer = page.getByRole('dialog', { name: 'hut.png' });
    await viewer.getByRole('img', { name: 'the hut of @Carla Ruiz' }).waitFor();
    expect(await viewer.locator('> p').textContent()).toBe('the hut of @Carla Ruiz');
    await page.keyboard.press('Escape');
    await viewer.waitFor({ state: 'detached' });
  });

  it('drops the warning about a mention with the next message, and only announces a done command', async () => {
    await ann.send('hello @nobody');
    await page.getByText('Nobody was notified').waitFor();
    await ann.send('never mind');
    await page.getByText('Nobody was notified').waitFor({ state: 'detached' });

    await ann.send('/status busy');
    await page.getByText('/status – Done.').waitFor();
    await expect.poll(() => page.locator('.composer .editing').count(), { timeout: 30_000 }).toBe(0);
  });

  it('keeps mentions, code and links whole in right-to-left messages and their previews', async () => {
    const text = '@ann אב `--force` גד #general הו https://a.example/ זח?';
    const expected = '?חז https://a.example/ וה #general דג --force בא @ann';
    await page.setViewportSize({ width: 1_280, height: 720 });
    await carla.ask('join|#general');
    for (const to of ['ann', '#general']) await carla.ask(`3|${to}|${text}`);
    expect(await leftToRight(saved('--force').locator('.text'))).toBe(expected);

    await page.getByRole('link', { name: /^Activity/ }).click();
    expect(await leftToRight(page.locator('.activity .preview', { hasText: '--force' }).first())).toBe(
      expected,
    );

    await typeInto(page.getByRole('searchbox'), 'force');
    const result = page.locator('.found .preview', { has: page.locator('mark') }).first();
    expect(await leftToRight(result)).toBe(expected);
    await typeInto(page.getByRole('searchbox'), '');

    await ann.openConversation('carla.gomez');
    await clickTool(saved('--force'), 'Reply');
    expect(await leftToRight(page.locator('.composer .snippet'))).toBe(expected);
    await field().press('Escape');

    // Only the list on a phone has previews.
    await page.setViewportSize({ width: 700, height: 720 });
    await page.getByRole('link', { name: 'All conversations' }).click();
    const preview = page.locator('.sidebar .preview', { hasText: '--force' });
    await preview.waitFor();
    expect(await leftToRight(preview)).toBe(expected);
    await page.setViewportSize({ width: 1_280, height: 720 });
  });

  it("colors a text file with a worker from the page's own node, which may connect nowhere", async () => {
    const ben = await Person.open(cluster, 'n2', 'ben', browser, { serviceWorkers: 'block' });
    await ben.createAccount();
    await ben.openConversation('ben');
    const file = { name: 'a.py', mimeType: '', buffer: Buffer.from('import os') };
    await ben.page.getByRole('textbox', { name: /^Message to/ }).waitFor();
    await ben.page.locator('input[type=file]').setInputFiles(file);
    await ben.page.locator('.attached li.ready').waitFor();
    await ben.send('the script');
    await ben.page.locator('.file-text .code-keyword', { hasText: 'import' }).waitFor();

    const worker = ben.page.workers().find((it) => it.url().includes('highlighter'));
    const { headers } = await fetch(worker?.url() ?? '', { method: 'HEAD' });
    expect(headers.get('content-security-policy')).toBe("default-src 'none'");
  });

  it('loads the colors of code on demand from another node if its own is dead, with enough contrast', async () => {
    await ann.openConversation('ann');
    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    expect(highlighterRequests).toEqual([]);

    await takeDown(cluster, 'n1', death);
    await ann.send(SCRIPT);
    await saved('Note').locator('.code-keyword', { hasText: 'const' }).waitFor();
    await saved('Note').locator('.code-removed').waitFor();
    expect(await saved('Note').locator('pre').first().textContent()).toBe('// Note\nconst a = f("<b>", 12);');

    await until('the page has moved on', async () => (await ann.connectionState()) === 'connected');
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await until('the colors have settled', () =>
        page.evaluate(() => !document.getAnimations().some((it) => it instanceof CSSTransition)),
      );
      expect(await accessibilityViolations(page)).toEqual([]);
    }
    expect(ann.errors).toEqual([]);
  });

  it('reloads while its node is dead, although it was loaded only once', async () => {
    await until('the page is cached', () => page.evaluate(() => caches.match('/').then(Boolean)));
    await page.reload();
    await saved('Note').locator('.code-keyword', { hasText: 'const' }).waitFor();
  });
});
