/* Ann watches lines arrive in a room, so her page holds their read mark. Then her network fails. */

import { expect, it, onTestFinished } from 'vitest';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { readChat } from '../../../../src/client/rooms.ts';
import { unreadEntries } from '../../../../src/web/chat/model/activity.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';
import { Stored } from './stored.ts';

it.each([
  { sent: 'after', isMarked: true, unread: 3 },
  { sent: 'before', isMarked: true, unread: 3 },
  { sent: 'after', isMarked: false, unread: 0 },
  { sent: 'before', isMarked: false, unread: 0 },
])(
  'a read mark that is due $sent the page notices a failure leaves $unread unread (marked elsewhere: $isMarked)',
  async ({ sent, isMarked, unread }) => {
    const cluster = new Cluster();
    const browser = new Browser(cluster, new Dice(1));
    onTestFinished(() => browser.restore());
    const write = async (): Promise<void> => {
      cluster.apply('ben', { kind: 'send', to: '#hall', text: 'hello', wallTimeMs: 0 });
      cluster.endBatch();
      await browser.exchange();
    };

    cluster.apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
    cluster.apply('ann', { kind: 'join', room: '#hall' });
    await write();
    const message = cluster.views.last;
    const page = await Page.load();
    void page.session.signIn('ann', '');
    page.screen.go({ kind: 'conversation', name: '#hall', thread: 0 });
    await rest(browser);
    await write();
    await write();

    if (sent === 'before') page.session.marks.flush();
    await browser.runTasks();
    browser.setNetwork('down');
    page.session.marks.flush();
    if (isMarked) cluster.apply('ann', { kind: 'unread', message });
    cluster.endBatch();
    browser.setNetwork('up');
    await rest(browser);

    const chats = page.session.request(rawLine('chats'));
    await browser.exchange();
    expect((await chats).lines.map(readChat)).toMatchObject([{ unread }]);
    expect(page.state.conversations.get('#hall')).toMatchObject({ unread });
  },
);

it.each(['before', 'after'])(
  'a direct message that is read %s the page notices a failure undoes no later marking as unread',
  async (when) => {
    const cluster = new Cluster();
    const browser = new Browser(cluster, new Dice(1));
    onTestFinished(() => browser.restore());
    const send = (from: string, to: string) =>
      cluster.apply(from, { kind: 'send', to, text: 'hi', wallTimeMs: 0 });

    send('ann', 'ann');
    send('ben', 'ann');
    const message = cluster.views.last;
    const page = await Page.load();
    void page.session.signIn('ann', '');
    await rest(browser);

    browser.setNetwork(when === 'before' ? 'silent' : 'down');
    await browser.runTasks();
    page.screen.go({ kind: 'conversation', name: 'ben', thread: 0 });
    await browser.runTasks();
    page.screen.go({ kind: 'list' });
    browser.setNetwork('down');

    // Another device of Ann posts past an unseen message, and corrects that.
    send('ben', 'ann');
    send('ann', 'ben');
    cluster.apply('ann', { kind: 'unread', message });
    cluster.endBatch();
    browser.setNetwork('up');
    await rest(browser);
    expect(page.state.conversations.get('ben')).toMatchObject({ unread: 2 });
  },
);

it("a thread's mark covers no mention that has arrived while the page was disconnected", async () => {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  cluster.apply('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  cluster.apply('ben', { kind: 'join', room: '#hall' });
  cluster.apply('ann', { kind: 'send', to: '#hall', text: 'plans', wallTimeMs: 0 });
  const root = cluster.views.last;
  const page = await Page.load();
  void page.session.signIn('ann', '');
  await rest(browser);

  browser.setNetwork('down');
  await browser.runTasks();
  for (const text of ['@ann please', 'thanks'])
    cluster.apply('ben', { kind: 'comment', message: root, text });
  cluster.endBatch();

  // The panel has the newest reply before the thread and Activity are loaded again.
  const last = cluster.views.last;
  const lines = [root, last].map((id) => new Stored(cluster, 'ann').line(id)!);
  page.session.activity.markThreadRead({ lines, readAtOpening: root }, { from: root, last });
  browser.setNetwork('up');
  await rest(browser);

  expect(unreadEntries(page.state).map(({ text }) => text)).toContain('@ann please');
});
