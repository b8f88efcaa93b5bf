/*
 * Browser tests of the boundary between a bot's posts, which is the header with the author and the time.
 *
 * `hook|ROOM|NAME|CODE` creates a webhook, and `profile|bot|yes` marks the account as a bot.
 */

import type { Browser, Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { ScratchFolder } from '../import-export/export-fixtures.ts';
import { Command } from '../support/command.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

const CODE = 'abcdefghij0123456789';
const ALERTS = Array.from({ length: 8 }, (_, at) => `disk ${at + 1} is full\nhost: db${at + 1}\nused: 99%`);

describe("a bot's posts on the chat page (needs Chromium)", () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ben: LineClient;
  let ann: Person;
  let scratch: ScratchFolder;

  beforeAll(async () => {
    scratch = new ScratchFolder();
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ben = await cluster.connect('n1');
    await ben.askAll('1|ben');

    ann = await Person.open(cluster, 'n1', 'ann', browser);
    await ann.createAccount();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /** Creates a room with a webhook. Returns a function that posts there, and gives the post's `ts`. */
  async function roomWithHook(name: string): Promise<(text: string, thread?: string) => Promise<string>> {
    for (const line of [`create|#${name}|all`, `hook|#${name}|${name}|${CODE}${name}`])
      await ben.askAll(line);

    return async (text, thread) => {
      const reply = await fetch(`http://${formatAddress(cluster.node('n1').http)}/api/chat.postMessage`, {
        method: 'POST',
        headers: { authorization: `Bearer ${CODE}${name}`, 'content-type': 'application/json' },
        body: JSON.stringify({ channel: name, text, thread_ts: thread }),
      });
      const answer = (await reply.json()) as { ok: boolean; ts: string };
      expect(answer).toMatchObject({ ok: true });
      return answer.ts;
    };
  }

  /** Opens a room, waits for the message with the text `last`, and returns the room's messages. */
  async function messagesIn(room: string, last: string): Promise<Locator> {
    await ann.openConversation(room);
    const messages = ann.page.locator('.conversation:not(.thread):visible .message');
    await messages.filter({ hasText: last }).waitFor();
    return messages;
  }

  const headersOf = (messages: Locator): Promise<number> => messages.locator('.head time:visible').count();

  it("shows a webhook's eight alerts as eight, in the room and in a thread, in every look", async () => {
    const post = await roomWithHook('ops');
    let last = '';
    for (const alert of ALERTS) last = await post(alert);
    for (const alert of ALERTS) await post(`still: ${alert}`, last);

    const { page } = ann;
    const messages = await messagesIn('#ops', 'disk 8');
    expect(await headersOf(messages)).toBe(8);

    await messages.getByRole('button', { name: /^8 replies/ }).click();
    const replies = page.locator('.thread .message', { hasText: 'still:' });
    await replies.nth(7).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    for (const width of [390, 1440])
      for (const forcedColors of ['active', 'none'] as const) {
        await page.setViewportSize({ width, height: 900 });
        await page.emulateMedia({ forcedColors });
        expect(await headersOf(replies), `${width} pixels, forced colors: ${forcedColors}`).toBe(8);
      }
    await page.getByRole('button', { name: 'Close the replies' }).click();
  });

  it("separates the messages of an account that is marked as a bot, and groups a person's", async () => {
    const cron = await cluster.connect('n1');
    await ben.askAll('create|#jobs|all');
    for (const line of ['1|cron', 'profile|bot|yes', 'join|#jobs']) await cron.askAll(line);
    for (const word of ['one', 'two', 'three']) await cron.askAll(`3|#jobs|job ${word}`);
    for (const word of ['one', 'two', 'three']) await ben.askAll(`3|#jobs|chat ${word}`);

    const messages = await messagesIn('#jobs', 'chat three');
    await messages.locator('.head .bot').nth(2).waitFor();
    expect(await headersOf(messages.filter({ hasText: /job (one|two|three)/ }))).toBe(3);
    expect(await headersOf(messages.filter({ hasText: /chat (one|two|three)/ }))).toBe(1);
  });

  it('shows the parts of a long post under one header', async () => {
    const post = await roomWithHook('logs');
    const log = Array.from({ length: 700 }, (_, at) => `  File "app.py", line ${at}, in handle_request`);
    await post(`\`\`\`\n${log.join('\n')}\n\`\`\``);
    await post('the next post');

    const messages = await messagesIn('#logs', 'the next post');
    await expect.poll(() => messages.count()).toBeGreaterThan(4);
    expect(await headersOf(messages)).toBe(2);
  });

  it('separates the messages of an imported bot', async () => {
    const day = ALERTS.map((text, at) => ({
      subtype: 'bot_message',
      username: 'grafana',
      text,
      ts: `160000000${at}.000100`,
    }));
    const path = await scratch.zip('slack.zip', {
      'users.json': [{ id: 'U1', name: 'zoe', profile: {} }],
      'channels.json': [{ id: 'C1', name: 'alerts', members: ['U1'] }],
      'alerts/2020-09-13.json': day,
    });
    const command = new Command(['import', path, '--yes'], cluster.folder);
    expect((await command.ended).code, `${command.stdout}${command.stderr}`).toBe(0);

    expect(await headersOf(await messagesIn('#alerts', 'disk 8'))).toBe(8);
    expect(ann.errors).toEqual([]);
  });
});
