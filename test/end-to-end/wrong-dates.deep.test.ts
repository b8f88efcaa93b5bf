/* Real nodes whose clocks are all wrong, or that return from a long outage. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../src/base/units.ts';
import { NOTES_FOLDER } from '../../src/disk/disk.ts';
import { conclave } from '../support/conclave.ts';
import { MachineClocks } from '../support/machine-clocks.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { prepareStoredCluster, removeStoredCluster } from './stored-cluster.ts';

const WAITING = 'reminders and scheduled posts wait';

const iso = (timeMs: number): string => new Date(timeMs).toISOString();

/** A chat in which ann has a reminder, two posts and a daily post, all due within 90 minutes. */
async function chatWithTimers(nodes: number) {
  const cluster = await RealCluster.prepare({ nodes });
  onTestFinished(() => cluster.remove());
  const clocks = new MachineClocks(cluster.folder);
  for (const id of cluster.ids) cluster.start(id, clocks.program);
  await cluster.untilReady();

  /** Sends lines as ann, through the leader. Returns the replies to the last. */
  async function ask(...lines: readonly string[]): Promise<readonly string[]> {
    const client = await cluster.connect(await cluster.leader());
    let replies: readonly string[] = [];
    for (const line of ['0|ann123', ...lines]) replies = await client.askAll(line);
    client.destroy();
    return replies;
  }

  await (await cluster.connect('n1')).ask('1|ann');
  const [soon, later] = [iso(Date.now() + 30 * MINUTE_MS), iso(Date.now() + 90 * MINUTE_MS)];
  const timers = await ask(
    'create|#ann',
    `remind|${soon}||call Bob`,
    `schedule|#ann|${soon}|soon`,
    `schedule|#ann|${later}|later`,
    `schedule|#ann|mon,tue,wed,thu,fri,sat,sun ${later.slice(11, 16)} UTC|daily`,
    'later',
  );
  expect(timers.join('\n')).toMatch(/call Bob.*soon.*later.*daily/s);

  async function boot(errorMs: number): Promise<void> {
    await cluster.killAll();
    clocks.setError(errorMs);
    for (const id of cluster.ids) cluster.start(id, clocks.program);
    await cluster.untilReady();
  }

  /** Stops all nodes, and removes their notes of the settled date, which 1.1.0 did not keep. */
  async function stopWithoutDateNotes(): Promise<void> {
    await cluster.killAll();
    for (const id of cluster.ids)
      rmSync(join(cluster.dataDir(id), NOTES_FOLDER, 'settled-date.json'), { force: true });
  }

  const isWaiting = async (): Promise<boolean> =>
    (await cluster.status(await cluster.leader()))!.alarms.some((it) => it.startsWith(WAITING));

  /** Shows that the leader fires timers, and that it has left ann's alone. */
  async function expectRunningTimers(): Promise<void> {
    const text = `probe ${Math.random()}`;
    await ask(`schedule|#ann|now|${text}`);
    await until('the probe is posted', async () => !(await ask('later')).join().includes(text));
    expect(await ask('later')).toEqual(timers);
  }

  return { cluster, clocks, timers, ask, boot, stopWithoutDateNotes, isWaiting, expectRunningTimers };
}

