import type { ReferenceConversations } from './reference-conversations.ts';
import { markOpened } from './reference-opening.ts';

/** Applies the prefix `seen` to the message that has just been stored, from the line `firstId` on. */
export function applySeen(conversations: ReferenceConversations, firstId: number, seenUpTo: number): void {
  const first = conversations.lines.get(firstId);
  if (first === undefined) return;

  const { conversation, sender, about } = first;
  if (!conversations.linesOf(conversation).some(({ id }) => id > seenUpTo && id < firstId)) return;
  for (let id = firstId; id < conversations.nextLine; id += 1) conversations.crossed.add(id);

  const mark = (conversation.kind === 'pair' ? conversation.people : conversation.memberships).get(sender);
  if (about > 0 || mark === undefined || !('read' in mark) || mark.unread > 0 || mark.read >= seenUpTo)
    return;
  mark.read = seenUpTo;
  markOpened(conversation, sender);
}
