import { term } from '../core/ids.ts';
import {
  DiskError,
  IDENTITY_FILE,
  lackOf,
  removeAtStart,
  type Disk,
  type DiskReader,
} from '../../files/disk.ts';
import {
  IdentityError,
  LogSuspectError,
  OR_RECOVER,
  type DiskLogStore,
  type LogStoreAlarm,
  type RecoveredLog,
  type SnapshotStore,
  type StoredSnapshot,
} from './stores.ts';
import {
  recoverLog,
  tryRecoverLog,
  type FoundLog,
  type LogProblem,
  type SoundPrefix,
} from './recover-log.ts';
import { startLog } from './log-writer.ts';
import { SnapshotFolder, uselessSnapshots } from './snapshot-folder.ts';
import { scanSnapshots, snapshotFileName, type FoundSnapshots } from './snapshot-file.ts';
import {
  areMajorityWithout,
  asideName,
  asideReader,
  asideWords,
  copyAside,
  identifyFolder,
  isOwned,
  moveAside,
  newFolderId,
  nextAside,
  readIdentity,
  writeIdentity,
  type Doubt,
  type DoubtKind,
  type ForgottenLog,
  type Identity,
  type NotedDoubt,
} from './folder-identity.ts';
import { endOfData, nextMark, segmentFileName, sequenceOf } from './segments.ts';
import { alignFound } from '../core/align-found.ts';
import type { Entry } from '../core/entry.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import { BEGINNING } from './log-reader.ts';

/** A node's data folder, ready for use. */
export interface OpenedFolder {
  /** Which server this is to the others. */
  readonly folderId: string;
  /** The cluster that the folder is known to belong to. Null if it holds nothing of one: then any cluster may fill it. */
  readonly clusterId: string | null;
  /** Goes with `snapshots.newest`. */
  readonly recovered: RecoveredLog;
  readonly store: DiskLogStore;
  readonly snapshots: SnapshotStore;
  /** What was found wrong at this start. */
  readonly doubt: Doubt | null;
  /** The folder was a cluster's, and holds nothing of it any more or yet. */
  readonly forgotCluster: boolean;
  /** Notes durably which cluster the folder belongs to. */
  rememberCluster(clusterId: string): void;
  /** Notes durably who votes, if there is room for the note. */
  rememberVoters(voters: readonly string[]): 'noted' | 'no-room';
  /** Notes durably that others know of something that this disk had confirmed and has lost: the next start finds the folder in doubt, and sets a useless log aside. Throws `DiskError`. */
  noteForgotten(what: string, log?: ForgottenLog): void;
}

/**
 * Opens a folder: who it belongs to, its newest snapshot, and the log after it.
 *
 * A folder that has lost anything that was confirmed is a new server: it takes a new identity, keeps what is whole, and the others take it in.
 *   1. identity.json names the new identity and the doubt. Before this nothing was changed.
 *   2. What is cut or does not belong to the log is set aside, and the log is cut.
 *   3. identity.json forgets the doubt.
 * If the process dies on the way, the next start goes through the same steps again, and comes to the same end: see `cutLog`. No log is ever cut under
 * an identity that has spoken. A folder of another node has no identity to begin with: see `identifyFolder`.
 *
 * A single node keeps its identity if the log has lost its end: no other node remembers what was there. The voters are those of the newest
 * membership that the folder has known, which identity.json records too, because its entry may be what was lost.
 *
 * A folder that has lost its identity never takes part in founding a cluster, so two empty disks and a damaged one are not a first start.
 * A damaged format version is recognized by its checksum. Segments that the snapshot covers are dropped before anything is written,
 * because the disk may be full. `conclave recover` reads the log in place or one that was set aside, whichever ends later.
 *
 * Throws `LogFormatError` for files of an unknown version, `DiskError` if the disk does not do what it is asked, and, unless there are
 * others to repair it, `LogDamagedError`, `LogForeignError` or `IdentityError`; nothing was changed by it then.
 */
