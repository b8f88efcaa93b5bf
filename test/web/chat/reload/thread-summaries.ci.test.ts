/* The summary below a question in #hall, far from the replies to it. The page is Ann's. */

import { expect, it, onTestFinished, vi } from 'vitest';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { messageId, type MessageId } from '../../../../src/chat/ids.ts';
import { threadsWithNewReplies } from '../../../../src/web/chat/model/new-replies.ts';
import { ClientShell } from '../../../../src/client/client-shell.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';
import { summariesOf } from './shown.ts';

/** A question, 200 other messages, two comments on the question, and 200 more. */
async function setUp() {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  const apply = (name: string, body: CommandBody): MessageId => {
    cluster.apply(name, body);
    cluster.endBatch();
    return messageId(cluster.views.last);
  };
  const post = () => apply('ben', { kind: 'send', to: '#hall', text: 'hi', wallTimeMs: 0 });
  const comment = (name: string, message: MessageId) =>
    apply(name, { kind: 'comment', message, text: 'yes' });

  apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  apply('cleo', { kind: 'join', room: '#hall' });
  const question = post();
  Array.from({ length: 200 }, post);
  const comments = [comment('cleo', question), comment('ben', question)] as const;
  Array.from({ length: 200 }, post);
  apply('ann', { kind: 'join', room: '#hall' });

  const requests = vi.spyOn(ClientShell.prototype, 'request');
  onTestFinished(() => requests.mockRestore());
  const page = await Page.load();
  void page.session.signIn('ann', '');
  await rest(browser);
  page.screen.go({ kind: 'conversation', name: '#hall', thread: 0 });
  await rest(browser);

  const jump = async (): Promise<void> => {
    void page.session.history.open('#hall', question);
    await rest(browser);
  };
  const summary = async (id = question) => {
    await rest(browser);
    return summariesOf(page).get(id);
  };
  return { browser, page, requests, apply, post, comment, question, comments, jump, summary };
}

it('a summary is right after a jump, and follows replies, deletions and removals that are not loaded', async () => {
  const { page, apply, comment, question, comments, jump, summary } = await setUp();
  await jump();
  expect(await summary()).toMatchObject({ count: 2, repliers: ['cleo', 'ben'] });

  const readAtOpening = page.state.conversations.get('#hall')!.readUpTo;
  const isNew = () => threadsWithNewReplies(page.state, summariesOf(page), readAtOpening).has(question);
  expect(isNew()).toBe(false);
  comment('cleo', comments[1]);
  expect(await summary()).toMatchObject({ count: 3, repliers: ['ben', 'cleo'] });
  expect(isNew()).toBe(true);

  apply('ben', { kind: 'erase', message: comments[1] });
  expect(await summary()).toMatchObject({ count: 2, repliers: ['cleo'] });

  apply('', { kind: 'delete-before', beforeMs: Number.MAX_SAFE_INTEGER, messages: [comments[0]], mail: [] });
  expect(await summary()).toMatchObject({ count: 1 });
});

it('a summary loses a reply that was removed while the page was disconnected', async () => {
  const { browser, apply, comments, jump, summary } = await setUp();
  await jump();

  browser.setNetwork('down');
  await browser.runTasks();
  apply('', { kind: 'delete-before', beforeMs: Number.MAX_SAFE_INTEGER, messages: [comments[0]], mail: [] });
  browser.setNetwork('up');
  expect(await summary()).toMatchObject({ count: 1, repliers: ['ben'] });
});

it('the newest lines need no query, unless a thread continues through a hidden reply', async () => {
  const { requests, apply, post, comment, summary } = await setUp();
  const question = post();
  comment('ben', question);
  expect(await summary(question)).toMatchObject({ count: 1 });
  expect(requests.mock.calls.filter(([line]) => line.startsWith('replies|'))).toEqual([]);

  apply('ann', { kind: 'block', name: 'cleo' });
  comment('ben', comment('cleo', question));
  expect(await summary(question)).toMatchObject({ count: 2, repliers: ['ben'] });
});

it('a summary falls back to the loaded lines at a node that does not know the query', async () => {
  const { requests, comment, question, jump, summary } = await setUp();
  await jump();

  requests.mockRestore();
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its `this` below.
  const { request } = ClientShell.prototype;
  const olderNode = vi.spyOn(ClientShell.prototype, 'request').mockImplementation(function (
    this: ClientShell,
    line,
    options,
  ) {
    return request.call(this, line.replace(/^replies\|/, 'unknown|'), options);
  });
  onTestFinished(() => olderNode.mockRestore());

  comment('ben', question);
  expect(await summary()).toBeUndefined();
  expect(olderNode.mock.calls.filter(([line]) => line.startsWith('replies|'))).toHaveLength(1);
});
