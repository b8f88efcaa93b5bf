/* An import stores each room's name in the export, by which webhooks find it. */

import { expect, it } from 'vitest';
import { VERSION_WITH } from '../../src/chat/version-table.ts';
import { ImportedRooms } from '../chat/views/imported-rooms.ts';
import { ScratchFolder, slackWith } from './export-fixtures.ts';
import { importInto } from './import-target.ts';

const scratch = new ScratchFolder();

const WITH_OLD_NAMES = VERSION_WITH.oldRoomNames;
const members = ['U1', 'U2'];
const EXPORT = scratch.unpacked(
  'slack',
  slackWith({
    'channels.json': [
      { id: 'C1', name: 'general', members },
      { id: 'D04ANN0X1YZ', members },
    ],
  }),
);

/** A chat whose own #general makes the import choose #general2. */
async function importedUnder(rules: number): Promise<ImportedRooms> {
  const rooms = new ImportedRooms(rules);
  rooms.asAnn({ kind: 'found', room: '#general', entry: 'open', shows: 'all' });
  await importInto(rooms.chat, EXPORT, { same: ['ann'] });
  rooms.serve('#general2');
  return rooms;
}

it('an import stores the old name of a room that got another one', async () => {
  const rooms = await importedUnder(WITH_OLD_NAMES);
  expect(rooms.find('general')).toBe('#general2');
});

it('an import stores no ID as an old name', async () => {
  const { rooms } = (await importedUnder(WITH_OLD_NAMES)).chat.machine.exportViews().facts();
  expect(rooms.flatMap(({ oldName }) => oldName ?? [])).toEqual(['general']);
});

it('a repeated import sends nothing for old names that are stored', async () => {
  const { chat } = await importedUnder(WITH_OLD_NAMES);
  await expect(importInto(chat, EXPORT, { maxBatches: 0 })).resolves.toMatchObject({ lines: 0 });
});

it('importing again after the upgrade adds the old name, also to a room that is in use', async () => {
  const rooms = await importedUnder(WITH_OLD_NAMES - 1);
  const post = rooms.asAnn({ kind: 'send', to: '#general2', text: 'hello', wallTimeMs: 0 });
  rooms.chat.machine.behaviourChanged(WITH_OLD_NAMES);
  expect([post.kind, rooms.find('general')]).toEqual(['done', undefined]);

  const lastId = rooms.chat.machine.conversations()!.last;
  await importInto(rooms.chat, EXPORT);
  expect(rooms.find('general')).toBe('#general2');
  expect(rooms.chat.machine.conversations()!.last).toBe(lastId);
});
