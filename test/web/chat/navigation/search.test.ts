/*
 * `parseSearch` and `formatSearch` convert between a typed search and the fields of the search form.
 * `searchArguments` turns it into the query for the node, which parses it with `searchTerms`.
 */

import { describe, expect, it } from 'vitest';
import { searchTerms } from '../../../../src/chat/text/search-terms.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import { emptyState, withConversation } from '../../../../src/web/chat/model/chat-state.ts';
import {
  filterWarnings,
  formatSearch,
  searchArguments,
  parseSearch,
  searchProblem,
} from '../../../../src/web/chat/navigation/search.ts';

/** A state whose only conversation is #Lobby. */
const state = withConversation(emptyState, '#Lobby', (conversation) => conversation);

it('parseSearch and formatSearch round-trip the filters, and keep invalid ones as words', () => {
  const typed = 'green tea from:ann in:#lobby after:2026-03-01 before:2026-04-01 has:file has:link';
  const filters = parseSearch(typed);
  expect(filters).toEqual({
    words: 'green tea',
    from: 'ann',
    within: '#lobby',
    after: '2026-03-01',
    before: '2026-04-01',
    hasFile: true,
    hasLink: true,
  });
  expect(formatSearch(filters)).toBe(typed);

  expect(parseSearch('has:tea after:noon a:b in:')).toEqual({
    ...parseSearch(''),
    words: 'has:tea after:noon a:b in:',
  });
});

it('searchArguments appends a known in: conversation after a |, and keeps an unknown one as a word', () => {
  expect(searchArguments('tea in:#lobby', state)).toBe('tea|#Lobby');
  expect(searchArguments('tea|cake in:#nowhere', state)).toBe('tea cake in:#nowhere');
});

it('a date filter starts at local midnight', () => {
  const [, time = ''] = /after:(\S+)/.exec(searchArguments('after:2026-3-1', state)) ?? [];
  expect(searchTerms(`after:${time}`).sinceMs).toBe(new Date(2026, 2, 1).getTime());
});

it('searchArguments resolves from:me, partial user names and room names without #', () => {
  const people = ['anna.muller', 'bob', 'bobby'].map((name) => [name, readPerson(`${name}||`)] as const);
  const known = {
    ...withConversation(state, 'bob', (conversation) => conversation),
    account: { name: 'Cleo', id: 'Cleo123' },
    people: new Map(people),
  };

  expect(searchArguments('tea in:lobby from:me', known)).toBe('tea from:Cleo|#Lobby');

  // "anna" starts only one name, and "bob" is a name itself. "bo" starts two, so it stays as typed.
  expect(searchArguments('in:@bob from:anna from:bob from:bo', known)).toBe(
    'from:anna.muller from:bob from:bo|bob',
  );
});

it('searchTerms treats quoted words as one phrase', () => {
  expect(searchTerms('"Green  Tea" cake „from:ann here“ 5" "open').words).toEqual([
    'green tea',
    'from:ann here',
    'cake',
    '5"',
    '"open',
  ]);
});

describe('filterWarnings', () => {
  const known = { ...state, people: new Map([['ann', readPerson('ann||')]]) };

  it.each([
    'on:2025-03-02',
    'During:march',
    'after:yesterday',
    'before:2026-02-31',
    'is:thread',
    'has:pin',
    'to:me',
    'from:',
    '-word',
    '-über',
  ])('names %s, which is searched as text', (term) => {
    expect(filterWarnings(`tea ${term}`, known)).toEqual([
      expect.stringContaining(`“${term}” is not a supported filter`),
    ]);
    expect(searchArguments(`tea ${term}`, known)).toBe(`tea ${term}`);
  });

  it.each([
    'https://example.com/is:x 12:30 error:timeout std::map',
    '-5 --force e-mail a - b',
    '"what is:thread and -word mean"',
    'from:Ann in:lobby after:2026-3-1 before:2026-04-01T12:00Z HAS:FILE has:link',
  ])('is empty for %s', (typed) => {
    expect(filterWarnings(typed, known)).toEqual([]);
  });

  it('names an unknown author and an unknown conversation', () => {
    expect(filterWarnings('from:zed in:#attic', known)).toEqual([
      'No one is called zed.',
      'You have no conversation called #attic.',
    ]);
  });
});

it('a filter inside a quoted phrase stays text', () => {
  const phrase = '"tea in:#lobby after:2026-03-01 today"';
  expect([searchArguments(phrase, state), parseSearch(phrase).words]).toEqual([phrase, phrase]);
});

describe('names in search filters', () => {
  const people = { 'anna.m': 'Anna Müller', 'anna.s': 'Anna Schmidt', ben: 'Ben Okafor', zoe2: 'Zoë' };
  // #sued is shown as "Büro Süd" and was once named #old. #sl is shown as "Sales Leads".
  const rooms = ['#sued|display=B%C3%BCro%20S%C3%BCd|', '#sales||', '#sl|display=Sales%20Leads|'];
  const known = {
    ...['#sued', '#sales', '#sl', 'anna.m'].reduce(
      (now, name) => withConversation(now, name, (it) => it),
      state,
    ),
    people: new Map(
      Object.entries(people).map(([name, displayName]) => [
        name,
        { ...readPerson(`${name}||`), displayName },
      ]),
    ),
    rooms: new Map(
      rooms
        .map(readRoom)
        .map((room) => [room.name, { ...room, formerName: room.name === '#sued' ? '#old' : undefined }]),
    ),
  };

  it.each([
    ['from:Anna Müller tea', 'from:anna.m tea'],
    ['tea from:"anna schmidt" cake', 'tea from:anna.s cake'],
    ['from:@Ben Okafor tea', 'from:ben tea'],
    ['from:Müller', 'from:anna.m'],
    ['from:ZOE\u0308 tea', 'from:zoe2 tea'],
    ['in:#BÜRO SÜD tea from:ben', 'tea from:ben|#sued'],
    ['tea in:old', 'tea|#sued'],
    ['tea in:Anna Müller', 'tea|anna.m'],
    ['in:"sales" leads', 'leads|#sales'],
    ['"said from:anna there"', '"said from:anna there"'],
  ])('resolves %j to %j', (typed, query) => {
    expect([searchArguments(typed, known), searchProblem(typed, known)]).toEqual([query, '']);
  });

  it.each([
    ['from:anna tea', '@anna.m, @anna.s'],
    ['in:#Sales Leads bonus', '#sales, #sl'],
  ])('refuses %j with the candidates', (typed, candidates) => {
    expect(searchProblem(typed, known)).toContain(candidates);
  });
});
