/*
 * Opens a node's data folder, which holds identity.json, the snapshots, and the Raft log's files
 * (*segments*). `openFolder` checks the folder and repairs it if it has lost data. `truncateLog` is the main
 * step of that repair. `readFolder`, at the end, only reads a folder, for disaster recovery.
 *
 * A *doubt* is the evidence of lost data that identity.json records until the repair is finished. A repair
 * deletes nothing. It *sets files aside*, by renaming or copying them to `aside-NUMBER-…`.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import { MIB } from '../../base/units.ts';
import { term } from '../core/ids.ts';
import {
  DiskError,
  IDENTITY_FILE,
  shortageOf,
  removeAtStart,
  type Disk,
  type DiskReader,
} from '../../disk/disk.ts';
import {
  IdentityError,
  LogSuspectError,
  RECOVERY_ADVICE,
  type DiskLogStore,
  type LogStoreAlarm,
  type RecoveredLog,
  type SnapshotStore,
  type StoredSnapshot,
} from './stores.ts';
import { recoverLog, tryRecoverLog, type FoundLog, type LogProblem } from './recover-log.ts';
import type { ValidPrefix } from './log-walk.ts';
import { startLog } from './log-writer.ts';
import { SnapshotFolder, obsoleteSnapshots } from './snapshot-folder.ts';
import { scanSnapshots, snapshotFileName, type FoundSnapshots } from './snapshot-file.ts';
import {
  areMajorityWithout,
  asideName,
  asideReader,
  asideMessage,
  copyAside,
  identifyFolder,
  isLogOrSnapshot,
  moveAside,
  newFolderId,
  nextAsideNumber,
  readIdentity,
  writeIdentity,
  type Doubt,
  type DoubtKind,
  type ForgottenLog,
  type Identity,
  type StoredDoubt,
} from './folder-identity.ts';
import { endOfData, nextMark, segmentFileName, sequenceOf } from './segments.ts';
import { alignLogWithSnapshot } from '../core/align-log.ts';
import type { Entry } from '../core/entry.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import { BEGINNING } from './log-reader.ts';

/** A node's data folder, ready for use. */
export interface OpenedFolder {
  /** The folder's ID, by which the other nodes recognize this server. */
  readonly folderId: string;
  /** The folder's cluster. Null if it holds no data of a cluster, in which case it may join any. */
  readonly clusterId: string | null;
  /** The log that continues from `snapshots.newest`. */
  readonly recovered: RecoveredLog;
  readonly store: DiskLogStore;
  readonly snapshots: SnapshotStore;
  /** The data loss or damage that was found at this start, if any. */
  readonly doubt: Doubt | null;
  /** True if the folder belonged to a cluster but currently holds none of its data. */
  readonly forgotCluster: boolean;
  /** Durably stores the folder's cluster ID. */
  rememberCluster(clusterId: string): void;
  /** Durably stores the voters. Returns `noted` on success, and `no-room` if there is no disk space. */
  rememberVoters(voters: readonly string[]): 'noted' | 'no-room';
  /**
   * Durably records that this disk lost acknowledged data, as other nodes have proved. `what` is the message
   * for the operator. The next start repairs the folder, and sets the whole log aside if `log` is `useless`.
   * Throws `DiskError`.
   */
  noteForgotten(what: string, log?: ForgottenLog): void;
}

