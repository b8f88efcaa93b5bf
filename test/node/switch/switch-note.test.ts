import { describe, expect, it } from 'vitest';
import { filesFolder } from '../../../src/node/node-files.ts';
import { switchNoteIn, type Countdowns } from '../../../src/node/switch/switch-note.ts';
import { FileFolder } from '../../../src/uploads/file-folder.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const COUNTS: Countdowns = { waitMs: 1, retryMs: 2, keepMs: 3, attempts: 4, failure: 'disk' };

describe('the note of the switch', () => {
  it('survives the cleanup of uploads at the start of this release', async () => {
    const folder = temporaryFolder();
    switchNoteIn(folder, 'id', 13).write(COUNTS);
    await new FileFolder(filesFolder(folder)).clean();
    expect(switchNoteIn(folder, 'id', 13).read()).toEqual(COUNTS);
  });

  it.each([
    ['a release with other rules', 'id', 14],
    ['another node', 'other', 13],
  ])('is deleted when %s reads it', (_, folderId, version) => {
    const folder = temporaryFolder();
    switchNoteIn(folder, 'id', 13).write(COUNTS);
    expect(switchNoteIn(folder, folderId, version).read()).toBeNull();
    expect(switchNoteIn(folder, 'id', 13).read()).toBeNull();
  });
});
