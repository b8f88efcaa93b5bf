/*
 * The page has a line (a message or an event) in up to six places: a conversation's pages, its excerpt and
 * its pins, the quotes, the search results, and Activity. These functions change all copies together.
 */

import { formerAuthor } from '../../../chat/text/former-author.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf } from './conversation.ts';
import { mapChanged, withEachLoadedLine } from './history.ts';

/**
 * Returns a changed copy of a line, or the line itself. It keeps the further fields of an entry of Activity.
 */
type LineChange = <Line extends ConversationLine>(line: Line) => Line;

function withEachCopy(state: ChatState, change: LineChange): ChatState {
  const { conversations, quoted, found, activity } = state;
  return {
    ...state,
    conversations: new Map(
      Array.from(conversations, ([key, conversation]) => [
        key,
        { ...withEachLoadedLine(conversation, change), pins: mapChanged(conversation.pins, change) },
      ]),
    ),
    quoted: new Map(Array.from(quoted, ([id, line]) => [id, line && change(line)])),
    found: found && mapChanged(found, change),
    activity: activity && { ...activity, lines: mapChanged(activity.lines, change) },
  };
}

/** Gives the lines of a room its new name. */
export const withLinesMoved = (state: ChatState, from: string, to: string): ChatState =>
  withEachCopy(state, (line) =>
    keyOf(line.conversation) === keyOf(from) ? { ...line, conversation: to } : line,
  );

/**
 * Marks the lines of a deleted account, so that they do not pass to the next user with its name.
 * @param upTo the ID of the chat's last line when the account was deleted.
 */
export const withAuthorDeleted = (state: ChatState, name: string, upTo: number): ChatState =>
  withEachCopy(state, (line) =>
    line.id <= upTo && keyOf(line.from) === keyOf(name)
      ? { ...line, from: formerAuthor(line.from, line.conversation), isAuthorGone: true }
      : line,
  );