/**
 * Opens a data folder, and loads its identity, its newest snapshot and the log after it.
 *
 * A folder that has lost acknowledged data must not vote as before, so it becomes a new server. It gets a new
 * ID, keeps what is intact, and is readmitted by the other nodes. The repair has three steps:
 * 1. identity.json records the new ID and the doubt. Nothing is changed before this.
 * 2. Data that is cut off or does not belong to the log is set aside, and the log is truncated.
 * 3. The doubt is removed from identity.json.
 *
 * After a crash, the next start finishes the repair:
 * - If the log is still broken or lost, it repeats all steps. Step 1 draws yet another ID, which is harmless,
 *   because `pastFolderIds` keeps the earlier ones. Step 2 cuts at the same offset (see `truncateLog`).
 * - If the log is sound by now, only step 3 remains.
 *
 * Because the new ID comes first, the other nodes never see a shortened log under the ID that they know.
 *
 * Special cases:
 * - If the folder belongs to another node, `identifyFolder` sets its files aside, and this node starts empty.
 * - A sole voter whose log has lost its tail keeps its ID, because no other node remembers the lost entries.
 *   Whether a node is the sole voter is read from identity.json, because the log may have lost the entry that
 *   lists the voters.
 * - A folder that has lost its cluster's data never helps to bootstrap a cluster. Otherwise two empty disks
 *   and a damaged one would look like a first start.
 * - A file's checksum tells a damaged format version from that of another release.
 * - Log files that the snapshot covers are dropped before anything is written, because the disk may be full.
 *
 * Throws `LogFormatError` for files of an unknown version and `DiskError` if a disk operation fails. If no
 * other nodes can repair the folder, throws `LogDamagedError`, `LogForeignError` or `IdentityError` without
 * changing it.
 */
export function openFolder(options: FolderOptions): OpenedFolder {
  const { disk } = options;
  const identity = finishSettingAllAside(disk, identifyFolder(options));
  const snapshots = scanSnapshots(disk);
  const result = checkFolder(options, identity, snapshots);
  const asideNumber = nextAsideNumber(disk.list());

  // The log needs no repair, so the folder keeps its current ID. If a doubt is still recorded, step 1 was
  // done before this start, and `openCheckedFolder` does step 3.
  if (result.kind === 'sound') {
    for (const { name } of snapshots.invalid) moveAside(disk, asideNumber, 'damaged', name);
    return openCheckedFolder(options, identity, snapshots, result.found);
  }

  // Step 1. If a process died during a repair, the recorded doubt describes the problem better than the
  // half-repaired files do.
  const doubt = identity.doubt ?? result.doubt;
  const identityWithDoubt = withDoubt(options, identity, doubt);
  writeIdentity(disk, identityWithDoubt);

  // Step 2. `doubt.aside` and `doubt.kind` become the number and the reason in the files' new names.
  for (const { name } of snapshots.invalid) moveAside(disk, doubt.aside, doubt.kind, name);
  if (result.kind === 'broken') truncateLog(disk, result.prefix, { number: doubt.aside, reason: doubt.kind });

  // Step 3 follows in the background, once the repaired log has taken its first write.
  const snapshot = snapshots.newest?.meta ?? null;
  const repairedLog = recoverLog({ ...options, folderIds: folderIdsOf(identityWithDoubt), snapshot });
  return openCheckedFolder(options, identityWithDoubt, snapshots, repairedLog);
}

/**
 * Frees space in a folder that cannot be opened, because its disk is too full even for the lock file. It
 * deletes the log segments that the newest snapshot covers. That is safe without the lock, because another
 * process that opens the folder meanwhile does not need those segments either. If anything is wrong, this
 * changes nothing and leaves the problem to `openFolder`.
 */
export function dropCoveredLog(disk: Disk, nodeId: string): void {
  try {
    const identity = readIdentity(disk);
    if (identity?.nodeId !== nodeId || identity.doubt !== null) return;

    const snapshot = scanSnapshots(disk).newest?.meta ?? null;
    const recovery = tryRecoverLog({ disk, folderIds: folderIdsOf(identity), snapshot });
    if (recovery.kind === 'sound') removeAtStart(disk, recovery.found.covered);
  } catch {
    // No space was freed, and the caller reports the full disk.
  }
}

/** Sets aside the whole log and all snapshots, if the recorded doubt still requires that. */
function finishSettingAllAside(disk: Disk, identity: Identity): Identity {
  const { doubt } = identity;
  if (doubt?.setsAllAside !== true) return identity;

  for (const name of disk.list().filter(isLogOrSnapshot)) moveAside(disk, doubt.aside, doubt.kind, name);
  const updated = { ...identity, doubt: { ...doubt, setsAllAside: false } };
  writeIdentity(disk, updated);
  return updated;
}

/** Returns the voters stored in the folder, or else the configured nodes. */
const votersOf = ({ voters }: Identity, { configured }: FolderOptions): readonly string[] =>
  voters.length === 0 ? configured : voters;

const isSoleVoter = (identity: Identity, options: FolderOptions): boolean =>
  votersOf(identity, options).every((voter) => voter === options.nodeId);

