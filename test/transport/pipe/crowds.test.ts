import { describe, expect, it } from 'vitest';
import { PipeHarness, type Person } from './pipe-harness.ts';

const ID = 'a-client-id-of-22-to-64_chars';

/** Devices of so many people, all in #hall, which are told who comes and goes. */
const crowdOf = (chat: PipeHarness, count: number): readonly Person[] =>
  Array.from({ length: count }, (_, at) => {
    const person = chat.n1.connect();
    person.says(`hello|${ID}${at}|1|device`, `#1|1|p${at}`, '#2|join|#hall', '#3|who|on');
    return person;
  });

/** What the node does before anybody else has a turn. */
const turn = (chat: PipeHarness): void => {
  chat.n1.log.run();
  chat.n1.service.flush();
};

const told = (crowd: readonly Person[], what: string): number =>
  crowd.filter((person) => person.writes.some((text) => text.includes(what))).length;

describe('a flood of `help` from a connection that is not logged in', () => {
  it('is answered in portions of bounded size, and completely', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const stranger = chat.connect();
    const answer = `${stranger.says('help').join('\n')}\n`;
    stranger.sends('help\n'.repeat(500));
    turn(chat);
    const first = stranger.readRaw();
    expect(first.length / answer.length).toBeLessThanOrEqual(64);
    chat.settle();
    expect(first + stranger.readRaw() === answer.repeat(500)).toBe(true);
  });
});

describe('a connection that sends many commands at once', () => {
  const aheadOfOthers = (line: (at: number) => string): number => {
    const chat = new PipeHarness();
    const ann = chat.person('ann');
    ann.says('create|#hall');
    ann.sends(Array.from({ length: 500 }, (_, at) => `${line(at)}\n`).join(''));
    chat.n1.service.flush();
    const { open } = chat.n1.log;
    chat.settle();
    expect(ann.read()).toHaveLength(500);
    return open;
  };

  it('has 32 of them in the log at a time, if their cost grows with the state', () => {
    expect(aheadOfOthers((at) => `topic|#hall|${at}`)).toBe(32);
  });

  it('has all of them there, if they are messages', () => {
    expect(aheadOfOthers((at) => `3|#hall|${at}`)).toBe(500);
  });
});

describe('of many people at one node', () => {
  it('some hear a line in this turn and others in the next, and nobody else waits for all of them', () => {
    const chat = new PipeHarness();
    const ann = chat.person('ann');
    ann.says('create|#hall');
    const crowd = crowdOf(chat, 600);
    const [bob, zoe] = [chat.person('bob'), chat.person('zoe')];
    ann.sends('3|#hall|good morning\n');
    turn(chat);
    expect(told(crowd, 'good morning')).toBeLessThanOrEqual(256);
    bob.sends('3|zoe|hi\n');
    turn(chat);
    expect(told(crowd, 'good morning')).toBeLessThanOrEqual(512);
    turn(chat);
    turn(chat);
    expect(zoe.read()).toContain('bob: hi');
    chat.settle();
    expect(told(crowd, 'good morning')).toBe(600);
  });

  it('all are told of many reactions at once, a few at a time, and of the last state of each', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const ann = chat.person('ann');
    ann.says('create|#hall');
    const crowd = crowdOf(chat, 200);
    const first = chat.cluster.machine.conversations()!.last + 1;
    for (let at = 0; at < 300; at += 1) ann.says('3|#hall|what do you think?');
    for (const person of crowd) person.read();
    ann.sends(Array.from({ length: 300 }, (_, at) => `react|${first + at}|👍\n`).join(''));
    turn(chat);
    const most = Math.max(...crowd.map((person) => person.readRaw().split('!reactions|').length - 1));
    expect(most).toBeGreaterThan(0);
    expect(most).toBeLessThanOrEqual(128);
    chat.settle();
    for (const person of crowd) {
      const all = person.writes.join('');
      expect(all.split('!reactions|').length - 1).toBe(300);
      expect(all).toContain(`!reactions|#hall|${first + 299}|👍 1 ann\n`);
    }
  });

  it('each is told who comes and goes, however many do at once', () => {
    const chat = new PipeHarness();
    chat.person('ann').says('create|#hall');
    const crowd = crowdOf(chat, 50);
    for (const person of crowd.slice(0, 25)) chat.n1.service.closed(person.socket);
    chat.settle();
    chat.pass(100);
    for (const person of crowd.slice(25)) {
      const all = person.writes.join('');
      for (let at = 0; at < 25; at += 1) expect(all).toContain(`!offline|p${at}\n`);
    }
  });

  it('who reads nothing is sent no more notices than may wait for a connection, and is told the rest later', () => {
    const chat = new PipeHarness({ commandBurst: 1_000_000, outputBytesPerConnection: 10_000 });
    const ann = chat.person('ann');
    ann.says('create|#hall');
    const [slow] = crowdOf(chat, 1);
    const first = chat.cluster.machine.conversations()!.last + 1;
    ann.says(...Array.from({ length: 100 }, () => '3|#hall|hi'));
    slow!.read();
    slow!.stopsReading();
    for (let round = 0; round < 40; round += 1)
      ann.says(
        ...Array.from(
          { length: 100 },
          (_, at) => `${round % 2 === 0 ? 'react' : 'unreact'}|${first + at}|👍`,
        ),
      );
    const waiting = slow!.readRaw();
    expect(waiting).toContain('!reactions|');
    expect(waiting.length).toBeLessThan(10_000 + 64 * 50);
    slow!.readsAgain();
    chat.pass(100);
    expect(slow!.readRaw()).toContain('!reactions|');
  });
});
