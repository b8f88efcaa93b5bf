/* The pages of a search, from nodes with the query `find` and from nodes of 0.7, which lack it. */

import { afterEach, expect, it } from 'vitest';
import { budgets } from '../../../../src/chat/state/budgets.ts';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  FIRST_PAGE,
  requestSearchPage,
  withSearchPage,
  type SearchCursor,
} from '../../../../src/web/chat/session/search-pages.ts';
import { restoreBudgets } from '../../../chat/privacy/small-budgets.ts';
import { ImportedChat } from '../../../chat/views/imported-chat.ts';

afterEach(restoreBudgets);

/** Loads all pages. `isOldNode` is asked for each page, by its number from 0. Returns the IDs. */
async function searchAll(query: string, isOldNode: (page: number) => boolean): Promise<readonly number[]> {
  // The lines 1 to 4 have the same times as 5 to 8.
  const chat = new ImportedChat();
  for (const room of ['#a', '#b']) chat.import(room, ['tea', 'tea www.example.com', 'tea', 'tea']);
  budgets.foundLines = 3;

  let page = 0;
  const request = async (line: string): Promise<ClientReply> => {
    const sent = { ticket: null, number: null, line };
    if (isOldNode(page) && line.startsWith('preview|find|'))
      return {
        ...sent,
        code: 'invalid',
        lines: [],
        text: 'preview takes history, search, show, thread, pins or reactions',
      };
    const { lines, end = '' } = chat.query('ann', line);
    return { ...sent, code: 'ok', lines, text: end };
  };

  let results: readonly ConversationLine[] = [];
  for (let cursor: SearchCursor | null = FIRST_PAGE; cursor !== null; page += 1) {
    const { lines, next } = await requestSearchPage(request, query, cursor);
    results = withSearchPage(results, lines);
    cursor = next;
  }
  return results.map(({ id }) => id);
}

it.each([
  ['new nodes', () => false],
  ['old nodes', () => true],
  ['an old node after the first page', (page: number) => page > 0],
  ['a new node after the first page', (page: number) => page === 0],
  ['an old node for the second page only', (page: number) => page === 1],
])('a search on %s lists each match once, newest first', async (_, isOldNode) => {
  expect(await searchAll('tea', isOldNode)).toEqual([8, 4, 7, 3, 6, 2, 5, 1]);
  expect(await searchAll('has:link', isOldNode)).toEqual([6, 2]);
  expect(await searchAll('|#a', isOldNode)).toEqual([4, 3, 2, 1]);
});