/**
 * Returns the identity with the doubt recorded. The folder also gets a new ID, unless this node is the sole
 * voter.
 */
function withDoubt(options: FolderOptions, identity: Identity, doubt: StoredDoubt): Identity {
  if (isSoleVoter(identity, options)) return { ...identity, doubt };
  const { folderId, pastFolderIds } = identity;
  return {
    ...identity,
    folderId: newFolderId(options.randomBytes),
    pastFolderIds: [...pastFolderIds, folderId],
    doubt,
  };
}

type CheckResult =
  | { readonly kind: 'sound'; readonly found: FoundLog }
  /** The log must be truncated to `prefix`, which is null if no part is readable. */
  | { readonly kind: 'broken'; readonly doubt: StoredDoubt; readonly prefix: ValidPrefix | null }
  /** The whole log is gone, so there is nothing to truncate. */
  | { readonly kind: 'lost'; readonly doubt: StoredDoubt };

/**
 * Checks the log and the snapshots together, without changing them. Throws the problem if no other nodes can
 * restore the lost data.
 */
function checkFolder(options: FolderOptions, identity: Identity, snapshots: FoundSnapshots): CheckResult {
  const { disk, nodeId } = options;
  const { newest } = snapshots;
  const recovery = tryRecoverLog({
    ...options,
    folderIds: folderIdsOf(identity),
    snapshot: newest?.meta ?? null,
  });
  const canOthersRestore = areMajorityWithout(nodeId, votersOf(identity, options));

  if (recovery.kind === 'broken') {
    const { problem, prefix } = recovery;
    // A sole voter may continue after losing its log's tail, which is what `LogSuspectError` means. Any other
    // problem needs nodes that can restore the data.
    const isSoleVotersLostTail =
      problem instanceof LogSuspectError && prefix !== null && isSoleVoter(identity, options);
    if (!canOthersRestore && !isSoleVotersLostTail) throw problem;
    const doubt = describeDoubt(options, snapshots, problem, prefix, canOthersRestore);
    return { kind: 'broken', doubt, prefix };
  }

  // The log is readable. If it has no write at all although the folder belongs to a cluster, the whole log
  // was lost.
  const belongsToCluster = identity.clusterId !== null || newest !== null;
  const hasWrites = recovery.found.end.batch > 0;
  if (!belongsToCluster || hasWrites) return { kind: 'sound', found: recovery.found };

  const file = disk.pathOf(IDENTITY_FILE);
  const problemText = `this folder belongs to cluster ${identity.clusterId ?? 'unknown'}, but its log is empty: the log has been lost or removed.`;
  if (!canOthersRestore)
    throw new IdentityError(
      file,
      `${problemText} Nothing was changed. Restore the log, because a node that has lost its log must not vote as if it were new. ${RECOVERY_ADVICE}`,
    );
  const what = `${file}: ${problemText} ${intactMessage(null, newest)} ${RECOVERY_MESSAGE}`;
  return {
    kind: 'lost',
    doubt: { kind: 'lost', what, file, offset: 0, aside: nextAsideNumber(disk.list()) },
  };
}

/** Builds the record of a log problem for identity.json, including the message for the operator. */
function describeDoubt(
  { disk }: FolderOptions,
  { newest, invalid }: FoundSnapshots,
  problem: LogProblem,
  prefix: ValidPrefix | null,
  canOthersRestore: boolean,
): StoredDoubt {
  const kind = problem instanceof LogSuspectError ? 'suspect' : 'damaged';
  const aside = nextAsideNumber(disk.list());

  const names = namesSetAsideByTruncation(disk, prefix, { number: aside, reason: kind });
  const setAside = names.length === 0 ? '' : ` Set aside: ${names.join(', ')}.`;
  const unusable = invalid.map(({ name, why }) => ` The snapshot ${name} cannot be used: ${why}.`).join('');
  const nextStep = canOthersRestore ? RECOVERY_MESSAGE : SOLE_VOTER_MESSAGE;
  const what = `${problem.summary}${unusable} ${intactMessage(prefix, newest)}${setAside} ${nextStep}`;

  const { file, offset } = problem;
  const lostTerm = problem instanceof LogSuspectError ? problem.mark.term : 0;
  return { kind, what, file, offset, aside, lostTerm };
}