describe.each([1, 3])('a chat on %i nodes', (nodes) => {
  it('spends no timer while it boots with wrong clocks, also across a failover', async () => {
    const chat = await chatWithTimers(nodes);
    const { cluster, clocks } = chat;

    for (const errorMs of [
      35 * MINUTE_MS,
      2 * HOUR_MS,
      3 * DAY_MS,
      1_100 * DAY_MS,
      -30 * DAY_MS,
      -Date.now(),
    ]) {
      await chat.boot(errorMs);
      await until('timers wait', chat.isWaiting);
      // A message gives the chat the wrong date, which the next leader must not trust.
      await chat.ask('3|#ann|good morning');
      expect(await conclave.report(chat.cluster, 'status')).toContain(WAITING);

      const leader = await cluster.leader();
      await cluster.kill(leader);
      if (nodes > 1) await cluster.leader();
      cluster.start(leader, clocks.program);
      await cluster.untilReady();
      await until('timers still wait', chat.isWaiting);

      clocks.setError(0);
      await until('timers no longer wait', async () => !(await chat.isWaiting()));
      await chat.expectRunningTimers();
    }
  });

  it('waits five minutes after a long outage, and not after the next restart', async () => {
    const chat = await chatWithTimers(nodes);
    await chat.boot(40 * MINUTE_MS);
    await until('timers wait', chat.isWaiting);
    expect(await chat.ask('later')).toEqual(chat.timers);

    // A command that is in flight during the skip times out, so none is sent until the leader has seen it.
    chat.clocks.skip(5 * MINUTE_MS);
    await until('timers no longer wait', async () => !(await chat.isWaiting()));
    await until('the post is sent', async () =>
      (await chat.ask('history|#ann|9').catch(() => [])).join().includes('soon'),
    );

    await chat.boot(42 * MINUTE_MS);
    expect(await chat.isWaiting()).toBe(false);
  });

  it('does not wait without notes of the date, although nobody has written for 25 minutes', async () => {
    const chat = await chatWithTimers(nodes);
    const lastIndex = async () => (await chat.cluster.status(await chat.cluster.leader()))!.lastIndex;
    const before = await lastIndex();
    chat.clocks.skip(25 * MINUTE_MS);
    await until('the leader has done its upkeep', async () => (await lastIndex()) > before);

    await chat.stopWithoutDateNotes();
    await chat.boot(0);
    expect(await chat.isWaiting()).toBe(false);
    await chat.expectRunningTimers();
  });

  it('waits if it boots with wrong clocks, and without notes of the date', async () => {
    const chat = await chatWithTimers(nodes);
    await chat.stopWithoutDateNotes();
    await chat.boot(2 * HOUR_MS);
    await until('timers wait', chat.isWaiting);

    chat.clocks.setError(0);
    await until('timers no longer wait', async () => !(await chat.isWaiting()));
    await chat.expectRunningTimers();
  });
});

it('a node that starts late without a note of the date does not adopt the wrong date of the others', async () => {
  const { cluster, clocks, ask, stopWithoutDateNotes, isWaiting, expectRunningTimers } =
    await chatWithTimers(3);
  await stopWithoutDateNotes();
  clocks.setError(2 * HOUR_MS);
  for (const id of ['n1', 'n2']) cluster.start(id, clocks.program);
  for (const id of ['n1', 'n2']) await cluster.untilNodeReady(id);
  await ask('3|#ann|good morning');

  cluster.start('n3', clocks.program);
  await cluster.untilVoting('n3');
  await until('n3 leads', async () => (await conclave.attempt(cluster, 'transfer', 'n3')).code === 0);
  await until('timers wait at n3', async () => (await cluster.status('n3'))!.alarms.join().includes(WAITING));

  clocks.setError(0);
  await until('timers no longer wait', async () => !(await isWaiting()));
  await expectRunningTimers();
});

it('timers wait if the data of 1.1.0 first starts with wrong clocks', async () => {
  const stored = await prepareStoredCluster('1.1.0');
  onTestFinished(() => removeStoredCluster(stored));
  const { cluster, clocks } = stored;

  clocks.setError(1_100 * DAY_MS);
  for (const id of cluster.ids) cluster.start(id, clocks.program);
  await cluster.untilReady();

  const leader = await cluster.status(await cluster.leader());
  expect(leader!.alarms.join()).toContain(WAITING);
});

it('a single node follows its own clock once the other member is removed', async () => {
  const { cluster, clocks, ask, boot } = await chatWithTimers(2);
  await boot(0);
  await conclave(cluster, 'members', 'remove', 'n1');
  await cluster.kill('n1');

  clocks.setError(3 * HOUR_MS);
  const isStepped = (time: string): boolean => Date.parse(time) > Date.now() + 2 * HOUR_MS;
  await until('n2 has the new time', async () => isStepped((await cluster.status('n2'))!.time));
  expect((await cluster.status('n2'))!.wrongClocks).toEqual([]);

  const [line = ''] = await ask('3|#ann|hello', '#1|history|#ann|1');
  expect(isStepped(/\d{4}-[^|]*Z/.exec(line)![0]), line).toBe(true);
});
