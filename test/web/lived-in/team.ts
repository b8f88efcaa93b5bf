/* Draws the people of the lived-in chat, and the conversations that they are in. */

import type { Stream } from '../../simulation/world/dice.ts';
import { sample, times } from './texts.ts';

/** The user from whose side tests see the chat. She is in 90 rooms, and is back from a holiday. */
export const HERO = 'mia';
/** An administrator, who is also a moderator of every room. */
export const ADMIN = 'root.admin';
export const BOTS = ['deploy-bot', 'standup-bot', 'pager'];

/** Long names, other scripts and namesakes, by account. None of them leaves, whatever the seed. */
const FIXED_PEOPLE = {
  [HERO]: 'Mia Lindqvist',
  [ADMIN]: 'Ruth Adeyemi',
  'maria.fernandez-de-la-torre': 'María de los Ángeles Fernández de la Torre y Gutiérrez',
  'venkata.subramanian': 'Venkatanarasimha Subramanian Krishnamurthy',
  'k-h.schwarzenberg': 'Dr. Karl-Heinz von Schwarzenberg-Hohenlohe (Finance)',
  'alex.kim': 'Alex Kim',
  'alex.kim2': 'Alex Kim',
  'wang.wei': '王伟',
  'wang.wei2': '王伟',
  yuki: '佐藤 ゆき',
  olena: 'Олена Коваленко-Шевченко',
  layla: 'ليلى عبد الرحمن',
  noa: 'נועה בן־דוד',
  somchai: 'สมชาย ศรีสุวรรณ',
  eleni: 'Ελένη Παπαδοπούλου',
  'thu.ha': 'Nguyễn Thị Thu Hà',
};
/** A leaver for every seed, whose name sorts before those of the two namesakes who stay. */
const FIXED_LEAVER = { account: 'alex.abara', name: 'Alex Abara' };

const FIRST_NAMES =
  `Alex Alexandra Anna Ben Carla Chris Christina Daniel Emma Femi Grace Hugo Ines Jonas Maria
  Mark Martin Omar Priya Sam Tom Zoe`.split(/\s+/);
const LAST_NAMES = `Okafor Schmidt Novak Martin Rossi Tanaka Dubois Walker Haddad Jansen Silva
  Kowalski`.split(/\s+/);

export const SUBJECTS = `billing checkout onboarding search mobile security hiring pricing analytics warehouse
  payroll website support-tools data-platform`.split(/\s+/);
/** There is a room for each of these prefixes with each subject, such as #team-billing. */
const ROOM_PREFIXES = `team proj-2025 proj-2026 customer-northwind customer-contoso incident-2026 help
  ext-agency`.split(/\s+/);

const COMPANY_ROOMS = ['#general', '#random', '#announcements', '#alerts'];
/** The busiest rooms. The hero is a moderator of each. */
export const MAIN_ROOMS = [...COMPANY_ROOMS, '#engineering', '#design', '#sales', '#support'];

const PEOPLE = 60;
const LEAVERS = 15;
const ROOMS_OF_HERO = 90;

export interface Room {
  /** With its `#`. */
  readonly name: string;
  readonly isPrivate: boolean;
  readonly members: readonly string[];
}

export interface Team {
  /** Everybody's display name, by account. Bots are not included. */
  readonly people: ReadonlyMap<string, string>;
  /** The accounts that are deactivated. */
  readonly leavers: readonly string[];
  /** The people who stay, without the hero. */
  readonly colleagues: readonly string[];
  /** All 120 rooms, the busiest first. */
  readonly rooms: readonly Room[];
  /** Those of them that the hero is in. */
  readonly heroRooms: readonly Room[];
  /** The people with whom the hero has a direct conversation. Some have left. */
  readonly partners: readonly string[];
  /** The other participants of each of her group conversations. The first is as large as one can be. */
  readonly groups: readonly (readonly string[])[];
}

export function drawTeam(random: Stream): Team {
  const people = new Map(Object.entries(FIXED_PEOPLE)).set(FIXED_LEAVER.account, FIXED_LEAVER.name);
  const fixedCount = people.size;
  while (people.size < PEOPLE) {
    const [first, last] = [random.pick(FIRST_NAMES), random.pick(LAST_NAMES)];
    people.set(`${first}.${last}`.toLowerCase(), `${first} ${last}`);
  }

  const accounts = [...people.keys()];
  const others = accounts.filter((account) => account !== HERO);
  const leavers = [FIXED_LEAVER.account, ...sample(random, accounts.slice(fixedCount), LEAVERS - 1)];
  const colleagues = others.filter((account) => !leavers.includes(account));

  const rooms = drawRooms(random, others);
  const heroRooms = rooms.filter(({ members }) => members.includes(HERO));
  const partners = sample(random, others, 40);
  return { people, leavers, colleagues, rooms, heroRooms, partners, groups: drawGroups(random, colleagues) };
}

function drawRooms(random: Stream, others: readonly string[]): Room[] {
  const sideRooms = ROOM_PREFIXES.flatMap((prefix) => SUBJECTS.map((subject) => `#${prefix}-${subject}`));
  const ofHero = new Set([...MAIN_ROOMS, ...sample(random, sideRooms, ROOMS_OF_HERO - MAIN_ROOMS.length)]);

  return [...MAIN_ROOMS, ...sideRooms].map((name, index) => {
    const drawn = COMPANY_ROOMS.includes(name) ? others : sample(random, others, random.between(4, 23));
    const members = new Set([ADMIN, ...(ofHero.has(name) ? [HERO] : []), ...drawn]);
    return { name, isPrivate: sideRooms.includes(name) && index % 5 === 0, members: [...members] };
  });
}

/** Each group has another size, because the same people would share one conversation. */
function drawGroups(random: Stream, colleagues: readonly string[]): string[][] {
  return [19, ...times(9, (index) => 2 + index)].map((size) => sample(random, colleagues, size));
}
