/* Takes the README's picture of the chat: an invented team prepares a release, on a real cluster. */

import { setTimeout as pause } from 'node:timers/promises';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { createClient } from '../../src/client/index.ts';
import type { ChatClient } from '../../src/client/index.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { Person } from './person.ts';

/** The colleagues of Ann, whose page the picture shows. */
type Team = Readonly<Record<'ben' | 'carla' | 'dev' | 'zoe', ChatClient>>;

const ROOMS = ['#design', '#ops', '#release', '#support'];
/** The hour that the page shows, whenever the picture is taken. */
const LOCAL_HOUR = 10;
/** The pause between the parts of the conversation, so that their times differ. */
const PAUSE_MS = 25_000;

const QUERY = [
  'Found it. The export scans the whole table of orders, so I added an index:',
  '```sql',
  'CREATE INDEX CONCURRENTLY by_customer',
  '  ON orders (customer_id, created_at);',
  '```',
].join('\n');

/** Saves a picture of #release with an open thread. `screen` has the size of the picture. */
export async function takeTeamChat(
  browser: Browser,
  screen: BrowserContextOptions,
  path: string,
): Promise<void> {
  const cluster = await RealCluster.launch();
  const connect = (): ChatClient =>
    createClient({ nodes: cluster.clientNodes('n2'), as: 'device', onMessage: () => {} });
  const team: Team = { ben: connect(), carla: connect(), dev: connect(), zoe: connect() };

  try {
    const options = { ...screen, locale: 'en-US', timezoneId: zoneWithHour(LOCAL_HOUR) };
    const ann = await Person.open(cluster, 'n1', 'Ann Miller', browser, options);

    await signUp(ann, team);
    await writeElsewhere(ann, team);
    await discussRelease(ann, team);

    await ann.page.mouse.move(0, 0);
    await ann.page.screenshot({ path });
    await ann.page.context().close();
  } finally {
    await Promise.all(Object.values(team).map((client) => client.close()));
    await cluster.remove();
  }
}

/** A time zone in which the time is within this hour. */
function zoneWithHour(hour: number): string {
  // The names count the hours behind UTC, here from -12 to 11.
  const hoursBehind = ((new Date().getUTCHours() - hour + 36) % 24) - 12;
  return hoursBehind < 0 ? `Etc/GMT${hoursBehind}` : `Etc/GMT+${hoursBehind}`;
}

/** Creates the accounts and the rooms, which everybody joins. */
async function signUp(ann: Person, team: Team): Promise<void> {
  await ann.createAccount();
  for (const [client, account, name] of [
    [team.ben, 'ben', 'Ben Yılmaz'],
    [team.carla, 'carla', 'Carla Gómez'],
    [team.dev, 'dev', 'Dev Patel'],
    [team.zoe, 'zoe', 'Zoë Quinn'],
  ] as const) {
    await client.createAccount(account);
    await client.setName(name);
  }

  for (const room of ROOMS) {
    await team.ben.createRoom(room);
    for (const client of Object.values(team)) await client.joinRoom(room);
    await ann.openConversation(room);
    await ann.page.getByRole('button', { name: `Join ${room}` }).click();
    await ann.page.getByRole('textbox', { name: `Message to ${room}` }).waitFor();
  }
  await team.ben.setTopic('#release', '2.4 ships on Thursday');
}

/** Fills the sidebar with direct messages and unread rooms. */
async function writeElsewhere(ann: Person, { ben, carla, dev, zoe }: Team): Promise<void> {
  for (const [client, account, text] of [
    [dev, 'dev', 'Thanks for the review!'],
    [carla, 'carla', 'I have moved our call to Friday.'],
    [zoe, 'zoe', 'The notes are in the wiki.'],
  ] as const) {
    await client.send('ann.miller', text);
    await ann.openConversation(account);
    await ann.page.locator('.message', { hasText: text }).waitFor();
    await ann.send('👍');
  }
  await ann.page.getByRole('button', { name: 'No notifications' }).click();
  await ann.openConversation('#release');

  await zoe.send('#support', 'A customer asks when the export will be faster.');
  await dev.send('#support', 'On Thursday, if all goes well.');
  await carla.send('#design', '@ann.miller the new icons are ready for review.');
  await ben.send('ann.miller', 'Lunch at 12?');
}

/** Writes the conversation in #release, and leaves its thread open on Ann's page. */
async function discussRelease(ann: Person, { ben, carla, dev, zoe }: Team): Promise<void> {
  await ben.send('#release', 'Good morning! The release candidate is on staging.');
  const problem = await carla.send(
    '#release',
    'One blocker: the **CSV export** times out for our largest customers.',
  );
  await ben.react(problem, '👀');
  await dev.comment(problem, 'Same here. It fails after 30 seconds.');
  await pause(PAUSE_MS);

  await zoe.comment(problem, 'I’ll look at the query plan.');
  await pause(PAUSE_MS);

  const fix = await zoe.send('#release', QUERY);
  for (const client of [ben, carla, dev]) await client.react(fix, '🎉');
  await dev.react(fix, '🚀');
  await zoe.comment(problem, 'The index is on staging. @carla can you try again?');
  await pause(PAUSE_MS);

  const result = await carla.comment(problem, 'Two seconds for a whole year of orders. Thank you!');
  for (const client of [dev, zoe]) await client.react(result, '🙌');
  await ben.send('#release', 'That was the last open bug. @ann.miller can you tag the release?');
  await ann.page.locator('.message', { hasText: 'the last open bug' }).waitFor();
  await pause(PAUSE_MS);

  await ann.send('Tagged as `v2.4.0`. Nice work, everyone!');
  await ann.page.getByRole('button', { name: /4 replies/ }).click();
  await ann.page.locator('.thread .message', { hasText: 'Two seconds' }).getByText('🙌').waitFor();
}
