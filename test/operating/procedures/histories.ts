/* Compares the data folders of stopped nodes, whose histories may disagree after a partition. */

import { NodeDisk } from '../../../src/disk/node-disk.ts';
import { readFolder } from '../../../src/raft/storage/open-folder.ts';
import type { SiteNode } from '../site-node.ts';

/** Where the log of a node ends. */
export interface History {
  readonly node: SiteNode;
  readonly term: number;
  readonly index: number;
  /** 0 if it has no snapshot. */
  readonly snapshotIndex: number;
}

export async function readHistory(node: SiteNode): Promise<History> {
  const disk = new NodeDisk(node.dataFolder);
  const { entries, snapshot } = readFolder(disk)!;
  await disk.close();

  const { term, index } = entries.at(-1) ?? snapshot!.stored.meta;
  return { node, term, index, snapshotIndex: snapshot?.stored.meta.index ?? 0 };
}

/** Says what `one` is in relation to `other` (§5.4.1), in the words of `conclave recover`. */
export function compare(one: History, other: History): 'older' | 'just as recent' | 'newer' {
  const lead = one.term - other.term || one.index - other.index;
  if (lead === 0) return 'just as recent';
  return lead < 0 ? 'older' : 'newer';
}

/** The situations that a choice between these two histories is an example of. */
export function situationsOf(newest: History, other: History): readonly string[] {
  const situations = {
    'recover passes over a longer log of an older term':
      other.term < newest.term && other.index > newest.index,
    'recover passes over a shorter log of the same term':
      other.term === newest.term && other.index < newest.index,
    'recover passes over an older log with a later snapshot':
      compare(other, newest) === 'older' && other.snapshotIndex > newest.snapshotIndex,
  };
  return Object.entries(situations).flatMap(([name, isReached]) => (isReached ? name : []));
}
