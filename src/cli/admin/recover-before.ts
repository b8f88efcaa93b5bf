/* Checks the index of `conclave recover --before INDEX` against a node's log, and reports what it drops. */

import { countWithNoun } from '../../base/count-with-noun.ts';
import type { DroppedEntries } from '../../node/backups/dropped-entries.ts';
import { readNodeFolder, type FolderEnd } from '../../node/backups/saved-chat.ts';
import { bugSiteOf } from '../../node/bug-site.ts';
import { CliError } from '../output.ts';

/** @throws {CliError} unless the node's data can give the state just before that entry. */
export function assertCanStopBefore(before: number, node: string, end: FolderEnd): void {
  if (before === 1)
    throw new CliError('nothing precedes entry 1. Pass the entry that the node named when it stopped.');

  if (before <= end.snapshotIndex)
    throw new CliError(
      `entry ${before} cannot be dropped, because the snapshot of ${node} includes everything up to entry ${end.snapshotIndex}. ` +
        'Check the number. To go further back, use a node with an older snapshot, or restore a backup: npx --no conclave restore FILE',
    );

  // The entry itself may be missing, because a node can apply it before its own disk has stored it.
  if (before > end.index + 1)
    throw new CliError(
      `${node} lacks entries before ${before}, because its log ends at entry ${end.index}. Check the number, or run this on the machine of another node.`,
    );
}

/**
 * Replays the whole log, and returns a warning unless it fails at `before`. The number may be mistyped. Or
 * the node may be a deposed leader, which has other entries at these indexes than the cluster committed.
 * Throws if the replay fails earlier.
 */
export async function warnUnlessFailsAt(
  before: number,
  node: string,
  path: string,
): Promise<readonly string[]> {
  try {
    await readNodeFolder(path);
  } catch (error) {
    const site = bugSiteOf(error);
    if (site === null || site.index < before) throw error;
    if (site.index === before) return [];
    return [
      `Warning: the first entry that fails is ${site.index}, not ${before}. To keep more, pass --before ${site.index}.`,
    ];
  }

  return [
    `Warning: no entry in the log of ${node} fails. If the bug is corrected, start the nodes instead. Otherwise, continue only if ${node} named entry ${before} when it stopped, because any other node may lack earlier messages.`,
  ];
}

export function describeDropped(before: number, end: FolderEnd, dropped: DroppedEntries): readonly string[] {
  const elsewhere = 'Later entries that only other nodes have are lost too.';
  if (before > end.index) return [`Recovery keeps this whole log, and drops entry ${before}. ${elsewhere}`];

  const { messages, otherCommands, unreadable } = dropped;
  const entries = before === end.index ? `entry ${before}` : `entries ${before} to ${end.index}`;
  return [
    `Recovery drops ${entries}, with ${countWithNoun(messages, 'message')} and ${countWithNoun(otherCommands, 'other command')}.`,
    ...(unreadable === 0 ? [] : [`There may be more, because ${unreadable} of the entries cannot be read.`]),
    `An entry is dropped whole, even if some of its commands were acknowledged. ${elsewhere}`,
  ];
}
