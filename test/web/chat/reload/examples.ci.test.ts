/* Races that the generated runs reach too rarely. Ann's page is signed in, and Ben has written to her. */

import { expect, it, onTestFinished } from 'vitest';
import { conversationIndex, messageId } from '../../../../src/chat/ids.ts';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { withConversation } from '../../../../src/web/chat/model/chat-state.ts';
import { linesOf } from '../../../../src/web/chat/model/conversation.ts';
import { withGap } from '../../../../src/web/chat/model/history.ts';
import { outgoingCommand } from '../../../../src/web/chat/model/outgoing.ts';
import { DeviceStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest, secondDevice } from './compare.ts';
import { Page } from './page.ts';
import { Stored } from './stored.ts';

async function setUp(messageCount: number) {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  const send = (from: string, to: string) => {
    cluster.apply(from, { kind: 'send', to, text: 'hi', wallTimeMs: 0 });
    cluster.endBatch();
    return messageId(cluster.views.last);
  };

  const note = send('ann', 'ann');
  const ids = Array.from({ length: messageCount }, () => send('ben', 'ann'));
  const page = await Page.load();
  void page.session.signIn('ann', '');
  await rest(browser);

  const unread = (): number => new Stored(cluster, 'ann').unread().get('ben') ?? 0;
  return { cluster, browser, page, note, ids, send, unread };
}

it('a direct conversation finishes loading if the other account is deleted meanwhile', async () => {
  const { cluster, browser, page } = await setUp(1);
  page.session.marks.readAll('ben');
  await rest(browser);
  page.session.state.change((state) => withConversation(state, 'ben', withGap));
  cluster.apply('', { kind: 'operate', operator: 'root', command: { kind: 'delete', name: 'ben' } });
  cluster.finishUpkeep();

  // The list, which no longer has the conversation, arrives before its lines.
  void page.session.lists.loadChats();
  await browser.runTasks();
  browser.send();
  page.screen.go({ kind: 'conversation', name: 'ben', thread: 0 });
  await browser.runTasks();
  await browser.receive();

  await rest(browser);
  expect(page.screen.open?.conversation.older).toBe('nothing');
});

it("a new user with a deleted account's name inherits no unread messages on a disconnected page", async () => {
  const { cluster, browser, page, ids, send } = await setUp(2);
  cluster.apply('ann', { kind: 'read', conversation: 'ben', message: ids[0]!, seen: true });
  cluster.endBatch();
  await rest(browser);

  browser.setNetwork('down');
  await browser.runTasks();
  cluster.apply('', { kind: 'operate', operator: 'root', command: { kind: 'delete', name: 'ben' } });
  cluster.finishUpkeep();
  send('ben', 'ann');
  browser.setNetwork('up');
  await rest(browser);
  expect(page.state.conversations.get('ben')).toMatchObject({ unread: 1, readUpTo: 0 });
});

it('a conversation is closed again when the message that reopened it is deleted by date', async () => {
  const { cluster, browser, page, ids, send } = await setUp(1);
  cluster.apply('ann', { kind: 'close', conversation: 'ben', message: ids[0]! });
  const message = send('ben', 'ann');

  // The deleted message is neither in flight, nor unread, nor the last line, which reports a purge.
  cluster.apply('ann', { kind: 'delivered', upTo: message });
  const conversation = conversationIndex(2);
  const ended = [{ conversation, first: ids[0]!, last: ids[0]!, isSeen: true }];
  cluster.apply('', { kind: 'unsay', account: cluster.accountOf('ben')!, messages: [ids[0]!], ended });
  cluster.apply('ann', { kind: 'read', conversation: 'ben', message: cluster.views.last, seen: true });
  cluster.endBatch();
  page.screen.go({ kind: 'conversation', name: 'ben', thread: 0 });
  await rest(browser);
  expect(page.state.conversations.get('ben')?.isClosed).toBeUndefined();

  cluster.apply('', {
    kind: 'delete-before',
    beforeMs: Number.MAX_SAFE_INTEGER,
    messages: [message],
    mail: [],
  });
  cluster.endBatch();
  await rest(browser);
  expect(page.state.conversations.get('ben')?.isClosed).toBe(true);
});

it('a room that is not loaded forgets who deleted a message, once that event is deleted by date', async () => {
  const { cluster, browser, page } = await setUp(1);
  cluster.apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#hall' });
  cluster.apply('ann', { kind: 'send', to: '#hall', text: 'oops', wallTimeMs: 0 });
  const message = cluster.views.last;
  cluster.endBatch();
  await rest(browser);
  page.session.state.change((state) => withConversation(state, '#hall', withGap));

  cluster.apply('ben', { kind: 'erase', message });
  cluster.endBatch();
  await rest(browser);
  expect(page.state.conversations.get('#hall')?.deletions.size).toBe(1);

  const messages = [cluster.views.last];
  cluster.apply('', { kind: 'delete-before', beforeMs: Number.MAX_SAFE_INTEGER, messages, mail: [] });
  cluster.endBatch();
  await rest(browser);
  expect(page.state.conversations.get('#hall')?.deletions.size).toBe(0);
});

