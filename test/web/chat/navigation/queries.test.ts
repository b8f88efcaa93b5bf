import { expect, it } from 'vitest';
import { searchTerms } from '../../../../src/chat/text/search-terms.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { emptyState, withConversation } from '../../../../src/web/chat/model/chat-state.ts';
import { formatSearch, queryOf, parseSearch } from '../../../../src/web/chat/navigation/search-dialog.tsx';

const state = withConversation(emptyState, '#Lobby', (talk) => talk);

it('the form writes what can also be typed, and reads it again', () => {
  const typed = 'green tea from:ann in:#lobby after:2026-03-01 before:2026-04-01 has:file';
  const wanted = parseSearch(typed);
  expect(wanted).toEqual({
    words: 'green tea',
    from: 'ann',
    within: '#lobby',
    after: '2026-03-01',
    before: '2026-04-01',
    hasFile: true,
  });
  expect(formatSearch(wanted)).toBe(typed);
  expect(parseSearch('has:tea after:noon a:b in:')).toEqual({
    ...parseSearch(''),
    words: 'has:tea after:noon a:b in:',
  });
});

it('a search in one conversation names it behind a bar, if there is one', () => {
  expect(queryOf('tea in:#lobby', state)).toBe('tea|#Lobby');
  expect(queryOf('tea|cake in:#nowhere', state)).toBe('tea cake in:#nowhere');
});

it('days begin at midnight where the reader lives', () => {
  const [, time = ''] = /after:(\S+)/.exec(queryOf('after:2026-3-1', state)) ?? [];
  expect(searchTerms(`after:${time}`).sinceMs).toBe(new Date(2026, 2, 1).getTime());
});

it('people and rooms are found as people type them', () => {
  const people = ['anna.muller', 'bob', 'bobby'].map((name) => [name, readPerson(`${name}||`)] as const);
  const known = {
    ...withConversation(state, 'bob', (talk) => talk),
    account: { name: 'Cleo', id: 'Cleo123' },
    people: new Map(people),
  };
  expect(queryOf('tea in:lobby from:me', known)).toBe('tea from:Cleo|#Lobby');
  expect(queryOf('in:@bob from:anna from:bob from:bo', known)).toBe('from:anna.muller from:bob from:bo|bob');
});

it('words between quotation marks are one phrase', () => {
  expect(searchTerms('"Green  Tea" cake „from:ann here“ 5" "open').words).toEqual([
    'green tea',
    'from:ann here',
    'cake',
    '5"',
    '"open',
  ]);
});
