/* Tests the display names of rooms, such as "Büro" for #buro, in all parts of the chat page. */

import { expect, it, vi } from 'vitest';
import { markup } from '../../../src/chat/text/markup.ts';
import { readPerson } from '../../../src/client/people.ts';
import { readRoom } from '../../../src/client/rooms.ts';
import { conversationsMatching, roomsMatching } from '../../../src/web/chat/navigation/directory.tsx';
import { searchArguments } from '../../../src/web/chat/navigation/search.ts';
import { emptyState, withCommandApplied, type ChatState } from '../../../src/web/chat/model/chat-state.ts';
import { newConversation, refusalSentence } from '../../../src/web/chat/model/conversation.ts';
import { conversationName, roomTitle, shownName } from '../../../src/web/chat/model/names.ts';
import { roomLinker } from '../../../src/web/chat/model/room-links.ts';
import { readSlashCommand } from '../../../src/web/chat/model/slash-commands.ts';
import { partialWordAt } from '../../../src/web/chat/composer/completion.tsx';
import { displayNameText } from '../../../src/web/chat/i18n/room-events.ts';
import { Team } from '../../transport/pipe/team.ts';

/** Each room's name and display name ('' for none). */
const ROOMS = { '#buro': 'Büro', '#buro-sud': 'Büro Süd', '#room': '日本語', '#c': 'C++ (alt)', '#den': '' };
const state: ChatState = {
  ...emptyState,
  rooms: new Map(
    Object.entries(ROOMS).map(([name, displayed]) => [
      name,
      readRoom(`${name}|display=${encodeURIComponent(displayed)}|`),
    ]),
  ),
  conversations: new Map(Object.keys(ROOMS).map((name) => [name, newConversation(name)])),
};

it.each([
  ['', '#x'],
  ['Büro', '#Büro'],
  ['日本語', '#日本語'],
  ['Москва', '#Москва'],
  ['IT отдел', '#IT отдел'],
  ['Yazılım – Ann’s', '#Yazılım – Ann’s'],
  ['🎉 2027', '#🎉 2027'],
  // Cyrillic or full-width letters can imitate another room's name, so the real name is added.
  ['gener\u0430l', '#gener\u0430l (#x)'],
  ['\u043e\u0440\u0455', '#\u043e\u0440\u0455 (#x)'],
  ['ｏｐｓ', '#ｏｐｓ (#x)'],
  // Right-to-left text is wrapped in bidi isolates.
  ['مكتب', '#\u2068مكتب\u2069'],
])('a room with the display name %j is shown as %s', (displayName, title) => {
  expect(roomTitle({ name: '#x', displayName })).toBe(title);
});

// In the second column, `<#name>` stands for a link to that room, and "code" for a span of code. The link in
// "#büro süd" could also mean #buro, so the room's real name follows it.
it.each([
  ['see #Büro.', 'see <#buro>.'],
  ['#büro süd, #Büro Nord', '<#buro-sud> (#buro-sud), <#buro> Nord'],
  ['これは#日本語です', 'これは<#room>です'],
  ['#C++ (alt) and #den', '<#c> and <#den>'],
  ['#Büros a#Büro `#Büro`', '#Büros a#Büro code'],
])('room names in %j are linked as %s', (text, linked) => {
  const parts = roomLinker(state.rooms)(markup(text));
  const displayed = parts.map((part) =>
    part.type === 'room' ? `<${part.name}>` : part.type === 'words' ? part.text : part.type,
  );
  expect(displayed.join('')).toBe(linked);
});

it('the switcher, search, completion and slash commands find a room by its display name', () => {
  expect(conversationsMatching(state, '日本', [])).toEqual(['#room']);
  expect(searchArguments('tea in:büro', state)).toBe('tea|#buro');
  expect(partialWordAt('in #日本', 6)).toMatchObject({ kind: 'room', word: '日本' });

  // The commands are typed in the conversation with ben.
  const read = (text: string) => readSlashCommand(text, 'ben', state);
  expect(read('/join Bu\u0308ro  Süd')).toEqual({
    kind: 'send',
    lines: ['join|#buro-sud'],
    open: '#buro-sud',
  });
  expect(read('/msg #日本語 hi')).toEqual({ kind: 'message', to: '#room', text: 'hi' });
  expect(read('/msg den hi')).toEqual({ kind: 'message', to: 'den', text: 'hi' });
});

it('a refusal names a room by its display name', () => {
  const displayed = (name: string): string => conversationName(state, name);
  expect(refusalSentence('[you are banned from #room]', displayed)).toBe('You are banned from #日本語.');
});

it('a new display name is shown at once, and a rename clears it', () => {
  const withDisplayName = withCommandApplied(state, 'room|#den|display|Höhle');
  expect(conversationName(withDisplayName, '#den')).toBe('#Höhle');
  expect(conversationName(withCommandApplied(withDisplayName, 'room|#den|name|#cave'), '#cave')).toBe(
    '#cave',
  );
});

