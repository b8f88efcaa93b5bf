/* Tells an account which of its conversation's lines are stale (`state/stale-lines.ts`). */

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
  const { index, pair, first, last, lines } = stale;

  // Both sides of a direct conversation read all of it.
  if (pair !== null)
    return sideOf(pair, account) === null
      ? null
      : { conversation: nameFor(state, account, pair), first, last };

  const access = reader.accessTo(index);
  if (access === null || last < access.readsFrom) return null;
  const conversation = nameFor(state, account, access.conversation);

  // Without the list, the range may begin or end at a hidden line. The IDs of lines are not secret.
  if (lines === null) return { conversation, first: Math.max(first, access.readsFrom), last };

  countEntries(lines.length);
  const seen = lines.filter((line) => couldSee(reader, access, line));
  if (seen.length === 0) return null;
  return {
    conversation,
    first: Math.min(...seen.map(({ subject }) => subject)),
    last: Math.max(...seen.map(({ id }) => id)),
  };
}

function couldSee(reader: MessageReader, access: Access, { id, subject, sender }: StaleLine): boolean {
  // A line that is still stored may have lost its file. That it had one is part of its text, which an edit
  // during a block hides too.
  if (reader.isStored(id)) return reader.mayRead(id, { conversation: access.conversation.index, sender });
  return subject >= access.readsFrom && !isHidden(access.blocks, sender, subject);
}
