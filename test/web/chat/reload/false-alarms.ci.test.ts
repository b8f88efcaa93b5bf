/* States of a correct page that the generator's checks must accept. Ann is signed in, and in Ben's room. */

import { expect, it, onTestFinished } from 'vitest';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { IN_LATER, outgoingCommand } from '../../../../src/web/chat/model/outgoing.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest, secondDevice } from './compare.ts';
import { Page } from './page.ts';
import { World } from './world.ts';

async function setUp() {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());

  cluster.apply('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#hall' });
  cluster.apply('ben', { kind: 'send', to: '#hall', text: 'hello', wallTimeMs: 0 });
  cluster.endBatch();

  const page = await Page.load();
  void page.session.signIn('ann', '');
  await rest(browser);

  const reached = new Set<string>();
  return { cluster, browser, reached, world: new World(cluster, browser, page, { log: [], reached }) };
}

it('accepts the sign for a refused reminder', async () => {
  const { world, reached } = await setUp();
  world.page.session.sender.refuse({
    ...outgoingCommand(IN_LATER, rawLine('later-drop|1')),
    why: 'It is gone.',
  });

  await world.check();
  expect(reached).toContain('shown: unsent in #/later');
});

// An attempt that begins early in a pause of `rest` times out within it.
it.each([30, 31, 32, 33, 34])('waits for the page to connect after an outage of %i s', async (seconds) => {
  const { browser, world } = await setUp();
  browser.setNetwork('down');
  for (let left = seconds; left > 0; left -= 1) {
    await browser.pass(1_000);
    await browser.exchange();
  }

  // Another device has a socket, while the page is still in its backoff.
  browser.setNetwork('up');
  const other = new WebSocket('ws://localhost:8001');
  onTestFinished(() => other.close());

  expect(await world.check()).toBe(true);
});

it.each([22, 26, 30])('waits for a second device to connect after an outage of %i s', async (seconds) => {
  const { cluster, browser, world } = await setUp();
  const laptop = (await secondDevice(browser, world.page))!;
  browser.setNetwork('down');
  for (let left = seconds; left > 0; left -= 1) {
    await browser.pass(1_000);
    await browser.exchange();
  }
  cluster.apply('ben', { kind: 'send', to: '#hall', text: 'again', wallTimeMs: 0 });

  // A reloaded page connects at once.
  browser.setNetwork('up');
  await world.reload();

  await world.check(laptop);
  expect(laptop.state.conversations.get('#hall')?.unread).toBe(2);
});

it('accepts a page that was loaded at the former name of a room', async () => {
  const { cluster, browser, world } = await setUp();
  const send = (to: string) => cluster.apply('ben', { kind: 'send', to, text: 'hi', wallTimeMs: 0 });

  // The page skips a direct message, because it falls far behind in another room.
  browser.setNetwork('down');
  send('ann');
  cluster.apply('ben', { kind: 'found', room: '#noise', entry: 'open', shows: 'all' });
  cluster.apply('ann', { kind: 'join', room: '#noise' });
  for (let count = 0; count < 40; count += 1) send('#noise');
  await world.check();

  // A new device starts before that message, so it is pushed the rename.
  cluster.apply('ann', { kind: 'leave', room: '#noise' });
  cluster.apply('ben', { kind: 'room', room: '#hall', setting: 'name', to: '#den' });
  await world.check();

  await world.reload();
  world.page.screen.go({ kind: 'conversation', name: '#hall', thread: 0 });
  await expect(world.compare()).resolves.toBeUndefined();
});
