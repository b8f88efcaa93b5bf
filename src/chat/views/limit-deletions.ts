import { conversationIndex } from '../ids.ts';
import { VERSION_WITH_HISTORY_ON_DISK } from '../newest-version.ts';
import type { ChatState } from '../state/chat-state.ts';
import { pinsOf } from '../state/message-metadata.ts';
import { HISTORY_SHARE, MAX_EXEMPT_FACTOR, NEARLY_FULL } from '../state/retention.ts';

const HOUR_MS = 3_600_000;
const MEGABYTE = 2 ** 20;

/**
 * Estimates what a limit would delete at this value, by the rules in state/retention.ts. Yields a part of the
 * count for each conversation, file or account, so that the caller can pause. Reads no messages, so
 * the count can include pinned and undelivered ones, which stay.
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
    for (let at = 1; at <= conversations.createdCount; at++) {
      const index = conversationIndex(at);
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
    // This counts accounts, because the sender of a file may be in the history file.
    for (const { index } of state.accounts.values()) yield Number(files.bytesOf(index) > limit * MEGABYTE);
  }
}

/** The share of history that stays under this memory limit, if all its lines have the same size. */
function shareThatFits(state: ChatState, limitBytes: number): number {
  const { bytes, lineBytes } = state.conversations.history;
  const exempt = state.rules >= VERSION_WITH_HISTORY_ON_DISK ? lineBytes : 0;
  const fittingShare = (total: number, space: number): number =>
    Math.min(space / (total - exempt), (space + MAX_EXEMPT_FACTOR * limitBytes) / total);
  const withIndex = bytes + state.messages.chunkBytes;
  const share = Math.min(
    fittingShare(bytes, limitBytes * HISTORY_SHARE),
    fittingShare(withIndex, limitBytes * NEARLY_FULL - (state.bytes - withIndex)),
  );
  return Math.max(0, Math.min(1, share));
}
