/* Sections, Later and user groups in a real session. Ann's page shows the list, and Ben owns her room. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { messageId } from '../../../../src/chat/ids.ts';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { newActivity } from '../../../../src/web/chat/model/activity.ts';
import { savedLine } from '../../../../src/web/chat/model/later.ts';
import { activePeople, isBuiltIn } from '../../../../src/web/chat/model/roles.ts';
import { ChatSession } from '../../../../src/web/chat/session/chat-session.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Drafts } from '../../../../src/web/chat/session/drafts.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster, START_MS } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

const DUE_MS = START_MS + 3_600_000;
const DUE = new Date(DUE_MS).toISOString();

async function setUp() {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());

  cluster.apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#hall' });
  cluster.apply('ben', { kind: 'send', to: '#hall', text: '@oncall the plan', wallTimeMs: START_MS });
  const message = messageId(cluster.views.last);

  const signIn = async () => {
    const loaded = await Page.load();
    void loaded.session.signIn('ann', '');
    await rest(browser);
    return loaded;
  };
  const page = await signIn();

  const apply = async (name: string, body: CommandBody) => {
    expect(cluster.apply(name, body)).toBe(true);
    cluster.finishUpkeep();
    await rest(browser);
  };
  const command = async (line: string) => {
    const outcome = page.session.command(rawLine(line));
    await rest(browser);
    expect(await outcome).toEqual({ kind: 'done' });
  };
  const write = (text: string) => apply('ben', { kind: 'send', to: '#hall', text, wallTimeMs: START_MS });
  const fire = () =>
    apply('', {
      kind: 'fire',
      account: cluster.accountOf('ann')!,
      number: 1,
      timing: { nowMs: DUE_MS, dueMs: DUE_MS, repeat: '' },
      nextMs: 0,
    });
  const hall = () => page.state.conversations.get('#hall');
  return { cluster, browser, page, message, signIn, apply, command, write, fire, hall };
}

describe('the lists of Later and of user groups', () => {
  it('are not requested while they are empty', async () => {
    const linesOf = vi.spyOn(ChatSession.prototype, 'linesOf');
    onTestFinished(() => linesOf.mockRestore());
    const { command, message } = await setUp();
    expect(linesOf.mock.calls).toEqual([]);

    await command(`save|${message}`);
    expect(linesOf.mock.calls).toEqual([['later']]);
  });

  it('are loaded at sign-in, and emptied if their last entries went during an outage', async () => {
    const { cluster, browser, command, message, signIn } = await setUp();
    await command(`save|${message}`);
    await command('user-group|oncall|ann|yes');
    const second = await signIn();
    expect(second.state).toMatchObject({ later: [{ message }], userGroups: [{ name: 'oncall' }] });

    browser.setNetwork('down');
    cluster.apply('ann', { kind: 'later-drop', number: 1 });
    cluster.apply('ann', { kind: 'user-group', userGroup: 'oncall', name: 'ann', isMember: false });
    cluster.endBatch();
    browser.setNetwork('up');
    await rest(browser);
    expect(second.state).toMatchObject({ later: [], userGroups: [] });
  });
});

it('a section survives a star, a notification level and a message, and ends when another device clears it', async () => {
  const { command, apply, write, hall } = await setUp();
  for (const line of ['section|#hall|a=b; 5%', 'star|#hall|yes', 'star|#hall|no', 'notify|#hall|all'])
    await command(line);
  await write('hello');
  expect(hall()?.section).toBe('a=b; 5%');

  await apply('ann', { kind: 'section', conversation: '#hall', name: '' });
  expect(hall()?.section).toBeUndefined();
});

describe('Later', () => {
  it.each(['deletion', 'expiry', 'leaving', 'removal', 'blocking'] as const)(
    'hides a saved message after %s, and can still remove it',
    async (cause) => {
      const { browser, page, message, command, apply } = await setUp();
      const shown = async () => {
        void page.session.annotations.loadQuote({ kind: 'text', about: message, conversation: '' });
        await rest(browser);
        return savedLine(page.state, message);
      };
      await command(`save|${message}`);
      expect(await shown()).toMatchObject({ text: '@oncall the plan' });

      await {
        deletion: () => apply('ben', { kind: 'erase', message }),
        expiry: () => apply('', { kind: 'delete-before', beforeMs: DUE_MS, messages: [message], mail: [] }),
        leaving: () => command('leave|#hall'),
        removal: () => apply('ben', { kind: 'remove', room: '#hall', name: 'ann' }),
        blocking: () => command('block|ben'),
      }[cause]();
      expect(await shown()).toBe('hidden');

      await command('later-drop|1');
      expect(page.state.later).toEqual([]);
    },
  );

  it('marks nothing as read when a post fires', async () => {
    const { page, command, write, fire, hall } = await setUp();
    await command(`schedule|#hall|${DUE}|good morning`);
    await write('@ann urgent');
    await fire();

    expect(hall()).toMatchObject({ unread: 2, mentions: 1 });
    expect(newActivity(page.state)).toHaveLength(1);
    expect(page.state).toMatchObject({ later: [], outgoing: [] });
  });

  it('shows a reminder as unread, from an account that is not suggested', async () => {
    const { page, command, fire } = await setUp();
    await command(`remind|${DUE}||call Ben`);
    await fire();

    expect(page.state.conversations.get('remindserv')?.unread).toBe(1);
    expect(isBuiltIn(page.state.people, 'RemindServ')).toBe(true);
    expect(activePeople(page.state.people).map(({ name }) => name)).not.toContain('RemindServ');
  });
});

describe('an unconfirmed command of Later', () => {
  async function setUpOutage() {
    const all = await setUp();
    const { browser, page, command, message } = all;
    for (const text of ['first', 'second']) await command(`schedule|#hall|${DUE}|${text}`);

    browser.setNetwork('down');
    const lines = [
      'later-drop|1',
      `later-change|2|${DUE}|changed`,
      `schedule|#hall|${DUE}|a|b\\nc`,
      `remind|${DUE}||call Ben`,
      `save|${message}`,
    ];
    for (const line of lines) void page.session.command(rawLine(line));
    await browser.runTasks();

    // A tab that was signed out takes a new device, like one that was open already.
    const closeTab = () => {
      page.close();
      const own = new MemoryStorage();
      own.setItem('conclave.signed-out', 'yes');
      return Page.load({ ...page.storages, own });
    };
    const signInAfterOutage = async ({ session }: Page) => {
      browser.setNetwork('up');
      await rest(browser);
      void session.signIn('ann', '');
      await rest(browser);
    };
    return { ...all, closeTab, signInAfterOutage };
  }

  it('counts as unsent, and is sent by another tab once its own has closed', async () => {
    const { page, closeTab, signInAfterOutage } = await setUpOutage();
    expect.soft([...page.session.unsent.all]).toEqual([['#/later', 'waiting']]);

    const other = await closeTab();
    await signInAfterOutage(other);
    expect(other.state.later.map(({ text }) => text)).toEqual(['changed', 'a|b\nc', 'call Ben', '']);
    expect(other.state).toMatchObject({ outgoing: [], refused: [] });
  });

  it.each(['open', 'closed'])('is shown with its text after the login of its %s tab expired', async (tab) => {
    const { cluster, page, closeTab, signInAfterOutage } = await setUpOutage();
    const values = [{ name: 'loginDays', value: '1' }];
    cluster.apply('', { kind: 'operate', operator: 'root', command: { kind: 'settings', values } });
    cluster.chat.advanceTime(DAY_MS);
    cluster.apply('', { kind: 'expire-logins' });
    cluster.endBatch();

    const next = tab === 'open' ? page : await closeTab();
    await signInAfterOutage(next);
    expect(next.state.refused).toMatchObject(
      ['', 'changed', 'a|b\nc', 'call Ben', ''].map((text) => ({ text, why: 'Your session had ended.' })),
    );
    expect([...next.session.unsent.all]).toEqual([['#/later', 'failed']]);
    expect([...next.state.conversations.keys()]).toEqual(['#hall']);
  });

  it('is kept after a refusal only if its dialog has closed', async () => {
    const { browser, page } = await setUp();
    void page.session.command(rawLine('later-change|1|now|open'), () => true);
    void page.session.command(rawLine('later-change|1|now|closed'), () => false);
    await rest(browser);
    expect(page.state.refused).toMatchObject([{ text: 'closed' }]);
  });

  it('takes its text out of the draft of every tab, until a refusal returns it', () => {
    const storage = new MemoryStorage();
    const drafts = new Drafts(storage, 'ann');
    const texts = () => [drafts, new Drafts(storage, 'ann')].map((it) => it.of('#hall'));
    drafts.save('#hall', 'hello');

    const storeAgain = drafts.take('#hall', 'hello');
    expect(texts()).toEqual(['', '']);
    storeAgain();
    expect(texts()).toEqual(['hello', 'hello']);
  });
});

describe('a user group', () => {
  it('counts as a mention only from joining until leaving', async () => {
    const { page, command, write, hall } = await setUp();
    const counts = () => [hall()?.mentions, newActivity(page.state).length];
    await command('user-group|oncall|ann|yes');
    expect(counts()).toEqual([0, 0]);

    await write('@OnCall the disk is full');
    await write('install @oncall/ui');
    expect(counts()).toEqual([1, 1]);

    await command('user-group|oncall|ann|no');
    expect(counts()).toEqual([0, 0]);
  });

  it('stops listing a deactivated member', async () => {
    const { page, command, apply } = await setUp();
    await command('user-group|oncall|ann|yes');
    await apply('eve', { kind: 'user-group', userGroup: 'oncall', name: 'eve', isMember: true });
    expect(page.state.userGroups).toMatchObject([{ members: ['ann', 'eve'] }]);

    await apply('', { kind: 'operate', operator: 'root', command: { kind: 'ban', name: 'eve', note: '' } });
    expect(page.state.userGroups).toMatchObject([{ members: ['ann'] }]);
  });
});
