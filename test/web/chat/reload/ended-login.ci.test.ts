/* The cluster ends Ann's login in each way that it has. Her two tabs may show notifications. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nodeId } from '../../../../src/base/ordered-log.ts';
import { DAY_MS } from '../../../../src/base/units.ts';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { clientKey } from '../../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../../src/chat/operator/index.ts';
import { RULES } from '../../../../src/chat/versions.ts';
import { NEXT_RULES } from '../../../support/next-rules.ts';
import { signInTitle } from '../../../../src/web/chat/model/titles.ts';
import { onInput } from '../../../../src/web/chat/session/attention.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Drafts } from '../../../../src/web/chat/session/drafts.ts';
import { BrowserNotifications } from '../../../../src/web/chat/session/notifications.ts';
import { checkedLogin } from '../../../chat/harness.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

const PROVIDER: OperatorCommand = {
  kind: 'login',
  login: 'on',
  issuer: 'https://login.example.com',
  client: 'conclave',
  secret: 'hush',
  name: 'Example Ltd',
  only: 'groups=chat',
  mail: 'verified',
  days: 1,
};

const operate = (command: OperatorCommand): CommandBody => ({ kind: 'operate', operator: 'root', command });
const setting = (name: string, value: string) => operate({ kind: 'settings', values: [{ name, value }] });

const applying =
  (...commands: readonly (CommandBody | 'a day passes')[]) =>
  (cluster: Cluster): void => {
    for (const command of commands)
      if (command === 'a day passes') cluster.chat.advanceTime(DAY_MS);
      else expect(cluster.apply('ann', command), command.kind).toBe(true);
  };

/** An account keeps only its newest clients. */
function logInManyDevices({ chat }: Cluster): void {
  for (let count = 0; count < 16; count += 1) {
    const device = chat.connect(nodeId('n3'));
    chat.do(device, { kind: 'hello-device', client: clientKey(`device ${count}`), floor: 1 });
    chat.doNumbered(device, 1, checkedLogin(chat, 'ann123', true));
  }
}

const expireLogins = applying(setting('loginDays', '1'), 'a day passes', { kind: 'expire-logins' });

/** Each way, with a part of the sentence that explains it. */
const ENDINGS = [
  ['a deletion', 'deleted', applying(operate({ kind: 'delete', name: 'ann' }))],
  ['a ban', 'signed you out', applying(operate({ kind: 'ban', name: 'ann', note: '' }))],
  ["an operator's logout", 'signed you out', applying(operate({ kind: 'log-out', name: 'ann' }))],
  [
    "an operator's reset",
    'signed you out',
    applying(operate({ kind: 'reset', name: 'ann', passwordHash: 'hash', forMs: DAY_MS })),
  ],
  [
    'a new password',
    'password',
    applying({ kind: 'change-password', proof: { kind: 'none' }, passwordHash: 'hash' }),
  ],
  ['another device', 'another device', applying({ kind: 'sign-out', whom: 'others', clients: [] })],
  ['loginDays', 'expired', expireLogins],
  ['secondFactor=all', 'second factor', applying(setting('secondFactor', '"all"'))],
  [
    'an expired single sign-on',
    'Sign in',
    applying(
      operate(PROVIDER),
      { kind: 'vouch', company: 'c-ann', mail: '', name: 'ann', displayName: '' },
      'a day passes',
      { kind: 'rest' },
    ),
  ],
  ['too many newer clients', 'session has ended', logInManyDevices],
] as const;

