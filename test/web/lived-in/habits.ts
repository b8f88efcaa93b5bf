/* What the team has set up over the years: profiles, user groups, webhooks, pins, and the hero's lists. */

import { WEEKDAYS } from '../../../src/chat/text/later.ts';
import type { Stream } from '../../simulation/world/dice.ts';
import { until } from '../../support/until.ts';
import type { Accounts } from './accounts.ts';
import { DAY_MS } from './past.ts';
import { ADMIN, BOTS, HERO, MAIN_ROOMS, SUBJECTS, type Team } from './team.ts';
import { EMOJI, sample, secretCode, sentence, times } from './texts.ts';

const SECTIONS = [
  'Customers',
  'Projects 2025',
  'Projects 2026',
  'Incidents',
  'My teams',
  'Agencies and other outsiders',
  'Help desks',
  'Social',
  'Read on Fridays',
  'Hiring',
  'Finance',
  'Zzz old',
];

/** The repeats are due in three days, so that none fires during a test. */
const REPEAT = `${WEEKDAYS[(new Date().getUTCDay() + 2) % 7]} 09:00 Europe/Berlin`;

export async function setUpHabits(accounts: Accounts, team: Team, random: Stream): Promise<void> {
  for (const bot of BOTS) await accounts.askAll(bot, ['profile|bot|yes', 'join|#alerts']);
  for (const colleague of sample(random, team.colleagues, 15))
    await accounts.ask(colleague, `profile|status|${random.pick(EMOJI)} ${sentence(random, 8)}`);

  await administer(accounts, team, random);
  await joinUserGroups(accounts, team, random);
  await arrangeSidebar(accounts, team, random);
  await fillLater(accounts, team, random);
}

async function administer(accounts: Accounts, { rooms }: Team, random: Stream): Promise<void> {
  const displayNames = sample(random, rooms.slice(MAIN_ROOMS.length), 12).map(
    ({ name }) => `room|${name}|display|${name.slice(1).replaceAll('-', ' ')} – Übergabe & Nacharbeiten`,
  );
  const webhooks = rooms.slice(0, 30).map(({ name }, index) => {
    const room = index < 10 ? '#alerts' : name;
    return `hook|${room}|${random.pick(SUBJECTS)}-ci-${index}|${secretCode(random)}`;
  });
  const invitations = times(
    30,
    (index) => `admin|invite|${secretCode(random)}|candidate.number${index}@subsidiary.example.com`,
  );
  await accounts.askAll(ADMIN, [...displayNames, ...webhooks, ...invitations]);

  for (const room of ['#general', '#engineering', '#design']) {
    const pins = sample(random, await newestTexts(accounts, room), 20).map((id) => `pin|${id}`);
    await accounts.askAll(ADMIN, pins);
  }
}

/** People add themselves, because an administrator can make only 100 changes a day. */
async function joinUserGroups(accounts: Accounts, { colleagues }: Team, random: Stream): Promise<void> {
  const join = async (group: string, members: readonly string[]): Promise<void> => {
    for (const member of members) await accounts.ask(member, `user-group|${group}|${member}|yes`);
  };

  for (const [index, subject] of SUBJECTS.entries()) {
    const members = sample(random, colleagues, 3 + index);
    await join(`${subject}-team`, index % 3 === 0 ? [HERO, ...members] : members);
  }
  await join('everyone-in-the-berlin-office', sample(random, colleagues, 40));
}

async function arrangeSidebar(
  accounts: Accounts,
  { heroRooms, partners }: Team,
  random: Stream,
): Promise<void> {
  const sideRooms = heroRooms.slice(MAIN_ROOMS.length).map(({ name }) => name);
  const inSections = sample(random, sideRooms, 60);
  const favourites = ['#general', '#engineering', ...partners.slice(0, 2)];
  const muted = ['#alerts', '#random', ...sample(random, sideRooms, 8)];

  await accounts.askAll(HERO, [
    ...inSections.map((room, index) => `section|${room}|${SECTIONS[index % SECTIONS.length]}`),
    ...favourites.map((conversation) => `star|${conversation}|yes`),
    ...muted.map((room) => `notify|${room}|none`),
  ]);
}

async function fillLater(accounts: Accounts, { heroRooms }: Team, random: Stream): Promise<void> {
  for (const { name } of heroRooms.slice(0, 50))
    await accounts.ask(HERO, `save|${random.pick(await newestTexts(accounts, name))}`);

  const inDays = (days: number): string =>
    `${new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 16)}Z`;
  const reminders = times(20, (index) => `remind|${inDays(index + 1)}||${sentence(random, 8)}`);
  const posts = MAIN_ROOMS.map(
    (room, index) => `schedule|${room}|${inDays(index + 1)}|${sentence(random, 12)}`,
  );
  await accounts.askAll(HERO, [...reminders, ...posts, `schedule|#engineering|${REPEAT}|Time for the demo!`]);

  // The hero has read two reminders, but not cleared them.
  const about = random.pick(await newestTexts(accounts, '#design'));
  await accounts.askAll(HERO, [
    'remind|now||Hand in the travel expenses',
    `remind|now|${about}|Give feedback`,
  ]);
  const due = await until('both reminders are sent', async () => {
    const sent = (await accounts.ask(HERO, 'later')).filter((line) => line.includes('status=reminded'));
    return sent.length === 2 && sent;
  });
  await accounts.ask(HERO, 'read|RemindServ|999999999');

  // The version in which an item names its message also lets reminders repeat.
  if (due.some((line) => line.includes(';sent=')))
    await accounts.ask(HERO, `remind|${REPEAT}||Write the weekly report`);
}

/** The IDs of the texts among a room's newest lines. */
async function newestTexts(accounts: Accounts, room: string): Promise<string[]> {
  const lines = await accounts.ask(ADMIN, `history|${room}|100`);
  return lines
    .map((line) => line.split('|'))
    .flatMap(([id = '', , , , kind]) => (kind === 'text' ? [id] : []));
}
