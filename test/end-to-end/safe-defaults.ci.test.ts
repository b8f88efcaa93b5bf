/* Creates clusters with the previous release and its unsafe defaults, and upgrades or restores them. */

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { conclave } from '../support/conclave.ts';
import { MachineClocks } from '../support/machine-clocks.ts';
import { RealCluster, type RealClusterOptions } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { DAY_MS } from '../../src/base/units.ts';
import { unpackPreviousProgram } from './stored-cluster.ts';

const PASSWORD = 'a rather long password';

async function prepare(options: RealClusterOptions): Promise<RealCluster> {
  const cluster = await RealCluster.prepare({ secret: newSecret(), signUp: 'unset', ...options });
  onTestFinished(() => cluster.remove());
  return cluster;
}

function editConfig({ config: { file } }: RealCluster, changes: object): void {
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...changes }));
}

/** Sends the lines as soon as the node listens. Resolves with the first line of the last reply. */
async function ask(cluster: RealCluster, id: string, ...lines: readonly string[]): Promise<string> {
  const client = await until(`${id} listens`, () => cluster.connect(id).catch(() => undefined));
  let reply = '';
  for (const line of lines) reply = await client.ask(line);
  client.destroy();
  return reply;
}

/** Starts the previous release with the retention of 0.5.1, which the file then no longer mentions. */
async function launchPrevious(nodes: number): Promise<{ cluster: RealCluster; previous: string }> {
  const cluster = await prepare({ nodes, limits: { historyDays: 365, rooms: 999 } });
  const previous = unpackPreviousProgram(cluster);
  for (const id of cluster.ids) cluster.start(id, previous);
  await cluster.untilReady();
  await until('the limits are set', async () => /rooms\W+999/.test(await conclave(cluster, 'limits')));
  editConfig(cluster, { limits: {} });

  expect(await ask(cluster, 'n1', `1|ann|${PASSWORD}`)).toContain('Success');
  return { cluster, previous };
}

async function restart(cluster: RealCluster, id: string, program?: string): Promise<void> {
  await cluster.kill(id, 'SIGTERM');
  cluster.start(id, program);
  await cluster.untilNodeReady(id);
}

async function settingsOf(cluster: RealCluster): Promise<string> {
  const printed = (await conclave(cluster, 'users', 'registration')) + (await conclave(cluster, 'limits'));
  return ['registration', 'whenFull', 'historyDays']
    .map((it) => new RegExp(`${it}\\W+([\\w-]+)`).exec(printed)?.[1])
    .join();
}

describe('the safe defaults', () => {
  it('are set once under a leader of the previous release, also after going back', async () => {
    const { cluster, previous } = await launchPrevious(3);
    const id = await cluster.follower();
    await cluster.kill(id, 'SIGTERM');
    cluster.start(id);
    expect(await ask(cluster, id, `1|eve|${PASSWORD}`)).toContain('invitation');
    expect(await settingsOf(cluster)).toBe('invited,refuse,36500');

    // The printed commands undo the switch.
    const { stdout } = await conclave.exits(0, cluster, 'status');
    const undo = [...stdout.matchAll(/To undo that: .*conclave\S* (.*)/g)].map(([, words]) =>
      words!.split(' '),
    );
    expect(undo).toHaveLength(2);
    for (const words of undo) await conclave(cluster, ...words);

    await restart(cluster, id, previous);
    for (const each of cluster.ids) await restart(cluster, each);
    expect(await settingsOf(cluster)).toBe('open,delete-oldest,365');
    expect(await conclave(cluster, 'status')).not.toContain('To undo');
    expect((await conclave(cluster, 'settings')) + (await conclave(cluster, 'audit', 'list'))).not.toMatch(
      /claim|decided/,
    );
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('save an expired message of a restored backup, and survive a restore by the previous release', async () => {
    const { cluster, previous } = await launchPrevious(1);
    const login = `0|ann123|${PASSWORD}`;
    await ask(cluster, 'n1', login, 'create|#old', '3|#old|from last year');
    await conclave(cluster, 'backup', 'old.backup');
    const restore = async (file: string, nextProgram?: string): Promise<void> => {
      await cluster.kill('n1', 'SIGTERM');
      rmSync(cluster.dataDir('n1'), { recursive: true });
      await conclave({ folder: cluster.folder, nextProgram }, 'restore', file);
    };

    await restore('old.backup');
    const clocks = new MachineClocks(cluster.folder);
    clocks.skip(400 * DAY_MS);
    cluster.start('n1', clocks.program);
    expect(await ask(cluster, 'n1', login, 'history|#old|1')).toContain('from last year');
    expect(await settingsOf(cluster)).toBe('invited,refuse,36500');

    await conclave(cluster, 'backup', 'new.backup');
    await restore('new.backup', previous);
    cluster.start('n1', clocks.program);
    await cluster.untilReady();
    const audit = await conclave(cluster, 'audit', 'list');
    expect(audit.match(/safe defaults/g)).toHaveLength(2);
  });

  it('lead the operator of a new cluster without a first invitation to the first administrator', async () => {
    const cluster = await prepare({ nodes: 1 });
    cluster.startAll();
    expect(await ask(cluster, 'n1', `1|eve|${PASSWORD}`)).toContain('invitation');
    await cluster.untilLogged('n1', 'invitations create');
    expect(await conclave(cluster, 'status')).toMatch(/invitations create\n.*users grant-admin NAME/);

    const code = /register\|([^|]+)/.exec(await conclave(cluster, 'invitations', 'create'))![1];
    expect(await ask(cluster, 'n1', `register|${code}|ann|${PASSWORD}`)).toContain('Success');
    expect(await conclave(cluster, 'status')).not.toMatch(/grant-admin|To undo/);
  });
});
