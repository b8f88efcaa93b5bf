/* A node may end the reply to a search early, with few results or none. This continues such a search. */

import type { ClientReply } from '../client-types.ts';
import { requestLine } from '../request-lines.ts';

/** The number of results that fill a page. */
const PAGE_LINES = 50;

/** The request that continues a search; null if the reply is a refusal, is the last one, or is full. */
export function nextSearchLine(reply: ClientReply | null): string | null {
  if (reply?.code !== 'ok' || reply.lines.length >= PAGE_LINES) return null;

  // The reply ends with `more|1234` if the search can continue from that cursor.
  const [, cursor] = /^more\|(\d+)$/.exec(reply.text) ?? [];
  if (cursor === undefined) return null;

  const [verb, words = '', conversation = ''] = reply.line.split('|');
  return requestLine(verb as 'search' | 'find', words, conversation, cursor);
}

/** Joins replies until the page is full or the search ends. If a request fails, returns only its reply. */
export async function withFullPage(
  first: ClientReply | null,
  request: (line: string) => Promise<ClientReply | null>,
): Promise<ClientReply | null> {
  let reply = first;
  for (let line = nextSearchLine(reply); reply !== null && line !== null; line = nextSearchLine(reply)) {
    const next = await request(line);
    reply = next?.code === 'ok' ? { ...next, lines: [...reply.lines, ...next.lines] } : next;
  }
  return reply;
}
