/*
 * Tests that the inventory of a real folder is true, and what `restore` and `backup --prune` make of it. A
 * real node first makes three backups, which the tests copy: `0` without the file plan.pdf, and `1` and `2`
 * with it. Each has one more account than the one before.
 */

import { randomBytes } from 'node:crypto';
import fs, {
  cpSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { readInventory, type IntactSnapshot } from '../../../src/cli/admin/backup-inventory.ts';
import { nightlyName } from '../../../src/cli/admin/nightly-rotation.ts';
import { formatAddress } from '../../../src/config/address.ts';
import { encodeLostFiles } from '../../../src/node/backups/backup-files.ts';
import { conclave } from '../../support/conclave.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { until } from '../../support/until.ts';

const CONTENT = randomBytes(5_000);

let cluster: RealCluster;
let clusterId: string;
let fileId: string;
/** The commands run here. It has the folder `backups`, and the data folder `data`. */
let root: string;

/** The commands run in the test's folder, which has no configuration. */
const config = () => ['--config', cluster.config.file];
const restore = (...args: string[]) =>
  conclave.attempt({ folder: root }, 'restore', ...args, '--data', 'data', ...config());
const at = (...names: string[]): string => join(root, 'backups', ...names);
const copyIn = (backup: string): string => at(`${backup}.files`, fileId);
const night = (daysAgo: number): string => nightlyName(Date.now() - daysAgo * DAY_MS, clusterId);
const damage = (path: string): void => writeFileSync(path, randomBytes(CONTENT.length));

/** Adds one of the node's backups to the folder, and returns its name. */
function add(original: 0 | 1 | 2, name: string, file: 'intact' | 'missing' | 'lost' = 'intact'): string {
  cpSync(join(cluster.folder, String(original)), at(name));
  if (file === 'lost') writeFileSync(at(`${name}.missing.json`), encodeLostFiles([{ id: fileId, name: '' }]));
  if (original === 0) return name;

  mkdirSync(at(`${name}.files`));
  if (file === 'intact') writeFileSync(copyIn(name), CONTENT);
  return name;
}

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  root = cluster.folder;
  clusterId = (await cluster.status('n1'))!.clusterId!;
  const ann = await cluster.connect('n1');
  for (const line of ['1|ann', '0|ann123', 'create|#hall']) await ann.ask(line);
  await conclave({ folder: root }, 'backup', '0', ...config());

  const ticket = await until(
    'the node issues an upload ticket',
    async () => /ticket=([\w.-]+)/.exec(await ann.ask(`upload|${CONTENT.length}`))?.[1],
  );
  const url = `http://${formatAddress(cluster.node('n1').http)}/files?name=plan.pdf&ticket=${ticket}`;
  fileId = ((await (await fetch(url, { method: 'POST', body: CONTENT })).json()) as { id: string }).id;
  await ann.ask(`file|#hall|${fileId}|`);

  for (const name of ['1', '2']) {
    await conclave({ folder: root }, 'users', 'create', `user${name}`, ...config());
    await conclave({ folder: root }, 'backup', name, ...config());
  }
  await cluster.kill('n1');
});
beforeEach(() => {
  root = mkdtempSync(join(cluster.folder, 'machine-'));
  mkdirSync(at());
});
afterAll(() => cluster?.remove());

