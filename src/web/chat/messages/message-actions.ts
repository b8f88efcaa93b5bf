/* The context through which the rows of messages reach their conversation's popups and commands. */

import { createContext, type JSX } from 'preact';
import type { LaterItem } from '../../../client/later.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from '../model/chat-state.ts';

/** What the user can do with a message. */
export interface MessageActions {
  /** Whether the user has joined the conversation. */
  readonly mayReact: boolean;
  /** The profiles of the authors. */
  readonly people: ChatState['people'];
  /** The messages that are in Later. */
  readonly savedIds: ReadonlySet<number>;
  /** Quotes one of them, from any conversation. */
  readonly renderSaved: (id: number) => JSX.Element | null;
  /** The reminders that were sent, and are still in Later. */
  readonly dueReminders: readonly LaterItem[];
  readonly renderReminderButtons: (item: LaterItem) => JSX.Element | null;
  readonly onAuthor: (line: ConversationLine, anchor: Element) => void;
  readonly onMenu: (line: ConversationLine, anchor: Element) => void;
  /** Starts a reply; null if the user may not write here. */
  readonly onReply: ((line: ConversationLine) => void) | null;
  /** Opens the thread of a message. */
  readonly onThread: (id: number) => void;
  readonly onReact: (line: ConversationLine, emoji: string) => void;
  readonly onPickEmoji: (line: ConversationLine, anchor: Element) => void;
}

const noop = (): void => undefined;

export const MessageActionsContext = createContext<MessageActions>({
  mayReact: false,
  people: new Map(),
  savedIds: new Set(),
  renderSaved: () => null,
  dueReminders: [],
  renderReminderButtons: () => null,
  onAuthor: noop,
  onMenu: noop,
  onReply: noop,
  onThread: noop,
  onReact: noop,
  onPickEmoji: noop,
});
