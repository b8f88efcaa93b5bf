/*
 * Builds a chat that uses every feature, exports it, and imports it into an empty chat.
 * `driver.typeAll(user, …)` runs protocol commands as that user. `talk|NAMES` opens a group conversation.
 * `pairs` are direct conversations.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { writeMattermost } from '../../src/import-export/mattermost-writer.ts';
import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import type { AccountIndex, ConversationIndex } from '../../src/chat/ids.ts';
import { memberOf } from '../../src/chat/state/conversation.ts';
import { parseFileText, textWithFile } from '../../src/chat/text/file-address.ts';
import { TypingUsers } from '../chat/conversations/typing-users.ts';
import { Chat, n1 } from '../chat/harness.ts';
import { blocking } from '../chat/views/blocking-views.ts';
import { importInto } from './import-target.ts';
import { ScratchFolder } from './export-fixtures.ts';

const START_TIME_MS = 1_700_000_000_000;
const FILE_ID = 'ab'.repeat(16);

let scratch: ScratchFolder;
beforeEach(() => {
  scratch = new ScratchFolder();
});

/** Everything that users can see, with names in place of internal IDs, so that two chats can be compared. */
function visibleState(machine: ChatMachine) {
  const view = machine.exportViews();
  const accountName = (account: AccountIndex): string => view.accountName(account) ?? 'nobody';
  const linesOf = (index: ConversationIndex) =>
    Array.from(view.textsIn(index), ({ about, from, kind, text, wallTimeMs, metadata, isPinned, flags }) => ({
      flags,
      from,
      kind,
      text: parseFileText(text)?.caption ?? text,
      wallTimeMs,
      answers: about === 0 ? '' : (view.text(about)?.text ?? ''),
      reactions: (metadata?.reactions ?? []).map(({ emoji, by }) => [emoji, by.map(accountName)]),
      file: metadata?.file?.name ?? '',
      isPinned,
    }));
  return {
    people: Array.from(view.people(), ({ name, displayName, isBot }) => [name, displayName, isBot]),
    // Sorted, because the order of rooms does not matter.
    rooms: view
      .rooms()
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map((room) => ({
        // The name of a group conversation ends in a number that differs between chats.
        name: room.groupAccounts === null ? room.name : room.name.replace(/~\d+$/, ''),
        displayName: room.displayName,
        topic: room.topic,
        settings: [room.entry, room.shows, room.writes, room.topics],
        talk: room.groupAccounts?.map(accountName) ?? null,
        owner: accountName(room.owner),
        members: view
          .membersOf(room)
          .map((account) => [
            accountName(account),
            memberOf(room, account)?.rank,
            memberOf(room, account)?.speaks,
          ]),
        lines: linesOf(room.index),
      })),
    pairs: view.pairs().map(({ index, first, second }) => [first.name, second.name, linesOf(index)] as const),
  };
}

it('restores the same chat from its own export', async () => {
  const driver = new TypingUsers('ann', 'Ben.B', 'cem').upgraded();
  driver.wallTimeMs = START_TIME_MS;
  driver.asNode({ kind: 'clock', wallTimeMs: START_TIME_MS });
  const idOf = (text: string): number =>
    blocking(driver.views)
      .linesAfter(driver.account('ann'), 0, 200, 'all')
      .find((line) => line.text === text)?.id ?? 0;
  const file = { id: FILE_ID, name: 'a cat.png', type: 'image/png', bytes: 5, checksum: 'c' };

  driver.typeAll(
    'ann',
    'profile|name|Anna Müller',
    'create|#Lobby',
    'topic|#Lobby|all things',
    'create|#den|invited',
  );

  driver.typeAll('ann', 'create|#old', '3|#old|it was nice', 'room|#old|writes|nobody');
  driver.typeAll('Ben.B', 'join|#Lobby', '3|#Lobby|hello');
  driver.typeAll(
    'cem',
    'join|#Lobby',
    '3|#Lobby|as @here and :tada: say, ~Lobby is @all of it, @ben.b and #den',
  );
  driver.typeAll(
    'cem',
    '3|#Lobby|/me waves',
    '3|#Lobby|  two spaces',
    '3|#Lobby|*bold* `@here :tada:`',
    'notice|#Lobby|beep',
  );

  // Replies, reactions, pins, an edit and a file.
  const hello = idOf('hello');
  driver.typeAll(
    'ann',
    `reply|${hello}|an answer`,
    `react|${hello}|👍🏽`,
    `react|${hello}|👍`,
    `react|${hello}|❤️`,
  );
  driver.typeAll('ann', `react|${hello}|🫩`, `pin|${idOf('/me waves')}`, `pin|${hello}`);
  driver.typeAll('cem', `reply|${idOf('an answer')}|an answer to the answer`, `react|${hello}|👍`);
  driver.typeAll('Ben.B', `reply|${idOf('beep')}|to a notice`, `edit|${hello}|hello there`);
  driver.do('ann', {
    kind: 'file',
    to: '#Lobby',
    text: textWithFile('look', { ...file, width: null, height: null, isGone: false }),
    file,
  });

  // A comment in a thread, more rooms, ranks and room settings.
  driver.typeAll(
    'cem',
    `comment|${hello}|in the thread only`,
    'create|#Büro Süd',
    'create|#ops',
    'room|#ops|display|Betrieb',
  );
  driver.typeAll(
    'ann',
    'rank|#Lobby|Ben.B|operator',
    'rank|#Lobby|cem|speaker',
    'room|#Lobby|writes|operators',
  );
  driver.typeAll('ann', 'room|#Lobby|topics|operators', 'room|#Lobby|shows|all');

  // Direct messages, and a group conversation.
  driver.typeAll('ann', '3|Ben.B|just us', '3|ann|a note', 'talk|Ben.B,cem');
  const groupName = driver.chat.machine.exportViews().rooms().at(-1)?.name ?? '';
  driver.typeAll('ann', `3|${groupName}|the three of us`);
  const before = visibleState(driver.chat.machine);

  const files = join(scratch.folder, 'saved.files');
  mkdirSync(files);
  writeFileSync(join(files, FILE_ID), 'a cat');
  const path = join(scratch.folder, 'chat.zip');
  const source = { chat: driver.chat.machine.exportViews(), identity: 'f00d', version: '1', files };
  await writeMattermost({ ...source, existingFileIds: new Set([FILE_ID]) }, path);

  const importedChat = new Chat();
  importedChat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: START_TIME_MS + 3_600_000 });
  await importInto(importedChat, path);
  expect(visibleState(importedChat.machine)).toEqual(before);
});
