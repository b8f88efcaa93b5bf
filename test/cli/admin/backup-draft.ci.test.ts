/*
 * Tests how a new backup replaces an older one on disk. Snapshots are plain texts here.
 *
 * A backup `mon` consists of the snapshot `mon`, the uploaded files in the folder `mon.files`, and a note
 * that lists the files which no node had ("lost"). A new one is first written as a draft. `publish` puts it
 * in place, and `removeOlderFiles` then removes what only the older backup needed.
 */

import { createHash } from 'node:crypto';
import { chownSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { BackupDraft } from '../../../src/cli/admin/backup-draft.ts';
import { readLostFiles } from '../../../src/node/backups/backup-files.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder: string;
/** The files that were fetched from a node, instead of being shared with another backup. */
let downloaded: string[];

beforeEach(() => {
  folder = temporaryFolder();
  downloaded = [];
});

/** Files have short names here. On disk, each has that name in hexadecimal as its ID. */
const idOf = (name: string): string => Buffer.from(name).toString('hex').padEnd(32, '0');
/** Replaces the ID in a text with its name. */
const withNames = (text: string): string =>
  text.replace(/[\da-f]{32}/, (id) => Buffer.from(id, 'hex').toString().replaceAll('\0', ''));
const pathOf = (backup: string, name: string): string => join(folder, `${backup}.files`, idOf(name));

/** Writes a draft. Each file has its name as its content, and no node has those that begin with `lost`. */
async function writeDraft(name: string, snapshot: string, ids: readonly string[]): Promise<BackupDraft> {
  const draft = new BackupDraft(join(folder, name));
  draft.begin();
  writeFileSync(draft.snapshotPath, snapshot);

  for (const id of ids) {
    const checksum = createHash('sha256').update(id).digest('hex');
    await draft.addFile(
      { id: idOf(id), name: id, type: 'text/plain', bytes: id.length, checksum },
      async (path) => {
        if (id.startsWith('lost')) return 'lost';
        downloaded.push(id);
        writeFileSync(path, id);
        return 'saved';
      },
    );
  }
  return draft;
}

/** Makes a whole backup: its name, the text of its snapshot, and the names of its files. */
async function backUp(name: string, snapshot: string, ids: readonly string[]): Promise<void> {
  const draft = await writeDraft(name, snapshot, ids);
  draft.publish();
  draft.removeOlderFiles();
}

/** The content of every file below the folder, by its path. */
function contents(): Record<string, string> {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const files = paths.filter((path) => statSync(join(folder, path)).isFile());
  return Object.fromEntries(files.map((path) => [withNames(path), readFileSync(join(folder, path), 'utf8')]));
}

/** The names of the files in a backup's note. */
const lostIds = (name: string): readonly string[] =>
  readLostFiles(join(folder, name)).map(({ id }) => withNames(id));

describe('BackupDraft', () => {
  it.runIf(process.getuid?.() === 0)(
    "gives all that root writes to the folder's owner, also shared files (skipped unless root)",
    async () => {
      await backUp('mon', 'old', ['one']);
      chownSync(folder, 4711, 4712);
      await backUp('tue', 'new', ['one', 'two', 'lost1']);

      const parts = ['tue', 'tue.files', 'tue.missing.json'].map((name) => join(folder, name));
      for (const path of [...parts, pathOf('tue', 'one'), pathOf('tue', 'two')])
        expect(statSync(path), path).toMatchObject({ uid: 4711, gid: 4712 });
    },
  );

  it('leaves the older backup unchanged if it is discarded', async () => {
    await backUp('mon', 'old', ['one', 'two', 'lost1']);
    const before = contents();

    (await writeDraft('mon', 'new', ['two', 'three', 'lost2'])).discard();
    expect(contents()).toEqual(before);
  });

  it('leaves nothing behind if it is discarded and there is no older backup', async () => {
    (await writeDraft('mon', 'new', ['one'])).discard();
    expect(readdirSync(folder)).toEqual([]);
  });

  it("keeps the older backup's files and note until the new snapshot is in place", async () => {
    await backUp('mon', 'old', ['one', 'lost1']);
    const draft = await writeDraft('mon', 'new', ['two', 'lost2']);

    draft.publish();
    expect(contents()).toMatchObject({ mon: 'new', 'mon.files/one': 'one', 'mon.files/two': 'two' });
    expect(lostIds('mon')).toEqual(['lost1', 'lost2']);

    draft.removeOlderFiles();
    expect(readdirSync(join(folder, 'mon.files'))).toEqual([idOf('two')]);
    expect(lostIds('mon')).toEqual(['lost2']);
  });

  it('shares intact files with other backups, and downloads damaged ones again', async () => {
    await backUp('mon', 'old', ['one', 'two']);
    writeFileSync(pathOf('mon', 'two'), 'twx');
    downloaded = [];

    await backUp('tue', 'new', ['one', 'two']);
    expect(downloaded).toEqual(['two']);
    // Both backups have a hard link to the same file.
    expect(statSync(pathOf('tue', 'one')).nlink).toBe(2);
    expect(contents()).toMatchObject({ 'mon.files/two': 'twx', 'tue.files/two': 'two' });
  });

  it('removes no file that a backup did not write', async () => {
    await backUp('mon', 'old', ['one']);
    for (const name of ['notes.txt', 'notes.part']) writeFileSync(join(folder, 'mon.files', name), 'mine');

    await backUp('mon', 'new', []);
    expect(contents()).toEqual({ mon: 'new', 'mon.files/notes.txt': 'mine', 'mon.files/notes.part': 'mine' });
  });

  it('replaces a damaged file of the older backup', async () => {
    await backUp('mon', 'old', ['one']);
    writeFileSync(pathOf('mon', 'one'), 'onx');

    await backUp('mon', 'new', ['one']);
    expect(contents()).toEqual({ mon: 'new', 'mon.files/one': 'one' });
  });

  it("keeps the older backup's unreadable copy of a file that no node has", async () => {
    await backUp('mon', 'old', ['one']);
    // A link to itself cannot be read, even by root.
    symlinkSync(idOf('lost1'), pathOf('mon', 'lost1'));

    await backUp('mon', 'new', ['lost1']);
    expect(readdirSync(join(folder, 'mon.files'))).toEqual([idOf('lost1')]);
  });

  it('removes what an interrupted or overlapping backup wrote, which then cannot be published', async () => {
    const overtaken = await writeDraft('mon', 'first', ['one']);
    await backUp('mon', 'second', ['two']);

    expect(() => overtaken.publish()).toThrow('ENOENT');
    expect(contents()).toEqual({ mon: 'second', 'mon.files/two': 'two' });
  });
});
