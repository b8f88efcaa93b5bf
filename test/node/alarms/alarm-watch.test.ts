/* Who gets an alarm and when, also with a silent node, a full chat, or a restored backup. */

import { describe, expect, it } from 'vitest';
import { send } from '../../chat/harness.ts';
import { FAULT, HEADLINES, HEALTHY, WatchedChat } from './watched-chat.ts';

const { down: DOWN, disk: DISK } = HEADLINES;

function start(limits = {}) {
  const world = new WatchedChat(limits);
  return { world, ann: world.addAdministrator('ann') };
}

describe('alarms', () => {
  it('spare a node that is down for nine minutes twice, but not one that keeps crashing', async () => {
    const { world, ann } = start();
    const flap = async (downMinutes: number, upMinutes: number) => {
      world.reports.set('n3', null);
      await world.pass(downMinutes);
      world.reports.set('n3', HEALTHY);
      await world.pass(upMinutes);
    };

    for (let times = 0; times < 2; times += 1) await flap(9.9, 2);
    expect(world.headlines(ann)).toEqual([]);
    for (let times = 0; times < 6; times += 1) await flap(2, 0.2);
    expect(world.headlines(ann)).toEqual([DOWN[0]]);
  });

  it('do not count time in which no leader has watched', async () => {
    const { world, ann } = start();
    world.reports.set('n3', null);
    await world.pass(1);
    world.chat.advanceTime(3_600_000);
    await world.pass(1);
    expect(world.headlines(ann)).toEqual([]);
  });

  it('stay open while their node is silent, and end when it is removed', async () => {
    const { world, ann } = start();
    world.reports.set('n3', { ...HEALTHY, disk: FAULT });
    await world.pass(1);
    world.reports.set('n3', null);
    await world.pass(30);
    expect(world.headlines(ann)).toEqual([DISK[0], DOWN[0]]);

    world.reports.delete('n3');
    await world.pass(1);
    expect(world.headlines(ann).slice(2)).toEqual(Array(2).fill('Alarm over: n3 is no longer a member'));
  });

  it('are one for a renewal that all nodes report', async () => {
    const { world, ann } = start();
    for (const node of world.reports.keys()) world.reports.set(node, { ...HEALTHY, renewal: FAULT });
    await world.pass(1);
    expect(world.chat.textsInFlight(ann)).toEqual([expect.stringContaining('n1, n2 and n3: Repair it.')]);
  });

  it('add nothing to the log while all is well, or while a reported fault lasts', async () => {
    const { world } = start();
    await world.pass(5);
    expect(world.commandCount).toBe(0);

    world.reports.set('n3', null);
    await world.pass(11);
    const { commandCount } = world;
    await world.pass(5);
    expect(world.commandCount).toBe(commandCount);
  });

  it('are emailed at once if the mailbox is full, and the message follows when there is space', async () => {
    const { world, ann } = start({ mailboxMessages: 1 });
    world.chat.do(world.chat.createUser('bob'), send('ann', 'hello'));
    world.reports.set('n3', { ...HEALTHY, disk: FAULT });
    await world.pass(1);
    expect([world.headlines(ann), world.subjects('ann')]).toEqual([['hello'], [DISK[0]]]);

    world.chat.do(ann, { kind: 'delivered', upTo: 1 });
    await world.pass(1);
    expect([world.headlines(ann), world.subjects('ann')]).toEqual([[DISK[0]], [DISK[0]]]);
  });

  it('get into a chat that refuses its users', async () => {
    const { world, ann } = start({ storedMessages: 32 });
    world.asNode({ kind: 'when-full', mode: 'refuse' });
    for (const name of ['bob', 'cat', 'dan', 'eve', 'fay', 'gus']) {
      const user = world.chat.createUser(name);
      for (let count = 0; count < 32; count += 1) world.chat.do(user, send('bob', 'flood'));
    }
    expect(world.chat.do(ann, send('bob', 'hello'))).toMatchObject({ why: 'chat-full' });

    world.reports.set('n3', { ...HEALTHY, disk: FAULT });
    await world.pass(1);
    expect(world.headlines(ann)).toEqual([DISK[0]]);
  });

  it('are not emailed again while the log loses the record of the email', async () => {
    const { world } = start();
    world.losesCommand = () => world.emails.length > 0;
    world.reports.set('n3', { ...HEALTHY, disk: FAULT });
    await world.pass(3);
    expect(world.subjects('ann')).toEqual([DISK[0]]);
  });

  it('are not repeated or emailed by a restored backup', async () => {
    const { world, ann } = start();
    world.isMailServerUp = false;
    world.reports.set('n3', { ...HEALTHY, disk: FAULT });
    await world.pass(1);

    world.chat.machine.suspendIntegrations();
    world.elect();
    world.isMailServerUp = true;
    await world.pass(2);
    expect([world.headlines(ann), world.emails]).toEqual([[DISK[0]], []]);
  });

  it('keep only the newest 50 notices for each administrator', async () => {
    const { world } = start();
    world.addAdministrator('bob');
    for (let node = 1; node <= 52; node += 1)
      world.asNode({ kind: 'alarm', fault: 'disk', node: `n${node}`, verdict: 'faulty', text: `${node}` });

    const texts = world.chat.machine.people().alarms.emails.map(({ text }) => text);
    expect([texts.length, texts[0], texts.at(-1)]).toEqual([2 * 50, '3', '52']);
  });
});
