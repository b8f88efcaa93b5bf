/* Measures the space that all users share. */

import type { ChatState } from './chat-state.ts';
import { fileLimits } from './message-metadata.ts';

/** A limit on shared space, under the name that `conclave limits` uses. */
export type SpaceLimit = 'memoryMB' | 'storedMessages' | 'filesMB';

/** An amount for each limit: lines for `storedMessages`, and bytes for the others. */
export type Space = Readonly<Record<SpaceLimit, number>>;

export const usedSpace = (state: ChatState): Space => ({
  memoryMB: state.limitedBytes,
  storedMessages: state.messages.live,
  filesMB: state.files.bytes,
});

export const totalSpace = (state: ChatState): Space => ({
  memoryMB: state.limits.stateBytes,
  storedMessages: state.limits.storedMessages,
  filesMB: fileLimits(state).inAll,
});