async function setUp(rules?: typeof NEXT_RULES) {
  const cluster = new Cluster(rules);
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  browser.hasFocus = false;
  cluster.apply('ann', { kind: 'send', to: 'ann', text: 'hi', wallTimeMs: 0 });

  vi.stubGlobal('Notification', { permission: 'granted' });
  vi.stubGlobal('isSecureContext', true);
  const shown: string[] = [];
  const visible = new Set<Awaited<ReturnType<BrowserNotifications['shown']>>[number]>();
  vi.spyOn(BrowserNotifications.prototype, 'shown').mockImplementation(async () => [...visible]);
  vi.spyOn(BrowserNotifications.prototype, 'show').mockImplementation(async (title, { body, data }) => {
    const notification = { data, close: (): void => void visible.delete(notification) };
    visible.add(notification);
    shown.push(`${title}: ${body}`);
  });

  const shared = new MemoryStorage();
  shared.setItem('conclave.notifications', 'on');
  const first = await Page.load({ shared, own: new MemoryStorage() });
  const loading = Page.load({ shared, own: new MemoryStorage() });
  await rest(browser);
  const tabs = [first, await loading] as const;

  const settle = async (): Promise<void> => {
    cluster.endBatch();
    for (let seconds = 0; seconds < 3; seconds += 1) {
      await rest(browser);
      await browser.pass(1_000);
    }
  };
  const signIn = async (page: Page): Promise<void> => {
    void page.session.signIn('ann', '');
    await settle();
    expect(page.user).toBe('ann');
  };
  for (const page of tabs) await signIn(page);
  return { cluster, browser, tabs, shared, shown, visible, settle, signIn };
}

describe.each(['connected', 'offline'])('a login that ends in background tabs that are %s', (link) => {
  it.each(ENDINGS)('shows in each title, and as one notification, after %s', async (_, sentence, end) => {
    const { cluster, browser, tabs, shown, visible, settle } = await setUp();
    if (link === 'offline') browser.setNetwork('down');
    end(cluster);
    cluster.endBatch();
    browser.setNetwork('up');
    for (const page of tabs) await browser.waitForConnection(page);
    await settle();

    expect(tabs.map(({ state }) => signInTitle(state))).toEqual(['Sign in · Conclave', 'Sign in · Conclave']);
    expect(shown).toEqual([`Sign in · Conclave: ${tabs[0].state.notice}`]);
    expect(shown[0]).toContain(sentence);
    expect(visible.size).toBe(1);
  });
});

const SHUTTING_OUT = ['a deletion', 'a ban', "an operator's logout", 'another device'];
const makeGuest = applying(
  operate({ kind: 'registration', registration: 'invited' }),
  operate({ kind: 'reset', name: 'ann', passwordHash: 'hash', forMs: DAY_MS }),
  operate({ kind: 'make-guest', name: 'ann' }),
);

describe.each(['connected', 'offline'])('the drafts and unsent messages of tabs that are %s', (link) => {
  it.each([...ENDINGS, ['make-guest', '', makeGuest] as const])(
    'are deleted only if the browser is shut out: %s',
    async (way, _, end) => {
      const { cluster, browser, tabs, shared, settle } = await setUp();
      const typed = (): string[] => {
        const values = Array.from({ length: shared.length }, (__, at) => shared.getItem(shared.key(at)!));
        return [...new Set(values.join().match(/typed-\w+/g))].sort();
      };

      tabs[0].tab.draftsOf('ann').save('ben', 'typed-draft');
      if (link === 'offline') browser.setNetwork('down');
      tabs[1].session.send({ to: 'ann', text: 'typed-unsent', about: 0 });
      if (link === 'offline') await browser.pass(1_000);

      end(cluster);
      cluster.endBatch();
      browser.setNetwork('up');
      // These tabs cannot hear each other, so the first may take over the second's device.
      await browser.waitForConnection(tabs[0]);
      await settle();

      expect(tabs.map(({ user }) => user)).toEqual(['', '']);
      expect(typed()).toEqual(SHUTTING_OUT.includes(way) ? [] : ['typed-draft', 'typed-unsent']);
    },
  );
});

