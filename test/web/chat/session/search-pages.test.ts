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

const requestTo =
  (chat: ImportedChat) =>
  async (line: string): Promise<ClientReply> => {
    const { lines, end = '' } = chat.query('ann', line);
    return { ticket: null, number: null, line, code: 'ok', lines, text: end };
  };

async function loadPage(
  request: ReturnType<typeof requestTo>,
  query: string,
  cursor: TimePosition | null,
  isWanted = () => true,
) {
  const lines: ConversationLine[] = [];
  const onLines = (found: readonly ConversationLine[]): void => void lines.push(...found);
  const { next } = await requestSearchPage(request, query, cursor, { onLines, isWanted });
  return { lines, next };
}

/** Loads all pages, and returns the IDs. */
async function searchAll(query: string): Promise<readonly number[]> {
  // The lines 1 to 4 have the same times as 5 to 8.
  const chat = new ImportedChat();
  for (const room of ['#a', '#b']) chat.import(room, ['tea', 'tea www.example.com', 'tea', 'tea']);
  budgets.foundLines = 3;

  const request = requestTo(chat);
  let results: readonly ConversationLine[] = [];
  let cursor: TimePosition | null = null;
  do {
    const { lines, next } = await loadPage(request, query, cursor);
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

it('one request of the page brings the first result or the final none, however many replies that takes', async () => {
  const chat = new ImportedChat();
  chat.import('#a', ['xylophone', ...Array.from({ length: 200 }, () => 'cake'.padEnd(400))]);
  chat.restartWith('the history file');
  budgets.searchedBytes = 1;
  expect(chat.page('find|xylophone').ids).toEqual([]);

  const request = requestTo(chat);
  expect(await loadPage(request, 'xylophone', null)).toMatchObject({
    lines: [{ id: 1 }],
    next: null,
  });
  expect(await loadPage(request, 'zither', null)).toMatchObject({ lines: [], next: null });
  expect(await loadPage(request, 'xylophone', null, () => false)).toMatchObject({ lines: [] });
});

it('a search passes the results of a reply on before it requests the next', async () => {
  const chat = new ImportedChat();
  chat.import('#a', ['tea', 'tea', 'tea']);
  budgets.foundLines = 2;

  const steps: string[] = [];
  const request = (line: string): Promise<ClientReply> => {
    steps.push('request');
    return requestTo(chat)(line);
  };
  const onLines = (lines: readonly ConversationLine[]): void =>
    void steps.push(lines.map(({ id }) => id).join());
  await requestSearchPage(request, 'tea', null, { onLines, isWanted: () => true });

  expect(steps).toEqual(['request', '3,2', 'request', '1']);
});
