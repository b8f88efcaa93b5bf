/*
 * Deleting something usually adds a line that announces it: `deletion` for a message, `left` for an account
 * or a webhook, and `clearing` for a purge. In a nearly full chat, deleting must not take more space. So
 * these lines are left out there, and devices are told to reload instead.
 */

import { NO_MESSAGE } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { takenOfRest } from '../state/space.ts';
import { roomEventText } from '../text/room-events.ts';
import type { Decision } from './command.ts';
import { demandOf } from './demand.ts';

/** Replaces the decision's announcements, if they would use the last eighth of a limit. */
export function withoutAnnouncements(state: ChatState, decision: Decision): Decision {
  const { storedMessages: lineCount, memoryMB: bytes } = demandOf(state, decision.changes);
  if (lineCount === 0) return decision;
  if (takenOfRest(state, 'storedMessages', lineCount) === 0 && takenOfRest(state, 'memoryMB', bytes) === 0)
    return decision;

  // A command that also adds other lines does more than delete, and may have computed their IDs.
  const changes = decision.changes.flatMap(replaceAnnouncement);
  if (demandOf(state, changes).storedMessages > 0) return decision;

  // The result must not name a line that was left out.
  const { result } = decision;
  return { result: result.kind === 'done' ? { ...result, id: NO_MESSAGE, wallTimeMs: 0 } : result, changes };
}

function replaceAnnouncement(change: Change): readonly Change[] {
  // Devices are notified of every removed line anyway.
  if (change.kind === 'addClearingLine') return [];

  // The text is already erased. `eraseTexts` is used only because it makes devices reload the message.
  if ('line' in change && change.line.kind === 'deletion' && change.line.about !== NO_MESSAGE)
    return [{ kind: 'eraseTexts', messages: [change.line.about] }];

  if (change.kind !== 'addRoomLine') return [change];
  const { kind, text } = change.line;
  const isAboutMember = kind === 'left' || (kind === 'room' && text === roomEventText({ kind: 'guest' }));
  return isAboutMember ? [{ kind: 'notifyMembers', room: change.room }] : [change];
}
