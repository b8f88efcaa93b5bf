/*
 * `conclave chat` in a chat with guests, on a real node. Ann owns the open rooms #acme and #staff. The guest
 * gus is in #acme, and the members bob and eve are in #staff.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createClient, type DeviceClient } from '../../../src/client/index.ts';
import { conclave } from '../../support/conclave.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { fakeTerminal } from './fake-terminal.ts';

type Terminal = ReturnType<typeof fakeTerminal>;

const PASSWORD = 'correct horse battery';
let cluster: RealCluster;
let ann: DeviceClient;

function openTerminal(): Terminal {
  const terminal = fakeTerminal({ nodes: cluster.clientNodes('n1') });
  onTestFinished(async () => void (await terminal.quit()));
  return terminal;
}

async function loggedIn(name: string, prompt: string): Promise<Terminal> {
  const terminal = openTerminal();
  await terminal.type(name, `Password for ${name}`);
  await terminal.type(PASSWORD, prompt);
  return terminal;
}

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  ann = createClient({ nodes: cluster.clientNodes('n1'), as: 'device', onMessage: () => undefined });
  await ann.createAccount('ann', PASSWORD);
  for (const room of ['#acme', '#staff']) await ann.createRoom(room);
  await ann.command('room|#acme|shows|all');
  await ann.send('#acme', 'the quote is ready');

  for (const [name, room] of Object.entries({ gus: '#acme', bob: '#staff', eve: '#staff' })) {
    const connection = await cluster.connect('n1');
    for (const line of [`1|${name}|${PASSWORD}`, `join|${room}`]) await connection.ask(line);
  }
  await conclave(cluster, 'users', 'registration', 'invited');
  await conclave(cluster, 'users', 'make-guest', 'gus');
});

afterAll(async () => {
  await ann.close();
  await cluster.remove();
});

describe("a member's terminal", () => {
  it('marks guests in /members, /people and /rooms', async () => {
    const terminal = await loggedIn('ann', 'ann> ');
    await terminal.type('/members #acme', 'gus, guest');
    await terminal.type('/people', 'eve');
    await terminal.type('/rooms', '#staff  3 members');

    expect(terminal.screen().match(/\w+, guest/g)).toEqual(['gus, guest', 'gus, guest']);
    expect(terminal.screen().match(/#\w+ .*guests?\)/g)).toEqual(['#acme  2 members (1 guest)']);
  });

  it('reports guests whenever a room, group or direct conversation with one is opened', async () => {
    const bob = await loggedIn('bob', 'bob → #staff');
    await bob.type('/join #acme', 'bob → #acme');
    await bob.type('/to gus', 'bob → gus');
    await bob.type('/talk ann gus', 'bob → #ann-bob-gus');
    await bob.type('/to #acme\r/leave', 'you left #acme');

    expect(bob.screen().match(/#\S+ has .*who|talking to gus, guest/g)).toEqual([
      '#acme has 1 guest; /members shows who',
      'talking to gus, guest',
      expect.stringMatching(/^#ann-bob-gus\S* has 1 guest/),
      '#acme has 1 guest; /members shows who',
    ]);
  });

  it('names the guests of an opened room to a moderator, who can admit more', async () => {
    const ann = await loggedIn('ann', 'ann> ');
    await ann.type('/to #acme', '#acme has');
    expect(ann.screen()).toContain('#acme has 1 guest: gus');
  });

  it('reports when a member of the open room is made a guest, and a member again', async () => {
    const terminal = await loggedIn('ann', 'ann> ');
    await terminal.type('/to #staff', 'ann → #staff');
    expect(terminal.screen()).not.toContain('#staff has');

    await conclave(cluster, 'users', 'make-guest', 'eve');
    await terminal.shows('#staff has 1 guest');
    await conclave(cluster, 'users', 'make-member', 'eve');
    await terminal.shows('#staff has no guests now');
  });
});

describe("a guest's terminal", () => {
  it('signs up with an invitation, and then chats, searches and sends files without a refusal', async () => {
    const invitation = await conclave(cluster, 'invitations', 'create', '--guest', '#acme');
    const [, code = ''] = /register\|([\w-]+)/.exec(invitation) ?? [];
    const first = openTerminal();
    await first.type(`/raw register|${code}|zoe|${PASSWORD}`, 'zoe → #acme');

    const zoe = await loggedIn('zoe', 'zoe → #acme');
    await ann.send('#acme', 'welcome, zoe');
    await zoe.shows('ann: welcome, zoe');
    await zoe.type('thanks\r/search thanks', '#acme zoe: thanks');
    await zoe.type('/search quote', '#acme ann: the quote is ready');
    await zoe.type('/history', 'No earlier messages');

    const file = join(cluster.folder, 'order.txt');
    writeFileSync(file, 'two crates');
    await zoe.type(`/send ${file}`, 'order.txt was sent to #acme');
    await zoe.type('/to ann a question\r/rooms', '(2 guests)');
    expect((await ann.history('zoe')).map(({ text }) => text)).toEqual(['a question']);

    expect(first.screen().match(/zoe is here as a guest/g)).toHaveLength(1);
    expect(first.screen() + zoe.screen()).not.toMatch(/cannot|log in first|unknown|#staff|\beve\b/i);
  });
});
