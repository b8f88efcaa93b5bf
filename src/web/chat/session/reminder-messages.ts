/* A due reminder is both an item of Later and a message of the built-in account, and is cleared as one. */

import { linesOf } from '../model/conversation.ts';
import { findReminderMessage } from '../model/later.ts';
import { isBuiltIn } from '../model/roles.ts';
import type { ChatSession } from './chat-session.ts';

/**
 * Marks a reminder's message as read if this command drops or changes the reminder. It does not wait for the
 * reply, so that the browser saves both commands during an outage.
 */
export async function readReminderMessage(session: ChatSession, command: string): Promise<void> {
  const number = Number(/^later-(?:drop|change)\|(\d+)/.exec(command)?.[1]);
  const { later, conversations, people } = session.state.value;
  const item = later.find((it) => it.number === number && it.status === 'reminded');
  if (item === undefined) return;

  const conversation = [...conversations.values()].find(({ name }) => isBuiltIn(people, name));
  if (conversation === undefined || conversation.unread === 0) return;
  const { name, last, unreadFrom } = conversation;
  if (item.sentAs > 0 && unreadFrom === 0) return session.marks.readThrough(name, item.sentAs);

  // The lines show which message is the reminder's, and to which one a marking as unread moves.
  const lines = linesOf(await session.history.loadUnread(name)).filter(({ id }) => id <= last);
  session.marks.readThrough(name, item.sentAs || findReminderMessage(item, later, lines));
}