export function openFolder(options: FolderOptions): OpenedFolder {
  const { disk } = options;
  const identity = allAside(disk, identifyFolder(options));
  const snapshots = scanSnapshots(disk);
  const finding = examine(options, identity, snapshots);
  const aside = nextAside(disk.list());
  if (finding.kind === 'sound') {
    for (const { name } of snapshots.invalid) moveAside(disk, aside, 'damaged', name);
    return open(options, identity, snapshots, finding.found);
  }
  // One that was being dealt with when the process died knows more than what it has left.
  const doubt = identity.doubt ?? finding.doubt;
  const doubted = inDoubt(options, identity, doubt);
  writeIdentity(disk, doubted);
  for (const { name } of snapshots.invalid) moveAside(disk, doubt.aside, doubt.kind, name);
  if (finding.kept !== undefined) cutLog(disk, finding.kept, { number: doubt.aside, why: doubt.kind });
  const snapshot = snapshots.newest?.meta ?? null;
  return open(options, doubted, snapshots, recoverLog({ disk, folderIds: folderIdsOf(doubted), snapshot }));
}

/**
 * Drops what the newest snapshot covers of the log in a folder that is not open yet, because its disk has no room even for a lock. A process that takes the
 * folder meanwhile has no use for that either. Where anything is wrong nothing is changed: it is for the start to find.
 */
export function dropCoveredLog(disk: Disk, nodeId: string): void {
  try {
    const identity = readIdentity(disk);
    if (identity?.nodeId !== nodeId || identity.doubt !== null) return;
    const snapshot = scanSnapshots(disk).newest?.meta ?? null;
    const recovery = tryRecoverLog({ disk, folderIds: folderIdsOf(identity), snapshot });
    if (recovery.kind === 'sound') removeAtStart(disk, recovery.found.covered);
  } catch {
    // There is no room then, and that is said.
  }
}

/** Sets aside all that the folder holds, if a doubt asks for that and it was not done yet. */
function allAside(disk: Disk, identity: Identity): Identity {
  const { doubt } = identity;
  if (doubt?.setsAllAside !== true) return identity;
  for (const name of disk.list().filter(isOwned)) moveAside(disk, doubt.aside, doubt.kind, name);
  const done = { ...identity, doubt: { ...doubt, setsAllAside: false } };
  writeIdentity(disk, done);
  return done;
}

/** Whose word counts about this folder: the newest voters that it has noted, or the configuration. */
const votersOf = ({ voters }: Identity, { configured }: FolderOptions): readonly string[] =>
  voters.length === 0 ? configured : voters;

const isAlone = (identity: Identity, options: FolderOptions): boolean =>
  votersOf(identity, options).every((voter) => voter === options.nodeId);

function inDoubt(options: FolderOptions, identity: Identity, doubt: NotedDoubt): Identity {
  if (isAlone(identity, options)) return { ...identity, doubt };
  const { folderId, pastFolderIds } = identity;
  return {
    ...identity,
    folderId: newFolderId(options.randomBytes),
    pastFolderIds: [...pastFolderIds, folderId],
    doubt,
  };
}

type Finding =
  | { readonly kind: 'sound'; readonly found: FoundLog }
  /** `kept`: what the log is to be cut to; undefined if there is nothing to cut. */
  | { readonly kind: 'doubted'; readonly doubt: NotedDoubt; readonly kept?: SoundPrefix | null };

