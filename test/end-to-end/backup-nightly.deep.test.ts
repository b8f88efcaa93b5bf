/*
 * Tests `conclave backup --nightly` on a real node with an uploaded file. Each test has a folder of its own.
 *
 * `upload|BYTES` returns an upload ticket, and `file|ROOM|ID|CAPTION` posts the uploaded file.
 *
 * The cases include a missing folder, too little space, and a stopped cluster.
 */

import { randomBytes } from 'node:crypto';
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { findNodes, saveBackup } from '../../src/cli/admin/backup.ts';
import { lockBackupFolder } from '../../src/cli/admin/backup-folder-lock.ts';
import { CliError } from '../../src/cli/output.ts';
import { formatAddress } from '../../src/config/address.ts';
import { takeKernelLock } from '../../src/disk/folder-lock.ts';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

/** Large enough to arrive in several chunks. */
const FILE_BYTES = 500_000;

let cluster: RealCluster;
let folder: string;

const urlOf = (path: string): string => `http://${formatAddress(cluster.node('n1').http)}${path}`;
const backups = (): string[] => readdirSync(folder).filter((name) => name.endsWith('.backup'));
/** Resolves with the node's report once it has this outcome, and is about this test's folder. */
const untilReported = (outcome: string) =>
  until(`the node reports "${outcome}"`, async () => {
    const report = (await cluster.status('n1'))?.nightlyBackup;
    return report?.folder.startsWith(folder) === true && report.outcome === outcome ? report : undefined;
  });

/** Writes seven damaged backups from February 2020, so that earlier ones expire. Returns their names. */
function writeDamagedWeek(clusterTag: string): readonly string[] {
  const names = [1, 2, 3, 4, 5, 6, 7].map((day) => `nightly-2020-02-0${day}T030000Z-${clusterTag}.backup`);
  for (const name of names) writeFileSync(join(folder, name), 'damaged');
  return names;
}

/** Plays another run, by holding the folder's lock until the test ends. */
async function holdLock(): Promise<void> {
  const lock = await lockBackupFolder(folder);
  onTestFinished(() => closeSync(lock));
}

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  const ann = await cluster.connect('n1');
  for (const line of ['1|ann', '0|ann123', 'create|#hall']) await ann.ask(line);

  const ticket = await until(
    'the node issues an upload ticket',
    async () => /ticket=([\w.-]+)/.exec(await ann.ask(`upload|${FILE_BYTES}`))?.[1],
  );
  const body = randomBytes(FILE_BYTES);
  const response = await fetch(urlOf(`/files?name=a.bin&ticket=${ticket}`), { method: 'POST', body });
  const { id } = (await response.json()) as { id: string };
  expect(await ann.ask(`file|#hall|${id}|`)).toBe('[sent to #hall]');
});
beforeEach(() => {
  folder = mkdtempSync(join(cluster.folder, 'nightly-'));
});
afterAll(() => cluster?.remove());

