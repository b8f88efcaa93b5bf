/*
 * Uploaded files are stored outside the Raft log, in each node's `files` folder. These tests delete data
 * folders, and check that every node gets all files back.
 */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { createClient } from '../../src/client/index.ts';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

/** File sizes in bytes, from empty to more than a node transfers at once. */
const SIZES = [0, 1, 100_000, 3_000_000, 12_000_000];

let cluster: RealCluster;
afterEach(() => cluster.remove());

/**
 * Starts a cluster, sends a file of each size, and waits until all nodes have them. Returns their checksums.
 */
async function launchWithFiles(): Promise<readonly string[]> {
  cluster = await RealCluster.launch();
  const ann = createClient({ nodes: cluster.clientNodes('n1'), as: 'device' });
  await ann.createAccount('ann', 'secret words');
  await ann.login('ann', 'secret words');
  const files = SIZES.map((size, index) => Buffer.alloc(size, `bytes of file ${index}`));
  for (const [index, bytes] of files.entries()) await ann.sendFile('ann', { name: `${index}.bin`, bytes });
  await ann.close();
  const sent = files.map(checksumOf).toSorted();
  for (const node of cluster.ids) await untilNodeHasFiles(node, sent);
  return sent;
}

const checksumOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** The paths of a node's uploaded files. Each is named by its ID, which has no dot. */
function filesAt(node: string): readonly string[] {
  const folder = join(cluster.dataDir(node), 'files');
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => !name.includes('.')) : [];
  return names.map((name) => join(folder, name));
}

/** The sorted checksums of a node's uploaded files. */
function checksumsAt(node: string): readonly string[] {
  const checksums = filesAt(node).map((path) => checksumOf(readFileSync(path)));
  return checksums.toSorted();
}

/** Counts the files first, because hashing them at every poll would keep a core busy. */
const untilNodeHasFiles = (node: string, sent: readonly string[]): Promise<true> =>
  until(
    `${node} has all files`,
    () => filesAt(node).length === sent.length && checksumsAt(node).join() === sent.join(),
  );

describe('uploaded files after data loss', () => {
  it('are fetched by a node that lost its folder, while its count of missing files falls', async () => {
    const sent = await launchWithFiles();
    await cluster.kill('n2');
    rmSync(cluster.dataDir('n2'), { recursive: true });
    cluster.start('n2');

    // Records each new value of the count while n2 recovers.
    const missingCounts: number[] = [];
    await until('nothing is missing at n2', async () => {
      const { standing, files } = (await cluster.status('n2')) ?? {};
      if (standing !== 'voting' || files === undefined) return false;
      if (files.missing !== missingCounts.at(-1)) missingCounts.push(files.missing);
      return files.count === SIZES.length && files.missing === 0;
    });

    expect(checksumsAt('n2')).toEqual(sent);
    // The count may rise at first, while n2 learns from the log which files exist. After that, it only
    // falls.
    const countsFromPeak = missingCounts.slice(missingCounts.indexOf(Math.max(...missingCounts)));
    expect(countsFromPeak[0]).toBeGreaterThan(0);
    expect(countsFromPeak).toEqual(countsFromPeak.toSorted((a, b) => b - a));
  });

  it('survive when all disks are replaced, each as soon as status allows it', async () => {
    const sent = await launchWithFiles();
    for (const node of cluster.ids) {
      await until(`${node} can be lost`, async () => {
        const { stdout } = await conclave.attempt(cluster, 'status');
        return stdout.includes('can lose 1 more node');
      });
      await cluster.kill(node);
      rmSync(cluster.dataDir(node), { recursive: true });
      cluster.start(node);
    }
    for (const node of cluster.ids) await untilNodeHasFiles(node, sent);
  });

  it('are lost by conclave recover only with --accept-loss', async () => {
    await launchWithFiles();
    await cluster.killAll();
    for (const node of ['n1', 'n3']) rmSync(cluster.dataDir(node), { recursive: true });
    rmSync(join(cluster.dataDir('n2'), 'files'), { recursive: true });

    const refused = await conclave.exits(1, cluster, 'recover', '--yes');
    expect(refused.stdout).toMatch(
      /Missing files: [^]*Nothing was changed[^]*recover n2 --yes.* --accept-loss/,
    );
    const recovered = await conclave.exits(0, cluster, 'recover', '--yes', '--accept-loss');
    expect(recovered.stdout).toMatch(/A new cluster is ready[^]*These files were left out/);
  });

  it('survive conclave recover after two of three nodes are lost', async () => {
    const sent = await launchWithFiles();
    await cluster.killAll();
    for (const node of ['n1', 'n3']) rmSync(cluster.dataDir(node), { recursive: true });

    // Without --yes, the command only prints the command that recovers from n2. The test then runs that one.
    const config = ['--config', cluster.config.file];
    const dryRun = await conclave.exits(1, cluster, 'recover', ...config);
    const suggestedArgs = /\S+conclave\.js (recover n2 --yes.*)/.exec(dryRun.stdout)?.[1]?.split(' ') ?? [];
    const recovered = await Command.runProgram(suggestedArgs, cluster.folder);
    expect(recovered).toMatchObject({ code: 0, stderr: '' });
    expect(recovered.stdout).toContain(`It includes ${SIZES.length} files.`);

    cluster.startAll();
    for (const node of cluster.ids) {
      await cluster.untilVoting(node);
      await untilNodeHasFiles(node, sent);
    }

    // A node counts its files shortly after it stores them, so status may need a moment to agree.
    await until('status reports that no node lacks files', async () => {
      const { stdout } = await conclave.attempt(cluster, 'status', ...config);
      return stdout.includes('can lose 1 more node') && !/still lacks|still catching up/.test(stdout);
    });
  });
});