describe('the inventory of a folder', () => {
  it('lists backups of any name, and tells damaged snapshots from unreadable ones', async () => {
    const nightly = add(1, night(1), 'lost');
    add(2, 'mon');
    truncateSync(at(add(2, 'cut.backup')), 500);
    symlinkSync('loop.backup', at('loop.backup'));
    writeFileSync(at('notes.txt'), 'This is no backup, although it is long enough for a head.');
    const leftover = night(2);
    mkdirSync(at(`${leftover}.files`));

    const inventory = await readInventory(at());
    const snapshots = await Promise.all(inventory.backups.map(({ name }) => inventory.snapshotOf(name)));
    expect(inventory.backups).toMatchObject([
      { name: 'cut.backup', nightly: null, head: { clusterId } },
      { name: 'loop.backup', head: null },
      { name: 'mon', nightly: null, head: { clusterId } },
      { name: nightly, nightly: { cluster: clusterId.slice(0, 8) }, head: { clusterId } },
    ]);
    expect(inventory.backups[2]!.head!.index).toBeGreaterThan(inventory.backups[3]!.head!.index);
    expect(snapshots).toMatchObject([
      { kind: 'damaged' },
      { kind: 'unreadable' },
      { kind: 'intact', files: [{ id: fileId }], lostIds: new Set() },
      { kind: 'intact', files: [{ id: fileId }], lostIds: new Set([fileId]) },
    ]);
    expect(inventory).toMatchObject({
      leftovers: [leftover],
      holders: ['cut.backup', 'mon', leftover, nightly],
    });
  });

  it('has the condition of each copy, and reads each inode once', async () => {
    for (const name of ['intact', 'damaged']) add(1, name);
    for (const name of ['linked', 'missing', 'unreadable']) add(1, name, 'missing');
    linkSync(copyIn('intact'), copyIn('linked'));
    damage(copyIn('damaged'));
    symlinkSync(fileId, copyIn('unreadable'));

    const reading = vi.spyOn(fs, 'createReadStream');
    syncBuiltinESMExports();
    onTestFinished(() => {
      reading.mockRestore();
      syncBuiltinESMExports();
    });

    const inventory = await readInventory(at());
    const [file] = ((await inventory.snapshotOf('intact')) as IntactSnapshot).files;
    expect(reading).not.toHaveBeenCalled();

    for (const name of ['intact', 'linked', 'damaged', 'damaged', 'missing', 'unreadable'])
      expect(await inventory.conditionOf(name, file!)).toBe(name === 'linked' ? 'intact' : name);
    expect(reading).toHaveBeenCalledTimes(2);
  });
});

describe('conclave restore FOLDER', () => {
  it('restores the newest messages without their damaged file only with --accept-loss', async () => {
    add(0, night(3));
    const [older, newest] = [add(1, night(2)), add(2, night(1), 'missing')];
    linkSync(copyIn(older), copyIn(newest));
    damage(copyIn(older));

    expect((await restore('backups')).stderr).toMatch(/nothing was restored[^]*Damaged files: plan\.pdf\./);
    const { code, stdout } = await restore('backups', '--accept-loss');
    expect(code).toBe(0);
    expect(stdout).toMatch(/It has 3 accounts[^]*Damaged files: plan\.pdf\./);
  });

  it('takes a file from any backup there, also for a backup that is named', async () => {
    add(1, 'by hand');
    const newest = add(2, night(1), 'lost');

    for (const source of ['backups', at(newest)]) {
      expect((await restore(source)).stdout).toMatch(/It has 3 accounts[^]*It includes 1 file/);
      expect(readFileSync(join(root, 'data/n1/files', fileId))).toEqual(CONTENT);
      rmSync(join(root, 'data'), { recursive: true });
    }
  });

  it('warns of a newer backup whose snapshot is damaged', async () => {
    add(1, night(2));
    const damaged = add(2, night(1));
    truncateSync(at(damaged), 500);

    const { code, stdout, stderr } = await restore('backups');
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('It has 2 accounts') });
    expect(stderr).toContain(`${damaged} is not a backup, or is damaged`);
  });

  it('lists a command and a loss for each choice if a backup made by hand is newer', async () => {
    const nightly = add(0, night(1));
    add(2, 'before-move.backup', 'missing');

    const { code, stderr } = await restore('backups', '--node', 'n1');
    const [problem, ...choices] = stderr.trim().split('\n');
    expect({ code, problem }).toEqual({
      code: 2,
      problem: expect.stringContaining('newer than the nightly'),
    });
    expect(choices).toEqual([
      expect.stringMatching(/\(3 accounts.* loses 1 file \(plan\.pdf\)$/),
      expect.stringContaining('restore ./backups/before-move.backup'),
      expect.stringMatching(/\(1 account.* loses the later messages in before-move\.backup$/),
      expect.stringContaining(nightly),
    ]);

    const printed = /restore (.*)/.exec(choices[1]!)![1]!.split(' ');
    expect(await conclave({ folder: root }, 'restore', ...printed)).toContain('It has 3 accounts');
    expect(existsSync(join(root, 'data/n1'))).toBe(true);
  });
});

