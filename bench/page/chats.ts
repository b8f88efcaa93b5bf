/* The two chats that are compared. The rooms that the benchmark opens end with the same messages in both. */

import { Dice } from '../../test/simulation/world/dice.ts';
import type { RealCluster } from '../../test/support/real-cluster.ts';
import { Accounts } from '../../test/web/lived-in/accounts.ts';
import {
  DEFAULT_SEED,
  FULL_SIZE,
  fillLivedInChat,
  type Login,
} from '../../test/web/lived-in/lived-in-chat.ts';
import { ADMIN, HERO } from '../../test/web/lived-in/team.ts';
import { sentence, times } from '../../test/web/lived-in/texts.ts';

export interface Chat {
  readonly cluster: RealCluster;
  readonly accounts: Accounts;
  readonly hero: Login;
  /** The rooms that the benchmark opens. A visit begins in the first. */
  readonly rooms: readonly string[];
}

const OPENED_ROOMS = 4;
/** More than the page loads when it opens a room, including the older ones that it loads ahead. */
const READ_MESSAGES = 400;
/** These fit on the screen, so opening a room reads them all. */
const UNREAD_MESSAGES = 3;

/** The lived-in chat. Its quietest unread rooms are opened, so that most of its messages stay unread. */
export async function fillFullChat(cluster: RealCluster): Promise<Chat> {
  const { accounts, hero, unreadRooms } = await fillLivedInChat(cluster, { size: FULL_SIZE });
  return withReadMessages({ cluster, accounts, hero, rooms: unreadRooms.slice(-OPENED_ROOMS) });
}

/** Three people in five rooms. The hero's Activity has five mentions and five threads. */
export async function fillSmallChat(cluster: RealCluster): Promise<Chat> {
  const accounts = new Accounts(cluster);
  const hero = { name: HERO, password: 'five-rooms-and-three-people' };
  const rooms = times(OPENED_ROOMS, (index) => `#project-${index}`);

  await accounts.create(HERO, hero.password);
  await accounts.askAll(HERO, ['welcome', ...rooms.map((room) => `create|${room}`)]);
  for (const colleague of [ADMIN, 'ben']) {
    await accounts.create(colleague);
    await accounts.askAll(colleague, ['welcome', ...rooms.map((room) => `join|${room}`)]);
  }

  const random = new Dice(DEFAULT_SEED).of('activity');
  const threads: number[] = [];
  while (threads.length < 5) threads.push(await accounts.post(HERO, '#general', sentence(random)));
  for (const thread of threads) {
    for (const colleague of [ADMIN, 'ben', ADMIN])
      await accounts.comment(colleague, thread, sentence(random));
    await accounts.post('ben', '#general', `@${HERO} ${sentence(random)}`);
  }

  return withReadMessages({ cluster, accounts, hero, rooms });
}

async function withReadMessages(chat: Chat): Promise<Chat> {
  const random = new Dice(DEFAULT_SEED).of('read');

  // The hero writes last, which marks the room as read.
  for (const room of chat.rooms)
    for (const writer of times(READ_MESSAGES, (index) => (index % 2 === 0 ? ADMIN : HERO)))
      await chat.accounts.post(writer, room, sentence(random));

  await chat.accounts.disconnect(HERO);
  return chat;
}

/** Replaces what the last round has read, so that every round finds as many unread messages. */
export async function postUnreadMessages({ accounts, rooms }: Chat): Promise<void> {
  const posts = rooms.flatMap((room) => times(UNREAD_MESSAGES, (index) => `3|${room}|new message ${index}`));
  await accounts.askAll(ADMIN, posts);
}