it('history lines about a changed display name are shown as sentences', () => {
  // A real chat state machine, with ann in #hall.
  const team = new Team();
  for (const name of ['Große Halle', '']) team.ann.send(`room|#hall|display|${name}`);
  const texts = team.request(team.ann, 'history|#hall').map((line) => line.split('|').at(-1) ?? '');
  expect(texts.flatMap((text) => displayNameText('Ann', text, '#hall') ?? [])).toEqual([
    'Ann named the room #Große Halle',
    'Ann named the room #hall',
  ]);
});

it.each([
  ['Büro', '#z'],
  ['#büro', '#z'],
  ['buro', '#buro'],
  ['dev', '#dev'],
  ['#DEV', '#dev'],
])('the switcher and the list of rooms put the exact match for %j first', (query, name) => {
  const rooms = [
    '#a|display=B%C3%BCro%20Nord|',
    '#buro||',
    '#z|display=B%C3%BCro;role=member|Desks',
    '#b-dev||dev',
    '#dev-ops||',
    '#dev|role=member|',
  ].map(readRoom);
  const withRooms = { ...emptyState, rooms: new Map(rooms.map((room) => [room.name, room])) };
  expect(conversationsMatching(withRooms, query, [])[0]).toBe(name);
  expect(roomsMatching(withRooms, query)[0]?.name).toBe(name);
});

/** A map of rooms, as in the page's state. */
const roomsOf = (...rooms: readonly (readonly [name: string, displayName: string, formerName?: string])[]) =>
  new Map(
    rooms.map(([name, displayed, formerName]) => [
      name,
      { ...readRoom(`${name}|display=${encodeURIComponent(displayed)}|`), formerName },
    ]),
  );

it.each(['gene\u200dral', 'general\ufe0f', 'generaI', '\u0261eneral', 'GENERAL', 'general.'])(
  'a room shown as %j gets its address beside #general',
  (displayName) => {
    const rooms = roomsOf(['#general', ''], ['#x', displayName], ['#buro', 'Büro'], ['#dev', 'Dev']);
    expect([...rooms.keys()].map((name) => conversationName({ ...emptyState, rooms }, name))).toEqual([
      '#general',
      `#${displayName} (#x)`,
      '#Büro',
      '#Dev',
    ]);
  },
);

it.each(['Anna Müller', 'ANNA MÜLLER', 'Anna Mu\u0308ller', 'Anna MüIIer', 'Anna\u200d Müller'])(
  'Anna Müller and a user shown as %j both get their account name',
  (imitation) => {
    const shown = Object.entries({ anna: 'Anna Müller', eve: imitation, ben: 'Ben' });
    const people = new Map(
      shown.map(([name, displayName]) => [name, { ...readPerson(`${name}||`), displayName }]),
    );
    expect(shown.map(([name]) => shownName(people, name))).toEqual([
      'Anna Müller (anna)',
      `${imitation} (eve)`,
      'Ben',
    ]);
  },
);

it.each([
  ['Post in #payroll.', ['#payroll']],
  ['Ask in #payroll for help', ['#payroll']],
  ['Ask in #OLD for help', ['#payroll']],
  ['#Team #1 and #e\u0301quipe', ['#team', '#e2']],
  ['#payroll-eu #payrollé', []],
])('%j links to %j, whatever display names other rooms take', (text, linked) => {
  const rooms = roomsOf(
    ['#payroll', '', '#old'],
    ['#a', 'payroll.'],
    ['#b', 'payroll for help'],
    ['#c', 'old for help'],
    ['#team', 'Team #1'],
    ['#e1', 'Équipe'],
    ['#e2', 'équipe'],
  );
  expect(roomLinker(rooms)(markup(text)).flatMap((it) => (it.type === 'room' ? it.name : []))).toEqual(
    linked,
  );
});

it('the work of linking rooms does not grow with characters that fold to many', () => {
  // The length of all normalized text measures the work. Each word is longer than any room's name.
  const normalizedUnits = (character: string): number => {
    const normalize = vi.spyOn(String.prototype, 'normalize');
    roomLinker(state.rooms)([{ type: 'words', text: `#${character.repeat(129)} `.repeat(10) }]);
    const units = normalize.mock.contexts.reduce((sum: number, text) => sum + String(text).length, 0);
    normalize.mockRestore();
    return units;
  };

  // U+FDFA is one Arabic ligature that normalizes to 18 characters.
  expect(normalizedUnits('\ufdfa')).toBeLessThan(normalizedUnits('語'));
});

it('the work of linking rooms grows linearly with a text that is full of #', () => {
  // The length of all normalized text measures the work.
  const normalizedUnits = (count: number): number => {
    const normalize = vi.spyOn(String.prototype, 'normalize');
    roomLinker(state.rooms)([{ type: 'words', text: '#語 '.repeat(count) }]);
    const units = normalize.mock.contexts.reduce((sum: number, text) => sum + String(text).length, 0);
    normalize.mockRestore();
    return units;
  };

  // The lower bound shows that the spy sees the work. Quadratic work would take thousands of units for each
  // #.
  expect(normalizedUnits(2_000)).toBeGreaterThan(2_000);
  expect(normalizedUnits(2_000)).toBeLessThan(2_000 * 200);
});
