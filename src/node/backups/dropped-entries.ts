/* Counts what the end of a log contains, without applying it, for a recovery that drops those entries. */

import { decodeCommand } from '../../chat/command-codec.ts';
import type { CommandBody } from '../../chat/commands/index.ts';
import type { Entry } from '../../raft/core/entry.ts';
import { forEachCommand } from '../../raft/driver/command-batch.ts';
import { THIS_RELEASE } from '../release.ts';

/** The counts are upper bounds of the loss, because the rules might have refused some commands. */
export interface DroppedEntries {
  readonly messages: number;
  readonly otherCommands: number;
  /** The entries whose commands could not all be counted. */
  readonly unreadable: number;
}

/** The commands with which a user or a webhook sends a message. */
const MESSAGE_KINDS: ReadonlySet<CommandBody['kind']> = new Set([
  'send',
  'reply',
  'comment',
  'notice',
  'file',
  'files',
  'answer',
  'post',
]);

export function countDropped(entries: readonly Entry[]): DroppedEntries {
  const counts = { messages: 0, otherCommands: 0, unreadable: 0 };

  for (const { payload } of entries.filter(({ kind }) => kind === 'commands')) {
    try {
      const batch = THIS_RELEASE.program.batches.decode(payload);
      forEachCommand(batch, (_seq, start, end) => {
        const command = decodeCommand(batch.payload, start, end);
        if (command !== null && MESSAGE_KINDS.has(command.body.kind)) counts.messages += 1;
        else counts.otherCommands += 1;
      });
    } catch {
      // The bug that makes the recovery necessary may be in a decoder.
      counts.unreadable += 1;
    }
  }
  return counts;
}
