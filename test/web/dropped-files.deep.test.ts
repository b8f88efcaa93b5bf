/* Drops files from the disk on the chat page, with the browser's own drag and drop, and sends them. */

import { appendFileSync, mkdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, CDPSession, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { heic, ispe } from '../uploads/heic-bytes.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { picture, silence } from './media-bytes.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { TEXT_SAMPLES, TEXTS_WITH_ZEROS } from './text-samples.ts';

describe('dropping on the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ann: Person;
  let page: Page;
  let devTools: CDPSession;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ann = await Person.open(cluster, 'n1', 'ann', browser);
    ({ page } = ann);
    devTools = await page.context().newCDPSession(page);
    await ann.createAccount();
    await ann.openConversation('#general');
    await page.locator('input[type=file]').waitFor({ state: 'attached' });
  });
  afterEach(() => expect(ann.errors).toEqual([]));
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  function save(name: string, content: Buffer | string): string {
    const path = join(cluster.folder, name);
    writeFileSync(path, content);
    return path;
  }

  /** Drops the files at these paths, or a text, on the middle of an element. */
  async function drop(what: string[] | string, selector = '.conversation'): Promise<void> {
    const { x = 0, y = 0, width = 0, height = 0 } = (await page.locator(selector).boundingBox()) ?? {};
    const content = Array.isArray(what)
      ? { files: what, items: [] }
      : { items: [{ mimeType: 'text/plain', data: what }] };
    const event = { x: x + width / 2, y: y + height / 2, data: { ...content, dragOperationsMask: 1 } };
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
      await devTools.send('Input.dispatchDragEvent', { type, ...event });
  }

  async function send(paths: string[]): Promise<void> {
    await drop(paths);
    await page.locator('.attached li').first().waitFor();
    await ann.send('here');
    await page.locator('.attached').first().waitFor({ state: 'detached' });
  }

  const card = (name: string): Locator =>
    page.locator('.file-card', { has: page.getByText(name, { exact: true }) });

  async function previewOf(name: string): Promise<string | null> {
    await card(name).evaluate((element) => element.scrollIntoView());
    return card(name).locator('pre').textContent();
  }

  it('previews what desktops and shells write', async () => {
    const samples = [...TEXT_SAMPLES, ...TEXTS_WITH_ZEROS];
    await send(samples.map(([name, bytes]) => save(name, bytes)));
    for (const [name, , preview] of samples) expect(await previewOf(name), name).toBe(preview);
  });

  it('serves files with odd names', async () => {
    const names = [
      ['Cafe\u0301 9.41\u202fAM.txt'],
      ['100% #1 a+b&c;%2F.txt'],
      ['a|b.txt', 'a_b.txt'],
      ['.env', 'env'],
      ['... more', 'more'],
      [`${'я'.repeat(120)}.txt`, `${'я'.repeat(96)}.txt`],
    ] as const;
    await send(names.map(([name]) => save(name, 'content')));
    for (const [name, stored = name] of names) expect(await previewOf(stored)).toBe('content');
  });

  it('shows media by their content, and a card for what the browser cannot decode', async () => {
    await send([
      save('screenshot', Buffer.concat([picture(), Buffer.from('trailer')])),
      // The header's checksum is wrong.
      save('damaged.png', picture().fill(0, 29, 33)),
      save('photo.heic', heic([ispe(600, 400)])),
      save('cut.wav', silence().subarray(0, 20)),
      save('empty.txt', ''),
    ]);
    await card('empty.txt').getByText('0 bytes').scrollIntoViewIfNeeded();
    for (const name of ['damaged.png', 'photo.heic', 'cut.wav'])
      await card(name).getByText('cannot be shown here').waitFor();
    expect(await page.locator('.picture').getAttribute('title')).toBe('screenshot');
  });

  it('refuses a folder, a missing file and a large one at once, each with its reason', async () => {
    const folder = join(cluster.folder, 'Tool.app');
    mkdirSync(folder);
    const large = save('large.mp4', '');
    truncateSync(large, 5e9);
    await drop([folder, join(cluster.folder, 'missing.txt'), large, save('good.txt', 'good')]);

    const reasons = { 'Tool.app': 'is a folder', 'missing.txt': 'moved or deleted', 'large.mp4': 'MB' };
    for (const [name, reason] of Object.entries(reasons))
      expect(await page.locator('.attached .failed', { hasText: name }).innerText()).toContain(reason);
    await ann.send('the rest');
    expect(await previewOf('good.txt')).toBe('good');
    for (const name of Object.keys(reasons))
      await page.getByRole('button', { name: `Remove ${name}` }).click();
  });

  it('sends files as they were dropped, although they grow or are deleted', async () => {
    const [log, temporary] = [save('live.log', 'first\n'), save('temporary.txt', 'still here')];
    await drop([log, temporary]);
    await page.locator('.attached .ready').nth(1).waitFor();
    appendFileSync(log, 'more');
    rmSync(temporary);

    await ann.send('both');
    await page.locator('.attached').waitFor({ state: 'detached' });
    expect(await previewOf('live.log')).toBe('first');
    expect(await previewOf('temporary.txt')).toBe('still here');
  });

  it('gives drops on the sidebar to the conversation, and those on a thread to the thread', async () => {
    await drop('https://a.example/', 'nav');
    await drop([save('beside.txt', 'a')], 'nav');
    await page.locator('.attached .ready').waitFor();
    expect(await page.locator('.composer textarea').inputValue()).toBe('https://a.example/');
    await page.keyboard.press('Enter');

    const message = page.locator('.message[data-id]', { has: card('beside.txt') });
    await clickTool(message, 'Reply');
    await page.locator('.thread textarea').waitFor();
    await drop([save('reply.txt', 'b')], '.thread');
    await page.locator('.thread').getByRole('button', { name: 'Remove reply.txt' }).click();
  });

  it('explains why nothing is attached in Activity, or while a dialog is open', async () => {
    await page.getByRole('link', { name: /^Activity/ }).click();
    await page.locator('.composer').first().waitFor({ state: 'detached' });
    await drop([save('stray.txt', 'a')], 'body');
    expect(await page.locator('.drop-refusal').innerText()).toContain('into a conversation');

    await page.getByRole('button', { name: /^Your account/ }).click();
    await drop([save('stray.txt', 'a')], 'dialog');
    expect(await page.locator('dialog .drop-refusal').innerText()).toContain('Close this dialog');
  });
});
