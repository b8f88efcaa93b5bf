/* With `loginDays`, Ann signs in again at her desk. That tab then renews the logins of her other tabs. */

import { expect, it, onTestFinished, vi } from 'vitest';
import type { ClientKey } from '../../../../src/chat/ids.ts';
import { Presence } from '../../../../src/chat/state/presence.ts';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { clientKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import {
  DeviceStorage,
  MemoryStorage,
  isSuccessor,
} from '../../../../src/web/chat/session/device-storage.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { Page } from './page.ts';

const OTHER_TABS = 6;

/** Lets the tabs work for a few seconds. So many never come to rest, because they ping at different times. */
async function run(browser: Browser): Promise<void> {
  for (let seconds = 0; seconds < 3; seconds += 1) {
    await browser.exchange();
    await browser.pass(1_000);
  }
  await browser.exchange();
}

/** Loads a tab, which first waits for the others to answer. */
async function load(browser: Browser, storages: Page['storages']): Promise<Page> {
  const loading = Page.load(storages);
  await browser.pass(1_000);
  return loading;
}

/** Signs Ann in on her phone, at the desk, and in the other tabs. She is then at her limit of logins. */
async function setUp() {
  const cluster = new Cluster(undefined, { clientsPerAccount: 2 + OTHER_TABS });
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  cluster.apply('ann', { kind: 'send', to: 'ann', text: 'hi', wallTimeMs: 0 });
  const values = [{ name: 'loginDays', value: '30' }];
  cluster.apply('', { kind: 'operate', operator: 'root', command: { kind: 'settings', values } });

  // The chat calls `flush` after each command, so this records Ann's logins at every step.
  const logins: (readonly ClientKey[])[] = [];
  const ann = cluster.accountOf('ann')!;
  const flush = Reflect.get(Presence.prototype, 'flush');
  vi.spyOn(Presence.prototype, 'flush').mockImplementation(function (this: Presence, state) {
    logins.push(state.accounts.get(ann)?.devices ?? []);
    flush.call(this, state);
  });

  // An open tab answers on this channel, which keeps a new one from taking its device.
  const channels: EventTarget[] = [];
  vi.stubGlobal(
    'BroadcastChannel',
    class extends EventTarget {
      readonly index = channels.push(this);
      postMessage(data: unknown): void {
        for (const other of channels)
          if (other !== this) other.dispatchEvent(Object.assign(new Event('message'), { data }));
      }
    },
  );

  async function signIn(shared: MemoryStorage): Promise<Page> {
    const page = await load(browser, { shared, own: new MemoryStorage() });
    void page.session.signIn('ann', '');
    await run(browser);
    return page;
  }

  await signIn(new MemoryStorage());
  const shared = new MemoryStorage();
  const desk = await signIn(shared);
  const tabs: Page[] = [];
  while (tabs.length < OTHER_TABS) tabs.push(await signIn(shared));
  return { browser, logins, desk, tabs, devices: new DeviceStorage(shared, 'the test') };
}

// A discarded tab has stopped without releasing its device, and loads again when the user returns to it.
it.each(['open', 'discarded', 'partly closed'] as const)(
  'a sign-in adds at most one login at a time while it renews tabs that are %s',
  async (tabsAre) => {
    const { browser, logins, desk, tabs, devices } = await setUp();
    const [phone, ...oldLogins] = logins.at(-1)!;
    expect(oldLogins).toHaveLength(1 + OTHER_TABS);

    const deviceOf = ({ storages }: Page): string => storages.own.getItem('conclave.own')!;
    const closed = tabsAre === 'partly closed' ? tabs.splice(OTHER_TABS / 2) : [];
    const discarded = tabsAre === 'discarded' ? tabs.splice(0) : [];
    for (const tab of [...closed, ...discarded]) {
      // A client stops as soon as it tries to save a device that is no longer its own.
      devices.claim(deviceOf(tab));
      void tab.session.request(rawLine('who'));
    }
    for (const tab of closed) devices.release(deviceOf(tab), Date.now());

    logins.length = 0;
    const outcome = desk.session.signInAgain(rawLine('0|ann123'), 'otp');
    await run(browser);
    expect(await outcome).toEqual({ kind: 'done' });

    for (const { storages } of discarded) {
      tabs.push(await load(browser, storages));
      await run(browser);
    }

    const loginsBefore = 1 + oldLogins.length;
    expect(Math.max(...logins.map(({ length }) => length))).toBe(loginsBefore + 1);

    // The phone still has its login, and each tab that is left has a new one.
    const newLogins = [desk, ...tabs].map((it) => clientKeyOf(devices.read(deviceOf(it)).saved!.clientId));
    expect(new Set(logins.at(-1))).toEqual(new Set([phone, ...newLogins]));
    expect(newLogins.filter((it) => oldLogins.includes(it))).toEqual([]);
    for (const { state } of tabs) expect(state).toMatchObject({ account: { name: 'ann' }, notice: null });
  },
);

it('a sign-in leaves the other tabs their logins if the storage has no space for new ones', async () => {
  const { browser, logins, desk } = await setUp();
  const [phone, , ...otherTabs] = logins.at(-1)!;
  const { shared } = desk.storages;
  const setItem = shared.setItem.bind(shared);
  vi.spyOn(shared, 'setItem').mockImplementation((key, value) => {
    if (isSuccessor(key)) throw new Error('The storage is full.');
    setItem(key, value);
  });

  void desk.session.signInAgain(rawLine('0|ann123'), 'otp');
  await run(browser);
  expect(logins.at(-1)).toEqual([phone, ...otherTabs, expect.anything()]);
});

it('a sign-in loses no message that a discarded tab has sent without a reply', async () => {
  const { browser, desk, tabs, devices } = await setUp();
  const tab = tabs[0]!;
  browser.setNetwork('silent');
  tab.session.send({ to: 'ann', text: 'unanswered', about: 0 });
  await browser.runTasks();
  devices.claim(tab.storages.own.getItem('conclave.own')!);
  void tab.session.request(rawLine('who'));
  await browser.runTasks();
  browser.setNetwork('down');
  browser.setNetwork('up');
  for (let round = 0; round < 4; round += 1) await run(browser);

  const outcome = desk.session.signInAgain(rawLine('0|ann123'), 'otp');
  await run(browser);
  expect(await outcome).toEqual({ kind: 'done' });

  const again = await load(browser, tab.storages);
  await run(browser);
  const history = again.session.request(rawLine('history|ann'));
  await run(browser);
  expect((await history).lines.filter((line) => line.includes('unanswered'))).toHaveLength(1);
});
