/*
 * Some commands add a line whose sender is not the caller, such as the `joined` line of a user who is added
 * to a room. If it counted against that sender, one user could fill everybody's share of history.
 */

import type { AccountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { webhookShareOf } from '../state/shares.ts';
import { VERSION_WITH } from '../version-table.ts';

/**
 * Returns the changes, with each room line of another sender counted against the share of the caller's
 * webhooks. Before version 8, such a line counts against its sender.
 */
export function causedBy(
  { rules }: ChatState,
  caller: AccountIndex,
  changes: readonly Change[],
): readonly Change[] {
  if (rules < VERSION_WITH.sharesByCreator) return changes;

  const share = webhookShareOf(caller);
  return changes.map((it) =>
    it.kind === 'addRoomLine' && it.line.sender !== caller ? { ...it, line: { ...it.line, share } } : it,
  );
}
