/*
 * Tests deploy/copy-backups.sh with rsync and real backups, and restores from its copy. A folder stands for
 * the node's machine, and a script for ssh. Each test begins with a copy of seven older nights.
 */

import { spawnSync } from 'node:child_process';
import {
  cpSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../src/base/units.ts';
import { nightlyName } from '../../src/cli/admin/nightly-rotation.ts';
import { BIN } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

const DEPLOY = fileURLToPath(new URL('../../deploy', import.meta.url));
const PROGRAMS = {
  conclave: `exec '${process.execPath}' '${BIN}' "$@"`,
  // Called as `ssh HOST rsync OPTIONS . PATH`.
  ssh: 'shift; exec sh -c "$(echo "$*" | sed "s| /| $ROOT/|")"',
};
const COPY = `'${DEPLOY}/copy-backups.sh' node copy`;
const RESTORE = 'conclave restore copy/backups --config rehearsal.config.json';

let cluster: RealCluster;
let root: string;
let original: string;
let week: readonly string[];

function shell(command: string) {
  const env = { ...process.env, ROOT: root, PATH: `${root}/bin:${process.env['PATH']}` };
  return spawnSync('sh', ['-c', command], { cwd: root, env, encoding: 'utf8' });
}

/** Adds a backup with this many accounts to the original. All share one upload. Returns its name. */
function backUp(daysAgo: number, accounts: number, clusterId = 'aaaaaaaa'): string {
  const name = nightlyName(Date.now() - daysAgo * DAY_MS, clusterId);
  cpSync(join(cluster.folder, `${accounts}.backup`), join(original, name));
  mkdirSync(join(original, `${name}.files`));
  linkSync(join(root, 'upload'), join(original, `${name}.files/upload`));
  return name;
}

const copied = (): readonly string[] =>
  readdirSync(join(root, 'copy/backups'))
    .filter((name) => name.endsWith('.backup'))
    .toSorted();

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  for (const command of [
    'backup 0.backup',
    'users create ann',
    'backup 1.backup',
    'users create bob',
    'backup 2.backup',
  ])
    await conclave(cluster, ...command.split(' '));
  await cluster.kill('n1');
});

beforeEach(() => {
  root = mkdtempSync(join(cluster.folder, 'machine-'));
  original = join(root, 'var/backups/conclave');
  shell('mkdir -p bin etc/conclave var/backups/conclave && echo picture > upload');
  for (const [name, script] of Object.entries(PROGRAMS))
    writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

  // The test's node has stopped, so nothing responds at its ports.
  const { nodes } = JSON.parse(readFileSync(cluster.config.file, 'utf8')) as { nodes: unknown };
  writeFileSync(join(root, 'rehearsal.config.json'), JSON.stringify({ nodes, dataDir: './my data' }));

  week = [16, 15, 14, 13, 12, 11, 10].map((days) => backUp(days, 1));
  shell('mkdir copy && cp -a var/backups/conclave copy/backups');
});

afterAll(() => cluster?.remove());

describe('copy-backups.sh', () => {
  it('adds a private copy of the new backup, shares its uploads, and deletes the oldest', () => {
    const today = backUp(0, 2);
    expect(shell(COPY)).toMatchObject({ status: 0, stderr: '' });

    expect(copied()).toEqual([...week.slice(1), today]);
    expect(statSync(join(root, 'copy/backups', `${today}.files/upload`)).nlink).toBe(7);
    expect(statSync(join(root, 'copy/backups', today)).mode & 0o077).toBe(0);
  });

  it('leaves a receipt beside the original only after a good copy', () => {
    const hasReceipt = (): boolean => readdirSync(original).includes('last-copy');
    expect([shell(COPY).status, hasReceipt()]).toEqual([2, false]);

    backUp(0, 2);
    expect([shell(COPY).status, hasReceipt()]).toEqual([0, true]);
  });

  it('saves an unchanged configuration only once', () => {
    shell(`${COPY}; mv copy/etc-* copy/etc-2020; ${COPY}`);
    expect(shell('ls -d copy/etc-*').stdout.trim()).toBe('copy/etc-2020');
  });

  it('keeps the lost chat and its secret after a reinstall, and restore asks which chat is meant', () => {
    shell(`echo old > etc/conclave/secret && ${COPY}`);
    shell('echo new > etc/conclave/secret && rm -r var/backups/conclave/*');
    const empty = [6, 5, 4, 3, 2, 1, 0].map((days) => backUp(days, 0, 'bbbbbbbb'));

    expect(shell(COPY)).toMatchObject({ status: 0, stderr: expect.stringContaining(`${week[6]} is kept`) });
    expect(copied()).toEqual([week[6], ...empty]);
    expect(shell('cat copy/etc-*/secret').stdout).toContain('old');
    expect(shell(RESTORE)).toMatchObject({
      status: 2,
      stderr: expect.stringMatching(
        /2 clusters.*\n.*\(1 account.*\n.* restore .*\n.*\(0 accounts.*\n.* restore /,
      ),
    });
  });

  it('fails and deletes nothing if the original is empty, and follows BACKUP_FOLDER', () => {
    const today = backUp(0, 2);
    renameSync(original, join(root, 'moved'));
    mkdirSync(original);
    expect(shell(COPY)).toMatchObject({ status: 2, stderr: expect.stringContaining('no good backup') });
    expect(copied()).toEqual(week);

    expect(shell(`echo BACKUP_FOLDER=/moved > etc/conclave/backup.env && ${COPY}`).status).toBe(0);
    expect(copied()).toContain(today);
  });

  it('does not overwrite the copy with damaged originals', () => {
    for (const name of [...week, backUp(0, 2)]) truncateSync(join(original, name), 50);
    truncateSync(join(root, 'upload'), 1);

    expect(shell(COPY)).toMatchObject({ status: 2, stderr: expect.stringContaining('backup --verify') });
    expect(shell(`cat copy/backups/${week[6]}.files/upload`).stdout).toBe('picture\n');
    expect(shell(RESTORE).stdout).toMatch(/It has 1 account[^]*no nightly backups/);
  });

  it.each([365, -365])('fails, but keeps and restores the latest chat if it is dated %i days ago', (days) => {
    const misdated = backUp(days, 2);
    expect(shell(COPY)).toMatchObject({ status: 2, stderr: expect.stringContaining('clocks') });
    expect(copied()).toEqual([...week, misdated].toSorted());
    expect(shell(RESTORE).stdout).toContain('It has 2 accounts');
  });

  it('fails if the original is missing, although the copy is recent', () => {
    const today = backUp(0, 2);
    cpSync(join(original, today), join(root, 'copy/backups', today));
    rmSync(original, { recursive: true });
    expect(shell(COPY).status).toBe(1);
  });
});

describe('a data folder that is a mount point', () => {
  it.each([RESTORE, 'conclave recover --yes --config rehearsal.config.json'])(
    'is refused by %s',
    (command) => {
      mkdirSync(join(root, 'my data/n1'), { recursive: true });
      const mount = `mount --bind "${cluster.dataDir('n1')}" "my data/n1"`;

      expect(shell(`unshare --mount sh -c '${mount} && ${command}'`)).toMatchObject({
        status: 2,
        stderr: expect.stringContaining('n1 is a mount point'),
      });
      expect(readdirSync(join(root, 'my data'))).toEqual(['n1']);
    },
  );
});