describe('a refused restore', () => {
  it.each([
    [['typo.backup']],
    [['backups']],
    [['../2', '--node', 'n9']],
    [['../1', '../2']],
    [['../2', '--yes']],
    [[]],
  ])('keeps the node from starting an empty chat (%j)', async (args) => {
    expect((await restore(...args)).code).toBe(2);
    expect(
      (await conclave.exits(2, { folder: root }, 'node', 'n1', '--data', 'data', ...config())).stderr,
    ).toMatch(/has no chat.*was refused.*rm -r \.\/data\/n1\.restoring-1/);
  });

  it('leaves no guard next to a node that has its data', async () => {
    await restore('../2');
    expect((await restore('typo.backup')).stderr).toContain('already has cluster data');
    expect(readdirSync(join(root, 'data'))).toEqual(['n1']);
  });
});

describe('conclave backup --prune', () => {
  const prune = () => conclave.attempt({ folder: root }, 'backup', '--prune', 'backups');
  const addWeek = (file: 'intact' | 'lost') => [6, 5, 4, 3, 2, 1, 0].map((age) => add(2, night(age), file));

  it("spares the newest backup with a file's last copy, until a new backup has the file", async () => {
    const [older, holder, damaged] = [10, 9, 8].map((age) => add(1, night(age))) as [string, string, string];
    damage(copyIn(damaged));
    const week = addWeek('lost');

    const { code, stderr } = await prune();
    expect(code).toBe(0);
    expect(stderr).toMatch(
      new RegExp(`${holder} is kept.*deleted.*\\n.*plan\\.pdf.*\\n.*${holder}\\.files.*${fileId}`),
    );
    expect([older, holder, damaged].map((name) => existsSync(copyIn(name)))).toEqual([false, true, false]);

    writeFileSync(copyIn(week.at(-1)!), CONTENT);
    expect(await prune()).toMatchObject({ code: 0, stderr: '' });
    expect(existsSync(at(holder))).toBe(false);
  });

  it('does not count a symbolic link as a copy', async () => {
    const holder = add(1, night(9));
    symlinkSync(`${holder}.files`, at('keep.files'));
    symlinkSync(copyIn(holder), copyIn(addWeek('lost').at(-1)!));

    expect((await prune()).stderr).toContain(`${holder} is kept`);
    expect(readFileSync(copyIn(holder))).toEqual(CONTENT);
  });

  it('keeps an interrupted backup while it has the newest messages', async () => {
    add(1, night(1));
    const draft = add(2, `${night(0.5)}.0123abcd.part`, 'missing');
    await prune();
    expect(existsSync(at(draft))).toBe(true);

    add(2, night(0));
    await prune();
    expect(existsSync(at(draft))).toBe(false);
  });

  it('changes the time of a damaged file, so that rsync no longer takes it for the original', async () => {
    const [older, newest] = [add(1, night(1)), add(2, night(0))];
    damage(copyIn(newest));

    expect((await prune()).stderr).toContain('the latest backup is not the last good one');
    expect([older, newest].map((name) => statSync(copyIn(name)).mtimeMs === 0)).toEqual([false, true]);
  });

  it('removes the parts of expired and unfinished backups, and no other file', async () => {
    addWeek('intact');
    const foreign = ['Mon.backup', `${night(9)}.gpg`, 'nightly-2026-13-45T000000Z-3fa94c01.backup'];
    for (const name of foreign) writeFileSync(at(name), '');
    const before = readdirSync(at());

    add(1, night(9), 'lost');
    const unfinished = night(0.5);
    mkdirSync(at(`${unfinished}.files`));
    writeFileSync(at(`${unfinished}.0123abcd.part`), '');

    expect(await prune()).toMatchObject({ code: 0, stdout: expect.stringContaining('kept: 7 of 8') });
    expect(readdirSync(at())).toEqual(before);
  });
});

