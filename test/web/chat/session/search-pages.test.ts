/* The pages of a search. */

import { afterEach, expect, it } from 'vitest';
import { budgets } from '../../../../src/chat/state/budgets.ts';
import type { TimePosition } from '../../../../src/chat/text/time-position.ts';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { requestSearchPage, withSearchPage } from '../../../../src/web/chat/session/search-pages.ts';
import { restoreBudgets } from '../../../chat/privacy/small-budgets.ts';
import { ImportedChat } from '../../../chat/views/imported-chat.ts';

afterEach(restoreBudgets);

/** Loads all pages, and returns the IDs. */
async function searchAll(query: string): Promise<readonly number[]> {
  // The lines 1 to 4 have the same times as 5 to 8.
  const chat = new ImportedChat();
  for (const room of ['#a', '#b']) chat.import(room, ['tea', 'tea www.example.com', 'tea', 'tea']);
  budgets.foundLines = 3;

  const request = async (line: string): Promise<ClientReply> => {
    const { lines, end = '' } = chat.query('ann', line);
    return { ticket: null, number: null, line, code: 'ok', lines, text: end };
  };

  let results: readonly ConversationLine[] = [];
  let cursor: TimePosition | null = null;
  do {
    const { lines, next } = await requestSearchPage(request, query, cursor);
    results = withSearchPage(results, lines);
    cursor = next;
  } while (cursor !== null);
  return results.map(({ id }) => id);
}

it('a search lists each match once, newest first', async () => {
  expect(await searchAll('tea')).toEqual([8, 4, 7, 3, 6, 2, 5, 1]);
  expect(await searchAll('has:link')).toEqual([6, 2]);
  expect(await searchAll('|#a')).toEqual([4, 3, 2, 1]);
});
