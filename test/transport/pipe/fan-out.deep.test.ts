/*
 * Work for many connections or many commands is split over turns of the event loop, so that other clients are
 * not delayed.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

const CLIENT_ID = 'a-client-id-of-22-to-64_chars';

/** Connects `count` users, who join #hall and subscribe to presence notices. */
const connectMembers = (chat: PipeHarness, count: number): readonly SimulatedConnection[] =>
  Array.from({ length: count }, (_, at) => {
    const person = chat.n1.connect();
    person.send(`hello|${CLIENT_ID}${at}|1|device`, `#1|1|p${at}`, '#2|join|#hall', '#3|who|on');
    return person;
  });

/** Runs a single turn of the event loop on n1. */
const turn = (chat: PipeHarness): void => {
  chat.n1.log.run();
  chat.n1.service.flush();
};

/** How many of the connections have been sent this text. */
const countReceivers = (members: readonly SimulatedConnection[], substring: string): number =>
  members.filter((person) => person.writes.some((text) => text.includes(substring))).length;

describe('500 help commands from an anonymous connection', () => {
  it('writes at most 64 replies in one turn, and all of them eventually', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const anonymous = chat.connect();
    const helpText = `${anonymous.send('help').join('\n')}\n`;

    anonymous.sendRaw('help\n'.repeat(500));
    turn(chat);
    const first = anonymous.readRaw();
    expect(first.length / helpText.length).toBeLessThanOrEqual(64);

    // The comparison is a boolean so that a failure does not print 500 help texts.
    chat.settle();
    expect(first + anonymous.readRaw() === helpText.repeat(500)).toBe(true);
  });

  it('writes only one reply more in a turn if they have waited for a command', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const anonymous = chat.connect();
    const helpText = `${anonymous.send('help').join('\n')}\n`;

    // The log applies nothing during these turns.
    anonymous.sendRaw(`1|ann\n${'help\n'.repeat(500)}`);
    for (let turns = 0; turns < 20; turns++) chat.n1.service.flush();
    turn(chat);
    const first = anonymous.readRaw();
    expect(Math.floor(first.length / helpText.length)).toBeLessThanOrEqual(65);

    chat.settle();
    expect((first + anonymous.readRaw()).endsWith(helpText.repeat(500))).toBe(true);
  });
});

describe('pipelined commands', () => {
  /** Pipelines 500 commands, and returns how many of them the node submits before any has been applied. */
  const countSubmittedAtOnce = (line: (at: number) => string): number => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    ann.sendRaw(Array.from({ length: 500 }, (_, at) => `${line(at)}\n`).join(''));
    chat.n1.service.flush();
    const { open } = chat.n1.log;
    chat.settle();
    expect(ann.read()).toHaveLength(500);
    return open;
  };

  it('submits at most 32 at a time if their cost grows with the state', () => {
    expect(countSubmittedAtOnce((at) => `topic|#hall|${at}`)).toBe(32);
  });

  it('submits all at once if they are messages', () => {
    expect(countSubmittedAtOnce((at) => `3|#hall|${at}`)).toBe(500);
  });
});

describe('pushes to a large room', () => {
  it('pushes a message to at most 256 members per turn, without delaying other messages', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    const members = connectMembers(chat, 600);
    const [bob, zoe] = [chat.createUser('bob'), chat.createUser('zoe')];

    ann.sendRaw('3|#hall|good morning\n');
    turn(chat);
    expect(countReceivers(members, 'good morning')).toBeLessThanOrEqual(256);

    // A direct message that is sent in the second turn arrives by the fourth.
    bob.sendRaw('3|zoe|hi\n');
    turn(chat);
    expect(countReceivers(members, 'good morning')).toBeLessThanOrEqual(512);
    turn(chat);
    turn(chat);
    expect(zoe.read()).toContain('bob: hi');

    chat.settle();
    expect(countReceivers(members, 'good morning')).toBe(600);
  });

  it('pushes the reactions to 300 messages to every member, a limited number per turn', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    const members = connectMembers(chat, 200);
    const first = chat.cluster.machine.conversations().last + 1;
    for (let at = 0; at < 300; at += 1) ann.send('3|#hall|what do you think?');
    for (const person of members) person.read();

    ann.sendRaw(Array.from({ length: 300 }, (_, at) => `react|${first + at}|👍\n`).join(''));
    turn(chat);
    const maxPerMember = Math.max(
      ...members.map((person) => person.readRaw().split('!reactions|').length - 1),
    );
    expect(maxPerMember).toBeGreaterThan(0);
    expect(maxPerMember).toBeLessThanOrEqual(128);

    chat.settle();
    for (const person of members) {
      const output = person.writes.join('');
      expect(output.split('!reactions|').length - 1).toBe(300);
      expect(output).toContain(`!reactions|#hall|${first + 299}|👍 1 ann\n`);
    }
  });

  it('pushes every offline notice when 25 members disconnect at once', () => {
    const chat = new PipeHarness();
    chat.createUser('ann').send('create|#hall');
    const members = connectMembers(chat, 50);

    for (const person of members.slice(0, 25)) chat.n1.service.closed(person.socket);
    chat.settle();
    chat.advance(100);

    for (const person of members.slice(25)) {
      const output = person.writes.join('');
      for (let at = 0; at < 25; at += 1) expect(output).toContain(`!offline|p${at}\n`);
    }
  });

  it('stops notices at the output limit of a client that does not read, and resumes later', () => {
    const chat = new PipeHarness({ commandBurst: 1_000_000, outputBytesPerConnection: 10_000 });
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    const [slow] = connectMembers(chat, 1);
    const first = chat.cluster.machine.conversations().last + 1;
    ann.send(...Array.from({ length: 100 }, () => '3|#hall|hi'));

    slow!.read();
    slow!.stopReading();
    // ann adds and removes a reaction on all 100 messages, 20 times over.
    for (let round = 0; round < 40; round += 1)
      ann.send(
        ...Array.from(
          { length: 100 },
          (_, at) => `${round % 2 === 0 ? 'react' : 'unreact'}|${first + at}|👍`,
        ),
      );
    const buffered = slow!.readRaw();
    expect(buffered).toContain('!reactions|');
    // The output limit, plus some room for the last batch of notices.
    expect(buffered.length).toBeLessThan(10_000 + 64 * 50);

    slow!.resumeReading();
    chat.advance(100);
    expect(slow!.readRaw()).toContain('!reactions|');
  });
});
