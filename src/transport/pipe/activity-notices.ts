/*
 * A connection that watches its Activity (the list of mentions and thread replies) gets an `!activity` notice
 * before each pushed line that belongs there.
 *
 * A push cannot wait long for the index behind that list. If the index is more than one batch of lines
 * behind, an empty notice ends the subscription, and the client's next query lets the index catch up.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { NO_MESSAGE, type AccountIndex, type MessageId } from '../../chat/ids.ts';
import { isText } from '../../chat/state/messages/message-codec.ts';
import type { ActivityMatch } from '../../chat/views/activity.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import type { ConversationViews } from '../../chat/views/conversation-views.ts';
import { fieldsOf } from '../../chat/views/format-lines.ts';
import type { Connection } from './connection.ts';

/**
 * Looks up the lines that may be in the account's Activity. Null marks one that the index has not reached.
 */
export function* activityMatches(
  views: ConversationViews,
  account: AccountIndex,
  lines: readonly Line[],
): Pausing<ReadonlyMap<MessageId, ActivityMatch | null>> {
  const matches = new Map<MessageId, ActivityMatch | null>();
  for (const { id, kind, about, text } of lines) {
    // Most lines are neither replies nor mentions. A reply has its parent's ID in `about`.
    const mayBeActivity = isText(kind) && (about !== NO_MESSAGE || text.includes('@'));
    if (!mayBeActivity) continue;

    // The callback says that the time is up already, so that the view does not wait long for the index.
    const match = yield* views.activityMatch(account, id, () => true);
    matches.set(id, match);

    // The subscription ends at the first line that the index has not reached, so the rest needs no lookup.
    if (match === null) break;
  }
  return matches;
}

/** Returns the notice to send before a line, or an empty string. `match` is from `activityMatches`. */
export function activityNotice(connection: Connection, line: Line, match?: ActivityMatch | null): string {
  if (match === null) {
    connection.watchesActivity = false;
    return '!activity|\n';
  }
  return match?.isEntry === true
    ? `!activity|${match.thread}|${fieldsOf(line, connection.wantsFlags)}\n`
    : '';
}
