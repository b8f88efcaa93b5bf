/*
 * `parseSearch` and `formatSearch` convert between a typed search and the fields of the search form.
 * `searchArguments` turns it into the query for the node, which parses it with `searchTerms`.
 */

import { expect, it } from 'vitest';
import { searchTerms } from '../../../../src/chat/text/search-terms.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { emptyState, withConversation } from '../../../../src/web/chat/model/chat-state.ts';
import {
  formatSearch,
  searchArguments,
  parseSearch,
} from '../../../../src/web/chat/navigation/search-dialog.tsx';

const state = withConversation(emptyState, '#Lobby', (conversation) => conversation);

it('parseSearch and formatSearch round-trip the filters, and keep invalid ones as words', () => {
  const typed = 'green tea from:ann in:#lobby after:2026-03-01 before:2026-04-01 has:file';
  const filters = parseSearch(typed);
  expect(filters).toEqual({
    words: 'green tea',
    from: 'ann',
    within: '#lobby',
    after: '2026-03-01',
    before: '2026-04-01',
    hasFile: true,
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
