/*
 * Starts the current release on the data of a stored release below the floor, as after a stop of all nodes.
 * n1 and n2 were stored with a snapshot, and n3 with only its log.
 */

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FLOOR } from '../../src/chat/version-table.ts';
import { isLogOrSnapshot } from '../../src/raft/storage/folder-identity.ts';
import { Dialogue } from '../releases/dialogue.ts';
import { expectStoredData } from '../releases/expect-stored-data.ts';
import { PREVIOUS_RELEASE, RELEASES, contentsOf } from '../releases/stored-release.ts';
import { buildProgram } from '../support/build-program.ts';
import { conclave } from '../support/conclave.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { prepareStoredCluster, removeStoredCluster, siteOf, type StoredCluster } from './stored-cluster.ts';
import { testUpgradedData } from './upgraded-data.ts';

export const RELEASES_BELOW_FLOOR = RELEASES.slice(0, RELEASES.indexOf(PREVIOUS_RELEASE));

/** The checksums of a folder's identity, log and snapshots, by file name. */
function raftFilesIn(folder: string): Record<string, string> {
  const names = readdirSync(folder).filter((name) => isLogOrSnapshot(name) || name === 'identity.json');
  const checksumOf = (name: string) =>
    createHash('sha256')
      .update(readFileSync(join(folder, name)))
      .digest('hex');
  return Object.fromEntries(names.map((name) => [name, checksumOf(name)]));
}

const copiesOf = (cluster: RealCluster, id: string): readonly string[] =>
  readdirSync(cluster.dataDir(id))
    .filter((name) => name.startsWith('before-upgrade'))
    .map((name) => join(cluster.dataDir(id), name));

export function testColdStart(version: string): void {
  let stored: StoredCluster;
  let cluster: RealCluster;
  let storedFiles: readonly Record<string, string>[];

  beforeAll(async () => {
    stored = await prepareStoredCluster(version);
    ({ cluster } = stored);
    storedFiles = cluster.ids.map((id) => raftFilesIn(cluster.dataDir(id)));
  });

  afterAll(() => removeStoredCluster(stored));

  it('can be monitored on a node without a majority, which is not ready', async () => {
    cluster.start('n1', stored.clocks.program);
    await until(
      'n1 has loaded its snapshot',
      async () => ((await cluster.status('n1'))?.appliedIndex ?? 0) > 0,
    );

    const statusOf = async (path: string) => (await fetch(`${siteOf(cluster, 'n1')}${path}`)).status;
    const paths = ['/', '/cluster', '/metrics', '/readyz', '/readyz?election=ok'];
    expect(await Promise.all(paths.map(statusOf))).toEqual([200, 200, 200, 503, 503]);

    const status = await cluster.status('n1');
    expect(status?.versions.behaviour).toBeLessThan(FLOOR);
    expect(status).toMatchObject({ history: null, whenFull: null, limitUsage: [] });
  });

  it('reaches the floor with a majority, and the third node follows', async () => {
    // This second start below the floor must not make a second copy.
    await cluster.kill('n1');
    for (const id of ['n1', 'n3']) cluster.start(id, stored.clocks.program);
    await cluster.untilReady();
    expect((await cluster.status('n3'))?.versions.behaviour).toBe(FLOOR);

    cluster.start('n2', stored.clocks.program);
    await cluster.untilReady();
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('keeps one exact copy on each node, and warns until it is deleted', async () => {
    const copies = cluster.ids.flatMap((id) => copiesOf(cluster, id));
    expect(copies.map(raftFilesIn)).toEqual(storedFiles);

    const warnings = async () =>
      (await cluster.status('n1'))?.alarms.filter((it) => it.startsWith('before-upgrade'));
    expect(await warnings()).toHaveLength(1);
    rmSync(copies[0]!, { recursive: true });
    expect(await warnings()).toEqual([]);

    // n1's snapshot is still below the floor, but its log is not.
    await cluster.kill('n1', 'SIGTERM');
    cluster.start('n1', stored.clocks.program);
    await cluster.untilReady();
    expect(copiesOf(cluster, 'n1')).toEqual([]);
  });

  it('goes on from the floor to the newest rules', async () => {
    // The command is repeated, because the leader may change.
    await until('the upgrade succeeds', async () => (await conclave.attempt(cluster, 'upgrade')).code === 0);
    await cluster.untilNewestRules();
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  testUpgradedData(version, () => stored);
}

/** An entry point whose node dies after the turn in which it appends the switch, unless another one has. */
const DYING_LEADER = `
  import { writeFileSync } from 'node:fs';
  import { main } from './src/cli/main.ts';
  import { LeaderIntake } from './src/raft/driver/leader-intake.ts';

  const { acceptVersion } = LeaderIntake.prototype;
  LeaderIntake.prototype.acceptVersion = function (from, versions) {
    acceptVersion.call(this, from, versions);
    try {
      writeFileSync(process.argv[process.argv.indexOf('--config') + 1] + '.died', from, { flag: 'wx' });
      setImmediate(() => process.kill(process.pid, 'SIGKILL'));
    } catch {}
  };
  await main(process.argv);
`;

export function testDeathAtSwitch(versions: readonly string[]): void {
  describe('a cold start whose leader is killed at the switch', () => {
    let program: string;
    beforeAll(async () => {
      program = await buildProgram(temporaryFolder(), DYING_LEADER);
    });

    it.for(versions)('keeps all data of release %s', async (version, { onTestFinished }) => {
      const stored = await prepareStoredCluster(version);
      onTestFinished(() => removeStoredCluster(stored));
      const { cluster } = stored;

      for (const id of cluster.ids) cluster.start(id, program);
      const died = `${cluster.config.file}.died`;
      const leader = await until('a leader has written its name', () =>
        cluster.ids.find((id) => existsSync(died) && readFileSync(died, 'utf8') === id),
      );
      expect(await cluster.untilEnded(leader)).toMatchObject({ signal: 'SIGKILL' });

      await cluster.untilReady();
      cluster.start(leader);
      await cluster.untilReady();
      expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
      await expectStoredData(contentsOf(version), async () => new Dialogue(await cluster.connect(leader)));
    });
  });
}
