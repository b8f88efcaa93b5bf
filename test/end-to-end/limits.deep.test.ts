/*
 * Tests `conclave limits`, which shows and changes the cluster's storage limits. Lowering `historyDays` or
 * `historyLines` deletes messages, so the command asks first.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { CommandResult } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;

const currentLimits = async (): Promise<string> => (await conclave.attempt(cluster, 'limits')).stdout;
/** Waits until a new cluster's leader has stored the initial limits, which keep history for 100 years. */
const untilLimitsAreSet = (): Promise<unknown> =>
  until('the limits are set', async () => (await currentLimits()).includes('historyDays=36500'));

/** Runs `conclave limits` on a fake terminal, where the operator answers the prompt with `typed`. */
async function onTerminal(typed: string, ...args: readonly string[]): Promise<CommandResult> {
  const keyboard = Object.assign(Readable.from([typed]), { isTTY: true });
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(keyboard as typeof process.stdin);
  const { isTTY } = process.stdout;
  process.stdout.isTTY = true;
  try {
    return await conclave.attempt(cluster, 'limits', ...args);
  } finally {
    process.stdout.isTTY = isTTY;
    stdin.mockRestore();
  }
}

describe('conclave limits', () => {
  beforeAll(async () => {
    cluster = await RealCluster.launch({ nodes: 1, limits: { whenFull: 'delete-oldest' } });
    await untilLimitsAreSet();
    const ann = await cluster.connect('n1');
    for (const request of ['1|ann', 'create|#tea']) await ann.askAll(`#q|${request}`);
    // With the line that records the room's creation, the history has 200 lines.
    for (let line = 1; line < 200; line++) ann.send(`3|#tea|line ${line}`);
    await ann.askAll('#q|chats');
    ann.destroy();
    await until('no client is left', async () => (await cluster.status('n1'))?.connections === 0);
  });

  afterAll(() => cluster?.remove());

  it.each(['n\n', '\n', ''])('changes nothing if the answer on a terminal is %j', async (typed) => {
    const { code, stdout, stderr } = await onTerminal(typed, 'historyLines=10', 'rooms=5');
    // The history has 200 lines, and 10 would stay.
    expect(stdout).toContain('Lowering historyLines from 1000000 to 10 deletes about 190 messages');
    expect([code, stderr]).toEqual([1, 'conclave: nothing was changed.\n']);
    expect(await currentLimits()).toMatch(/rooms=1000\n[^]*historyLines=1000000\n/);
  });

  it('with --dry-run, reports what the change would do, and neither asks nor changes anything', async () => {
    const before = await currentLimits();
    expect(await conclave(cluster, 'limits', 'historyLines=10', '--dry-run', '--yes')).toMatch(
      /deletes about 190 messages[^?]*Nothing was changed/,
    );
    expect((await onTerminal('y\n', 'rooms=5', '--dry-run')).stdout).toContain(
      'rooms from 1000 to 5, and deletes nothing',
    );
    expect((await conclave.exits(1, cluster, 'limits', 'storedMessages=10', '--dry-run')).stderr).toContain(
      'in use',
    );
    expect(await currentLimits()).toBe(before);
  });

  it('applies the change after a yes, and explains which messages historyDays keeps', async () => {
    const { code, stdout } = await onTerminal('y\n', 'historyDays=30');
    expect(code).toBe(0);
    // The output has three parts: what the limit deletes and keeps, the prompt, and the result.
    expect(stdout).toMatch(/deletes no messages now[^]*Pinned[^]*import[^]*\[y\/N\] Set historyDays to 30/);
  });

  it('does not ask with --yes, or for changes that delete nothing', async () => {
    // `[^?]*` means that no question is printed.
    expect((await onTerminal('', 'historyDays=20', '--yes')).stdout).toMatch(/from 30 to 20[^?]*Set /);
    expect((await onTerminal('', 'historyDays=40', 'rooms=9')).stdout).toBe(
      'Set rooms to 9, historyDays to 40.\n',
    );
  });

  it('rejects a value out of range before it asks', async () => {
    const { code, stdout, stderr } = await onTerminal('y\n', 'historyDays=0');
    expect([code, stdout]).toEqual([1, '']);
    expect(stderr).toContain('historyDays must be a whole number from 1');
  });

  it.each([
    ['historyDays=30d', 'the value must be a whole number'],
    ['filesMB=20GB', 'the value must be a whole number'],
    ['limits.connections=100', ' settings limits.connections=100'],
    ['openAccounts=nowhere', ' settings openAccounts=nowhere'],
    ['limits.historyDays=30', 'unknown limit'],
    ['historyDays', 'expected NAME=VALUE'],
  ])('explains what is wrong with %s', async (change, explanation) => {
    expect((await conclave.exits(2, cluster, 'limits', change)).stderr).toContain(explanation);
  });

  it('without a terminal, prints the count and the undo command, and an idle node deletes', async () => {
    const stdout = await conclave(cluster, 'limits', 'historyLines=100', 'rooms=5');
    // Half of the 200 lines go. The undo command has the earlier values, of which a test above set rooms=9.
    expect(stdout).toMatch(/deletes about 100 messages[^?]* limits historyLines=1000000 rooms=9\n$/);
    await until('100 lines are left', async () => (await cluster.status('n1'))?.history?.lines === 100);
  });
});

