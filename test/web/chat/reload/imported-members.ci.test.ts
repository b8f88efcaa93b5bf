/* Generated runs seldom repeat an import only to add members, and no line reports those. */

import { expect, it, onTestFinished } from 'vitest';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

it('an open page counts the members that a repeated import adds to a room', async () => {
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
  await rest(browser);
  expect(page.state.rooms.get('#lobby')?.members).toBe(1);

  importMembers('ann', 'ben');
  await rest(browser);
  expect(page.state.rooms.get('#lobby')?.members).toBe(2);
});
