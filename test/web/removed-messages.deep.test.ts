/*
 * Runs `conclave messages delete` while the chat page is open in Chromium. `test/web/chat/reload` checks all
 * other removals, without a browser.
 *
 * The reply to a command with a tag, such as `#t|`, has the message's ID and time.
 */

import { expect, it, onTestFinished } from 'vitest';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

it('messages that are deleted by date leave the room, the thread, the pins and Activity of an open page', async () => {
  const cluster = await RealCluster.launch({ nodes: 1 });
  onTestFinished(() => cluster.remove());
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  await cluster.untilNewestRules();

  const ben = await cluster.connect('n1');
  onTestFinished(() => ben.destroy());
  const write = async (command: string): Promise<{ id: string; time: string }> => {
    const [, id = '', time = ''] =
      /id=(\d+);at=([^;]+)/.exec((await ben.askAll(`#t|${command}`)).join()) ?? [];
    return { id, time };
  };
  await ben.askAll('1|ben');
  await ben.askAll('create|#general');

  const ann = await Person.open(cluster, 'n1', 'ann', browser);
  const { page } = ann;
  await ann.createAccount();
  await page.getByRole('region', { name: 'Conversation with #general' }).waitFor();

  // Every text that is to go has the word "secret".
  const old = await write('3|#general|the old secret, @ann');
  await ben.askAll(`pin|${old.id}`);
  await write(`comment|${old.id}|a secret comment, @ann`);
  await write('3|ann|a direct secret');
  // Times rise within a conversation, but this message must also be later than the direct one.
  await write('3|#general|between');
  const kept = await write(`reply|${old.id}|this stays, @ann`);

  await page.locator('.pinned').getByText('the old secret').waitFor();
  await page.getByRole('button', { name: /^2 replies/ }).click();
  await page.locator('.thread').getByText('a secret comment').waitFor();
  await page.getByRole('navigation').getByText('a direct secret').waitFor({ state: 'attached' });
  const keptRow = await page.locator(`.message[data-id="${kept.id}"]`).first().elementHandle();

  // The chat refuses a time that its own clock has not reached yet.
  const args = ['messages', 'delete', '--config', cluster.config.file, '--before', kept.time, '--yes'];
  await until(
    'the messages are deleted',
    async () => (await new Command(args, temporaryFolder()).ended).code === 0,
  );

  await expect.poll(() => page.locator('body').textContent()).not.toContain('secret');
  // The room was not loaded afresh, so the user has kept their place.
  expect(await keptRow?.evaluate((row) => row.isConnected)).toBe(true);

  await page.getByRole('link', { name: /^Activity/ }).click();
  await page.locator('.activity').getByText('this stays').waitFor();
  await expect.poll(() => page.locator('body').textContent()).not.toContain('secret');
  expect(ann.errors).toEqual([]);
});
