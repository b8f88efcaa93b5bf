import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import type { ChatResult } from '../../src/chat/state/result.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { isOnlyOnDisk, type Entry } from '../../src/raft/core/entry.ts';
import { Applier } from '../../src/raft/driver/applier.ts';
import { replicatedStateHash } from '../../src/raft/driver/node-status.ts';
import { SnapshotLoader } from '../../src/raft/driver/snapshot-state.ts';
import { TurnTime } from '../../src/raft/driver/turn-time.ts';
import { openRaftFolder, type RaftFolder } from '../../src/raft/runtime/raft-folder.ts';
import { piecesOf } from '../chat/snapshot/snapshot-helpers.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The state that the current code computes from one node's data folder, without starting a node. */
export interface OpenedState {
  readonly machine: ChatMachine;
  readonly lastIndex: number;
  /** The state hash at `snapshotIndex` and after each later entry, by log index. */
  readonly hashes: ReadonlyMap<number, string>;
  /** The folder's metadata. `doubt` is null unless the log looks damaged. */
  readonly folder: Pick<RaftFolder, 'doubt' | 'clusterId' | 'members'>;
  /** The last entry that the snapshot covers, or 0 without a snapshot. */
  readonly snapshotIndex: number;
  /** The chat's state at `snapshotIndex`, as the pieces of a snapshot. */
  readonly snapshot: readonly Uint8Array[];
}

export async function openState(
  dataDir: string,
  nodeId: string,
  nodes: readonly string[],
): Promise<OpenedState> {
  const folder = await openRaftFolder({
    path: join(dataDir, nodeId),
    nodeId,
    segmentBytes: 65_536,
    configured: nodes,
    onAlarm: () => undefined,
    onFailure: (error) => {
      throw error;
    },
  });
  try {
    const machine = new ChatMachine();
    const applier = new Applier<ChatResult>(machine, THIS_RELEASE.program);
    const hashes = new Map<number, string>();
    const recordHash = (): unknown =>
      hashes.set(applier.appliedIndex, replicatedStateHash(machine.stateHash(), applier.sessions));
    await loadSnapshot(folder, machine, applier);
    recordHash();
    const snapshotIndex = applier.appliedIndex;
    const snapshot = piecesOf(machine);
    for (const entry of await entriesAfter(folder, snapshotIndex)) {
      applier.apply(entry, IGNORE_EVENTS);
      recordHash();
    }
    return { machine, lastIndex: applier.appliedIndex, hashes, folder, snapshotIndex, snapshot };
  } finally {
    await folder.close();
  }
}

/** Opens a copy of the folder at `path`, because opening writes to it. Its node must be stopped. */
export function openCopy(path: string, nodeId: string, nodes: readonly string[]): Promise<OpenedState> {
  const dataDir = temporaryFolder();
  cpSync(path, join(dataDir, nodeId), { recursive: true });
  return openState(dataDir, nodeId, nodes);
}

/**
 * Returns the log's entries after this index. Opening a folder keeps only the newest payloads in memory. The
 * others are read in one call, because each call reads a whole block.
 */
async function entriesAfter({ recovered, store }: RaftFolder, after: number): Promise<readonly Entry[]> {
  const entries = recovered.entries.filter(({ index }) => index > after);
  const read = await new Promise<readonly Entry[] | null>((resolve) => {
    store.readEntries?.(entries.filter(isOnlyOnDisk), resolve);
  });
  if (read === null) throw new Error(`the entries after ${after} cannot be read again`);

  const readByIndex = new Map(read.map((entry) => [entry.index, entry]));
  return entries.map((entry) => readByIndex.get(entry.index) ?? entry);
}

const IGNORE_EVENTS = {
  command: () => undefined,
  incarnationChanged: () => undefined,
  versionRaised: () => undefined,
};

/** Loads the newest snapshot, if there is one. */
async function loadSnapshot(
  { snapshots: store }: RaftFolder,
  machine: ChatMachine,
  applier: Applier<ChatResult>,
): Promise<void> {
  if (store.newest === null) return;
  const nowMs = (): number => 0;
  const time = new TurnTime(nowMs);
  const loader = new SnapshotLoader({
    store,
    machine,
    program: THIS_RELEASE.program,
    time,
    nowMs,
    schedule: () => undefined,
  });
  loader.begin(store.newest);
  for (;;) {
    const loaded = loader.turn();
    if (loaded !== null) {
      applier.install(loaded);
      return;
    }
    await nextTurn();
  }
}