/** Looks at log and snapshots together, and changes nothing. Throws what is wrong if no other node could bring back what is lost. */
function examine(options: FolderOptions, identity: Identity, snapshots: FoundSnapshots): Finding {
  const { disk, nodeId } = options;
  const { newest } = snapshots;
  const recovery = tryRecoverLog({
    disk,
    folderIds: folderIdsOf(identity),
    snapshot: newest?.meta ?? null,
    ...(options.keptCommands !== undefined && { keptCommands: options.keptCommands }),
  });
  const hasOthers = areMajorityWithout(nodeId, votersOf(identity, options));
  if (recovery.kind === 'broken') {
    const { problem, kept } = recovery;
    const isEndOfOneAlone = problem instanceof LogSuspectError && kept !== null && isAlone(identity, options);
    if (!hasOthers && !isEndOfOneAlone) throw problem;
    return { kind: 'doubted', doubt: doubtOf(options, snapshots, problem, kept, hasOthers), kept };
  }
  const belongs = identity.clusterId !== null || newest !== null;
  if (!belongs || recovery.found.end.batch > 0) return { kind: 'sound', found: recovery.found };
  const file = disk.pathOf(IDENTITY_FILE);
  const sentence = `this folder belongs to cluster ${identity.clusterId ?? 'unknown'}, but its log is empty: the log has been lost or removed.`;
  if (!hasOthers)
    throw new IdentityError(
      file,
      `${sentence} Nothing was changed. Restore the log, because a node that has lost its log must not vote as if it were new. ${OR_RECOVER}`,
    );
  const what = `${file}: ${sentence} ${wholeUpTo(null, newest)} ${RECOVERS}`;
  return { kind: 'doubted', doubt: { kind: 'lost', what, file, offset: 0, aside: nextAside(disk.list()) } };
}

function doubtOf(
  { disk }: FolderOptions,
  { newest, invalid }: FoundSnapshots,
  problem: LogProblem,
  kept: SoundPrefix | null,
  hasOthers: boolean,
): NotedDoubt {
  const kind = problem instanceof LogSuspectError ? 'suspect' : 'damaged';
  const aside = nextAside(disk.list());
  const names = asidesOfCut(disk, kept, { number: aside, why: kind });
  const setAside = names.length === 0 ? '' : ` Set aside: ${names.join(', ')}.`;
  const unusable = invalid.map(({ name, why }) => ` The snapshot ${name} cannot be used: ${why}.`).join('');
  const then = hasOthers ? RECOVERS : GOES_ON_ALONE;
  const what = `${problem.summary}${unusable} ${wholeUpTo(kept, newest)}${setAside} ${then}`;
  const { file, offset } = problem;
  const lostTerm = problem instanceof LogSuspectError ? problem.mark.term : 0;
  return { kind, what, file, offset, aside, lostTerm };
}

const RECOVERS =
  'Nothing was deleted. This node cannot vote until it has copied the missing entries from the others.';
const GOES_ON_ALONE =
  "Nothing was deleted. This is the cluster's only node, so it continues without the lost entries.";

function wholeUpTo(kept: SoundPrefix | null, newest: StoredSnapshot | null): string {
  const end = kept?.end ?? null;
  if (end !== null && end.index >= (newest?.meta.index ?? 0))
    return `The log is intact up to entry ${end.index} of term ${end.term}.`;
  if (newest !== null)
    return `Only the snapshot is intact, up to entry ${newest.meta.index} of term ${newest.meta.term}.`;
  return 'No part of the log is readable.';
}

