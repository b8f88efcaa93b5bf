/*
 * Browser tests of sending and showing files. `withPhoneExif` adds a phone's Exif data to a JPEG: a rotation,
 * and a location that contains `LATITUDE`.
 */

import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { DEATHS_BY_DEPTH, restart, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { withPhoneExif, LATITUDE, silence } from './media-bytes.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const SVG_WITH_SCRIPT = '<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>';

describe.each(DEATHS_BY_DEPTH)('files on the chat page, with a %s node (needs Chromium)', (death) => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch(), startChromium()]);
  });
  // Pages that stay open would keep using the CPU during later tests.
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  const isLoaded = (picture: Locator): Promise<boolean> =>
    picture.evaluate(
      (element) => element instanceof HTMLImageElement && element.complete && element.naturalWidth > 0,
    );

  it('shows a photo upright, strips its location, and plays audio that can seek', async () => {
    const cleo = await Person.open(cluster, 'n1', 'cleo', browser);
    await cleo.createAccount();
    await cleo.openConversation('cleo');

    // The photo is wider than high, until its Exif rotation is applied.
    const jpegBase64 = await cleo.page.evaluate(() => {
      const canvas = document.createElement('canvas');
      [canvas.width, canvas.height] = [600, 400];
      canvas.getContext('2d')?.fillRect(0, 0, 300, 400);
      return canvas.toDataURL('image/jpeg').split(',')[1] ?? '';
    });
    await cleo.page.locator('input[type=file]').setInputFiles([
      {
        name: 'photo.jpg',
        mimeType: 'image/jpeg',
        buffer: withPhoneExif(Buffer.from(jpegBase64, 'base64')),
      },
      { name: 'IMG_1.HEIC', mimeType: 'image/heic', buffer: Buffer.from('not for this browser') },
      { name: 'silence.wav', mimeType: 'audio/wav', buffer: silence() },
    ]);
    await cleo.page.getByText('Many browsers can’t show this format').waitFor();
    await cleo.page.keyboard.press('Enter');

    // The photo is rendered again when the other files join its row.
    const sound = cleo.page.locator('.tile audio');
    await sound.waitFor();
    const picture = cleo.page.locator('.picture img');
    await until('the photo has loaded', async () => (await picture.count()) === 1 && isLoaded(picture));
    const { width, height } = (await picture.boundingBox()) ?? { width: 0, height: 0 };
    expect(width).toBeLessThan(height);

    // The stored file keeps its Exif data, but not the location.
    const sent = Buffer.from(
      await (await fetch((await picture.getAttribute('src')) ?? '')).arrayBuffer(),
    ).toString('latin1');
    expect(sent).toContain('Exif');
    expect(sent).not.toContain(LATITUDE);

    // The sound is 20 s long.
    const position = await sound.evaluate(async (element) => {
      if (!(element instanceof HTMLMediaElement)) return null;
      const seeked = new Promise((resolve) => element.addEventListener('seeked', resolve, { once: true }));
      element.currentTime = 15;
      await seeked;
      return element.currentTime;
    });
    expect(position).toBe(15);
    expect(cleo.errors).toEqual([]);
  });

  it('delivers pasted and dropped files, and loads them from another node after one dies', async () => {
    const ann = await Person.open(cluster, 'n1', 'ann', browser);
    const ben = await Person.open(cluster, 'n2', 'ben', browser);
    for (const person of [ann, ben]) await person.createAccount();
    await ann.openConversation('ben');
    await ben.openConversation('ann');

    const field = ann.page.locator('.composer textarea');
    // The file input appears once the page knows that the cluster accepts files.
    await ann.page.locator('input[type=file]').waitFor({ state: 'attached' });

    // Ann pastes a picture, and drops an SVG file.
    await field.evaluate(async (element) => {
      const canvas = document.createElement('canvas');
      [canvas.width, canvas.height] = [600, 400];
      canvas.getContext('2d')?.fillRect(0, 0, 300, 400);
      const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve));
      const clipboardData = new DataTransfer();
      clipboardData.items.add(new File([blob ?? ''], 'image.png', { type: 'image/png' }));
      element.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    await ann.page.locator('.conversation').evaluate((element, script) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([script], 'رسم 🐱.svg', { type: 'image/svg+xml' }));
      element.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
    }, SVG_WITH_SCRIPT);
    await ann.page.locator('.attached li').nth(1).waitFor();
    await typeInto(field, 'two files');
    await field.press('Enter');

    const picture = ben.page.locator('.picture img');
    await until('ben sees the picture', async () => (await picture.count()) === 1 && isLoaded(picture));
    expect(await picture.getAttribute('alt')).toBe('two files');
    // An SVG file can contain a script, so it is offered as a file instead of shown as a picture.
    const drawing = ben.page.locator('a.file');
    await until('ben has the other file', async () => (await drawing.count()) === 1);
    expect(await drawing.innerText()).toContain('رسم 🐱.svg');
    await until('ann has no files left', async () => (await ann.page.locator('.attached li').count()) === 0);

    const pictureMessage = ben.page.locator('.message', { has: picture });
    await clickTool(pictureMessage, 'Reply');
    await ben.page.locator('input[type=file]').setInputFiles({
      name: 'answer.txt',
      mimeType: 'text/plain',
      buffer: Buffer.from('yes'),
    });
    await ben.page.locator('.attached li').waitFor();
    await typeInto(ben.page.locator('.composer textarea'), 'here it is');
    await ben.page.keyboard.press('Enter');
    const answer = ann.page.locator('.message', { hasText: 'answer.txt' });
    await answer.getByText('here it is').waitFor();
    expect(await answer.locator('.quote').innerText()).toContain('two files');

    // Ben's own node dies before he opens the picture.
    await takeDown(cluster, 'n2', death);
    await picture.click();
    const large = ben.page.locator('.gallery img');
    await until('the gallery shows the picture', () => isLoaded(large));
    await restart(cluster, 'n2');
    expect([...ann.errors, ...ben.errors]).toEqual([]);
  });

  it('loses no text when a file is too large, cancelled, or interrupted by a reload', async () => {
    const eva = await Person.open(cluster, 'n1', 'eva', browser);
    await eva.createAccount();
    await eva.openConversation('eva');

    // A file of 30 MB is above the upload limit. It must not hold back the messages that follow.
    const film = join(cluster.folder, 'film.mkv');
    writeFileSync(film, '');
    truncateSync(film, 30_000_000);
    await eva.page.locator('input[type=file]').setInputFiles(film);
    await eva.page.getByText('The file can’t be sent.').waitFor();
    for (const text of ['one', 'two', 'three']) await eva.send(text);
    await eva.page.getByRole('button', { name: 'Remove film.mkv' }).click();
    await until('all three messages are shown', async () => (await eva.messages()).length === 3);

    // The caption returns to the composer if its upload is cancelled or the page is reloaded.
    const field = eva.page.locator('.composer textarea');
    const slow = { name: 'slow.txt', mimeType: 'text/plain', buffer: Buffer.from('x') };
    // Uploads hang from here on.
    await eva.page.route('**/files?*', () => undefined);
    eva.page.on('dialog', (dialog) => void dialog.accept());

    for (const interruption of ['removed', 'reloaded']) {
      await eva.page.locator('input[type=file]').setInputFiles(slow);
      await eva.send(`it is ${interruption}`);
      await eva.page.getByRole('progressbar').waitFor();
      await typeInto(field, 'since');
      if (interruption === 'removed') await eva.page.getByRole('button', { name: 'Cancel slow.txt' }).click();
      else await eva.page.reload();
      await until(
        'the composer has both texts',
        async () => (await field.inputValue()) === `it is ${interruption}\nsince`,
      );
    }
    expect(eva.errors).toEqual([]);
  });

  it('uploads a file after the node that served the page has died', async () => {
    const finn = await Person.open(cluster, 'n3', 'finn', browser);
    await finn.createAccount();
    await finn.openConversation('finn');
    await takeDown(cluster, 'n3', death);
    await finn.page
      .locator('input[type=file]')
      .setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('x') });
    await finn.send('from the dead');
    await finn.page.locator('.message a.file').waitFor();
    expect((await finn.messages()).join()).toContain('from the dead');
    await restart(cluster, 'n3');
  });
});
