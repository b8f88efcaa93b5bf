/*
 * The user reads some of many threads that mention them, on the page or on another device. That must leave
 * every other unread entry of Activity unread, in the cluster and on the page, also when the marks overflow.
 */

import { expect } from 'vitest';
import { messageId } from '../../../../src/chat/ids.ts';
import { markLimit } from '../../../../src/chat/text/entry-marks.ts';
import { unreadEntries } from '../../../../src/web/chat/model/activity.ts';
import { isMemberOf } from '../../../../src/web/chat/model/membership.ts';
import type { Dice } from '../../../chat/privacy/dice.ts';
import { NAMES } from './commands.ts';
import { Stored } from './stored.ts';
import type { World } from './world.ts';

/** The length of the lists of marks in most runs. */
export const FEW_MARKS = 4;

export const THREAD_OUTCOMES = [
  'a full list of marks',
  'marks that the page has replaced',
  'an unread entry below the loaded pages',
];

export async function readThreads(world: World, dice: Dice): Promise<void> {
  // The list of conversations reads nothing by itself. A new page has all unread entries.
  const place = world.page.screen.place.value;
  world.page.screen.go({ kind: 'list' });
  await world.reload();
  if (!(await world.check())) return;

  // Sometimes the user has caught up before, so that the page can replace marks.
  if (dice.oneIn(2)) world.page.session.activity.readAll();
  const threads = beginThreads(world, dice);
  if (!(await world.check())) return;

  // An overflow can make a read entry unread again. The page need not show that one, and may read it again.
  let neverRead = unreadIdsIn(world);
  for (const [root = 0, ...replies] of threads.slice(dice.below(2))) {
    neverRead = neverRead.filter((id) => !replies.includes(id));
    await readOne(world, dice, { root, replies, others: neverRead });
  }

  // A new page finds every unread entry, however many read ones follow it.
  await world.reload();
  if (!(await world.check())) return;
  const onPage = unreadEntries(world.page.state).map(({ id }) => id);
  expect(onPage, 'unread after a reload').toEqual(unreadIdsIn(world));

  const { lines = [], downTo = 0 } = world.page.state.activity ?? {};
  if (lines.some(({ id }) => id < downTo)) world.note('an unread entry below the loaded pages');
  world.page.screen.go(place);
}

/** Has another user begin more threads than there are marks. Returns the IDs of the lines of each. */
function beginThreads(world: World, dice: Dice): readonly (readonly number[])[] {
  const { cluster, page } = world;
  const room = dice.among([...page.state.rooms.values()].filter((it) => isMemberOf(it) && it.talk === null));
  const author = dice.among(NAMES.filter((name) => name !== page.user))!;
  if (room === undefined) return [];

  const threads: number[][] = [];
  for (let count = 0; count < FEW_MARKS + 2; count += 1) {
    if (!world.apply(author, { kind: 'send', to: room.name, text: 'plans', wallTimeMs: 0 })) break;
    const ids = [cluster.views.last];
    const comment = {
      kind: 'comment',
      message: messageId(ids[0]!),
      text: `@${page.user}?`,
      wallTimeMs: 0,
    } as const;
    for (let left = 1 + dice.below(2); left > 0; left -= 1)
      if (world.apply(author, comment)) ids.push(cluster.views.last);
    threads.push(ids);
  }
  cluster.endBatch();
  return threads;
}

/** The entries that the cluster has as unread for the page's user. */
function unreadIdsIn({ cluster, page }: World): readonly number[] {
  const stored = new Stored(cluster, page.user);
  return stored.unreadAmong(stored.activity('entries')).map(({ id }) => id);
}

interface Reading {
  readonly root: number;
  readonly replies: readonly number[];
  /** The entries that must stay unread. */
  readonly others: readonly number[];
}

async function readOne(world: World, dice: Dice, { root, replies, others }: Reading): Promise<void> {
  const { cluster, browser, page } = world;
  const stored = new Stored(cluster, page.user);
  const marks = () => cluster.views.activityMarks(cluster.accountOf(page.user)!);
  const before = marks();

  // IRC and the terminal mark each mention alone.
  const last = replies.at(-1) ?? root;
  if (dice.oneIn(3)) {
    for (const id of replies)
      world.apply(page.user, { kind: 'activity-read', message: messageId(id), only: true });
  } else {
    const lines = [root, ...replies].flatMap((id) => stored.line(id) ?? []);
    page.session.activity.markThreadRead({ lines, readAtOpening: 0 }, { from: root, last });
  }
  cluster.endBatch();
  await browser.exchange();

  const onPage = unreadEntries(page.state).map(({ id }) => id);
  for (const [where, now] of Object.entries({ cluster: unreadIdsIn(world), page: onPage })) {
    expect(now, `unread in the ${where} after thread ${root}`).toEqual(expect.arrayContaining([...others]));
    expect(
      now.filter((id) => replies.includes(id)),
      `thread ${root} in the ${where}`,
    ).toEqual([]);
  }

  const { opened, threads = [], readUpTo } = marks();
  if (Math.max(opened.length, threads.length) === markLimit.perList) world.note('a full list of marks');
  if (readUpTo > before.readUpTo) world.note('marks that the page has replaced');
}