function open(
  options: FolderOptions,
  found: Identity,
  { newest }: FoundSnapshots,
  log: FoundLog,
): OpenedFolder {
  const { disk } = options;
  let identity = found;
  const note = (changes: Partial<Identity>): void => {
    const changed = { ...identity, ...changes };
    writeIdentity(disk, changed);
    identity = changed;
  };
  const { folderId, pastFolderIds, clusterId, forgotCluster, doubt } = identity;
  const snapshot = newest?.meta ?? null;
  // First of all: there may be no room for anything else. Nothing is deleted because of a doubt.
  if (doubt === null) removeAtStart(disk, [...log.covered, ...uselessSnapshots(disk.list(), newest)]);
  const { recovered, store } = startLog({ ...options, folderId, pastFolderIds, snapshot }, log, {
    isInDoubt: doubt !== null,
    // It must not come again.
    termAbove: term(doubt?.lostTerm ?? 0),
    done: () => {
      if (identity.doubt === doubt && doubt !== null) noteIfThereIsRoom(() => note({ doubt: null }));
    },
  });
  const isEmpty = newest === null && recovered.base.index === 0 && recovered.entries.length === 0;
  return {
    folderId,
    clusterId: isEmpty ? null : clusterId,
    recovered,
    store,
    snapshots: new SnapshotFolder(disk, newest, options.onAlarm),
    doubt,
    forgotCluster: forgotCluster || (isEmpty && clusterId !== null),
    rememberCluster: (clusterId) => note({ clusterId }),
    rememberVoters: (voters) =>
      voters.join() === identity.voters.join() ? 'noted' : noteIfThereIsRoom(() => note({ voters })),
    noteForgotten: (what, log = 'incomplete') => {
      const file = disk.pathOf(IDENTITY_FILE);
      const aside = nextAside(disk.list());
      // Where the others are no majority without this node, it is needed for what it has.
      const setsAllAside =
        log === 'useless' && areMajorityWithout(options.nodeId, votersOf(identity, options));
      const then = setsAllAside ? `${asideWords(aside)} ${RECOVERS}` : RECOVERS;
      const told = {
        kind: 'suspect',
        what: `${what}. ${then}`,
        file,
        offset: 0,
        aside,
        setsAllAside,
      } as const;
      note(inDoubt(options, identity, told));
    },
  };
}

/** What is not noted is found out again at the next start, or means that this node trusts itself less than it could. */
function noteIfThereIsRoom(note: () => void): 'noted' | 'no-room' {
  try {
    note();
    return 'noted';
  } catch (error) {
    if (!(error instanceof DiskError) || lackOf(error) === null) throw error;
    return 'no-room';
  }
}

const folderIdsOf = ({ folderId, pastFolderIds }: Identity): readonly string[] => [
  folderId,
  ...pastFolderIds,
];

/** What a node's data folder needs. */
export interface FolderOptions {
  readonly disk: Disk;
  readonly nodeId: string;
  /** Bytes of one preallocated file of the log; more than 4,096. */
  readonly segmentBytes: number;
  readonly randomBytes: (count: number) => Uint8Array;
  /** The nodes that the configuration names. They count as the voters as long as the folder itself knows none, or it is unknown whose folder it is. */
  readonly configured: readonly string[];
  /** `message`: what is wrong and what to do, if more is known than the alarm says. */
  readonly onAlarm: (alarm: LogStoreAlarm, message?: string) => void;
  /** The disk failed: the node must stop. Called once. */
  readonly onFailure: (error: DiskError) => void;
  /** Which of the log's commands stay in memory: all unless given. */
  readonly keptCommands?: 'all' | 'of-last-segment';
}

const ZEROS_BYTES = 1024 * 1024;

/** Under which number and why files are set aside. */
interface Aside {
  readonly number: number;
  readonly why: DoubtKind;
}

/** The names under which `cutLog` sets files aside. */
function asidesOfCut(disk: Disk, prefix: SoundPrefix | null, { number, why }: Aside): readonly string[] {
  const last = prefix?.segment.sequence ?? 0;
  const beyond = segmentsBeyond(disk, last).map((sequence) => segmentFileName(sequence));
  const cut =
    prefix !== null && restOf(disk, prefix).end > prefix.segment.position ? [prefix.segment.name] : [];
  return [...cut, ...beyond].map((name) => asideName(number, why, name));
}

/**
 * Cuts a log to what could be read of it, so that it is a sound one. Each step leaves a log that is found broken and is cut at the
 * very same place, until the last is done: later segments are moved aside, the last one first; a copy of the segment that is cut is kept;
 * its rest is overwritten with zeros; its mark says that it ends there.
 */
