import { refusalIn } from '../../../chat/text/refusals.ts';
import type { ClientReply } from '../../../client/client-types.ts';

/**
 * Sends a query that also covers the open rooms that the user has not joined. A node without `preview` is
 * asked about the user's own conversations.
 */
export async function requestWithOpenRooms(
  request: (line: string) => Promise<ClientReply>,
  query: string,
): Promise<ClientReply> {
  const reply = await request(`preview|${query}`);
  const lacksPreview = reply.code === 'invalid' && refusalIn(reply.text)?.reason === 'no-command';
  return lacksPreview ? request(query) : reply;
}
