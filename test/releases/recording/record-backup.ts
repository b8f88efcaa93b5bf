import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packFolder } from '../folder-archive.ts';
import { ARCHIVIST, BACKUP, FIRST_TEXT, LAST_TEXT, NIGHTLY, UPLOADS } from '../recorded-backups.ts';
import { releaseOf, unpackData } from '../stored-release.ts';
import { expectOk } from './conversations.ts';
import { OldCluster } from './old-cluster.ts';
import { upload } from './version-6.ts';

/** Starts a release's program on its stored data, adds a room with files, and stores the backups of that. */
export async function recordBackup(version: string, program: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-backup-'));
  const backups = join(folder, 'backups');
  const cluster = new OldCluster(program, folder);
  try {
    mkdirSync(join(backups, NIGHTLY), { recursive: true });
    unpackData(version, folder);
    await cluster.resume();

    // The scenario ends with a chat that is full of files.
    await cluster.operate('/limits', { filesMB: 1_000 });

    const { name, password, room } = ARCHIVIST;
    const user = await cluster.connect('n1');
    await expectOk(user, `1|${name}|${password}`, `create|${room}`, `3|${room}|${FIRST_TEXT}`);
    await cluster.run('backup', '--nightly', join(backups, NIGHTLY));

    for (const bytes of UPLOADS) await expectOk(user, `file|${room}|${await upload(user, bytes)}|`);
    await expectOk(user, `3|${room}|${LAST_TEXT}`);
    await cluster.run('backup', '--nightly', join(backups, NIGHTLY));
    await cluster.run('backup', join(backups, BACKUP));

    writeFileSync(releaseOf(version).backup, packFolder(backups));
  } finally {
    await cluster.kill();
    rmSync(folder, { recursive: true, force: true });
  }
}
