import type { AccountIndex } from '../../chat/ids.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import type { ConversationViews } from '../../chat/views/conversation-views.ts';
import { fieldsOf } from '../../chat/views/format-lines.ts';
import { isText } from '../../chat/views/visibility.ts';
import type { Connection } from './connection.ts';

/**
 * Returns the `!activity` notice to send before a pushed line that belongs in the user's Activity (the list
 * of mentions and thread replies), or an empty string for other lines.
 *
 * A push cannot wait for the index behind that list. If the index is not up to date, an empty notice ends the
 * subscription, and the client's next query lets the index catch up.
 */
export function activityNotice(
  connection: Connection,
  views: ConversationViews,
  account: AccountIndex,
  line: Line,
): string {
  if (!connection.watchesActivity || !isText(line.kind)) return '';
  // Fast path for most lines, which are neither replies nor mentions.
  if (line.about === 0 && !line.text.includes('@')) return '';
  // The generator is done after one step only if the index is up to date.
  const { done, value } = views.activityMatch(account, line.id).next();
  if (done === true)
    return value.isEntry ? `!activity|${value.thread}|${fieldsOf(line, connection.wantsFlags)}\n` : '';
  connection.watchesActivity = false;
  return '!activity|\n';
}
