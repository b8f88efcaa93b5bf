/*
 * Estimates how much would be deleted if an operator set a storage limit to a new value. The formulas follow
 * state/retention.ts: history may fill `HISTORY_SHARE` of a limit, and the whole state `NEARLY_FULL` of it.
 */

import { conversationIndex } from '../ids.ts';
import { VERSION_WITH_HISTORY_ON_DISK } from '../newest-version.ts';
import type { ChatState } from '../state/chat-state.ts';
import { pinsOf } from '../state/message-metadata.ts';
import { HISTORY_SHARE, MAX_EXEMPT_FACTOR, NEARLY_FULL } from '../state/retention.ts';

const HOUR_MS = 3_600_000;
const MEGABYTE = 2 ** 20;

/**
 * Estimates what the limit `name` would delete at the value `limit`: lines of history, or files for
 * `filesMB`. The caller sums the yielded numbers, and can pause between them. Reads no messages, so the count
 * can include pinned and undelivered ones, which stay. Yields nothing for a memory or message limit below
 * what is in use.
 */
export function* deletionsByLimit(state: ChatState, name: string, limit: number): Generator<number> {
  const { conversations, messages, files } = state;
  const lines = conversations.history.messages;
  if (name === 'historyDays') {
    const oldestHour = Math.floor(state.atMs / HOUR_MS) - limit * 24;
    const firstKept =
      conversations.hours.find(({ hour }) => hour >= oldestHour)?.first ?? messages.length + 1;
    yield messages.countBetween(Math.max(conversations.trimmedTo + 1, conversations.firstLine), firstKept);
  } else if (name === 'historyLines') {
    for (let number = 1; number <= conversations.createdCount; number++) {
      const index = conversationIndex(number);
      yield Math.max(0, conversations.lines.size(index) - pinsOf(state, index).length - limit);
    }
  } else if (name === 'storedMessages' && limit >= messages.live) {
    const excess = Math.max(0, lines - limit * HISTORY_SHARE, messages.live - limit * NEARLY_FULL);
    yield Math.min(lines, Math.ceil(excess));
  } else if (name === 'memoryMB' && limit * MEGABYTE >= state.limitedBytes) {
    yield Math.ceil(lines * (1 - shareThatFits(state, limit * MEGABYTE)));
  } else if (name === 'filesMB') {
    let excess = files.bytes - limit * MEGABYTE;
    for (const [, message] of files.entries()) {
      if (excess <= 0) return;
      excess -= state.messageMetadata.get(message)?.file?.bytes ?? 0;
      yield 1;
    }
  } else if (name === 'filesOfSenderMB') {
    // This counts the accounts over the limit instead of their files, because finding a file's sender may
    // need the disk.
    for (const { index } of state.accounts.values()) yield Number(files.bytesOf(index) > limit * MEGABYTE);
  }
}

/**
 * The share of history, from 0 to 1, that fits under this memory limit, if all its lines have the same size.
 */
function shareThatFits(state: ChatState, limitBytes: number): number {
  const { bytes, lineBytes } = state.conversations.history;
  // Text that is stored on disk is exempt from the limit, up to `MAX_EXEMPT_FACTOR` times the limit.
  const exemptBytes = state.rules >= VERSION_WITH_HISTORY_ON_DISK ? lineBytes : 0;
  const fittingShare = (total: number, space: number): number =>
    Math.min(space / (total - exemptBytes), (space + MAX_EXEMPT_FACTOR * limitBytes) / total);
  const bytesWithIndex = bytes + state.messages.chunkBytes;
  const share = Math.min(
    fittingShare(bytes, limitBytes * HISTORY_SHARE),
    fittingShare(bytesWithIndex, limitBytes * NEARLY_FULL - (state.bytes - bytesWithIndex)),
  );
  return Math.max(0, Math.min(1, share));
}
