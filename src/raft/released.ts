/*
 * The Raft library's public types and constructors. They wrap the internal ones, and add obsolete members
 * from earlier releases, so that programs that use those members still compile and run. Nothing in this
 * project uses the obsolete members.
 */
import type { LogListener, OrderedLog } from '../base/ordered-log.ts';
import type { Effect as CoreEffect } from './core/effect.ts';
import type { LogIndex } from './core/ids.ts';
import type { Input } from './core/input.ts';
import type { VotingStatus } from './core/membership.ts';
import type { RaftOptions as CoreOptions } from './core/options.ts';
import { Raft as Core } from './core/raft.ts';
import { ClusterNode as Node, type ClusterNodeParts as NodeParts } from './driver/cluster-node.ts';
import type { NodeSelf as Self } from './driver/bootstrap.ts';
import { warnOfUnknownOptions, type OptionNames } from './library/warnings.ts';
import {
  openRaftFolder as open,
  type RaftFolder as Folder,
  type RaftFolderOptions,
} from './runtime/raft-folder.ts';
import type { OpenedFolder as Opened } from './storage/open-folder.ts';

/** An action that the core asks the driver to perform. Effects must be performed in order. */
export type Effect =
  | CoreEffect
  /** A change of the voting status. Obsolete, and never emitted. */
  | { readonly kind: 'standing-changed'; readonly standing: VotingStatus };

/** The settings and initial state of a core. Times are in ticks. */
export interface RaftOptions extends CoreOptions {
  /** Obsolete and ignored, as are `formerFolderIds` and `settledMembersIndex`. */
  readonly folderId?: string;
  readonly formerFolderIds?: readonly string[];
  readonly settledMembersIndex?: LogIndex;
}

/** One server of a Raft group (Figure 2), with no I/O, clock or randomness of its own. */
export interface Raft extends Pick<Core, Exclude<keyof Core, 'step'>> {
  /**
   * Takes one input, and returns effects to execute in order. Report `persisted` only once the data is on
   * disk. The first entry of every log names the members. Throws `RaftInvariantError` if an invariant is
   * broken; the node must then stop.
   */
  step(input: Input): readonly Effect[];
}
export const Raft: new (options: RaftOptions) => Raft = Core;

/** A node's identity and configured nodes, known before its log is read. */
export interface NodeSelf extends Self {
  /** Obsolete and ignored. */
  readonly formerFolderIds?: readonly string[];
}

/** The dependencies of a `ClusterNode`. Most come from `openRaftFolder`. */
export interface ClusterNodeParts<Result> extends NodeParts<Result> {
  readonly self: NodeSelf;
  /** Obsolete and ignored, as is `rememberSettledMembers`. */
  readonly settledMembersIndex?: number;
  readonly rememberSettledMembers?: (index: number) => void;
}

/**
 * One node of a cluster, without I/O. It queues its inputs, and processes them when you call its method
 * `turn`. Do that whenever it has called your `schedule` callback. `library/start-replica.ts` shows how to
 * assemble one. `replicaSettings()` returns the settings of `startReplica`, and `PromisedLog` turns its
 * results into promises.
 *
 * Given the option `tickMs`, it sleeps while nothing is due. Call `tick` at the time `nextTickMs`, which each
 * `turn` may change. A `Ticker` does that if you give it `() => node.nextTickMs`, and call `Ticker.look`
 * after each `turn` so that it rereads that time.
 *
 * If a later release of your program applies commands differently, declare the versions that it supports in
 * the option `program`. Once all members support the new version and an operator requests `raise-version`,
 * the state machine's `behaviourChanged` is called at the same index everywhere.
 */
export type ClusterNode<Result> = Node<Result>;
export const ClusterNode: new <Result>(
  parts: ClusterNodeParts<Result>,
  listenerOf: (log: OrderedLog) => LogListener<Result>,
) => ClusterNode<Result> = Node;

interface ObsoleteMembers {
  /**
   * Obsolete and always empty. `settledMembersIndex` is always 0, and `rememberSettledMembers` does nothing.
   */
  readonly formerFolderIds: readonly string[];
  readonly settledMembersIndex: number;
  rememberSettledMembers(index: number): void;
}
export interface OpenedFolder extends Opened, ObsoleteMembers {}
export interface RaftFolder extends Folder, ObsoleteMembers {}

const FOLDER_OPTIONS: OptionNames<RaftFolderOptions> = {
  path: true,
  nodeId: true,
  segmentBytes: true,
  configured: true,
  onAlarm: true,
  onFailure: true,
  onFolder: true,
};

/**
 * Opens a data folder, and creates it if it is missing. Throws `DiskError` if another process uses it, and
 * other errors if its contents are invalid. Each error has a message for the operator.
 */
export async function openRaftFolder(options: RaftFolderOptions): Promise<RaftFolder> {
  warnOfUnknownOptions('openRaftFolder', options, FOLDER_OPTIONS);

  const obsolete: ObsoleteMembers = {
    formerFolderIds: [],
    settledMembersIndex: 0,
    rememberSettledMembers: () => undefined,
  };
  // `all` keeps every command in memory, because a program may take them from `recovered`, or use a store
  // that cannot read them back.
  return { ...(await open(options, 'all')), ...obsolete };
}
