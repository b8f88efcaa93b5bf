/* Reminders and scheduled posts on real nodes. The tests share a cluster, and each has its own accounts. */

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { DAY_MS, HOUR_MS } from '../../src/base/units.ts';
import { BIN } from '../support/command.ts';
import { conclave, spawned } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { IrcClient } from '../transport/irc/irc-harness.ts';

const PASSWORD = 'open sesame';
const AUTHORS = 10;
const TIMERS_EACH = 20;
/** How far ahead timers are set, so that a test can prepare for them. */
const LEAD_MS = 3_000;

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch({ irc: true, tuned: true });
});
afterAll(() => cluster?.remove());

const iso = (timeMs: number): string => new Date(timeMs).toISOString();

/** Sends a request that must succeed. Returns the lines before its last, and skips pushed messages. */
async function request(client: LineClient, line: string): Promise<readonly string[]> {
  client.send(`#1|${line}`);
  const lines: string[] = [];
  for (;;) {
    const [, code, text = ''] = /^#1\|([^|]*)\|(.*)/.exec(await client.nextLine()) ?? [];
    if (code === undefined) continue;
    if (code === 'ok') return lines;
    expect(code, `${line}: ${text}`).toBe('+');
    lines.push(text);
  }
}

/** Opens a connection for this test, and sends these requests. */
async function connect(id: string, ...lines: readonly string[]): Promise<LineClient> {
  const client = await cluster.connect(id);
  onTestFinished(() => client.destroy());
  for (const line of lines) await request(client, line);
  return client;
}

/** The texts of a conversation's messages, oldest first. */
async function textsIn(client: LineClient, conversation: string): Promise<readonly string[]> {
  const lines = await request(client, `history|${conversation}|100`);
  return lines.flatMap((line) => /\|text\|\d*\|(.*)/.exec(line)?.[1] ?? []);
}

async function countWaiting(client: LineClient): Promise<number> {
  return (await request(client, 'later')).filter((it) => it.includes('status=waiting')).length;
}

const untilWaiting = (client: LineClient, count: number): Promise<unknown> =>
  until(`at most ${count} timers wait`, async () => (await countWaiting(client)) <= count);

async function restart(id: string, program?: string): Promise<void> {
  await cluster.kill(id);
  cluster.start(id, program);
  await cluster.untilVoting(id);
  await cluster.leader();
}

describe('an idle cluster', () => {
  it('adds no log entries while timers wait', async () => {
    const leader = await cluster.leader();
    const lastIndex = async (): Promise<number> => (await cluster.status(leader))!.lastIndex;
    const farOff = iso(Date.now() + 12 * HOUR_MS);
    const ann = await connect(
      leader,
      '1|ann',
      'create|#ann',
      `remind|${farOff}||call Bob`,
      `schedule|#ann|${farOff}|once`,
      `schedule|#ann|mon,thu ${farOff.slice(11, 16)} UTC|often`,
      'schedule|#ann|now|first',
    );
    await untilWaiting(ann, 3);
    const before = await lastIndex();

    // One more post shows that the leader keeps looking at its timers. It takes two entries.
    await request(ann, `schedule|#ann|${iso(Date.now() + LEAD_MS)}|second`);
    await untilWaiting(ann, 3);
    expect(await lastIndex()).toBe(before + 2);
  });

  it('fires a timer from a snapshot, although no client has connected since its start', async () => {
    const stored = async (): Promise<number> => (await cluster.status('n1'))!.messages;
    const dueMs = Date.now() + 2 * LEAD_MS;
    const ben = await connect('n1', '1|ben');
    const before = await stored();
    await request(ben, `remind|${iso(dueMs)}||wake up`);
    await conclave(spawned(cluster), 'snapshot');

    await cluster.killAll();
    cluster.startAll();
    await cluster.untilReady();
    await until('the reminder is stored', async () => (await stored()) > before);

    expect(await textsIn(await connect('n2', '0|ben123'), 'RemindServ')).toEqual(['Reminder: wake up']);
  });
});

describe('200 timers', () => {
  const NUMBERS = Array.from({ length: TIMERS_EACH }, (_, number) => number);
  const isPost = (number: number): boolean => number % 2 === 0;

  interface Author {
    readonly client: LineClient;
    readonly room: string;
  }

  /** Sets the timers through a follower. Those of each author are `gapMs` apart. */
  async function setTimers(prefix: string, gapMs: number) {
    const follower = await cluster.follower();
    const authors: Author[] = [];
    for (let index = 0; index < AUTHORS; index += 1) {
      const name = `${prefix}${index}`;
      authors.push({ client: await connect(follower, `1|${name}`, `create|#${name}`), room: `#${name}` });
    }

    const firstMs = Date.now() + LEAD_MS;
    for (const number of NUMBERS) {
      const due = iso(firstMs + number * gapMs);
      await Promise.all(
        authors.map(({ client, room }) =>
          request(client, isPost(number) ? `schedule|${room}|${due}|${number}` : `remind|${due}||${number}`),
        ),
      );
    }
    return { authors, firstMs };
  }

  const untilAllFired = (authors: readonly Author[]): Promise<unknown> =>
    Promise.all(authors.map(({ client }) => untilWaiting(client, 0)));

  async function expectEachStoredOnce(authors: readonly Author[]): Promise<void> {
    const reminders = NUMBERS.filter((it) => !isPost(it)).map((it) => `Reminder: ${it}`);
    for (const { client, room } of authors) {
      expect(await textsIn(client, room)).toEqual(NUMBERS.filter(isPost).map(String));
      expect(await textsIn(client, 'RemindServ')).toEqual(reminders);
    }
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  }

  it('are stored once and in order if all are due at the same time', async () => {
    const { authors, firstMs } = await setTimers('calm', 0);
    await untilAllFired(authors);
    console.log(`The last of 200 timers had fired ${Date.now() - firstMs} ms after they were due.`);

    await expectEachStoredOnce(authors);
  });

  it.each(['SIGKILL', 'SIGSTOP'])('are stored once if the leader gets %s among them', async (signal) => {
    const { authors } = await setTimers(signal.toLowerCase(), 200);
    const leader = await cluster.leader();
    await untilWaiting(authors[0]!.client, TIMERS_EACH - 1);

    if (signal === 'SIGKILL') await cluster.kill(leader);
    else cluster.signal(leader, 'SIGSTOP');
    await untilAllFired(authors);

    // In the old leader's state, the timers are still due. A command through it follows any that fire them.
    if (signal === 'SIGKILL') cluster.start(leader);
    else cluster.signal(leader, 'SIGCONT');
    await cluster.hashesAtOneIndex();
    await cluster.untilVoting(leader);
    await connect(leader, `1|after-${signal}`);

    await expectEachStoredOnce(authors);
  });
});

