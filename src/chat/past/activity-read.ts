import type { ActivityRead, ReadDecision } from '../commands/activity/activity-marks.ts';
import { done } from '../rules/command.ts';
import { messageId } from '../ids.ts';
import { activityMarksOf } from '../state/activity-marks-and-pictures.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';

const MAX_OPENED = 200;

/**
 * Replays `activity-read` under old rules, when threads had no marks. The command marks a user's mentions and
 * replies as read. It raises `readUpTo` to the message, or with `only` adds just that one to `opened`.
 */
export function activityReadBeforeVersion12(
  state: ChatState,
  caller: Readonly<Account>,
  { message: requested, only }: ActivityRead,
): ReadDecision {
  const marks = activityMarksOf(state, caller.index);

  // A mark beyond the last message would hide future entries.
  const id = messageId(Math.min(requested, state.messages.length));
  const readUpTo = only ? marks.readUpTo : messageId(Math.max(marks.readUpTo, id));

  // `opened` keeps only the newest IDs that `readUpTo` does not cover. Without `only`, it covers this one.
  const newlyOpened = id === requested ? [id] : [];
  const opened = [...new Set([...marks.opened, ...newlyOpened])]
    .filter((it) => it > readUpTo)
    .sort((a, b) => a - b)
    .slice(-MAX_OPENED);

  return done(only ? 'activity-opened' : 'activity-read', { subject: `${only ? requested : readUpTo}` }, [
    { kind: 'setActivityMarks', marks: { ...marks, readUpTo, opened } },
  ]);
}
