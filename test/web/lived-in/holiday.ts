/* What the hero missed during her holiday. It is dated today, because only live messages can be unread. */

import type { Stream } from '../../simulation/world/dice.ts';
import { picture } from '../media-bytes.ts';
import type { Accounts } from './accounts.ts';
import { ADMIN, BOTS, HERO, MAIN_ROOMS, type Team } from './team.ts';
import { EMOJI, sample, secretCode, sentence, times } from './texts.ts';

export interface Thread {
  readonly room: string;
  /** The ID of its first message, which the hero wrote. */
  readonly id: number;
  /** The number of its replies, all of which are unread. */
  readonly replies: number;
}

/** Where the hero has something to catch up on. */
export interface Missed {
  /** The first has 300 replies at every size. None of their replies mentions her. */
  readonly longThreads: readonly [Thread, Thread];
  /** Short threads in which one reply mentions her. */
  readonly threadsWithMention: readonly Thread[];
  /** Sixty rooms, those with the most unread messages first. */
  readonly unreadRooms: readonly string[];
  readonly unreadPartners: readonly string[];
  readonly unreadGroups: readonly string[];
  /** The ID of the last message in #announcements, which has as many emoji as a message takes. */
  readonly cheered: number;
}

/** One message of the holiday. */
type Step = () => Promise<unknown>;

const LONG_THREAD_REPLIES = 300;
const SHORT_THREAD_REPLIES = 3;
/** At full size, the busy room at index n gets this many messages divided by n + 1. */
const ROOM_MESSAGES = 900;

export async function playHoliday(
  accounts: Accounts,
  team: Team,
  random: Stream,
  size: number,
): Promise<Missed> {
  const scaled = (fullCount: number): number => Math.ceil(fullCount * size);
  const writerIn = (room: string): string => {
    const members = team.rooms.find(({ name }) => name === room)?.members ?? [];
    return random.pick(members.filter((member) => team.colleagues.includes(member)));
  };

  // She starts some threads, and leaves.
  const startThread = async (room: string, text: string, replies: number): Promise<Thread> => ({
    room,
    id: await accounts.post(HERO, room, text),
    replies,
  });
  const longThreads = [
    await startThread('#engineering', 'Proposal: move the database. Comments, please', LONG_THREAD_REPLIES),
    await startThread('#general', 'Where shall the summer party be?', scaled(LONG_THREAD_REPLIES)),
  ] as const;
  const shortThreads: Thread[] = [];
  for (const { name } of sample(random, team.heroRooms.slice(4), 25))
    shortThreads.push(
      await startThread(name, `Before I leave: ${sentence(random, 10)}`, SHORT_THREAD_REPLIES),
    );
  await accounts.disconnect(HERO);

  // Choose where the others write.
  const sideRooms = sample(random, team.heroRooms.slice(MAIN_ROOMS.length), 52);
  const unreadRooms = [...MAIN_ROOMS, ...sideRooms.map(({ name }) => name)];
  const unreadPartners = team.partners.filter((partner) => team.colleagues.includes(partner)).slice(0, 18);
  const threadsWithMention = shortThreads.slice(0, 10);

  const post =
    (room: string, text: string): Step =>
    () =>
      accounts.post(writerIn(room), room, text);
  const repliesIn = (thread: Thread): Step[] =>
    times(thread.replies, (index) => {
      const isMention = index === 0 && threadsWithMention.includes(thread);
      const text = isMention ? `@${HERO} please approve: ${sentence(random)}` : sentence(random);
      return () => accounts.comment(writerIn(thread.room), thread.id, text);
    });
  const steps: Step[] = [
    ...unreadRooms.flatMap((room, index) =>
      times(scaled(ROOM_MESSAGES / (index + 1)), () => post(room, sentence(random))),
    ),
    ...times(scaled(150), (index) =>
      post(random.pick(unreadRooms), `@${HERO} question ${index}: ${sentence(random)}`),
    ),
    ...[...longThreads, ...shortThreads].flatMap(repliesIn),
    ...times(scaled(200), (index) => () => {
      const room = random.pick(unreadRooms.slice(4, 12));
      return sendFile(accounts, writerIn(room), room, index, sentence(random, 5));
    }),
    ...times(scaled(400), () => () => {
      const report = `build ${secretCode(random).slice(0, 7)} ${random.pick(['passed', 'failed'])}`;
      return accounts.post(random.pick(BOTS), '#alerts', report);
    }),
    ...unreadPartners.flatMap((partner) =>
      times(3, () => () => accounts.post(partner, HERO, sentence(random))),
    ),
  ];
  for (const step of sample(random, steps)) await step();

  const unreadGroups = await writeInGroups(accounts, team, random);
  const cheered = await announce(accounts, team, random);
  return { longThreads, threadsWithMention, unreadRooms, unreadPartners, unreadGroups, cheered };
}

/** Sends a text file if the number is even, and otherwise a picture. */
async function sendFile(
  accounts: Accounts,
  sender: string,
  room: string,
  number: number,
  caption: string,
): Promise<void> {
  const [extension, body] =
    number % 2 === 0 ? ['txt', Buffer.from(`${caption}\n`.repeat(30))] : ['png', picture(320, 160 + number)];
  const name = `Quarterly_report_final_v${number}_with_comments_from_finance.${extension}`;

  const [url] = await accounts.ask(sender, `upload|${body.length}`);
  const response = await fetch(`${url}&name=${name}`, { method: 'POST', body: new Uint8Array(body) });
  if (!response.ok) throw new Error(`The upload of ${name} failed: ${await response.text()}`);

  const { id } = (await response.json()) as { readonly id: string };
  await accounts.ask(sender, `file|${room}|${id}|${caption}`);
}

/** Returns the names of the group conversations that got messages. */
async function writeInGroups(accounts: Accounts, { groups }: Team, random: Stream): Promise<string[]> {
  const names: string[] = [];
  for (const group of groups.slice(0, 5)) {
    const [opener = '', ...others] = group;
    const name = await accounts.openGroup(opener, [HERO, ...others]);
    for (const writer of times(5, () => random.pick(group)))
      await accounts.post(writer, name, sentence(random));
    names.push(name);
  }
  return names;
}

/** Posts a message to which every colleague reacts. Returns its ID. */
async function announce(accounts: Accounts, { colleagues }: Team, random: Stream): Promise<number> {
  const id = await accounts.post(ADMIN, '#announcements', 'We have signed the big contract!');

  for (const [index, emoji] of EMOJI.entries()) {
    const reactors = index === 0 ? colleagues : sample(random, colleagues, 1 + (index % 9));
    for (const colleague of reactors) await accounts.ask(colleague, `react|${id}|${emoji}`);
  }
  return id;
}