const RECOVERY_MESSAGE =
  'Nothing was deleted. This node cannot vote until it has copied the missing entries from the others.';
const SOLE_VOTER_MESSAGE =
  "Nothing was deleted. This is the cluster's only node, so it continues without the lost entries.";

function intactMessage(prefix: ValidPrefix | null, newest: StoredSnapshot | null): string {
  const end = prefix?.end ?? null;
  if (end !== null && end.index >= (newest?.meta.index ?? 0))
    return `The log is intact up to entry ${end.index} of term ${end.term}.`;
  if (newest !== null)
    return `Only the snapshot is intact, up to entry ${newest.meta.index} of term ${newest.meta.term}.`;
  return 'No part of the log is readable.';
}

/** Opens a checked or repaired log for writing, and assembles the `OpenedFolder`. */
function openCheckedFolder(
  options: FolderOptions,
  identity: Identity,
  { newest }: FoundSnapshots,
  log: FoundLog,
): OpenedFolder {
  const { disk } = options;
  const { folderId, pastFolderIds, clusterId, forgotCluster, doubt } = identity;
  const identityFile = new IdentityFile(options, identity);

  // Free space first, because there may be none for anything else. A folder in doubt keeps all its files.
  if (doubt === null) removeAtStart(disk, [...log.covered, ...obsoleteSnapshots(disk.list(), newest)]);

  const snapshot = newest?.meta ?? null;
  const { recovered, store } = startLog({ ...options, folderId, pastFolderIds, snapshot }, log, {
    isInDoubt: doubt !== null,
    // The term of the lost entries must not be used again.
    termAbove: term(doubt?.lostTerm ?? 0),
    // Step 3 of the repair (see `openFolder`). A log in doubt always gets an initial write, and this runs
    // once that is durable.
    done: () => {
      if (doubt !== null) identityFile.finishRepair(doubt);
    },
  });

  // A folder without any entry holds nothing of its cluster. It may join any cluster, but if it once belonged
  // to one, it must not bootstrap another.
  const isEmpty = newest === null && recovered.base.index === 0 && recovered.entries.length === 0;
  const hasLostItsCluster = isEmpty && clusterId !== null;
  return {
    folderId,
    clusterId: isEmpty ? null : clusterId,
    recovered,
    store,
    snapshots: new SnapshotFolder(disk, newest, options.onAlarm),
    doubt,
    forgotCluster: forgotCluster || hasLostItsCluster,
    rememberCluster: (id) => identityFile.rememberCluster(id),
    rememberVoters: (voters) => identityFile.rememberVoters(voters),
    noteForgotten: (what, forgotten = 'incomplete') => identityFile.noteForgotten(what, forgotten),
  };
}

/**
 * Keeps the identity.json of an open folder up to date. `OpenedFolder` documents the methods of the same
 * name.
 */
class IdentityFile {
  readonly #options: FolderOptions;
  /** What the file holds now. */
  #identity: Identity;

  constructor(options: FolderOptions, identity: Identity) {
    this.#options = options;
    this.#identity = identity;
  }

  rememberCluster(clusterId: string): void {
    this.#write({ clusterId });
  }

