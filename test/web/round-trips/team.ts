/* The team whose page the tests count the round trips of. Its user is ann, and the others are p0, p1, …. */

import type { Browser } from 'playwright-core';
import { expect } from 'vitest';
import type { RealCluster } from '../../support/real-cluster.ts';
import { Person } from '../person.ts';
import { holdSockets, roundTrip, roundTripsUntilRest } from './held-socket.ts';

export interface TeamSize {
  readonly rooms: number;
  readonly directs: number;
  readonly people: number;
}

export const TEAM: TeamSize = { rooms: 30, directs: 10, people: 40 };

/** A busy machine must not cause elections of its own. */
export const STEADY_TIMINGS = { electionTimeoutMs: 1_500, nodeSilenceMs: 10_000 };

/** This many people write in the two rooms that ann opens. They have the newest accounts. */
const AUTHORS = 30;

export const numbered = (prefix: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${index}`);

/** Runs commands on one connection, and returns the IDs of the lines that they have added. */
export async function runAll(cluster: RealCluster, commands: readonly string[]): Promise<readonly string[]> {
  const client = await cluster.connect(await cluster.leader());
  const ids: string[] = [];
  for (const command of commands) {
    let line = await client.ask(`#x|${command}`);
    for (; !/^#x\|[a-z]/.test(line); line = await client.nextLine())
      ids.push(...(/(?<=^#x\|\+\|id=)\d+/.exec(line) ?? []));
    expect(line, command).toMatch(/^#x\|ok\|/);
  }

  client.send('bye');
  await client.untilEnd();
  return ids;
}

/**
 * Creates the team, and signs ann in. While her page is closed, every conversation gets unread lines. Those
 * of #r0 and #r1 mention her three times, and quote messages that are older than a page of history.
 */
export async function returningUser(
  cluster: RealCluster,
  browser: Browser,
  node: string,
  size: TeamSize,
): Promise<{ readonly ann: Person; readonly address: string }> {
  const [rooms, people] = [numbered('#r', size.rooms), numbered('p', size.people)];
  await runAll(cluster, [
    ...people.flatMap((name, index) => [
      `1|${name}`,
      ...(index < size.rooms ? [`create|#r${index}|all`] : []),
    ]),
    '1|ann',
    ...rooms.map((room) => `join|${room}`),
    `block|p${size.directs}`,
  ]);
  const oldIds = [
    await runAll(cluster, ['0|p0123', ...numbered('3|#r0|old ', 80)]),
    await runAll(cluster, ['0|p1123', ...numbered('3|#r1|old ', 80)]),
  ];

  await runAll(cluster, ['0|ann123', ...oldIds.map((ids, room) => `read|#r${room}|${ids.at(-1)}`)]);

  const ann = await Person.open(cluster, node, 'ann', browser);
  await ann.signIn();
  await ann.openConversation('#r0');
  await ann.untilShown('old 79');
  const address = ann.page.url();
  await ann.page.goto('about:blank');
  await holdSockets(ann.page);

  const writes = (name: string, index: number): readonly string[] => {
    const age = size.people - 1 - index;
    const text = age % 10 === 9 ? 'hello @ann' : 'hello';
    const replies = oldIds.flatMap((ids, room) => [`join|#r${room}`, `reply|${ids[age]}|${text}`]);
    return [
      `0|${name}123`,
      ...(index < size.rooms ? numbered(`3|#r${index}|unread `, 3) : []),
      ...(index < size.directs ? ['3|ann|hello'] : []),
      ...(age < AUTHORS ? replies : []),
    ];
  };
  await runAll(cluster, people.flatMap(writes));
  return { ann, address };
}

/** Checks the number of round trips, and prints them if `ROUND_TRIPS` is set. */
export function expectAtMost(what: string, max: number, trips: readonly (readonly string[])[]): void {
  const listing = [`${what}: ${trips.length}`, ...trips.map((lines) => lines.join(' '))].join('\n  ');
  if (process.env['ROUND_TRIPS'] !== undefined) process.stdout.write(`${listing}\n`);
  expect.soft(trips.length, listing).toBeLessThanOrEqual(max);
}

/** Loads the page, checks that one round trip shows the room, and returns them all. */
export async function load(ann: Person, address: string): Promise<readonly (readonly string[])[]> {
  await ann.page.goto('about:blank');
  await ann.page.goto(address);

  const first = await roundTrip(ann.page);
  expect.soft(await ann.messages()).not.toEqual([]);
  expect.soft(first).toContain('history|#r0|100');
  return [first, ...(await roundTripsUntilRest(ann.page))];
}
