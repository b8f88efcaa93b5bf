import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { writeMattermost } from '../../src/import-export/mattermost-writer.ts';
import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import type { AccountIndex, ConversationIndex } from '../../src/chat/ids.ts';
import { memberOf } from '../../src/chat/state/conversation.ts';
import { fileIn, textWithFile } from '../../src/chat/text/file-address.ts';
import { Typed } from '../chat/conversations/typed.ts';
import { n1, nextChat } from '../chat/harness.ts';
import { importInto } from './import-target.ts';
import { Workplace } from './made-archives.ts';

const AT = 1_700_000_000_000;
const ID = 'ab'.repeat(16);

let place: Workplace;
beforeEach(() => {
  place = new Workplace();
});
afterEach(() => place.remove());

/** Everything that people see, by names instead of numbers. */
function seen(machine: ChatMachine) {
  const whole = machine.whole();
  const nameOf = (account: AccountIndex): string => whole.nameOf(account) ?? 'nobody';
  const linesOf = (index: ConversationIndex) =>
    Array.from(
      whole.textsIn(index),
      ({ about, from, kind, text, wallTimeMs, metadata: margin, isPinned, flags }) => ({
        flags,
        from,
        kind,
        text: fileIn(text)?.caption ?? text,
        wallTimeMs,
        answers: about === 0 ? '' : (whole.text(about)?.text ?? ''),
        reactions: (margin?.reactions ?? []).map(({ emoji, by }) => [emoji, by.map(nameOf)]),
        file: margin?.file?.name ?? '',
        isPinned,
      }),
    );
  return {
    people: Array.from(whole.people(), ({ name, displayName, isBot }) => [name, displayName, isBot]),
    // Their order says nothing.
    rooms: whole
      .rooms()
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map((room) => ({
        name: room.talk === null ? room.name : room.name.replace(/~\d+$/, ''),
        displayName: room.displayName,
        topic: room.topic,
        settings: [room.entry, room.shows, room.writes, room.topics],
        talk: room.talk?.map(nameOf) ?? null,
        owner: nameOf(room.owner),
        members: whole
          .membersOf(room)
          .map((account) => [
            nameOf(account),
            memberOf(room, account)?.rank,
            memberOf(room, account)?.speaks,
          ]),
        lines: linesOf(room.index),
      })),
    pairs: whole
      .pairs()
      .map(({ index, first, second }) => [first.name, second.name, linesOf(index)] as const),
  };
}

it('a chat that went out and comes in again is the same', async () => {
  const talk = new Typed('ann', 'Ben.B', 'cem').upgraded();
  talk.node({ kind: 'clock', wallTimeMs: AT });
  const idOf = (text: string): number =>
    talk.views.linesAfter(talk.account('ann'), 0, 200, 'all').find((it) => it.text === text)?.id ?? 0;
  const file = { id: ID, name: 'a cat.png', type: 'image/png', bytes: 5, checksum: 'c' };
  talk.all(
    'ann',
    'profile|name|Anna Müller',
    'create|#Lobby',
    'topic|#Lobby|all things',
    'create|#den|invited',
  );
  talk.all('ann', 'create|#old', '3|#old|it was nice', 'room|#old|writes|nobody');
  talk.all('Ben.B', 'join|#Lobby', '3|#Lobby|hello');
  talk.all('cem', 'join|#Lobby', '3|#Lobby|as @here and :tada: say, ~Lobby is @all of it, @ben.b and #den');
  talk.all(
    'cem',
    '3|#Lobby|/me waves',
    '3|#Lobby|  two spaces',
    '3|#Lobby|*bold* `@here :tada:`',
    'notice|#Lobby|beep',
  );
  const hello = idOf('hello');
  talk.all('ann', `reply|${hello}|an answer`, `react|${hello}|👍🏽`, `react|${hello}|👍`, `react|${hello}|❤️`);
  talk.all('ann', `react|${hello}|🫩`, `pin|${idOf('/me waves')}`, `pin|${hello}`);
  talk.all('cem', `reply|${idOf('an answer')}|an answer to the answer`, `react|${hello}|👍`);
  talk.all('Ben.B', `reply|${idOf('beep')}|to a notice`, `edit|${hello}|hello there`);
  talk.do('ann', {
    kind: 'file',
    to: '#Lobby',
    text: textWithFile('look', { ...file, width: null, height: null, isGone: false }),
    file,
  });
  talk.all(
    'cem',
    `comment|${hello}|in the thread only`,
    'create|#Büro Süd',
    'create|#ops',
    'room|#ops|display|Betrieb',
  );
  talk.all('ann', 'rank|#Lobby|Ben.B|operator', 'rank|#Lobby|cem|speaker', 'room|#Lobby|writes|operators');
  talk.all('ann', 'room|#Lobby|topics|operators', 'room|#Lobby|shows|all');
  talk.all('ann', '3|Ben.B|just us', '3|ann|a note', 'talk|Ben.B,cem');
  const among = talk.chat.machine.whole().rooms().at(-1)?.name ?? '';
  talk.all('ann', `3|${among}|the three of us`);
  const before = seen(talk.chat.machine);

  const files = join(place.folder, 'saved.files');
  mkdirSync(files);
  writeFileSync(join(files, ID), 'a cat');
  const path = join(place.folder, 'chat.zip');
  const source = { chat: talk.chat.machine.whole(), identity: 'f00d', version: '1', files };
  await writeMattermost({ ...source, existingFileIds: new Set([ID]) }, path);
  const other = nextChat();
  other.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: AT + 3_600_000 });
  await importInto(other, path);
  expect(seen(other.machine)).toEqual(before);
});