function cutLog(disk: Disk, prefix: SoundPrefix | null, { number, why }: Aside): void {
  for (const sequence of segmentsBeyond(disk, prefix?.segment.sequence ?? 0).toReversed())
    moveAside(disk, number, why, segmentFileName(sequence));
  if (prefix === null) return;
  const { segment, end } = prefix;
  const rest = restOf(disk, prefix);
  if (rest.end > segment.position) {
    copyAside(disk, number, why, segment.name, rest.file.subarray(0, rest.end));
    for (let at = segment.position; at < rest.end; at += ZEROS_BYTES)
      disk.writeDurably(segment.name, at, new Uint8Array(Math.min(ZEROS_BYTES, rest.end - at)));
  }
  const mark = nextMark(segment, end, 'open');
  disk.writeDurably(segment.name, mark.offset, mark.bytes);
}

function restOf(disk: Disk, { segment }: SoundPrefix): { readonly file: Uint8Array; readonly end: number } {
  const file = disk.readFile(segment.name);
  return { file, end: endOfData(file, Math.min(segment.position, file.byteLength)) };
}

function segmentsBeyond(disk: Disk, last: number): readonly number[] {
  return disk
    .list()
    .map(sequenceOf)
    .filter((sequence) => sequence !== null)
    .filter((sequence) => sequence > last);
}

/** All that can be read of a data folder. */
interface FolderContents {
  readonly identity: Identity;
  /** Where the snapshot is read. */
  readonly disk: DiskReader;
  readonly snapshot: { readonly name: string; readonly stored: StoredSnapshot } | null;
  /** Those that follow the snapshot. */
  readonly entries: readonly Entry[];
  /** Why there are no more. Null if the log is whole. */
  readonly problem: LogProblem | null;
}

/**
 * Reads a data folder that no node uses, as far as it can be read, and changes nothing in it: the log, or one that was set aside as a whole, whichever ends later.
 * Null if it has never been used. Throws `IdentityError` if it is unknown whose it is, `LogFormatError` for files of an unknown version, `DiskError` if they cannot
 * be read.
 */
export function readFolder(disk: DiskReader): FolderContents | null {
  const identity = readIdentity(disk);
  if (identity === null) return null;
  const asides = Array.from({ length: nextAside(disk.list()) - 1 }, (_, at) => asideReader(disk, at + 1));
  const logs = [disk, ...asides.toReversed()].map((reader) => readLog(reader, identity));
  return logs.reduce((most, log) => (endsLater(endOf(log), endOf(most)) ? log : most));
}

/** The last entry that is there; of index 0 if there is none. */
export function endOf({ entries, snapshot }: Pick<FolderContents, 'entries' | 'snapshot'>): LogPosition {
  return entries.at(-1) ?? snapshot?.stored.meta ?? BEGINNING;
}

/** Which of two logs is more up-to-date (§5.4.1). */
const endsLater = (one: LogPosition, other: LogPosition): boolean =>
  one.term === other.term ? one.index > other.index : one.term > other.term;

function readLog(disk: DiskReader, identity: Identity): FolderContents {
  const stored = scanSnapshots(disk).newest;
  const covered = stored?.meta ?? null;
  const folderIds = [identity.folderId, ...identity.pastFolderIds];
  const recovery = tryRecoverLog({ disk, folderIds, snapshot: covered });
  const isSound = recovery.kind === 'sound';
  const base = isSound ? recovery.found.log.base : (recovery.kept?.base ?? covered);
  const found = isSound ? recovery.found.log.entries : recovery.entries;
  const { log } = alignFound(covered, base ?? BEGINNING, found);
  const entries = log.filter(({ index }) => index > (covered?.index ?? 0));
  const name = stored === null ? '' : snapshotFileName({ ...stored.meta, checksum: stored.checksum });
  return {
    identity,
    disk,
    snapshot: stored === null ? null : { name, stored },
    entries,
    problem: isSound ? null : recovery.problem,
  };
}