  rememberVoters(voters: readonly string[]): 'noted' | 'no-room' {
    if (voters.join() === this.#identity.voters.join()) return 'noted';
    return writeIfPossible(() => this.#write({ voters }));
  }

  /**
   * Removes the doubt that was repaired at this start. One that was noted since then stays for the next
   * start.
   */
  finishRepair(repaired: StoredDoubt): void {
    if (this.#identity.doubt === repaired) writeIfPossible(() => this.#write({ doubt: null }));
  }

  noteForgotten(what: string, log: ForgottenLog): void {
    const options = this.#options;
    const file = options.disk.pathOf(IDENTITY_FILE);
    const aside = nextAsideNumber(options.disk.list());

    // Even a useless log is kept if the other nodes are no majority without this one, because they need its
    // data.
    const setsAllAside =
      log === 'useless' && areMajorityWithout(options.nodeId, votersOf(this.#identity, options));
    const nextStep = setsAllAside ? `${asideMessage(aside)} ${RECOVERY_MESSAGE}` : RECOVERY_MESSAGE;

    const doubt: StoredDoubt = {
      kind: 'suspect',
      what: `${what}. ${nextStep}`,
      file,
      offset: 0,
      aside,
      setsAllAside,
    };
    this.#write(withDoubt(options, this.#identity, doubt));
  }

  /** Writes the changed identity. If that throws, the identity in memory stays as it was. */
  #write(changes: Partial<Identity>): void {
    const changed = { ...this.#identity, ...changes };
    writeIdentity(this.#options.disk, changed);
    this.#identity = changed;
  }
}

/**
 * Runs a write of identity.json, and returns `no-room` instead of throwing if disk space or another resource
 * is short. The file then keeps its old contents, which is safe: the next start detects the same state again,
 * or is more cautious than necessary.
 */
function writeIfPossible(persist: () => void): 'noted' | 'no-room' {
  try {
    persist();
    return 'noted';
  } catch (error) {
    if (!(error instanceof DiskError) || shortageOf(error) === null) throw error;
    return 'no-room';
  }
}

const folderIdsOf = ({ folderId, pastFolderIds }: Identity): readonly string[] => [
  folderId,
  ...pastFolderIds,
];

/** Options for opening a node's data folder. */
export interface FolderOptions {
  readonly disk: Disk;
  readonly nodeId: string;
  /** Bytes of one preallocated file of the log; more than 4,096. */
  readonly segmentBytes: number;
  readonly randomBytes: (count: number) => Uint8Array;
  /**
   * The configured nodes. They count as the voters while the folder records none, or its owner is unknown.
   */
  readonly configured: readonly string[];
  /** Receives disk alarms. `message` gives details and advice, if there are any beyond the alarm's code. */
  readonly onAlarm: (alarm: LogStoreAlarm, message?: string) => void;
  /** The disk failed: the node must stop. Called once. */
  readonly onFailure: (error: DiskError) => void;
  /**
   * Which of the log's commands stay in memory after it is read (default: all). With `of-short-log`, a log of
   * up to three files keeps those of its last two files, and a longer log keeps none.
   */
  readonly keptCommands?: 'all' | 'of-short-log';
}

const zeroBlockBytes = fixedSize({ usual: MIB, small: 1_024 });

/** The number and reason in the names of files that are set aside. */
interface AsideLabel {
  readonly number: number;
  readonly reason: DoubtKind;
}

/** The names under which `truncateLog` sets files aside. */
function namesSetAsideByTruncation(
  disk: Disk,
  prefix: ValidPrefix | null,
  { number, reason }: AsideLabel,
): readonly string[] {
  const beyond = segmentsBeyond(disk, prefix).map((sequence) => segmentFileName(sequence));
  const cutsLastSegment = prefix !== null && readLastSegment(disk, prefix).end > prefix.segment.position;
  const cut = cutsLastSegment ? [prefix.segment.name] : [];
  return [...cut, ...beyond].map((name) => asideName(number, reason, name));
}

/**
 * Truncates a broken log to its readable prefix. It moves later segments aside, last one first, and copies
 * the segment to be cut. Then it zeroes that segment's remainder, and writes a mark (the record of how far
 * the log is durable) for the new end. After a crash between any two steps, the log is still found broken and
 * is cut at the same offset.
 */
function truncateLog(disk: Disk, prefix: ValidPrefix | null, { number, reason }: AsideLabel): void {
  for (const sequence of segmentsBeyond(disk, prefix).toReversed())
    moveAside(disk, number, reason, segmentFileName(sequence));
  if (prefix === null) return;

  const { segment, end } = prefix;
  const lastSegment = readLastSegment(disk, prefix);
  if (lastSegment.end > segment.position) {
    copyAside(disk, number, reason, segment.name, lastSegment.file.subarray(0, lastSegment.end));
    for (let at = segment.position; at < lastSegment.end; at += zeroBlockBytes())
      disk.writeDurably(segment.name, at, new Uint8Array(Math.min(zeroBlockBytes(), lastSegment.end - at)));
  }

  const mark = nextMark(segment, end, 'open');
  disk.writeDurably(segment.name, mark.offset, mark.bytes);
}

/**
 * Reads the prefix's last segment. `end` is the offset after the file's last nonzero byte. The prefix ends at
 * `segment.position`, so a greater `end` means that there is data to cut off.
 */
function readLastSegment(
  disk: Disk,
  { segment }: ValidPrefix,
): { readonly file: Uint8Array; readonly end: number } {
  const file = disk.readFile(segment.name);
  return { file, end: endOfData(file, Math.min(segment.position, file.byteLength)) };
}

/**
 * The numbers of the segments after the prefix. Segments are numbered from 1, so without a prefix it returns
 * all of them.
 */
function segmentsBeyond(disk: Disk, prefix: ValidPrefix | null): readonly number[] {
  const lastKeptSequence = prefix?.segment.sequence ?? 0;
  return disk
    .list()
    .map(sequenceOf)
    .filter((sequence) => sequence !== null)
    .filter((sequence) => sequence > lastKeptSequence);
}

/** The readable contents of a data folder. */
interface FolderContents {
  readonly identity: Identity;
  /** The reader for the snapshot's file. */
  readonly disk: DiskReader;
  readonly snapshot: { readonly name: string; readonly stored: StoredSnapshot } | null;
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[];
  /** The problem at which reading stopped, or null if the log is intact. */
  readonly problem: LogProblem | null;
}

/**
 * Reads as much as possible of a data folder that no node is using, without changing it, as
 * `conclave recover` does. Returns the current log or one that was set aside as a whole, whichever ends
 * later, or null if the folder was never used. Throws `IdentityError` if its owner is unknown,
 * `LogFormatError` for files of an unknown version, and `DiskError` if files cannot be read.
 */
export function readFolder(disk: DiskReader): FolderContents | null {
  const identity = readIdentity(disk);
  if (identity === null) return null;

  // The candidates are the current files, and each numbered set of files that a repair has set aside.
  const highestAsideNumber = nextAsideNumber(disk.list()) - 1;
  const asides = Array.from({ length: highestAsideNumber }, (_, at) => asideReader(disk, at + 1));

  // On a tie, the earlier candidate wins: the current files, and then the newest set.
  const logs = [disk, ...asides.toReversed()].map((reader) => readLog(reader, identity));
  return logs.reduce((latest, log) =>
    endsLater(lastEntryPosition(log), lastEntryPosition(latest)) ? log : latest,
  );
}

/** Returns the position of the last entry, with index 0 if there is none. */
export function lastEntryPosition({
  entries,
  snapshot,
}: Pick<FolderContents, 'entries' | 'snapshot'>): LogPosition {
  return entries.at(-1) ?? snapshot?.stored.meta ?? BEGINNING;
}

/** Whether `one` is more up-to-date than `other` (§5.4.1). */
const endsLater = (one: LogPosition, other: LogPosition): boolean =>
  one.term === other.term ? one.index > other.index : one.term > other.term;

/** Reads the newest snapshot, and the entries after it as far as they are intact. */
export function readLog(
  disk: DiskReader,
  identity: Identity,
  keptCommands: FolderOptions['keptCommands'] = 'all',
): FolderContents {
  const stored = scanSnapshots(disk).newest;
  const snapshotMeta = stored?.meta ?? null;
  const recovery = tryRecoverLog({
    disk,
    folderIds: folderIdsOf(identity),
    snapshot: snapshotMeta,
    keptCommands,
  });

  // A broken log without a readable prefix counts as an empty one that follows the snapshot.
  const readable =
    recovery.kind === 'sound'
      ? recovery.found.log
      : { base: recovery.prefix?.base ?? snapshotMeta ?? BEGINNING, entries: recovery.entries };
  const { log } = alignLogWithSnapshot(snapshotMeta, readable.base, readable.entries);
  const snapshotIndex = snapshotMeta?.index ?? 0;

  const snapshot =
    stored === null
      ? null
      : { name: snapshotFileName({ ...stored.meta, checksum: stored.checksum }), stored };
  return {
    identity,
    disk,
    snapshot,
    entries: log.filter(({ index }) => index > snapshotIndex),
    problem: recovery.kind === 'sound' ? null : recovery.problem,
  };
}
