/*
 * Tests autocompletion in the message composer: finding the partial @name, #room or :emoji before the caret,
 * and the suggestions for it.
 */

import { expect, it } from 'vitest';
import {
  applyCompletion,
  findMentions,
  findOutsiders,
  isPrefixMatch,
  partialWordAt,
  personChoices,
} from '../../../../src/web/chat/composer/completion.tsx';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import { emptyState, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { findNames } from '../../../../src/web/chat/model/names.ts';

// Each row has the text before the caret, and the partial word as "KIND WORD", or null if there is none.
it.each([
  ['hi @an', 'person an'],
  ['@', 'person '],
  ['(@Mül', 'person Mül'],
  ['mail@an', null],
  ['see #lob', 'room lob'],
  ['(#a-b', 'room a-b'],
  ['#', null],
  ['# lob', null],
  ['fixes #17', null],
  ['owner/name#lob', null],
  ['https://example.com/#lob', null],
  ['@Ben Oka', 'person Ben Oka'],
  ['@ann and @Zoë O’B', 'person Zoë O’B'],
  ['@ann, is', null],
  ['meet @ noon', null],
  ['josé@an', null],
  ['@ann see #lob', 'room lob'],
  ['nice :ta', 'emoji ta'],
  ['nice :t', null],
  ['at 10:30', null],
  ['(:ta', 'emoji ta'],
  ['🎉:ta', 'emoji ta'],
  ['好:ta', 'emoji ta'],
  [':+1', 'emoji +1'],
  [':-1', 'emoji -1'],
  ['Re:ta', null],
  ['für:ta', null],
  ['std::ta', null],
  ['https://example.com/a:80', null],
])('partialWordAt after %j finds the word to complete: %s', (typed, expected) => {
  const found = partialWordAt(`${typed} and more`, typed.length);
  expect(found && `${found.kind} ${found.word}`).toBe(expected);
});

it.each([':D', ':DD', ':DDD', ':P', ':-D', ':-P', ':-p', ':xD', ':XD', ':oO', ':Oo', ':oo', ':pp', ':33'])(
  'the smiley %s does not start an emoji search',
  (smiley) => {
    for (const typed of [smiley, `Well done ${smiley}`])
      expect(partialWordAt(typed, typed.length)).toBeNull();
  },
);

it.each([
  [':ta', ['tada'], true], // The name begins with the word.
  [':dd', ['middle_finger'], false], // Letters inside a name are no prefix.
  [':ddl', ['middle_finger'], false], // Nor are three of them.
  [':fing', ['middle_finger'], false], // Only people's names are split into words.
  ['@an', ['johanna', ''], false], // A person's name also needs a prefix.
  ['@an', ['x17', 'Mia Anders'], true], // Any word of a display name counts.
  ['meet @', ['ann', ''], false], // An empty word matches nothing.
  ['@5', ['x5', ''], false], // A digit does not begin a new word.
])('isPrefixMatch of %s against the names %j is %s', (typed, names, isMatch) => {
  const partialWord = partialWordAt(typed, typed.length);
  expect(partialWord !== null && isPrefixMatch(partialWord, names)).toBe(isMatch);
});

it('a completion inserts the chosen name with exactly one space after it', () => {
  const partialWord = partialWordAt('hi @an, you', 6);
  expect(partialWord && applyCompletion('hi @an, you', partialWord, '@anna')).toEqual({
    text: 'hi @anna , you',
    caret: 9,
  });
  expect(partialWord && applyCompletion('hi @an you', partialWord, '@anna').text).toBe('hi @anna you');
});

it('findNames matches any part of the account or display name, with prefix matches first', () => {
  const people = [
    { name: 'johanna', displayName: '' },
    { name: 'x17', displayName: 'Mia Anders' },
    { name: 'ann', displayName: 'Zoe' },
    { name: 'ben', displayName: '' },
  ];
  expect(findNames(people, 'AN', 5).map(({ name }) => name)).toEqual(['ann', 'x17', 'johanna']);
});

it('findMentions lists @here and @channel after users, and only where @all exists', () => {
  const people = ['charles', 'everyone'].map((name) => ({ name, displayName: '' }));
  const room = [...people, { name: 'all', displayName: 'Everyone in this room' }];
  const found = (word: string, names = room): readonly string[] =>
    findMentions(names, word).map(({ name }) => name);
  expect(found('He')).toEqual(['here']);
  expect(found('cha')).toEqual(['charles', 'channel']);
  // "every" also matches the display name of @all.
  expect(found('every')).toEqual(['everyone', 'all']);
  expect(found('')).toEqual(['charles', 'everyone', 'all']);
  expect(found('he', people)).toEqual([]);
});

it('findOutsiders suggests non-members except bots, but only once the members are loaded', () => {
  const person = (name: string) => ({ ...readPerson(''), name, displayName: '', isBot: name === 'alerts' });
  const state: ChatState = {
    ...emptyState,
    account: { name: 'ann', id: 'ann123' },
    people: new Map(
      ['ann', 'Anton', 'anke', 'alerts', 'ben'].map((name) => [name.toLowerCase(), person(name)]),
    ),
    rooms: new Map([
      ['#den', readRoom('#den|members=2|')],
      ['#alone', readRoom('#alone|members=1|')],
    ]),
  };

  /**
   * The outsiders that match "a", given the loaded `members`. In a room, those include the entry for @all.
   */
  const found = (conversation: string, ...members: readonly string[]): readonly string[] =>
    findOutsiders(state, conversation, members.map(person), 'a').map(({ name }) => name);

  expect(found('#den', 'anton', 'all')).toEqual(['anke']);
  expect(found('#alone', 'all')).toEqual(['Anton', 'anke']);
  // The direct conversation with anke.
  expect(found('anke', 'anke')).toEqual(['Anton']);

  // In these cases the given members are fewer than the conversation has, so they are still loading.
  expect([found('#den'), found('#den', 'all'), found('anke')]).toEqual([[], [], []]);
});

/** Five users with their display names. The first three are the members of #den. */
const TEAM = Object.entries({
  ben: '',
  'ben.okafor': 'Ben Okafor',
  dieter: 'Dieter Brandt',
  anna: 'Anna Berg',
  alice: 'Alice Rosen',
}).map(([name, displayName]) => ({ ...readPerson(''), name, displayName }));

it.each([
  ['@Ben ', ['@ben.okafor']], // The start of a display name, which differs in case from the account `ben`.
  ['@Ben Oka', ['@ben.okafor']], // A display name is matched beyond its space.
  ['@ben ', []], // An exact account name and a space are a finished mention.
  ['@Ben is here', []], // No name continues like this.
  ['@An', ['@anna']], // Non-members are listed too.
  ['@ete', ['@dieter']], // Without a prefix match, letters inside a name count.
  ['@al', ['@alice', '@all']], // People come before @all.
  ['@all', ['@all']], // No person matches.
  ['@Ro', ['@alice']], // @all is not found by its description, which contains "room".
])('the list for %j is %j, where Anna and Alice are not members', (typed, expected) => {
  const state: ChatState = {
    ...emptyState,
    people: new Map(TEAM.map((person) => [person.name, person])),
    rooms: new Map(
      ['#den', '#announcements'].map((name) => [name, readRoom(`${name}|members=3;role=member|`)]),
    ),
  };
  const members = [...TEAM.slice(0, 3), { name: 'all', displayName: 'Everyone in this room' }];
  const word = partialWordAt(typed, typed.length);
  expect(word && personChoices(state, '#den', members, word).map(({ text }) => text)).toEqual(expected);
});