describe('the limits of a new cluster', () => {
  it("include the file's whenFull although all nodes die while the cluster is created", async () => {
    cluster = await RealCluster.prepare({ limits: { whenFull: 'refuse' } });
    onTestFinished(() => cluster.remove());
    const hasNote = (id: string): boolean =>
      existsSync(join(cluster.config.dataDir, id, 'notes', 'new-cluster.json'));
    const refuses = async (): Promise<boolean> => (await cluster.status('n1'))?.whenFull === 'refuse';

    // The notes exist only for a moment, which a slow test process may miss.
    cluster.startAll();
    await until('the cluster exists', () => cluster.ids.every(hasNote) || refuses());
    await Promise.all(cluster.ids.map((id) => cluster.kill(id, 'SIGKILL')));

    cluster.startAll();
    await until('the chat refuses', refuses);
    await until('the notes are gone', () => !cluster.ids.some(hasNote));
  });

  it("keep the operator's values when another initial node becomes the leader", async () => {
    cluster = await RealCluster.launch();
    onTestFinished(() => cluster.remove());
    await untilLimitsAreSet();
    await conclave(cluster, 'limits', 'historyDays=30');

    await cluster.kill(await cluster.leader(), 'SIGTERM');
    // This change of an unrelated limit is applied after whatever the new leader submits on its own.
    await until(
      'the new leader stores a change',
      async () => (await conclave.attempt(cluster, 'limits', 'blocked=7')).code === 0,
    );
    expect(await currentLimits()).toContain('historyDays=30\n');
  });
});

describe('conclave limits memoryMB', () => {
  it('can be raised up to the memory of the nodes, and only while all of them are up', async () => {
    cluster = await RealCluster.launch();
    onTestFinished(() => cluster.remove());
    await untilLimitsAreSet();
    for (const name of ['ann', 'bob']) await (await cluster.connect('n1')).ask(`1|${name}`);
    const refusalOf = async (change: string): Promise<string> =>
      (await conclave.exits(1, cluster, 'limits', change)).stderr;

    // The next whole megabyte is just over the advised share.
    const megabytes = Math.floor((await cluster.status('n1'))!.room.limitBytes / 2 ** 20) + 1;
    expect(await conclave(cluster, 'limits', `memoryMB=${megabytes}`, 'accounts=300000')).toContain(
      `Set memoryMB to ${megabytes}, accounts to 300000. Warning: this memoryMB is over 35%`,
    );
    expect(await currentLimits()).toContain(`memoryMB=${megabytes}\n`);

    expect(await refusalOf('memoryMB=900000')).toContain('a node holds the chat twice');
    expect(await refusalOf('accounts=1')).toContain('accounts cannot be less than');

    // The memory of a node that is down is unknown.
    const down = await cluster.follower();
    await cluster.kill(down);
    expect(await refusalOf(`memoryMB=${megabytes + 1}`)).toContain(
      `${down} did not report how much is available`,
    );

    cluster.start(down);
    await cluster.untilVoting(down);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });
});
