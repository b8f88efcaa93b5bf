/*
 * Devices keep copies of a conversation's lines, which are its messages and events. A copy becomes "stale"
 * when a line is removed, loses its file, or is imported, because no pushed line reports these changes. The
 * node then sends each device a range of IDs to reload.
 *
 * This file computes that range for one account. It leaves out the lines that were hidden from the account:
 * those from before the history that it may read, and those of an author whom it was blocking.
 */

import { countEntries } from '../../base/work.ts';
import { nameFor } from '../state/conversation-tables.ts';
import { isHidden, sideOf } from '../state/conversation.ts';
import type { StaleLine, StaleLines } from '../state/stale-lines.ts';
import type { Access, MessageReader } from './message-reader.ts';

/** A range of IDs in a conversation, by the account's name for it. Both ends are included. */
export interface StaleRange {
  readonly conversation: string;
  readonly first: number;
  readonly last: number;
}

/**
 * Returns the range that covers those of the stale lines that the account could see, or null if it could see
 * none. It reads no message.
 */
export function staleRangeFor(reader: MessageReader, stale: StaleLines): StaleRange | null {
  const { state, account } = reader;
  const { index, pair, first, last, lines, copies } = stale;

  // `pair` is set for a direct conversation. Its two users see all of it, and others nothing.
  if (pair !== null) {
    if (sideOf(pair, account) === null) return null;
    return { conversation: nameFor(state, account, pair), first, last };
  }

  // In a room, a member may read the lines from the ID `readsFrom` on.
  const access = reader.accessTo(index);
  if (access === null) return null;
  const conversation = nameFor(state, account, access.conversation);

  const listed = [...(lines ?? []), ...copies.values()].filter(({ id }) => id >= access.readsFrom);
  countEntries(listed.length);
  const seen: { subject: number; id: number }[] = listed.filter((line) => couldSee(reader, access, line));

  // If there were too many lines to list, then blocks cannot be checked. The range may then begin or end at
  // a hidden line, which is harmless, because IDs are not secret.
  if (lines === null && last >= access.readsFrom)
    seen.push({ subject: Math.max(first, access.readsFrom), id: last });
  if (seen.length === 0) return null;

  // The `subject` of an edit or a deletion is the earlier message that it changed, which must be reloaded
  // too. Any other line is its own subject.
  return {
    conversation,
    first: Math.min(...seen.map(({ subject }) => subject)),
    last: Math.max(...seen.map(({ id }) => id)),
  };
}

/** Whether the account could see what has changed about a line of a room. */
function couldSee(reader: MessageReader, access: Access, { id, subject, sender }: StaleLine): boolean {
  // A stored line may be stale because its file is gone. The file's address is part of the text, so only an
  // account that may read the current text learns of that.
  if (reader.isStored(id)) return reader.mayRead(id, { conversation: access.conversation.index, sender });

  // The line was removed. It was visible if its subject was in the readable history, and not blocked.
  return subject >= access.readsFrom && !isHidden(access.blocks, sender, subject);
}