describe('conclave backup --nightly', () => {
  it('saves a backup that replaces an expired one, and doctor warns about the shared disk', async () => {
    const clusterTag = (await cluster.status('n1'))!.clusterId!.slice(0, 8);
    const [, ...kept] = writeDamagedWeek(clusterTag);

    await conclave.quietly(cluster, 'backup', '--nightly', folder);
    const name = backups().toSorted().at(-1)!;
    expect(readdirSync(folder).toSorted()).toEqual([...kept, name, `${name}.files`]);
    expect(await conclave({ folder }, 'backup', '--verify', name)).toContain('It includes 1 file');

    expect(await untilReported('saved')).toMatchObject({ sharesDisk: true, overdue: null });
    expect(await conclave.report(cluster, 'doctor')).toContain('Backups are not copied');
  });

  it("reports the receipt of a copy, which ends doctor's reminder", async () => {
    const receipt = join(folder, 'last-copy');
    writeFileSync(receipt, '');
    await conclave.quietly(cluster, 'backup', '--nightly', folder);

    await until(
      'doctor knows of the copy',
      async () => !(await conclave.report(cluster, 'doctor')).includes('not copied'),
    );
  });

  it('saves a backup although an expired one cannot be deleted, and then fails', async () => {
    const clusterTag = (await cluster.status('n1'))!.clusterId!.slice(0, 8);
    const nameOn = (day: string): string => `nightly-2020-01-${day}T030000Z-${clusterTag}.backup`;
    // Rotation does not remove a folder in the place of a snapshot, even for root.
    mkdirSync(join(folder, nameOn('01')));
    await conclave(cluster, 'backup', join(folder, nameOn('02')));
    writeDamagedWeek(clusterTag);

    const result = await conclave.attempt(cluster, 'backup', '--nightly', folder);
    expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining('the new backup is complete') });
    expect(backups().filter((name) => !name.startsWith('nightly-2020'))).toHaveLength(1);
    await untilReported('failed');
  });

  it('waits for another run in its folder, and leaves its unfinished backup alone', async () => {
    const draft = 'nightly-2020-01-01T030000Z-3fa94c01.backup.0123abcd.part';
    writeFileSync(join(folder, draft), '');

    // The test plays the other run, by holding the folder's lock.
    const otherRun = openSync(folder, 'r');
    takeKernelLock(otherRun);

    const run = new Command(['backup', '--nightly', folder, '--config', cluster.config.file], folder);
    onTestFinished(() => run.kill());
    await run.untilPrinted(/Waiting for another backup/);
    expect(readdirSync(folder)).toEqual([draft]);

    closeSync(otherRun);
    expect(await run.ended).toMatchObject({ code: 0 });
    expect(backups()).toHaveLength(1);
  });

  it('gives up if another run keeps the lock', async () => {
    await holdLock();
    await expect(lockBackupFolder(folder, 1)).rejects.toThrow(/another backup .* is still running/);
  });

  it('is reported by doctor after SIGKILL', async () => {
    await holdLock();
    const run = new Command(['backup', '--nightly', folder, '--config', cluster.config.file], folder);
    onTestFinished(() => run.kill());
    await run.untilPrinted(/Waiting for another backup/);
    run.kill();

    await untilReported('failed');
    expect(await conclave.report(cluster, 'doctor')).toMatch(/n1: the nightly backup .* was killed/);
  });

  it('keeps a backup from the future, and reports it', async () => {
    const future = 'nightly-2999-01-01T030000Z-3fa94c01.backup';
    writeFileSync(join(folder, future), '');

    await conclave(cluster, 'backup', '--nightly', folder);
    expect(await untilReported('saved')).toMatchObject({ future });
  });

  it('fails without creating a missing folder, and raises the metric of the alert', async () => {
    const unmounted = join(folder, 'conclave');
    const result = await conclave.attempt(cluster, 'backup', '--nightly', unmounted);
    expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining('Mount its disk') });
    expect(existsSync(unmounted)).toBe(false);

    await untilReported('no-folder');
    expect(await (await fetch(urlOf('/metrics'))).text()).toMatch(/^conclave_nightly_backup_failed 1$/m);
  });

  it('refuses a folder inside the data folder', async () => {
    const result = await conclave.attempt(cluster, 'backup', '--nightly', cluster.dataDir('n1'));
    expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining('is inside the data folder') });
  });

  it('leaves nothing behind if space runs out in the middle of a file', async () => {
    const nodes = await findNodes({ config: cluster.config.file });
    const filesFolder = join(folder, 'mon.files');

    // The disk counts as full as soon as the first bytes of the upload are written.
    const requireSpace = (): void => {
      const parts = existsSync(filesFolder) ? readdirSync(filesFolder) : [];
      if (parts.some((name) => statSync(join(filesFolder, name)).size > 0)) throw new CliError('no space');
    };

    await expect(saveBackup(join(folder, 'mon'), nodes, 'manual', requireSpace)).rejects.toThrow(
      /^no space$/,
    );
    expect(readdirSync(folder)).toEqual([]);
  });

  it('rotates while the cluster is down, and keeps the last backup that has its files', async () => {
    // All three backups have expired. The newest lacks its uploads, so it does not verify.
    const names = ['01', '02', '03'].map((day) => `nightly-2020-01-${day}T030000Z-3fa94c01.backup`);
    const [oldest = '', lastGood = '', withoutFiles = ''] = names.map((name) => join(folder, name));
    await conclave(cluster, 'backup', oldest);
    for (const path of [lastGood, withoutFiles]) cpSync(oldest, path);
    cpSync(`${oldest}.files`, `${lastGood}.files`, { recursive: true });
    const week = writeDamagedWeek('3fa94c01');
    await cluster.kill('n1');

    const result = await conclave.attempt(cluster, 'backup', '--nightly', folder);
    expect(result).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('no member of a cluster responds'),
    });
    expect(backups()).toEqual([names[1], ...week]);

    cluster.start('n1');
    expect(await untilReported('failed')).toMatchObject({ overdue: names[1] });
  });
});
