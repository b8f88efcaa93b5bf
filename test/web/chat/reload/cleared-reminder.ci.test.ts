/* Ann has three due reminders, whose messages are unread. She clears them in Later, on one of two devices. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import { NO_MESSAGE } from '../../../../src/chat/ids.ts';
import { NEWEST, VERSION_WITH } from '../../../../src/chat/version-table.ts';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster, START_MS } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

const DUE_MS = START_MS + 3_600_000;
const SNOOZED = new Date(DUE_MS + 3_600_000).toISOString();

function clusterWith(version: number): Cluster {
  const upgrade = vi.spyOn(ChatMachine.prototype, 'behaviourChanged');
  upgrade.mockImplementationOnce(function (this: ChatMachine) {
    this.behaviourChanged(version);
  });
  onTestFinished(() => upgrade.mockRestore());
  return new Cluster();
}

/** @param version the rules under which the reminders fall due. The pages come after an upgrade. */
async function setUp(version: number, notes = ['a|b\\nc', 'call Ben', 'lunch']) {
  const cluster = clusterWith(version);
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  cluster.apply('ann', { kind: 'send', to: 'ann', text: 'hi', wallTimeMs: START_MS });

  const signIn = async (): Promise<Page> => {
    const loaded = await Page.load();
    void loaded.session.signIn('ann', '');
    await rest(browser);
    return loaded;
  };
  const timing = { nowMs: DUE_MS, dueMs: DUE_MS, repeat: '' };
  const ahead = { ...timing, nowMs: START_MS };
  for (const text of notes)
    cluster.apply('ann', { kind: 'remind', timing: ahead, message: NO_MESSAGE, text });
  const messages = notes.map((_, at) => {
    cluster.apply('', {
      kind: 'fire',
      account: cluster.accountOf('ann')!,
      number: at + 1,
      timing,
      nextMs: 0,
    });
    return cluster.views.last;
  });
  cluster.chat.machine.behaviourChanged(NEWEST);
  cluster.endBatch();
  const phone = await signIn();
  const laptop = await signIn();

  const unread = () => [laptop, phone].map(({ state }) => state.conversations.get('remindserv')?.unread ?? 0);
  const command = async (line: string): Promise<void> => {
    const outcome = laptop.session.command(rawLine(line));
    await rest(browser);
    expect(await outcome).toEqual({ kind: 'done' });
  };
  expect(unread()).toEqual([notes.length, notes.length]);
  return { cluster, browser, laptop, messages, unread, command };
}

describe.each([VERSION_WITH.later, NEWEST])(
  'clearing in Later a reminder that version %i has sent',
  (version) => {
    it('reads its message on every device, and no newer one', async () => {
      const { unread, command } = await setUp(version);
      await command('later-drop|1');
      expect(unread()).toEqual([2, 2]);
      await command(`later-change|2|${SNOOZED}|call Ben`);
      expect(unread()).toEqual([1, 1]);

      // The snoozed reminder is not due, and has no unread message.
      await command('later-drop|2');
      expect(unread()).toEqual([1, 1]);
      await command('later-drop|3');
      expect(unread()).toEqual([0, 0]);
    });

    it('tells reminders with the same note apart', async () => {
      const { messages, unread, command } = await setUp(version, ['tea', 'tea', 'tea']);
      await command(`read|RemindServ|${messages[0]}`);
      await command('later-drop|1');
      expect(unread()).toEqual([2, 2]);
      await command('later-drop|2');
      expect(unread()).toEqual([1, 1]);
    });

    it('finds a message that is older than those loaded for the sidebar', async () => {
      const notes = Array.from({ length: 12 }, (_, at) => `note ${at}`);
      const { unread, command } = await setUp(version, notes);
      await command('later-drop|2');
      expect(unread()).toEqual([10, 10]);
    });

    it('moves a marking as unread past its message', async () => {
      const { messages, unread, command } = await setUp(version);
      await command(`read|RemindServ|${messages[2]}`);
      await command(`unread|${messages[1]}`);
      await command('later-drop|1');
      expect(unread()).toEqual([2, 2]);
      await command('later-drop|2');
      expect(unread()).toEqual([1, 1]);
      await command('later-drop|3');
      expect(unread()).toEqual([0, 0]);
    });

    it('reads its message after an outage and a reload', async () => {
      const { browser, laptop, unread } = await setUp(version);
      browser.setNetwork('down');
      void laptop.session.command(rawLine('later-drop|1'));
      await browser.runTasks();
      laptop.close();

      const reloaded = await Page.load(laptop.storages);
      browser.setNetwork('up');
      await rest(browser);
      await browser.pass(30_000);
      await rest(browser);
      expect(reloaded.state.later).toHaveLength(2);
      expect(unread()[1]).toBe(2);
    });
  },
);

it('clearing an occurrence of a repeat reads its message, and leaves the repeat', async () => {
  const { cluster, browser, laptop, unread, command } = await setUp(NEWEST, ['once']);
  const repeat = 'mon 09:00 UTC';
  await command(`remind|${repeat}||report`);
  const dueMs = Date.parse(laptop.state.later[1]!.due);
  const firing = { account: cluster.accountOf('ann')!, number: 2, nextMs: dueMs + 7 * DAY_MS };
  cluster.apply('', { kind: 'fire', ...firing, timing: { nowMs: dueMs, dueMs, repeat } });
  cluster.endBatch();
  await rest(browser);

  await command('later-drop|1');
  expect(unread()).toEqual([1, 1]);
  await command('later-drop|3');
  expect(unread()).toEqual([0, 0]);
  expect(laptop.state.later).toMatchObject([{ number: 2, status: 'waiting' }]);
});

it('a first reminder that another device reads before its message arrives is not unread', async () => {
  const { cluster, browser, laptop, command } = await setUp(NEWEST, []);
  await command(`remind|${new Date(DUE_MS).toISOString()}||tea`);

  const timing = { nowMs: DUE_MS, dueMs: DUE_MS, repeat: '' };
  cluster.apply('', { kind: 'fire', account: cluster.accountOf('ann')!, number: 1, timing, nextMs: 0 });
  cluster.apply('ann', { kind: 'read', conversation: 'RemindServ', message: cluster.views.last, seen: true });
  cluster.endBatch();
  await rest(browser);
  expect(laptop.state.conversations.get('remindserv')).toMatchObject({ unread: 0 });
});
