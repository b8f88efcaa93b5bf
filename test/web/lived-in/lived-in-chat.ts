/*
 * A chat of a real team's size: 60 people, 120 rooms, and three years of messages. Its hero is back from a
 * holiday, with unread rooms, threads, mentions, and direct and group conversations.
 */

import { Dice } from '../../simulation/world/dice.ts';
import type { RealCluster } from '../../support/real-cluster.ts';
import { Accounts } from './accounts.ts';
import { GUEST, addGuests } from './guests.ts';
import { setUpHabits } from './habits.ts';
import { playHoliday, type Missed } from './holiday.ts';
import { Operator } from './operator.ts';
import { exportOfPast } from './past.ts';
import { ADMIN, BOTS, HERO, drawTeam, type Team } from './team.ts';
import { sample } from './texts.ts';

const PASSWORD = 'lived-in-chat-fixture';

export const FULL_SIZE = 1;
const TEST_SIZE = 0.1;
export const DEFAULT_SEED = 1;

export interface LivedInOptions {
  /**
   * The share of the full history, by default a tenth. People, conversations and the first long thread are
   * the same at every size.
   */
  readonly size?: number;
  /** One seed and size give the same chat in every run, apart from dates and the IDs of files. */
  readonly seed?: number;
}

export interface Login {
  readonly name: string;
  readonly password: string;
}

export interface LivedInChat extends Team, Missed {
  readonly hero: Login;
  /** Apart from these two and the guests, no account has a password. */
  readonly admin: Login;
  readonly guest: Login;
  readonly bots: readonly string[];
  readonly archivedRooms: readonly string[];
  /** Posts, or sends any other command, as any account that is not deactivated. */
  readonly accounts: Accounts;
}

/** Fills an empty cluster. @throws if the cluster refuses a command. */
export async function fillLivedInChat(
  cluster: RealCluster,
  { size = TEST_SIZE, seed = DEFAULT_SEED }: LivedInOptions = {},
): Promise<LivedInChat> {
  const dice = new Dice(seed);
  const team = drawTeam(dice.of('team'));
  const accounts = new Accounts(cluster);

  for (const [account, displayName] of team.people) {
    await accounts.create(account, account === HERO || account === ADMIN ? PASSWORD : '');
    await accounts.ask(account, `profile|name|${displayName}`);
  }
  for (const bot of BOTS) await accounts.create(bot);

  const operator = await Operator.of(cluster);
  await operator.grantAdmin(ADMIN);
  await operator.import(exportOfPast(team, dice.of('past'), size), [...team.people.keys()]);

  await setUpHabits(accounts, team, dice.of('habits'));
  const missed = await playHoliday(accounts, team, dice.of('holiday'), size);

  // Archive some rooms in which nothing is going on, and deactivate the people who left.
  const inUse = new Set([...missed.unreadRooms, ...missed.threadsWithMention.map(({ room }) => room)]);
  const quietRooms = team.rooms.map(({ name }) => name).filter((name) => !inUse.has(name));
  const archivedRooms = sample(dice.of('archive'), quietRooms, 15);
  await accounts.askAll(ADMIN, [
    ...archivedRooms.map((room) => `room|${room}|writes|nobody`),
    ...team.leavers.map((leaver) => `admin|ban|${leaver}|has left the company`),
  ]);

  await addGuests(accounts, operator, PASSWORD);

  // A third of the colleagues stay online.
  const offline = team.colleagues.filter((_, index) => index % 3 !== 1);
  for (const account of [...offline, ...team.leavers, ...BOTS]) await accounts.disconnect(account);

  const [hero, admin, guest] = [
    { name: HERO, password: PASSWORD },
    { name: ADMIN, password: PASSWORD },
    { name: GUEST, password: PASSWORD },
  ];
  return { ...team, ...missed, hero, admin, guest, bots: BOTS, archivedRooms, accounts };
}
