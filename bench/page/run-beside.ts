/* Opens rooms of the lived-in chat for the first time, by turns with this release and with another one. */

import { RealCluster } from '../../test/support/real-cluster.ts';
import { startChromium } from '../../test/web/browsers/installed-browsers.ts';
import { FULL_SIZE, fillLivedInChat, type LivedInChat } from '../../test/web/lived-in/lived-in-chat.ts';
import { THIS_CLONE, assertBuilt, type Release } from '../releases/release.ts';
import type { BesideRound, RunBeside } from './beside-report.ts';
import { LAPTOP, measureOpenings, signIn } from './visit.ts';

/**
 * The rooms to open, by their place among the hero's read or unread rooms. The unread messages fill more than
 * the screen, so they are still unread in the next round.
 */
const OPENED = [
  { title: 'a read room', among: 'read', index: 1 },
  { title: 'about 30 unread messages', among: 'unread', index: 30 },
  { title: 'another read room', among: 'read', index: 2 },
  { title: 'about 60 unread messages', among: 'unread', index: 14 },
  { title: 'hundreds of unread messages', among: 'unread', index: 3 },
] as const;

/** The room in which a visit begins, followed by those of `OPENED`. */
function roomsIn({ heroRooms, unreadRooms, archivedRooms }: LivedInChat): readonly string[] {
  const others = new Set([...unreadRooms, ...archivedRooms]);
  const read = heroRooms.map(({ name }) => name).filter((name) => !others.has(name));
  const rooms = { read, unread: unreadRooms };
  return [read[0] ?? '', ...OPENED.map(({ among, index }) => rooms[among][index] ?? '')];
}

export const runBeside: RunBeside = async (other, rounds, say, signal) => {
  await Promise.all([other, THIS_CLONE].map(assertBuilt));

  const clusters: RealCluster[] = [];
  const browser = await startChromium();
  // This makes a running visit fail at once.
  signal.addEventListener('abort', () => void browser.close());

  const prepare = async ({ program }: Release): Promise<() => Promise<readonly number[]>> => {
    const cluster = await RealCluster.prepare({ nodes: 1 });
    clusters.push(cluster);
    cluster.start('n1', program);
    await cluster.untilReady();
    await cluster.untilNewestRules();

    const livedIn = await fillLivedInChat(cluster, { size: FULL_SIZE });
    const chat = { ...livedIn, cluster, rooms: roomsIn(livedIn) };
    const context = await browser.newContext(LAPTOP);
    await signIn(context, chat);
    return () => measureOpenings(context, chat);
  };

  try {
    say('filling the chats');
    const visitOther = await prepare(other);
    const visitOwn = await prepare(THIS_CLONE);

    say('warming up');
    await visitOther();
    await visitOwn();

    const results: BesideRound[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      say(`round ${round} of ${rounds}`);
      if (round % 2 === 0) results.push({ other: await visitOther(), own: await visitOwn() });
      else results.push({ own: await visitOwn(), other: await visitOther() });
    }
    return { otherName: other.name, rooms: OPENED.map(({ title }) => title), rounds: results };
  } finally {
    await browser.close();
    await Promise.all(clusters.map((cluster) => cluster.remove()));
  }
};
