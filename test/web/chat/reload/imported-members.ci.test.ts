/* Generated runs seldom change an imported room's members in the ways that no line reports. */

import { expect, it, onTestFinished } from 'vitest';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

/** Ann has the imported room #lobby open. Ben owns #hall. */
async function openLobby() {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  const importMembers = (...names: string[]): void => {
    const members = names.map((name) => ({ account: cluster.accountOf(name)!, rank: 'member' as const }));
    cluster.apply('', {
      kind: 'bring',
      origin: 'slack T1 C1',
      beginning: { kind: 'room', name: '#lobby', topic: '', aside: '' },
      after: 0,
      authors: [],
      lines: [],
      opening: { members, entry: 'open', shows: 'all', writes: 'all', topics: 'all' },
    });
    cluster.endBatch();
  };

  // A user's first command creates the account.
  cluster.apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#hall' });
  importMembers('ann');
  const page = await Page.load();
  void page.session.signIn('ann', '');
  page.screen.go({ kind: 'conversation', name: '#lobby', thread: 0 });

  const shownMembers = async () => {
    await rest(browser);
    return page.state.rooms.get('#lobby')?.members;
  };
  expect(await shownMembers()).toBe(1);
  return { cluster, importMembers, shownMembers };
}

it('an open page counts the members that a repeated import adds to a room', async () => {
  const { importMembers, shownMembers } = await openLobby();

  importMembers('ann', 'ben');
  expect(await shownMembers()).toBe(2);
});

it('an open page stops counting an imported bot when its webhook is deleted in another room', async () => {
  const { cluster, importMembers, shownMembers } = await openLobby();
  const command = { kind: 'hook', room: '#hall', name: 'disk', key: 'k1' } as const;
  cluster.apply('', { kind: 'operate', operator: 'root', command });
  importMembers('ann', 'disk-bot');
  expect(await shownMembers()).toBe(2);

  cluster.apply('ben', { kind: 'unhook', room: '#hall', name: 'disk' });
  cluster.endBatch();
  expect(await shownMembers()).toBe(1);
});
