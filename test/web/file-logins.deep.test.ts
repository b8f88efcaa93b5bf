/*
 * The page signs its downloads. Each node has a host of its own, over plain HTTP. The tests
 * share one cluster, and run in order.
 */

import { readFileSync } from 'node:fs';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { conclave } from '../support/conclave.ts';
import { DEATHS_BY_DEPTH, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { picture, silence } from './media-bytes.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PASSWORD = 'correct horse battery';
const ARCHIVE = Buffer.from([0, 1, 2, 3, 255, 0]);
const FILES = [
  { name: 'plan.png', mimeType: 'image/png', buffer: picture(400, 300) },
  { name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('ship on Friday') },
  { name: 'silence.wav', mimeType: 'audio/wav', buffer: silence() },
  { name: 'Büro #1 (50%).bin', mimeType: 'application/octet-stream', buffer: ARCHIVE },
];

describe.each(DEATHS_BY_DEPTH)('file logins on the chat page, with a %s node (needs Chromium)', (death) => {
  let cluster: RealCluster;
  let browser: Browser;
  let ann: Person;

  const siteOf = (node: string): string => `http://${node}.test:${cluster.node(node).http.port}`;
  const linkTo = (name: string): Locator => ann.page.locator('a.file', { hasText: name });
  const untilLoaded = (image: Locator): Promise<unknown> =>
    until('the picture has loaded', () =>
      image.evaluate((element) => element instanceof HTMLImageElement && element.naturalWidth > 0),
    );

  async function seek(sound: Locator, seconds: number): Promise<void> {
    await until('the sound has moved', () =>
      sound.evaluate((element: HTMLMediaElement, to) => {
        if (element.currentTime !== to) element.currentTime = to;
        return element.currentTime === to && !element.seeking && element.readyState >= 2;
      }, seconds),
    );
  }

  /** Returns the name and the bytes of the download that `start` causes, in this tab or in a new one. */
  async function downloaded(page: Page, start: () => Promise<unknown>) {
    const inNewTab = page
      .context()
      .waitForEvent('page')
      .then((tab) => tab.waitForEvent('download'));
    const [download] = await Promise.all([Promise.any([page.waitForEvent('download'), inNewTab]), start()]);
    return [download.suggestedFilename(), readFileSync(await download.path())];
  }

  beforeAll(async () => {
    vi.stubEnv('TEST_LATENCY_MS', '20');
    [cluster, browser] = await Promise.all([RealCluster.launch({ secret: 's'.repeat(43) }), startChromium()]);
    await conclave(cluster, 'settings', ...cluster.ids.map((id) => `${id}.publicUrl=${siteOf(id)}`));
    for (const id of cluster.ids)
      await until(`${id} uses its URL`, async () => {
        const nodes = await fetch(`http://127.0.0.1:${cluster.node(id).http.port}/nodes`);
        return (await nodes.text()).includes('.test');
      });

    ann = await Person.open(cluster, 'n1', 'ann', browser, { viewport: { width: 1280, height: 1400 } });
    await ann.page.goto(siteOf('n1'));
    await ann.createAccount(PASSWORD);
    await ann.openConversation('ann');
  }, 180_000);
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('shows, plays and downloads files after a reload', async () => {
    const refused: string[] = [];
    ann.page.on('response', (response) => void (response.status() === 401 && refused.push(response.url())));

    await ann.page.locator('input[type=file]').setInputFiles(FILES);
    await ann.page.locator('.attached li').nth(3).waitFor();
    await ann.page.keyboard.press('Enter');
    await linkTo('Büro').waitFor();
    await ann.page.reload();

    await untilLoaded(ann.page.locator('.picture img'));
    await ann.page.getByText('ship on Friday').waitFor();
    await seek(ann.page.locator('audio'), 15);
    expect(await downloaded(ann.page, () => linkTo('Büro').click())).toEqual([FILES[3]!.name, ARCHIVE]);
    expect(refused).toEqual([]);
  });

  it('downloads with the middle button, from a card and from the gallery', async () => {
    const byMiddleClick = (link: Locator) => downloaded(ann.page, () => link.click({ button: 'middle' }));
    expect(await byMiddleClick(linkTo('Büro'))).toEqual([FILES[3]!.name, ARCHIVE]);

    await ann.page.locator('.picture img').click();
    expect(await byMiddleClick(ann.page.locator('dialog a[download]'))).toEqual([
      FILES[0]!.name,
      FILES[0]!.buffer,
    ]);
    await ann.page.keyboard.press('Escape');
  });

  it('removes the signature from the address of a picture that is pasted into a message', async () => {
    const signed = (await ann.page.locator('.picture img').getAttribute('src'))!;
    expect(signed).toContain('signature=');

    const field = ann.page.locator('.composer textarea');
    await typeInto(field, 'see ');
    await ann.page.keyboard.insertText(signed);
    await until('the URL is bare', async () => (await field.inputValue()) === `see ${signed.split('&')[0]}`);
  });

  it('opens a copied link after a sign-in, and shows no signature in the address bar', async () => {
    const archiveLink = (await linkTo('Büro').getAttribute('href'))!;
    expect(archiveLink).toMatch(/\?in=\d+$/);
    const { page } = await Person.open(cluster, 'n2', 'ann', browser);
    await page.goto(archiveLink);

    await page.getByRole('button', { name: 'Sign in' }).first().click();
    await typeInto(page.getByLabel('Name'), 'ann');
    await typeInto(page.getByLabel('Password'), PASSWORD);
    const signIn = () => page.getByRole('button', { name: 'Sign in' }).last().click();
    expect(await downloaded(page, signIn)).toEqual([FILES[3]!.name, ARCHIVE]);

    const [pictureLink = ''] = (await ann.page.locator('.picture img').getAttribute('src'))!.split('&');
    await page.goto(pictureLink);
    await untilLoaded(page.locator('.linked-file > img'));
    expect(page.url()).toBe(pictureLink.replace('/files/', '/#/files/'));

    await page.goto(pictureLink.replace(/[0-9a-f]{32}/, '0'.repeat(32)));
    await page.getByText('This file was deleted').waitFor();
    await page.getByRole('link', { name: 'All conversations' }).click();
    await page.locator('nav').waitFor();
    await page.context().close();
  });

  it('shows a forwarded picture to its recipient, who can forward it again and follow its link', async () => {
    const [bob, cleo] = [
      await Person.open(cluster, 'n2', 'bob', browser),
      await Person.open(cluster, 'n3', 'cleo', browser),
    ];
    for (const [at, person] of [bob, cleo].entries()) {
      await person.page.goto(siteOf(`n${at + 2}`));
      await person.createAccount(PASSWORD);
    }
    const forward = async ({ page }: Person, to: string): Promise<void> => {
      await page
        .locator('li.message', { has: page.locator('.picture') })
        .last()
        .press('Enter');
      await page.getByRole('button', { name: 'Forward' }).click();
      await typeInto(page.getByLabel('To a room or a person'), to);
      await page.keyboard.press('Enter');
      await page
        .getByRole('region', { name: `Conversation with ${to}` })
        .locator('blockquote')
        .first()
        .waitFor();
    };

    await forward(ann, 'bob');
    await bob.openConversation('ann');
    await untilLoaded(bob.page.locator('.picture img'));
    await forward(bob, 'cleo');
    await cleo.openConversation('bob');
    await untilLoaded(cleo.page.locator('.picture img'));
    await cleo.page.getByText('ship on Friday').waitFor();

    const [link = ''] = (await cleo.page.locator('.picture img').getAttribute('src'))!.split('&');
    await cleo.page.goto(link);
    await untilLoaded(cleo.page.locator('.linked-file > img'));
    await cleo.page.goto(link.split('?')[0]!);
    await cleo.page.getByText('a message that you cannot read').waitFor();

    for (const { page } of [bob, cleo]) await page.context().close();
    await ann.openConversation('ann');
  });

  it('shows, seeks and downloads them after the page has moved to a node on another host', async () => {
    const sound = ann.page.locator('audio');
    await sound.evaluate((element: HTMLMediaElement) => {
      Object.assign(element, { currentTime: 5, playbackRate: 0.1, loop: true });
      return element.play();
    });

    await takeDown(cluster, 'n1', death);
    await until('the sound plays on from another node', () =>
      sound.evaluate(
        ({ currentSrc, paused, currentTime }: HTMLMediaElement) =>
          !currentSrc.includes('n1.test') && !paused && currentTime >= 5,
      ),
    );
    await ann.send('moved');
    await until('the message is stored', async () =>
      (await ann.messages()).some((it) => /^moved(?! \(send)/.test(it)),
    );
    expect(await downloaded(ann.page, () => linkTo('Büro').click())).toEqual([FILES[3]!.name, ARCHIVE]);

    // The elements are created again, so nothing comes from the dead node.
    await ann.page.evaluate(() => void (location.hash = '#/activity'));
    await linkTo('Büro').waitFor({ state: 'detached' });
    await ann.openConversation('ann');
    await ann.page.getByText('ship on Friday').waitFor();
    await seek(ann.page.locator('audio'), 12);
    await ann.page.locator('.picture').click();
    await untilLoaded(ann.page.locator('.gallery img'));

    const save = () => ann.page.getByRole('link', { name: 'Save' }).click();
    expect((await downloaded(ann.page, save))[0]).toBe('plan.png');
    expect(ann.errors).toEqual([]);
  });

  it("closes the addresses in the browser's history when the user signs out", async () => {
    const signed = new URL((await ann.page.locator('.gallery img').getAttribute('src'))!);
    signed.hostname = '127.0.0.1';
    expect((await fetch(signed)).status).toBe(200);

    await ann.page.keyboard.press('Escape');
    await ann.openSettings('Account');
    await ann.page.getByRole('button', { name: 'Sign out', exact: true }).click();
    await until('the address is refused', async () => (await fetch(signed)).status === 401);
  });
});