it('a page that was loaded offline posts without reading', async () => {
  const { browser, page, unread } = await setUp(2);
  browser.setNetwork('down');
  page.close();

  const reloaded = await Page.load(page.storages);
  reloaded.session.send({ to: 'ben', text: 'on the train', about: 0 });
  browser.setNetwork('up');
  await rest(browser);
  expect([unread(), reloaded.state.outgoing]).toEqual([2, []]);
});

// Of 26 messages, the last 24 are marked as unread. Offline, the page reads up to the number `readTo`.
it.each(
  [
    { readTo: 8, elsewhere: 'does nothing', left: 18 },
    { readTo: 8, elsewhere: 'reads all', left: 0 },
    { readTo: 8, elsewhere: 'reads 20', left: 6 },
    { readTo: 26, elsewhere: 'does nothing', left: 0 },
    { readTo: 26, elsewhere: 'marks all', left: 26 },
  ].flatMap((row) => (['down', 'silent'] as const).map((network) => ({ ...row, network }))),
)(
  'reading $readTo marked messages while the link is $network leaves $left if another device $elsewhere',
  async ({ readTo, elsewhere, left, network }) => {
    const { cluster, browser, page, note, ids, unread } = await setUp(26);
    const markFrom = (at: number) => cluster.apply('ann', { kind: 'unread', message: ids[at]! });
    markFrom(2);
    cluster.endBatch();
    browser.hasFocus = false;
    await rest(browser);
    page.screen.go({ kind: 'conversation', name: 'ben', thread: 0 });
    await rest(browser);

    browser.setNetwork(network);
    for (const last of [ids[4]!, ids[readTo - 1]!]) {
      await browser.runTasks();
      page.session.marks.markRead('ben', { first: ids[0]!, from: ids[0]!, last, isAtEnd: false });
    }
    browser.setNetwork('down');

    // A new marking in another conversation changes nothing here.
    page.screen.go({ kind: 'conversation', name: 'ann', thread: 0 });
    await browser.runTasks();
    void page.session.command(rawLine(`unread|${note}`));

    if (elsewhere === 'reads all')
      cluster.apply('ann', { kind: 'read', conversation: 'ben', message: ids[25]!, seen: true });
    else if (elsewhere !== 'does nothing') markFrom(elsewhere === 'reads 20' ? 20 : 0);
    cluster.endBatch();
    browser.setNetwork('up');
    await rest(browser);
    expect([unread(), page.state.conversations.get('ben')?.unread]).toEqual([left, left]);
  },
);

it('a refused deletion is kept, unless another device has deleted the message', async () => {
  const { cluster, browser, page, note, ids } = await setUp(1);
  page.screen.go({ kind: 'conversation', name: 'ann', thread: 0 });
  await rest(browser);

  browser.setNetwork('down');
  page.session.send(outgoingCommand('ann', rawLine(`delete|${note}`)));
  page.session.send(outgoingCommand('ben', rawLine(`delete|${ids[0]}`)));
  cluster.apply('ann', { kind: 'erase', message: note });
  cluster.endBatch();
  browser.setNetwork('up');
  await rest(browser);
  expect(page.state.refused).toMatchObject([{ to: 'ben', command: `delete|${ids[0]}` }]);
});

it("a closed tab's waiting reaction can be taken back in the tab that sends it", async () => {
  const { cluster, browser, page, ids } = await setUp(1);
  const closed = (await secondDevice(browser, page))!;
  browser.setNetwork('down');
  closed.session.send(outgoingCommand('ben', rawLine(`react|${ids[0]}|👍`)));
  await browser.runTasks();
  for (const tab of [closed, page]) tab.close();

  // Two tabs share their storage.
  const { shared } = closed.storages;
  for (let at = 0; at < shared.length; at += 1)
    page.storages.shared.setItem(shared.key(at)!, shared.getItem(shared.key(at)!)!);
  const heir = await Page.load(page.storages);
  await browser.pass(5_000);
  expect(heir.state.outgoing).toHaveLength(1);

  heir.session.send(outgoingCommand('ben', rawLine(`unreact|${ids[0]}|👍`)));
  browser.setNetwork('up');
  for (let rounds = 0; rounds < 5; rounds += 1) await rest(browser);
  expect([heir.state.outgoing, heir.state.refused]).toEqual([[], []]);
  expect(new Stored(cluster, 'ann').rows('ben').join()).not.toContain('👍');
});