it('backup --verify suggests the latest backup of a folder that was given in place of a file', async () => {
  const [, latest] = [add(0, night(2)), add(0, night(1))];
  expect((await conclave.exits(2, { folder: root }, 'backup', '--verify', 'backups')).stderr).toContain(
    latest,
  );
});

describe('the path of a backup', () => {
  let name: string;

  beforeAll(async () => {
    cluster.start('n1');
    await cluster.untilVoting('n1');
  });

  beforeEach(() => {
    name = add(2, night(0.1));
    mkdirSync(join(root, 'links'));
    const links = {
      folder: '../backups',
      files: at(`${name}.files`),
      absolute: at(name),
      relative: `../backups/${name}`,
      chain: 'relative',
      winding: `files/../${name}`,
    };
    for (const [link, target] of Object.entries(links)) symlinkSync(target, join(root, 'links', link));
    symlinkSync(name, at('latest'));
  });

  const restoredFiles = (): Buffer[] =>
    readdirSync(join(root, 'data/n1'), { recursive: true, encoding: 'utf8' })
      .filter((entry) => entry.endsWith(fileId))
      .map((entry) => readFileSync(join(root, 'data/n1', entry)));

  async function expectReadable(path: string): Promise<void> {
    expect
      .soft(await conclave({ folder: root }, 'backup', '--verify', path, ...config()))
      .toContain('It includes 1 file');
    expect.soft(await conclave({ folder: root }, 'export', path, 'chat.zip')).toContain(' 1 file,');
    expect((await restore(path)).code).toBe(0);
    expect(restoredFiles()).toEqual([CONTENT]);
  }

  it.each([
    './backups//NAME',
    'backups/NAME/',
    'backups/NAME.files/../NAME',
    'backups/latest',
    'links/folder/NAME',
    'links/folder/latest',
    'links/files/../NAME',
    'links/absolute',
    'links/relative',
    'links/chain',
    'links/winding',
  ])('may be %s for --verify, export and restore', (path) => expectReadable(path.replaceAll('NAME', name)));

  it.each<[string, () => string]>([
    ['snapshot', () => at(name)],
    ['folder of files', () => at(`${name}.files`)],
    ['uploaded file', () => copyIn(name)],
  ])('may lead to a backup whose %s is a link', async (_, part) => {
    fs.renameSync(part(), join(root, 'moved'));
    symlinkSync(join(root, 'moved'), part());
    await expectReadable('links/chain');
  });

  it.each([
    ['.', 'backups'],
    ['..', 'links/files'],
    ['backups/', '.'],
    ['links/folder', '.'],
    ['links/folder/.', '.'],
    ['links/files/..', '.'],
  ])('may be the folder %s, seen from %s, for --prune, restore and --nightly', async (path, from) => {
    const run = (...args: string[]) =>
      conclave.attempt({ folder: join(root, from) }, ...args, path, ...config());

    expect.soft((await run('backup', '--verify')).stderr).toContain(name);
    expect.soft((await run('backup', '--prune')).stdout).toContain(`${name} is complete`);
    expect.soft((await run('restore', '--data', join(root, 'data'))).code).toBe(0);
    expect.soft((await run('backup', '--nightly')).code).toBe(0);
    expect(readdirSync(at()).filter((entry) => entry.endsWith('.backup'))).toHaveLength(2);
    expect(restoredFiles()).toEqual([CONTENT]);
  });

  it('may be a folder that has only a link to the backup', async () => {
    symlinkSync(at(name), join(root, 'links', name));
    await restore('links');
    expect(restoredFiles()).toEqual([CONTENT]);
  });

  it('does not overwrite another file if a slash follows its name', async () => {
    writeFileSync(at('notes'), 'mine');
    expect(
      (await conclave.exits(2, { folder: root }, 'backup', 'backups/notes/', ...config())).stderr,
    ).toContain('is not a backup');
  });

  it('does not overwrite another file if .. follows a link', async () => {
    writeFileSync(join(root, 'links/notes'), 'mine');
    await conclave({ folder: root }, 'backup', 'links/files/../notes', ...config());
    expect(readFileSync(join(root, 'links/notes'), 'utf8')).toBe('mine');
    await expectReadable('backups/notes');
  });
});
