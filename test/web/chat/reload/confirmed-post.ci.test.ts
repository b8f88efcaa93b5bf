/*
 * The view reports its lines after the cluster has confirmed Ann's post, and before it has pushed the lines
 * up to there. The tests change the state themselves, so that the view does not report in between.
 */

import { expect, it, onTestFinished } from 'vitest';
import { withConfirmedLine, withNewLine } from '../../../../src/web/chat/model/chat-state.ts';
import { linesOf } from '../../../../src/web/chat/model/conversation.ts';
import { withOlderLines } from '../../../../src/web/chat/model/history.ts';
import { NOTHING_VISIBLE } from '../../../../src/web/chat/model/reading.ts';
import { returns } from '../../../../src/web/chat/session/attention.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

/** The screen shows a new line of Ben, and then Ann's post. Another line of Ben is missing between them. */
async function reportWithMissingLine() {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());

  cluster.apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#hall' });
  cluster.apply('ben', { kind: 'send', to: '#hall', text: 'hello', wallTimeMs: 0 });
  cluster.endBatch();
  const page = await Page.load();
  void page.session.signIn('ann', '');
  page.screen.go({ kind: 'conversation', name: '#hall', thread: 0 });
  await rest(browser);

  const hall = () => page.state.conversations.get('#hall')!;
  const hello = linesOf(hall()).at(-1)!;
  const shown = { ...hello, id: hello.id + 1 };
  const missing = { ...hello, id: hello.id + 2 };
  const post = { ...hello, id: hello.id + 3, from: 'ann', isCrossed: true as const };
  page.session.state.change((state) => withConfirmedLine(withNewLine(state, shown, 'seen'), post));
  page.tab.setView('#hall', { first: hello.id, from: hello.id, last: post.id, isAtEnd: true });
  return { page, hall, shown, missing };
}

it('reads a line on the screen above a post that is only confirmed', async () => {
  const { hall, shown } = await reportWithMissingLine();
  expect(hall()).toMatchObject({ unread: 0, readUpTo: shown.id });
});

it('does not read a line that arrives above the post until the view reports it', async () => {
  const { page, hall, shown, missing } = await reportWithMissingLine();
  page.session.state.change((state) => withNewLine(state, missing, 'seen'));
  returns.change((count) => count + 1);
  expect(hall()).toMatchObject({ unread: 1, readUpTo: shown.id });
});

it('does not count a line that has just arrived on the screen when a read mark before it is reported', async () => {
  const { page, hall, shown } = await reportWithMissingLine();
  const [first, second] = [3, 4].map((after) => ({ ...shown, id: shown.id + after }));
  page.session.state.change((state) => withNewLine(withNewLine(state, first!, 'seen'), second!, 'seen'));
  page.session.marks.onNotice('#hall', first!.id);
  expect(hall()).toMatchObject({ unread: 0, readUpTo: first!.id });
});

it('counts a line that has just arrived on the screen when the user leaves before the view reports it', async () => {
  const { page, hall, missing } = await reportWithMissingLine();
  page.session.state.change((state) => withNewLine(state, missing, 'seen'));
  page.tab.setView(null, NOTHING_VISIBLE);
  expect(hall().unread).toBe(1);
});

it('keeps a loaded post when its confirmation arrives later', async () => {
  const { page, hall, shown } = await reportWithMissingLine();
  const confirmed = { ...shown, text: 'as it was before an edit', isCrossed: true as const };
  page.session.state.change((state) => withConfirmedLine(state, confirmed));
  expect(linesOf(hall()).find(({ id }) => id === shown.id)).toEqual(shown);
});

it('learns from the history whether a confirmed post has crossed others', async () => {
  const { hall } = await reportWithMissingLine();
  const { isCrossed, ...stored } = linesOf(hall()).at(-1)!;
  expect(isCrossed).toBe(true);
  expect(linesOf(withOlderLines(hall(), [stored], 'nothing')).at(-1)).toEqual(stored);
});

it('shows the edit of a confirmed post that the history has', async () => {
  const { hall } = await reportWithMissingLine();
  const stored = { ...linesOf(hall()).at(-1)!, kind: 'edited' as const, text: 'changed on the phone' };
  expect(linesOf(withOlderLines(hall(), [stored], 'nothing')).at(-1)).toEqual(stored);
});
