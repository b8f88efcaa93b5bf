/*
 * `BackupNotes` records in the data folder when the last backup was taken (`lastAt`) and when this tracking
 * began (`since`).
 */

import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { BackupNotes } from '../../src/node/backups/backup-notes.ts';
import { openRaftFolder } from '../../src/raft/runtime/raft-folder.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

/** Loads the notes from disk, as a restarted node would. */
async function reload(): Promise<{ readonly since: string; readonly lastAt: string | null }> {
  const notes = new BackupNotes(folder, Date.now);
  await notes.close();
  return { since: notes.since, lastAt: notes.lastAt };
}

describe('BackupNotes', () => {
  it('keeps the last backup time and the start of tracking across a restart', async () => {
    const notes = new BackupNotes(folder, Date.now);
    expect(notes.lastAt).toBeNull();
    notes.add();
    await notes.close();
    expect(notes.lastAt).not.toBeNull();
    expect(await reload()).toEqual({ since: notes.since, lastAt: notes.lastAt });
  });

  it('does not make the Raft storage report a problem with the data folder', async () => {
    const { since } = await reload();
    const raft = await openRaftFolder({
      path: folder,
      nodeId: 'n1',
      segmentBytes: 65_536,
      configured: ['n1'],
      onAlarm: () => undefined,
      onFailure: () => undefined,
      onFolder: ({ message }) => expect.unreachable(message),
    });

    const notes = new BackupNotes(folder, Date.now);
    notes.add();
    await notes.close();
    // Runs the periodic check of the folder. Any finding goes to `onFolder`, which fails the test.
    raft.tend();

    await raft.close();
    expect(await reload()).toEqual({ since, lastAt: notes.lastAt });
  });

  it('repeats a failed write when it is closed', async () => {
    const obstacle = join(folder, 'notes');
    writeFileSync(obstacle, '');
    const notes = new BackupNotes(folder, Date.now);
    notes.add();
    await notes.close();

    rmSync(obstacle);
    await notes.close();
    expect((await reload()).lastAt).toBe(notes.lastAt);
  });

  it('starts empty if its file is corrupt', async () => {
    mkdirSync(join(folder, 'notes'));
    writeFileSync(join(folder, 'notes/backups.json'), '{"since":"yesterday"}');
    expect((await reload()).lastAt).toBeNull();
  });

  it('does not create a missing data folder', async () => {
    rmSync(folder, { recursive: true });
    expect((await reload()).lastAt).toBeNull();
    expect(() => readdirSync(folder)).toThrow('ENOENT');
  });
});
