/* A node may end the reply to a search early, with few results or none. This continues such a search. */

import type { ClientReply } from '../client-types.ts';
import { requestLine } from '../request-lines.ts';

/** The results in a full reply. */
const PAGE_LINES = 50;

/** The request that continues a search; null if the reply is a refusal, is the last one, or is full. */
export function nextSearchLine(reply: ClientReply | null): string | null {
  const [, cursor] = /^more\|(\d+)$/.exec(reply?.code === 'ok' ? reply.text : '') ?? [];
  if (reply === null || cursor === undefined || reply.lines.length >= PAGE_LINES) return null;

  const [verb, words = '', conversation = ''] = reply.line.split('|');
  return requestLine(verb as 'search' | 'find', words, conversation, cursor);
}

/** Returns one reply with a full page of results, or with all. A failed request replaces it. */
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
