/* Reads the records of a snapshot of the chat, for checks of what shows in no reply. */

import { messageId } from '../../src/chat/ids.ts';
import { SnapshotRestore } from '../../src/chat/snapshot/snapshot-restore.ts';
import { ChatState } from '../../src/chat/state/chat-state.ts';

export function stateOf(snapshot: readonly Uint8Array[]): ChatState {
  const state = new ChatState();
  const restore = new SnapshotRestore(
    state,
    () => undefined,
    () => undefined,
  );
  for (const piece of snapshot) restore.add(piece);
  restore.finish();
  return state;
}

/** The stored lines of all conversations, oldest first, each with its file or null. */
export const linesOf = ({ messages, messageMetadata }: ChatState) =>
  Array.from({ length: messages.length }, (_, at) => messageId(at + 1)).flatMap((id) => {
    const line = messages.line(id);
    return line ? [{ ...line, file: messageMetadata.get(id)?.file ?? null }] : [];
  });
