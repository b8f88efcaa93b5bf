/*
 * A cluster without a secret is a trial on loopback. The previous release allowed more, so its program sets
 * up the clusters that need a secret now. A stand-in for `systemctl` restarts nothing.
 */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { savedSharedFile, readSavedShared } from '../../src/config/saved-shared-settings.ts';
import { PREVIOUS_RELEASE } from '../releases/stored-release.ts';
import { Command, type CommandResult } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { takeRequestExceptions } from '../support/request-exceptions.ts';
import { until } from '../support/until.ts';
import { unpackPreviousProgram } from './stored-cluster.ts';

const URL = 'https://chat.example.com';
const STEPS = /secret new.*one at a time.*secret finish/;
/** Conclave treats this name as remote, but names under `.localhost` never leave the machine. */
const REMOTE = 'n9.localhost';
const REMOTE_ADDRESSES = ['--peer', `${REMOTE}:1`, '--client', `${REMOTE}:2`, '--http', `${REMOTE}:3`];

async function prepare(nodes: number): Promise<RealCluster> {
  const cluster = await RealCluster.prepare({ nodes });
  onTestFinished(() => cluster.remove());
  return cluster;
}

async function startAll(cluster: RealCluster, program?: string): Promise<void> {
  for (const id of cluster.ids) cluster.start(id, program);
  await cluster.untilReady();
  await cluster.untilNewestRules();
}

/** Starts a cluster of the previous release. `old` is the place that runs that release's commands. */
async function startOld(nodes: number) {
  const cluster = await prepare(nodes);
  const old = { folder: cluster.folder, nextProgram: unpackPreviousProgram(cluster) };
  await startAll(cluster, old.nextProgram);
  return { cluster, old };
}

async function untilAllSavedUrl(cluster: RealCluster): Promise<void> {
  for (const id of cluster.ids)
    await until(`${id} has saved the URL`, () => readSavedShared(cluster.dataDir(id))?.['publicUrl'] === URL);
}

function editLastNode({ config }: RealCluster, keys: object): void {
  const file = JSON.parse(readFileSync(config.file, 'utf8'));
  Object.assign(file.nodes.at(-1), keys);
  writeFileSync(config.file, JSON.stringify(file));
}

function restartCommand({ folder }: RealCluster, id: string): Promise<CommandResult> {
  mkdirSync(join(folder, 'bin'), { recursive: true });
  writeFileSync(join(folder, 'bin/systemctl'), '#!/bin/sh\n', { mode: 0o755 });
  return Command.run(['restart', id], folder, '', { CONCLAVE_UNIT: 'conclave@', PATH: join(folder, 'bin') });
}

function expectRefusal({ code, stdout, stderr }: CommandResult, reason: string, exitCode = 2): void {
  expect(stderr).toContain(reason);
  expect(stderr).toMatch(STEPS);
  expect(stdout).not.toContain('systemctl');
  expect(code).toBe(exitCode);
}

describe('a trial', () => {
  it('does not start with an address beyond loopback or a publicUrl', async () => {
    const cluster = await prepare(3);
    editLastNode(cluster, { publicUrl: URL });
    expectRefusal(await conclave.attempt(cluster, 'up'), 'n3 has a publicUrl');

    editLastNode(cluster, { http: `${REMOTE}:1` });
    expectRefusal(await conclave.attempt(cluster, 'node', 'n1'), 'http address of n3');
  });

  it('refuses a publicUrl, a remote member, and requests without a key', async () => {
    const cluster = await prepare(1);
    await startAll(cluster);
    const http = formatAddress(cluster.node('n1').http);

    for (const name of ['publicUrl', 'n1.publicUrl'])
      expectRefusal(await conclave.attempt(cluster, 'settings', `${name}=${URL}`), 'has no publicUrl', 1);
    for (const change of [
      ['add', 'n9'],
      ['replace', 'n1', 'n9'],
    ])
      expectRefusal(await conclave.attempt(cluster, 'members', ...change, ...REMOTE_ADDRESSES), REMOTE, 1);
    const joining = await conclave.attempt(cluster, 'node', 'n9', '--join', http, '--client', `${REMOTE}:2`);
    expectRefusal(joining, 'client address of n9');
    expect((await cluster.status('n1'))?.members).toHaveLength(1);

    const headers = { 'content-type': 'application/json' };
    const keyless = await fetch(`http://${http}/limits`, {
      method: 'POST',
      headers,
      body: '{"historyDays":1}',
    });
    expect(keyless.status).toBe(403);

    // From another folder, the command needs `--data` to find the key.
    const elsewhere = { folder: join(cluster.folder, 'elsewhere') };
    mkdirSync(elsewhere.folder);
    const limits = ['limits', 'rooms=77', '--ask', http];
    expect((await conclave.exits(1, elsewhere, ...limits)).stderr).toContain('--data');
    expect(await conclave(elsewhere, ...limits, '--data', cluster.config.dataDir)).toContain('rooms to 77');

    // An edit of the file changes nothing while the node runs.
    editLastNode(cluster, { publicUrl: URL });
    await cluster.untilLogged('n1', 'n1 has a publicUrl');
    expectRefusal(await restartCommand(cluster, 'n1'), 'n1 has a publicUrl');
    expect(await conclave(cluster, 'settings')).toContain('publicUrl=\n');
  });

  it('runs a restored backup that has a publicUrl, without that URL', async () => {
    const original = await RealCluster.launch({ nodes: 1, publicUrl: URL });
    onTestFinished(() => original.remove());
    await conclave(original, 'settings', 'teamName=Acme');
    await conclave(original, 'backup', 'a.backup');

    const trial = await prepare(1);
    const report = await conclave(trial, 'restore', join(original.folder, 'a.backup'));
    expect(report).toContain(`publicUrl is now not set (backup: ${URL})`);
    expect(report).toContain('secret new');

    await startAll(trial);
    expect(await conclave(trial, 'settings')).toMatch(/^publicUrl=\n.*^teamName=Acme\n/ms);
  });
});

