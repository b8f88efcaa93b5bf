/*
 * The notification levels that a user can choose when unmuting a conversation. Muting overwrites the level,
 * so the page cannot restore the earlier one, and offers both.
 */

import type { ChatState } from './chat-state.ts';
import { isDirectOrGroup } from './conversation.ts';

/** The translation key of each level. */
export const LEVEL_LABELS = { all: 'everyMessage', mentions: 'notifyMentions' } as const;

type UnmutedLevel = keyof typeof LEVEL_LABELS;

/** The conversation's default level comes first. */
export const unmutedLevels = (state: ChatState, name: string): readonly [UnmutedLevel, UnmutedLevel] =>
  isDirectOrGroup(state, name) ? ['all', 'mentions'] : ['mentions', 'all'];
