/*
 * A cluster of the previous release gets this one, with the next rules, and switches to them by itself. Days
 * pass through `MachineClocks`. The tests run in order, on one cluster.
 */

import { randomBytes } from 'node:crypto';
import { cpSync, existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../src/base/units.ts';
import { FLOOR } from '../../src/chat/version-table.ts';
import type { Verdict } from '../../src/cli/diagnose/cluster-health.ts';
import { formatAddress } from '../../src/config/address.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import type { SwitchStatus } from '../../src/status/rules-switch.ts';
import { conclave } from '../support/conclave.ts';
import { MachineClocks } from '../support/machine-clocks.ts';
import { NEXT } from '../support/next-rules.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { unpackPreviousProgram } from './stored-cluster.ts';

const UPLOAD = randomBytes(1_000);

let cluster: RealCluster;
let clocks: MachineClocks;
let oldProgram: string;
let newProgram: string;
let uploadId: string;

const switchOf = async (id: string): Promise<SwitchStatus> =>
  until(`${id} reports the switch`, async () => (await cluster.status(id))?.rulesSwitch);

/** The days that each node still has to run, rounded up. */
const daysLeft = (): Promise<readonly number[]> =>
  Promise.all(cluster.ids.map(async (id) => Math.ceil((await switchOf(id)).waitMs / DAY_MS)));

const untilDaysLeft = (...days: readonly number[]): Promise<unknown> =>
  until(`${days.join()} days are left`, async () => (await daysLeft()).join() === days.join());

const untilVerdict = (kind: string): Promise<Verdict> =>
  until(`status says ${kind}`, async () => {
    const { verdict } = JSON.parse(await conclave.report(cluster, 'status', '--json')) as {
      verdict: Verdict;
    };
    return verdict.healthy && verdict.rulesSwitch?.kind === kind ? verdict : undefined;
  });

async function restart(
  program: string,
  ids = cluster.ids,
  signal: NodeJS.Signals = 'SIGTERM',
): Promise<void> {
  await Promise.all(ids.map((id) => cluster.kill(id, signal)));
  for (const id of ids) cluster.start(id, program);
  await cluster.untilReady();
}

async function postUpload(): Promise<void> {
  const ann = await cluster.connect('n1');
  await ann.ask('1|ann|correct horse battery');
  await ann.ask('create|#hall');
  const ticket = await until(
    'the node issues an upload ticket',
    async () => /ticket=([\w.-]+)/.exec(await ann.ask(`upload|${UPLOAD.length}`))?.[1],
  );

  const url = `http://${formatAddress(cluster.node('n1').http)}/files?name=plan.bin&ticket=${ticket}`;
  const response = await fetch(url, { method: 'POST', body: UPLOAD });
  uploadId = ((await response.json()) as { id: string }).id;
  expect(await ann.ask(`file|#hall|${uploadId}|`)).toBe('[sent to #hall]');
}

describe.runIf(NEXT > FLOOR)('the automatic switch to the rules of a new release', () => {
  beforeAll(async () => {
    cluster = await RealCluster.prepare({ nextRules: true, secret: newSecret() });
    clocks = new MachineClocks(cluster.folder);
    oldProgram = unpackPreviousProgram(cluster);
    newProgram = clocks.programFor(cluster.nextProgram);

    for (const id of cluster.ids) cluster.start(id, oldProgram);
    await cluster.untilReady();
    await until('the cluster has the newest rules of its release', async () => {
      const statuses = await Promise.all(cluster.ids.map((id) => cluster.status(id)));
      return statuses.every((it) => it?.versions.behaviour === FLOOR && !it.isStarting);
    });
    await postUpload();
  });

  afterAll(() => cluster?.remove());

  it('names the outdated nodes, and then the day', async () => {
    await restart(newProgram, ['n1']);
    expect((await untilVerdict('blocked')).rulesSwitch).toMatchObject({ outdated: ['n2', 'n3'] });

    await restart(newProgram, ['n2', 'n3']);
    expect((await untilVerdict('waiting')).hints.join()).toMatch(/on \d{4}-\d\d-\d\d \(in 7 days\)/);
  });

  it('counts running time whatever the date, and keeps the count when all nodes crash', async () => {
    clocks.skip(3 * DAY_MS, { errorMs: 400 * DAY_MS });
    await untilDaysLeft(4, 4, 4);
    clocks.skip(DAY_MS, { errorMs: -4 * DAY_MS });
    await untilDaysLeft(3, 3, 3);

    await restart(newProgram, cluster.ids, 'SIGKILL');
    expect(await daysLeft()).toEqual([3, 3, 3]);
  });

  it('starts again after all nodes have gone back at once, and keeps a hold meanwhile', async () => {
    await conclave(cluster, 'upgrade', '--hold');
    await restart(oldProgram);
    await restart(newProgram);

    expect(await daysLeft()).toEqual([7, 7, 7]);
    expect((await untilVerdict('held')).warnings.join()).toContain('the switch is on hold');
    await conclave(cluster, 'backup', 'held.backup');
  });

  it('leaves a day after the hold', async () => {
    clocks.skip(8 * DAY_MS);
    await untilDaysLeft(1, 1, 1);

    await conclave(cluster, 'upgrade', '--resume');
    expect((await untilVerdict('waiting')).hints.join()).toContain('(in 24 hours)');
  });

  it('switches after a backup, which the previous release restores with its upload', async () => {
    clocks.skip(DAY_MS + HOUR_MS);
    await untilDaysLeft(0, 0, 0);
    // The leader may have asked before the others had counted, and asks once a minute.
    clocks.skip(MINUTE_MS);
    await cluster.untilNewestRules();

    const reports = await Promise.all(cluster.ids.map(switchOf));
    const [path = ''] = reports.flatMap(({ backup }) => backup?.path ?? []);
    expect(await conclave.report(cluster, 'status')).toContain(path);
    expect(readdirSync(dirname(path))).toEqual(['chat.backup', 'chat.backup.files']);
    const copy = join(cluster.folder, 'copy');
    cpSync(dirname(path), copy, { recursive: true });

    clocks.skip(7 * DAY_MS);
    await until('the backup has expired', () => !existsSync(dirname(path)));

    await cluster.killAll();
    for (const id of cluster.ids) rmSync(cluster.dataDir(id), { recursive: true });
    await conclave({ folder: cluster.folder, nextProgram: oldProgram }, 'restore', join(copy, 'chat.backup'));
    expect(readFileSync(join(cluster.dataDir('n1'), 'files', uploadId))).toEqual(UPLOAD);
  });

  it('gives a restored chat a week of its own, and the hold of its backup', async () => {
    for (const id of cluster.ids) rmSync(cluster.dataDir(id), { recursive: true, force: true });
    await conclave(cluster, 'restore', 'held.backup');
    for (const id of cluster.ids) cluster.start(id, newProgram);
    await cluster.untilReady();
    await untilVerdict('held');

    await conclave(cluster, 'upgrade', '--resume');
    expect((await untilVerdict('waiting')).hints.join()).toContain('(in 7 days)');
  });
});