describe('a draft in a browser that is offline', () => {
  const logOut = operate({ kind: 'log-out', name: 'ann' });
  const ban = operate({ kind: 'ban', name: 'ann', note: '' });
  const reset = operate({ kind: 'reset', name: 'ann', passwordHash: 'hash', forMs: DAY_MS });

  it.each([
    ['a logout, and then a reset', '', NEXT_RULES, [logOut, reset]],
    ['a reset, and then a ban', '', NEXT_RULES, [reset, ban]],
    ['a logout under version 12', '', RULES.slice(0, 12), [logOut]],
    ['a ban under version 12', '', RULES.slice(0, 12), [ban]],
    ['a reset under version 12', 'draft', RULES.slice(0, 12), [reset]],
  ])('after %s is "%s"', async (_, expected, rules, commands) => {
    const { cluster, browser, tabs, shared, settle } = await setUp(rules);
    tabs[0].tab.draftsOf('ann').save('ben', 'draft');

    browser.setNetwork('down');
    applying(...commands)(cluster);
    cluster.endBatch();
    browser.setNetwork('up');
    await browser.waitForConnection(tabs[0]);
    await settle();
    expect([tabs[0].user, new Drafts(shared, 'ann').of('ben')]).toEqual(['', expected]);
  });
});

describe('a draft that an expired login has left', () => {
  it.each(ENDINGS.slice(0, 3))('is deleted after %s', async (_, __, end) => {
    const { cluster, tabs, shared, settle } = await setUp();
    tabs[0].tab.draftsOf('ann').save('ben', 'draft');
    expireLogins(cluster);
    await settle();
    expect(new Drafts(shared, 'ann').of('ben')).toBe('draft');

    end(cluster);
    await settle();
    expect(new Drafts(shared, 'ann').of('ben')).toBe('');
  });
});

describe('a draft from after a sign-out', () => {
  it('stays when a tab that is still signed out connects again', async () => {
    const { cluster, browser, tabs, shared, settle, signIn } = await setUp();
    applying(operate({ kind: 'log-out', name: 'ann' }))(cluster);
    await settle();
    await signIn(tabs[0]);
    tabs[0].tab.draftsOf('ann').save('ben', 'new');

    browser.setNetwork('down');
    await browser.pass(1_000);
    browser.setNetwork('up');
    for (const page of tabs) await browser.waitForConnection(page);
    await settle();
    expect(new Drafts(shared, 'ann').of('ben')).toBe('new');
  });
});

describe('the notification of an ended login', () => {
  it('closes at the next sign-in, and comes again at the next end', async () => {
    const { cluster, tabs, shown, visible, settle, signIn } = await setUp();
    expireLogins(cluster);
    await settle();
    await signIn(tabs[0]);
    expect(visible.size).toBe(0);

    applying('a day passes', { kind: 'expire-logins' })(cluster);
    await settle();
    expect(shown).toHaveLength(2);
  });

  it('is left out if the user is watching', async () => {
    const { cluster, browser, shown, settle } = await setUp();
    browser.hasFocus = true;
    onInput();
    expireLogins(cluster);
    await settle();
    expect(shown).toEqual([]);
  });

  it.each([
    ['nothing', 0],
    ['push', 1],
  ])('follows the choice of a user who has turned on %s', async (choice, count) => {
    const { cluster, shared, shown, settle } = await setUp();
    shared.setItem('conclave.notifications', 'off');
    if (choice === 'push') shared.setItem('conclave.push', 'ann');
    expireLogins(cluster);
    await settle();
    expect(shown).toHaveLength(count);
  });

  it.each(['before', 'after'])(
    "is left out if a tab learns of the user's sign-out %s the end",
    async (when) => {
      const { cluster, browser, tabs, shown } = await setUp();
      const signOut = (): void => {
        for (const { session } of tabs) void session.signOut(() => new Promise(() => undefined));
      };

      if (when === 'before') signOut();
      expireLogins(cluster);
      cluster.endBatch();
      await browser.exchange();
      expect(tabs.map(({ user }) => user)).toEqual(['', '']);
      if (when === 'after') signOut();

      await browser.pass(5_000);
      expect(shown).toEqual([]);
    },
  );
});
