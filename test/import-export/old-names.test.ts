/* An import stores each room's name in the export, by which webhooks find it. */

import { expect, it } from 'vitest';
import { ImportedRooms } from '../chat/views/imported-rooms.ts';
import { ScratchFolder, slackWith } from './export-fixtures.ts';
import { importInto, type ImportChoices } from './import-target.ts';

const scratch = new ScratchFolder();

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
async function imported(choices?: ImportChoices): Promise<ImportedRooms> {
  const rooms = new ImportedRooms();
  rooms.asAnn({ kind: 'found', room: '#general', entry: 'open', shows: 'all' });
  await importInto(rooms.chat, EXPORT, { same: ['ann'], ...choices });
  rooms.serve('#general2');
  return rooms;
}

it('an import stores the old name of a room that got another one', async () => {
  const rooms = await imported();
  expect(rooms.find('general')).toBe('#general2');
});

it('an import stores no ID as an old name', async () => {
  const { rooms } = (await imported()).chat.machine.exportViews().facts();
  expect(rooms.flatMap(({ oldName }) => oldName ?? [])).toEqual(['general']);
});

it('a repeated import sends nothing for old names that are stored', async () => {
  const { chat } = await imported();
  await expect(importInto(chat, EXPORT, { maxBatches: 0 })).resolves.toMatchObject({ lines: 0 });
});

it('importing again adds an old name that an earlier release did not store, also to a room in use', async () => {
  const rooms = await imported({ without: 'oldName' });
  const post = rooms.asAnn({ kind: 'send', to: '#general2', text: 'hello', wallTimeMs: 0 });
  expect([post.kind, rooms.find('general')]).toEqual(['done', undefined]);

  const lastId = rooms.chat.machine.conversations().last;
  await importInto(rooms.chat, EXPORT);
  expect(rooms.find('general')).toBe('#general2');
  expect(rooms.chat.machine.conversations().last).toBe(lastId);
});