describe('clients without Later', () => {
  it('include nc, which receives a reminder as a direct message', async () => {
    const cy = await connect(await cluster.follower(), '1|cy');

    expect(await cy.ask('remind|now||stretch')).toContain('item 1 of Later is due');
    expect(await cy.nextLine()).toMatch(/RemindServ.*Reminder: stretch$/);
  });

  it("include IRC, which receives a reminder and its own user's post", async () => {
    const ida = await connect('n1', `1|ida|${PASSWORD}`, 'create|#ida');
    const irc = await IrcClient.connect(cluster.node('n2').irc?.port ?? 0);
    onTestFinished(() => irc.drop());
    irc.send(`PASS :${PASSWORD}`, 'NICK ida', 'USER ida 0 * :ida');
    await irc.until(/^:ida\S* JOIN #ida/);

    await request(ida, 'remind|now||stretch');
    await irc.until(/^:RemindServ\S* PRIVMSG ida :Reminder: stretch$/);
    await request(ida, 'schedule|#ida|now|good morning');
    await irc.until(/^:ida\S* PRIVMSG #ida :good morning$/);
  });
});

describe('a leader with a wrong clock', () => {
  it.each([
    ['ahead', 30 * DAY_MS],
    ['behind', -30 * DAY_MS],
  ])('fires only the timers that are due if it is 30 days %s', async (name, aheadMs) => {
    const farOff = iso(Date.now() + 12 * HOUR_MS);
    const room = `#${name}`;
    const author = await connect(
      'n1',
      `1|${name}`,
      `create|${room}`,
      `remind|${farOff}||too early`,
      `schedule|${room}|mon,thu ${farOff.slice(11, 16)} UTC|too early`,
    );
    const waiting = await request(author, 'later');

    const program = join(cluster.folder, `${name}.mjs`);
    const source = [
      'const { now } = Date;',
      `Date.now = () => now() + ${aheadMs};`,
      `await import('${pathToFileURL(BIN).href}');`,
    ];
    writeFileSync(program, source.join('\n'));
    const skipLines = cluster.linesOf('n3').length;
    await restart('n3', program);
    await cluster.untilLogged('n3', 'the clock of n3 is', skipLines);
    if ((await cluster.leader()) !== 'n3') await conclave(spawned(cluster), 'transfer', 'n3');

    const atLeader = await connect('n3', `0|${name}123`, `schedule|${room}|${iso(Date.now())}|on time`);
    await untilWaiting(atLeader, waiting.length);
    expect(await textsIn(atLeader, room)).toEqual(['on time']);
    expect(await request(atLeader, 'later')).toEqual(waiting);
    expect(await cluster.leader()).toBe('n3');
  });
});

describe('conclave restore', () => {
  it('pauses posts until their author resumes them, and keeps other items and sections', async () => {
    const farOff = iso(Date.now() + DAY_MS);
    const before = await connect('n1', '1|eve', 'create|#eve', '3|#eve|keep this', 'section|#eve|Sales');
    const [id] = (await request(before, 'history|#eve|1'))[0]!.split('|');
    for (const line of [`schedule|#eve|${farOff}|news`, `save|${id}`, `remind|${farOff}||call Bob`])
      await request(before, line);
    const [post = '', saved, reminder] = await request(before, 'later');
    await conclave(spawned(cluster), 'backup', 'monday');

    await cluster.killAll();
    for (const node of cluster.ids) rmSync(cluster.dataDir(node), { recursive: true });
    await conclave(spawned(cluster), 'restore', 'monday');
    cluster.startAll();
    await cluster.untilReady();

    const eve = await connect('n2', '0|eve123');
    expect(await request(eve, 'later')).toEqual([post.replace('waiting', 'paused'), saved, reminder]);
    expect(await request(eve, 'chats')).toContainEqual(expect.stringMatching(/#eve.*section=Sales/));
    await until('eve is told', async () => (await request(eve, 'chats')).join().includes('RemindServ'));

    await request(eve, 'later-change|1|now|fresh news');
    await untilWaiting(eve, 1);
    expect(await textsIn(eve, '#eve')).toEqual(['keep this', 'fresh news']);
    expect(await textsIn(eve, 'RemindServ')).toEqual([expect.stringContaining('to #eve is paused')]);
  });
});
