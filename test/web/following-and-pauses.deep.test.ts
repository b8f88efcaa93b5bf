/*
 * Browser tests of followed threads, of the mark for new replies, of other users' paused notifications, and
 * of deleted files in a saved message.
 *
 * The reply to a command with a tag, such as `#t|`, has the message's ID.
 */

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

describe('threads, pauses and deleted files (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let userCount = 0;

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /** Opens the page for a new user, in #general, where another new user then asks a question. */
  async function setUpRoom() {
    userCount += 1;
    const other = `ben${userCount}x`;
    const client = await cluster.connect('n1');
    onTestFinished(() => client.destroy());
    /** Sends a command as the other user, and returns the ID in its reply. */
    const asOther = async (command: string): Promise<string> => {
      client.write(`#t|${command}\n`);

      // A reply consists of `#t|+|…` lines and a last one with its code. Other lines are pushed.
      const reply: string[] = [];
      while (!/^#t\|[^+]/.test(reply.at(-1) ?? '')) reply.push(await client.nextLine());
      expect(reply.at(-1)).toMatch(/^#t\|ok\|/);
      return /#t\|\+\|id=(\d+)/.exec(reply.join())?.[1] ?? '';
    };
    await asOther(`1|${other}`);
    await asOther('welcome');

    const ann = await Person.open(cluster, 'n1', `ann${userCount}x`, browser);
    const { page } = ann;
    onTestFinished(() => page.context().close());
    await ann.createAccount();
    await page.locator('[data-conversation="#general"]').waitFor();
    const question = await asOther('3|#general|Who has the stove?');
    const summary = `.message[data-id="${question}"] .reply-count`;

    const choose = async (id: string, item: string): Promise<void> => {
      await page.locator(`.message[data-id="${id}"]`).first().press('Enter');
      await page.getByRole('dialog').getByRole('button', { name: item, exact: true }).click();
    };
    return { ann, page, other, asOther, question, summary, choose };
  }

  it('a thread that is followed before its first reply is marked as new until it is opened', async () => {
    const { ann, page, other, asOther, question, summary, choose } = await setUpRoom();
    await choose(question, 'Follow thread');

    // The panel shows when the cluster has stored it.
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await choose(question, 'Reply');
    const thread = page.locator('.thread');
    await thread.getByRole('button', { name: 'Unfollow thread' }).waitFor();
    await thread.getByRole('button', { name: 'Close the replies' }).click();
    await thread.waitFor({ state: 'detached' });

    await asOther(`comment|${question}|I do`);
    const newReply = page.getByRole('button', { name: new RegExp(`^1 reply.*${other}.*New$`) });
    await newReply.waitFor();
    await page.reload();
    await newReply.waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await newReply.click();
    await page.locator(`${summary}:not(.new)`).waitFor();
    await thread.getByRole('button', { name: 'Unfollow thread' }).click();
    await thread.getByRole('button', { name: 'Follow thread', exact: true }).waitFor();
    expect(ann.errors).toEqual([]);
  });

  it('an unfollowed thread is followed again when the user replies in it', async () => {
    const { page, question, choose } = await setUpRoom();
    await choose(question, 'Reply');
    const thread = page.locator('.thread');

    for (const text of ['I do', 'One more question']) {
      await typeInto(thread.getByRole('textbox'), text);
      await page.keyboard.press('Enter');
      await thread.getByRole('button', { name: 'Unfollow thread' }).click();
      await thread.getByRole('button', { name: 'Follow thread', exact: true }).waitFor();
    }
    expect(await thread.textContent()).toContain('One more question');
  });

  it('a thread that the user does not follow is marked as new until it is opened', async () => {
    const { page, asOther, question, summary } = await setUpRoom();
    await asOther(`comment|${question}|I do`);

    await page.locator(`${summary}.new`).click();
    await page.locator(`${summary}:not(.new)`).waitFor();
  });

  it("an open page shows when another user's notifications are paused and resumed", async () => {
    const { ann, page, other, asOther } = await setUpRoom();
    await asOther(`3|${ann.name}|hello`);
    await page.getByRole('navigation').getByRole('link', { name: other }).click();

    await asOther('profile|quiet|2100-01-01');
    const header = page.locator('main header p').getByText('Notifications paused');
    await header.waitFor();
    await page
      .getByRole('navigation')
      .getByRole('link', { name: /Notifications paused/ })
      .waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await asOther('profile|quiet|');
    await header.waitFor({ state: 'detached' });
  });

  it('a forwarded message says that its files were deleted with the original, on an open page', async () => {
    const { ann, page, choose } = await setUpRoom();
    const files = ['a.bin', 'b.bin'].map((name) => ({
      name,
      mimeType: 'application/zip',
      buffer: Buffer.from([0, 1]),
    }));
    await page.locator('input[type=file]').first().setInputFiles(files);
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    const sent = page.locator('.message[data-id]', { has: page.locator('a.file') });
    await sent.locator('a.file').nth(1).waitFor();
    const id = (await sent.getAttribute('data-id')) ?? '';

    await choose(id, 'Forward');
    await ann.forwardToNotes();
    await page.locator('a.file').nth(1).waitFor();

    // Another tab deletes the original.
    const second = await Person.open(cluster, 'n1', ann.name, page.context());
    await second.page.locator('nav').waitFor();
    await second.openConversation('#general');
    await second.page.locator(`.message[data-id="${id}"]`).press('Enter');
    const remove = second.page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true });
    await remove.click();
    await second.page.getByRole('dialog').getByRole('button', { name: 'Keep it' }).waitFor();
    await remove.click();

    await page.getByText('This file was deleted').nth(1).waitFor();
    expect(await page.locator('a.file').count()).toBe(0);
  });
});