describe(`a cluster of release ${PREVIOUS_RELEASE} that needs a secret`, () => {
  it('keeps serving while the new release refuses, and passes doctor only after the last step', async () => {
    const { cluster, old } = await startOld(3);
    await conclave(old, 'settings', `publicUrl=${URL}`);
    await untilAllSavedUrl(cluster);
    expectRefusal(await restartCommand(cluster, 'n1'), `stores publicUrl=${URL}`);

    await cluster.kill('n1', 'SIGTERM');
    expectRefusal(await conclave.attempt(cluster, 'node', 'n1'), `stores publicUrl=${URL}`);

    // Without its copy of the settings, the node learns of the URL only from the log.
    rmSync(savedSharedFile(cluster.dataDir('n1')));
    expectRefusal(await conclave.attempt(cluster, 'node', 'n1'), `stores publicUrl=${URL}`);
    await cluster.leader();
    expect(await (await cluster.connect('n2')).ask('1|ann|a long password')).toContain('Success');

    const doctor = async (): Promise<string> => (await conclave.exits(1, cluster, 'doctor')).stdout;
    expect(await doctor()).toMatch(/No node will start without a secret.*secret finish/);
    await conclave(cluster, 'secret', 'new');

    for (const id of cluster.ids) {
      expect(await doctor()).toMatch(/secret/);
      expect((await conclave.exits(2, cluster, 'secret', 'finish')).stderr).toContain('not all nodes');
      if (id !== 'n1') {
        expect(await restartCommand(cluster, id)).toMatchObject({ code: 0 });
        await cluster.kill(id, 'SIGTERM');
      }
      cluster.start(id);
      await cluster.untilVoting(id);
    }

    // `doctor` asks for routes that old nodes lack. They look for a page, but the stored program has none.
    for (const line of takeRequestExceptions()) expect(line).toMatch(/ENOENT.*\/previous\/.* in GET \*/);

    expect(await doctor()).toContain('secret finish');
    await conclave(cluster, 'secret', 'finish');
    await until('doctor no longer mentions the secret', async () => {
      return !(await conclave.report(cluster, 'doctor')).includes('secret');
    });
    expect(await conclave(cluster, 'settings')).toContain(`publicUrl=${URL}`);
    expect(await (await cluster.connect('n1')).ask('0|ann123|a long password')).toContain('logged in');
  });

  it('restarts into the new release once the old commands have added the secret', async () => {
    const { cluster, old } = await startOld(1);
    await conclave(old, 'settings', `publicUrl=${URL}`);
    await conclave(old, 'secret', 'new');
    await cluster.kill('n1', 'SIGTERM');
    await startAll(cluster, old.nextProgram);
    await conclave(old, 'secret', 'finish');

    expect(await restartCommand(cluster, 'n1')).toMatchObject({ code: 0 });
    await cluster.kill('n1', 'SIGTERM');
    cluster.start('n1');
    await cluster.untilReady();
    expect(await conclave(cluster, 'settings')).toContain(`publicUrl=${URL}`);
  });

  it('is refused for a remote member that only the log lists', async () => {
    const { cluster, old } = await startOld(1);
    await conclave(old, 'members', 'add', 'n9', ...REMOTE_ADDRESSES);
    expectRefusal(await restartCommand(cluster, 'n1'), 'peer address of n9');

    await cluster.kill('n1', 'SIGTERM');
    expectRefusal(await conclave.attempt(cluster, 'node', 'n1'), 'peer address of n9');
  });
});
