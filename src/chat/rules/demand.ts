/*
 * A command's "demand" is the space that its changes will take. It is known before they are applied, so that
 * one large command cannot jump over a limit. Lines and files are counted exactly, and memory is estimated.
 */

import type { Change } from '../state/changes/change.ts';
import type { NewLine } from '../state/changes/lines.ts';
import type { ChatState } from '../state/chat-state.ts';
import { messageFactBytes } from '../state/records.ts';
import { MAX_EXEMPT_FACTOR } from '../state/retention.ts';
import type { Share } from '../state/shares.ts';
import type { Space } from '../state/space.ts';

/** The assumed memory of what one change stores, apart from the text of a line. */
export const RECORD_BYTES = 300;

interface Demand extends Space {
  /** The share (`state/shares.ts`) that gets the new files. Null without files, and for an import. */
  readonly fileShare: Share | null;
}

export function demandOf(state: ChatState, changes: readonly Change[]): Demand {
  let lines = 0;
  let fileBytes = 0;
  let fileShare: Share | null = null;
  let memoryBytes = 0;
  let historyBytes = 0;

  for (const change of changes) {
    if (change.kind === 'trim') continue;
    // Every command that sends files has this change, although it evicts none under `refuse`.
    if (change.kind === 'evictFiles') {
      fileShare = change.share;
      continue;
    }
    memoryBytes += RECORD_BYTES;

    // A direct message stays in memory until it is received. Other lines are history at once.
    if ('line' in change) {
      lines += 1;
      if (change.kind === 'sendDirect') memoryBytes += bytesOfLine(change.line);
      else historyBytes += bytesOfLine(change.line);
    } else if (change.kind === 'addClearingLine') {
      lines += 1;
    } else if (change.kind === 'rewrite') {
      if (state.messages.isWaiting(change.message)) memoryBytes += bytesOfLine(change);
      else historyBytes += bytesOfLine(change);
    } else if (change.kind === 'setLaterItem') {
      memoryBytes += bytesOfLine(change.item);
    } else if (change.kind === 'setMetadata') {
      const { file, message } = change.metadata;
      if (file !== null && message >= state.nextMessage) fileBytes += file.bytes;
    } else if (change.kind === 'importLines' || change.kind === 'appendLateLines') {
      lines += change.lines.length;
      for (const line of change.lines) {
        historyBytes += bytesOfLine(line);
        fileBytes += line.file?.bytes ?? 0;
      }
    }
  }

  // The text of history counts against memory only beyond its exemption (`state/retention.ts`).
  const exemptionLeft = MAX_EXEMPT_FACTOR * state.limits.stateBytes - state.exemptBytes;
  memoryBytes += Math.max(0, historyBytes - exemptionLeft);
  return { memoryMB: memoryBytes, storedMessages: lines, filesMB: fileBytes, fileShare };
}

export const bytesOfLine = ({ text }: Pick<NewLine, 'text'>): number =>
  messageFactBytes(typeof text === 'string' ? Buffer.byteLength(text) : text.end - text.start);
