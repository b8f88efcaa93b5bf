/*
 * The two library functions that create a new cluster from existing state, while no replica runs.
 * `recoverReplica` takes the state from one node's data folder, and `bootstrapCluster` from a state machine
 * in memory.
 */

import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { OptionNames } from '../../base/arguments.ts';
import { syncFolder } from '../../disk/durable-files.ts';
import { lockFolder } from '../../disk/folder-lock.ts';
import { NodeDisk } from '../../disk/node-disk.ts';
import { nodeId } from '../../base/ordered-log.ts';
import { sealEntry } from '../codec/entries-and-messages.ts';
import { logIndex, term } from '../core/ids.ts';
import { Applier } from '../driver/applier.ts';
import { DEFAULT_SUPPORTED_VERSIONS } from '../driver/versions.ts';
import { IGNORE_RESULTS, bootstrapFromState, type NewCluster, replay } from '../runtime/raft-folder.ts';
import { lastEntryPosition, readFolder } from '../storage/open-folder.ts';
import { wrapMachine } from './machine-wrapper.ts';
import {
  REPLICA_OPTIONS,
  ReplicaOptionsError,
  SEGMENT_BYTES,
  assertKnownOptions,
  assertNodes,
  assertReplicaFolder,
  assertReplicaMachine,
  type ReplicaOptions,
} from './replica-options.ts';
import { reportWarning } from './warnings.ts';

/**
 * The options of `recoverReplica` and of `bootstrapCluster`, which the library exports as `foundCluster`.
 * They are a subset of those of `startReplica`.
 */
export type RecoverOptions<Result> = Pick<ReplicaOptions<Result>, 'id' | 'nodes' | 'folder' | 'machine'>;

const RECOVER_OPTIONS: OptionNames<RecoverOptions<unknown>> = {
  id: true,
  nodes: true,
  folder: true,
  machine: true,
};

/** Throws `ReplicaOptionsError`. A program may pass the same options as to `startReplica`. */
function checkOptions(owner: string, options: RecoverOptions<unknown>): void {
  assertKnownOptions(owner, options, { ...RECOVER_OPTIONS, ...REPLICA_OPTIONS });
  assertNodes(options.id, options.nodes);
  assertReplicaFolder(options.folder);
  assertReplicaMachine(options.machine);
}

/** The result of `recoverReplica`. */
export interface RecoveredReplica {
  /** The last entry of the old log that the recovered state includes. */
  readonly index: number;
  /**
   * Describes damage to the old log, after which all entries are lost, or an async method of the state
   * machine, which may have lost state. Null if there is neither.
   */
  readonly problem: string | null;
  /** Where the old folder is now. */
  readonly oldFolder: string;
}

/**
 * Starts a new cluster from one node's data, after a majority has permanently lost its data. Stop every node
 * of the old cluster first, or two clusters could continue from the same state. Call this on one node, with a
 * fresh state machine. Then start that node as usual, and the others with empty folders.
 *
 * Changes nothing unless the folder can be read and replayed. The old folder is renamed and kept beside the
 * new one. Throws `ReplicaOptionsError`, `DiskError` (`locked` if a process uses the folder),
 * `IdentityError`, `LogFormatError`, and whatever the state machine throws.
 */
export async function recoverReplica<Result>(options: RecoverOptions<Result>): Promise<RecoveredReplica> {
  checkOptions('recoverReplica', options);

  // `resolve` removes a trailing slash, which would put the new folder inside the old one.
  const folder = resolve(options.folder);
  if (!existsSync(folder)) throw new ReplicaOptionsError(`There is no folder ${folder} to recover from.`);

  // Take the lock only as a test. It throws if a process still uses the folder.
  lockFolder(folder).release();

  const newFolder = `${folder}.recovered`;
  if (existsSync(newFolder))
    throw new ReplicaOptionsError(
      `${newFolder} is left over from an interrupted recovery. Remove that folder and try again.`,
    );

  const recovered = await rebuildInto(newFolder, folder, options);

  // Swap the folders only now, so that a failure above leaves the old one in place.
  const oldFolder = unusedOldFolderName(folder);
  renameSync(folder, oldFolder);
  renameSync(newFolder, folder);
  syncFolder(dirname(folder));
  return { ...recovered, oldFolder };
}

/** Replays the snapshot and the log of `folder`, and bootstraps a cluster with that state in `newFolder`. */
async function rebuildInto<Result>(
  newFolder: string,
  folder: string,
  options: RecoverOptions<Result>,
): Promise<Pick<RecoveredReplica, 'index' | 'problem'>> {
  const newCluster = newClusterOptions(newFolder, options);
  const mistakes: string[] = [];
  const machine = wrapMachine(options.machine, (warning) => {
    reportWarning(warning);
    mistakes.push(warning.message);
  });

  const disk = new NodeDisk(folder);
  try {
    const contents = readFolder(disk);
    if (contents === null || lastEntryPosition(contents).index === 0)
      throw new ReplicaOptionsError(`${folder} holds no state to recover.`);

    const applier = await replay(contents, machine, DEFAULT_SUPPORTED_VERSIONS);
    const recovered = {
      index: applier.appliedIndex,
      problem: contents.problem?.summary ?? mistakes[0] ?? null,
    };
    await bootstrapFromState(applier, newCluster);
    return recovered;
  } finally {
    await disk.close();
  }
}

function unusedOldFolderName(folder: string): string {
  for (let number = 1; ; number += 1) {
    const name = `${folder}.old-${number}`;
    if (!existsSync(name)) return name;
  }
}

/**
 * Bootstraps a cluster with the current state of `machine`: to grow it from one node, for a migration, or to
 * restore a backup. It creates the folder of the first node. Call it once, and never as part of a start. Then
 * start all nodes with `joining: true` and an empty machine. The others copy the state and become voters. The
 * library exports this as `foundCluster`.
 *
 * Throws `ReplicaOptionsError` if the folder exists, `DiskError`, and what `takeSnapshot` throws.
 */
export async function bootstrapCluster<Result>(options: RecoverOptions<Result>): Promise<void> {
  checkOptions('foundCluster', options);
  const { folder, machine } = options;

  if (existsSync(folder))
    throw new ReplicaOptionsError(`${folder} already exists. A new cluster needs a new folder.`);
  mkdirSync(dirname(folder), { recursive: true });

  // The new folder will hold the state as a snapshot, which must name the last log entry that it covers. So
  // pass one no-op entry through an `Applier`, the component that applies log entries to a machine.
  const noop = sealEntry(term(1), logIndex(1), {
    kind: 'noop',
    clusterTimeMs: 0,
    payload: new Uint8Array(),
  });
  const applier = new Applier(wrapMachine(machine), DEFAULT_SUPPORTED_VERSIONS);
  applier.apply(noop, IGNORE_RESULTS);

  await bootstrapFromState(applier, newClusterOptions(resolve(folder), options));
}

/** Describes the new cluster. The addresses are empty, because in the library the network knows them. */
const newClusterOptions = (
  path: string,
  { id, nodes }: Pick<RecoverOptions<unknown>, 'id' | 'nodes'>,
): NewCluster => ({
  path,
  firstNode: nodeId(id),
  nodes: nodes.map((node) => ({ id: nodeId(node), peer: '', client: '', http: '' })),
  segmentBytes: SEGMENT_BYTES,
});