it('a confirmed file stays among the sent ones until its line has arrived', async () => {
  const { browser, page } = await setUp(1);
  const { files } = page.session;
  files.add('ben', [new File(['a'], 'a.zip')]);
  files.send('ben', 'the log');

  while (files.sent.length > 0) {
    browser.send();
    await (files.of('ben')[0]?.state.kind === 'being-saved' ? browser.receiveOneReply() : browser.receive());
  }
  expect(linesOf(page.state.conversations.get('ben')!).at(-1)?.text).toContain('the log');
});

it('a page sends nothing after a copy of its ID has switched accounts', async () => {
  const { cluster, browser, page } = await setUp(1);
  const [device] = new DeviceStorage(page.storages.shared, 'copy').all();
  browser.setNetwork('silent');
  page.session.send({ to: 'ann', text: 'private', about: 0 });
  await browser.runTasks();
  browser.setNetwork('down');

  const { clientId, nextNumber } = device!.saved!;
  const copy = cluster.pipe.n1.connect();
  copy.send(`hello|${clientId}|1|device`);
  expect(copy.send(`#${nextNumber + 500}|0|ben123`).join()).toContain('ben is now logged in');

  const { last } = cluster.views;
  browser.setNetwork('up');
  await rest(browser);
  expect(cluster.views.last).toBe(last);
  expect(page.state.account).toBeNull();

  void page.session.signIn('ann', '');
  await rest(browser);
  expect(page.state.refused).toMatchObject([{ text: 'private' }]);
});

it('a room that was read offline gets a badge for the messages that the node has skipped', async () => {
  const { cluster, browser, page, send } = await setUp(1);
  cluster.apply('ben', { kind: 'found', room: '#den', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#den' });
  const last = send('ben', '#den');
  browser.hasFocus = false;
  await rest(browser);
  page.screen.go({ kind: 'conversation', name: '#den', thread: 0 });
  await rest(browser);

  browser.setNetwork('down');
  await browser.runTasks();
  page.session.marks.markRead('#den', { first: last, from: last, last, isAtEnd: true });
  page.screen.go({ kind: 'list' });

  // The page falls so far behind that the node reports a gap.
  for (let count = 0; count < 40; count += 1) send('ben', '#den');
  browser.setNetwork('up');
  await rest(browser);
  expect(page.state.conversations.get('#den')?.unread).toBe(40);
});

it('the composer loses its quote from a room that the user has left, when an import takes its name', async () => {
  const { cluster, browser, page, send } = await setUp(1);
  cluster.apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#hall' });
  const id = send('ben', '#hall');
  page.screen.go({ kind: 'conversation', name: '#hall', thread: 0 });
  await rest(browser);
  page.screen.composer?.replyTo({ id });
  await rest(browser);
  expect(page.screen.composer?.replyingTo?.id).toBe(id);

  // The room is open, so Ann can still read the message.
  cluster.apply('ann', { kind: 'leave', room: '#hall' });
  cluster.endBatch();
  await rest(browser);
  const members = [{ account: cluster.accountOf('ann')!, rank: 'member' as const }];
  cluster.apply('', {
    kind: 'bring',
    origin: 'slack T1 C1',
    beginning: { kind: 'room', name: '#hall', topic: '', aside: '#old' },
    after: 0,
    authors: [],
    lines: [],
    opening: { members, entry: 'open', shows: 'all', writes: 'all', topics: 'all' },
  });
  cluster.endBatch();
  await rest(browser);
  expect(page.screen.composer).toMatchObject({ replyId: id, quote: 'hidden' });

  cluster.apply('ann', { kind: 'join', room: '#old' });
  cluster.endBatch();
  await rest(browser);
  expect(page.screen.composer?.replyingTo).toMatchObject({ id, conversation: '#old' });
});

it('the badge omits a message that was deleted during an outage, if the user closes the room on reconnecting', async () => {
  const { cluster, browser, page, send } = await setUp(1);
  cluster.apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#hall' });
  const ids = [send('ben', '#hall'), send('ben', '#hall')];
  const hall = () => page.state.conversations.get('#hall');
  browser.hasFocus = false;
  page.screen.go({ kind: 'conversation', name: '#hall', thread: 0 });
  await rest(browser);

  browser.setNetwork('down');
  await browser.runTasks();
  cluster.apply('', {
    kind: 'delete-before',
    beforeMs: Number.MAX_SAFE_INTEGER,
    messages: [ids[0]!],
    mail: [],
  });
  cluster.endBatch();
  browser.setNetwork('up');
  await browser.waitForSocket();
  for (let trips = 0; trips < 10 && hall()?.unread !== 1; trips += 1) {
    browser.send();
    await browser.receive();
  }
  expect(hall()?.unread).toBe(1);

  // The list has arrived, but the loaded lines are still stale when the page counts them.
  page.screen.go({ kind: 'list' });
  await browser.runTasks();
  await rest(browser);
  expect(hall()?.unread).toBe(1);
});
