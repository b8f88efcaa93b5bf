/*
 * What earlier releases had in their types and is of no use any more. Programs that name it still compile, and run as they did; nothing in this project does.
 */
import type { LogListener, OrderedLog } from '../base/ordered-log.ts';
import type { Effect as CoreEffect } from './core/effect.ts';
import type { LogIndex } from './core/ids.ts';
import type { Input } from './core/input.ts';
import type { Standing } from './core/membership.ts';
import type { RaftOptions as CoreOptions } from './core/options.ts';
import { Raft as Core } from './core/raft.ts';
import { ClusterNode as Node, type ClusterNodeParts as NodeParts } from './driver/cluster-node.ts';
import type { NodeSelf as Self } from './driver/founding.ts';
import {
  openRaftFolder as open,
  type RaftFolder as Folder,
  type RaftFolderOptions,
} from './runtime/raft-folder.ts';
import type { OpenedFolder as Opened } from './storage/open-folder.ts';

/** Everything that the core asks of the world. Carried out in the order given. */
export type Effect =
  | CoreEffect
  /** Never. */
  | { readonly kind: 'standing-changed'; readonly standing: Standing };

/** What a core is made of. Times are in ticks. */
export interface RaftOptions extends CoreOptions {
  /** Not used any more; so are `formerFolderIds` and `settledMembersIndex`. */
  readonly folderId?: string;
  readonly formerFolderIds?: readonly string[];
  readonly settledMembersIndex?: LogIndex;
}

/** One server of a Raft group (Figure 2), without I/O, clock or chance of its own. */
export interface Raft extends Pick<Core, Exclude<keyof Core, 'step'>> {
  /**
   * Takes one input, and returns effects to execute in order. Report `persisted` only once the data is on disk. The first entry of every log
   * names the members. Throws `RaftInvariantError` if an invariant is broken; the node must then stop.
   */
  step(input: Input): readonly Effect[];
}
export const Raft: new (options: RaftOptions) => Raft = Core;

/** What a node knows of its own before its log says anything. */
export interface NodeSelf extends Self {
  /** Not used any more. */
  readonly formerFolderIds?: readonly string[];
}

/** What a `ClusterNode` is made of. Most of it comes from `openRaftFolder`. */
export interface ClusterNodeParts<Result> extends NodeParts<Result> {
  readonly self: NodeSelf;
  /** Not used any more; so is `rememberSettledMembers`. */
  readonly settledMembersIndex?: number;
  readonly rememberSettledMembers?: (index: number) => void;
}

/**
 * One node of a cluster, without I/O: call `turn` when it has asked for one. `library/start-replica.ts` shows how to assemble one.
 * `replicaSettings()` returns the settings of `startReplica`, and `PromisedLog` turns its answers into promises.
 *
 * Given `tickMs`, it sleeps while nothing is due: call `tick` at `nextTickMs`, which each turn may change. A `Ticker` does that if you give it
 * `() => node.nextTickMs` and call its `look` after each turn.
 *
 * If a later release of your program applies commands differently, give it a `program`. Once all members support the new rules and an
 * operator asks for `raise-version`, `behaviourChanged` is called at the same index everywhere.
 */
export type ClusterNode<Result> = Node<Result>;
export const ClusterNode: new <Result>(
  parts: ClusterNodeParts<Result>,
  listenerOf: (log: OrderedLog) => LogListener<Result>,
) => ClusterNode<Result> = Node;

interface Former {
  /** Nothing any more; so are `settledMembersIndex` and `rememberSettledMembers`. */
  readonly formerFolderIds: readonly string[];
  readonly settledMembersIndex: number;
  rememberSettledMembers(index: number): void;
}
export interface OpenedFolder extends Opened, Former {}
export interface RaftFolder extends Folder, Former {}

/**
 * Opens a folder, making it if it is missing. Throws `DiskError` if another process uses it, and what is wrong with what lies there, each with a sentence for
 * an operator.
 */
export async function openRaftFolder(options: RaftFolderOptions): Promise<RaftFolder> {
  const former: Former = {
    formerFolderIds: [],
    settledMembersIndex: 0,
    rememberSettledMembers: () => undefined,
  };
  // A program may take the commands from `recovered`, or use a store that cannot read them back.
  return { ...(await open(options, 'all')), ...former };
}
