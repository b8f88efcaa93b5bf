import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { BackupNotes } from '../../src/node/backups/backup-notes.ts';
import { openRaftFolder } from '../../src/raft/runtime/raft-folder.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-notes-'));
});

afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** What a node reads that is started on the folder now. */
async function readAgain(): Promise<{ readonly since: string; readonly lastAt: string | null }> {
  const notes = new BackupNotes(folder);
  await notes.close();
  return { since: notes.since, lastAt: notes.lastAt };
}

describe('the notes of a node on its backups', () => {
  it('are there after a restart, and say since when they are complete', async () => {
    const notes = new BackupNotes(folder);
    expect(notes.lastAt).toBeNull();
    notes.add();
    await notes.close();
    expect(notes.lastAt).not.toBeNull();
    expect(await readAgain()).toEqual({ since: notes.since, lastAt: notes.lastAt });
  });

  it('are not taken for a loss by a node that looks after its data folder', async () => {
    const { since } = await readAgain();
    const raft = await openRaftFolder({
      path: folder,
      nodeId: 'n1',
      segmentBytes: 65_536,
      configured: ['n1'],
      onAlarm: () => undefined,
      onFailure: () => undefined,
      onFolder: ({ message }) => expect.unreachable(message),
    });
    const notes = new BackupNotes(folder);
    notes.add();
    await notes.close();
    raft.tend();
    await raft.close();
    expect(await readAgain()).toEqual({ since, lastAt: notes.lastAt });
  });

  it('begin anew if they are spoiled', async () => {
    mkdirSync(join(folder, 'notes'));
    writeFileSync(join(folder, 'notes/backups.json'), '{"since":"yesterday"}');
    expect((await readAgain()).lastAt).toBeNull();
  });

  it('make no data folder where there is none', async () => {
    rmSync(folder, { recursive: true });
    expect((await readAgain()).lastAt).toBeNull();
    expect(() => readdirSync(folder)).toThrow('ENOENT');
  });
});
