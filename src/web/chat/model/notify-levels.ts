/*
 * The levels to which a conversation can be unmuted. Muting replaces its level, and the cluster does not keep
 * the earlier one. So the page never assumes one without offering the other.
 */

import type { ChatState } from './chat-state.ts';
import { isDirectOrGroup } from './conversation.ts';

export const LEVEL_LABELS = { all: 'everyMessage', mentions: 'notifyMentions' } as const;

type UnmutedLevel = keyof typeof LEVEL_LABELS;

/** The conversation's default level comes first. */
export const unmutedLevels = (state: ChatState, name: string): readonly [UnmutedLevel, UnmutedLevel] =>
  isDirectOrGroup(state, name) ? ['all', 'mentions'] : ['mentions', 'all'];
