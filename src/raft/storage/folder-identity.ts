import { crc32 } from 'node:zlib';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { DiskError, IDENTITY_FILE, type Disk, type DiskReader } from '../../files/disk.ts';
import { IdentityError, LogFormatError, OR_NAME_OTHERS } from './stores.ts';
import { FOLDER_IDENTITY_BYTES, RECORDS_START, endOfData, sequenceOf } from './segments.ts';
import { majorityOf } from '../core/quorum.ts';
import { isSnapshotFileName } from './snapshot-file.ts';
import type { FolderOptions } from './open-folder.ts';

/** `format` and `check` stay what they are in every format to come: a digit that has flipped is not taken for a later one. */
const FORMAT = 2;
const PUT_BACK = `Nothing was changed. Restore the file; ${OR_NAME_OTHERS}`;
const HEX_ID = /^[0-9a-f]{32}$/;

/** Whose folder this is. */
export interface Identity {
  readonly nodeId: string;
  /** Random identity of this folder, 32 hex digits: an emptied folder is another one, and so is one that was in doubt. */
  readonly folderId: string;
  /** All identities that the folder had before, oldest first: segments of those days are read. */
  readonly pastFolderIds: readonly string[];
  /** Random identity of the cluster, 32 hex digits, or null until the cluster's first entry is durable here. */
  readonly clusterId: string | null;
  /** Who votes, by name, as this node last knew; empty if that is not known. */
  readonly voters: readonly string[];
  /** What lay in the folder was a cluster's, and was set aside: its node has forgotten one, and founds no other. */
  readonly forgotCluster: boolean;
  /** A doubt that is being dealt with. */
  readonly doubt: NotedDoubt | null;
}

/** What others have proved of a log: that it lacks something, or that nothing in it can be relied on. */
export type ForgottenLog = 'incomplete' | 'useless';

/** A doubt, and the number under which files are set aside because of it. */
export interface NotedDoubt extends Doubt {
  readonly aside: number;
  /** The term of the last entry that is lost, if that is known. */
  readonly lostTerm?: number;
  /** All that lies in the folder is still to be set aside: its node begins with an empty log. */
  readonly setsAllAside?: boolean;
}

/** Releases 0.1 and 0.2 refuse an identity without these. */
const FOR_EARLIER_RELEASES = { formerFolderIds: [], membersIndex: 0, settledMembersIndex: 0 };

/** A new identity that no folder has had. */
export function newFolderId(randomBytes: (count: number) => Uint8Array): string {
  return Buffer.from(randomBytes(FOLDER_IDENTITY_BYTES)).toString('hex');
}

/**
 * The identity of the folder, or null if it has none. Throws `IdentityError` if the file cannot be understood,
 * `LogFormatError` for an unknown version.
 */
export function readIdentity(disk: DiskReader): Identity | null {
  let bytes: Uint8Array;
  try {
    bytes = disk.readFile(IDENTITY_FILE);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'not-found') return null;
    throw error;
  }
  return parse(disk.pathOf(IDENTITY_FILE), new TextDecoder().decode(bytes));
}

/** Makes or replaces the identity, atomically and durably. */
export function writeIdentity(disk: Disk, identity: Identity): void {
  const fields = { format: FORMAT, ...FOR_EARLIER_RELEASES, ...identity };
  const text = `${JSON.stringify({ ...fields, check: checkOf(fields) }, null, 2)}\n`;
  disk.replaceFile(IDENTITY_FILE, new TextEncoder().encode(text));
}

function parse(path: string, text: string): Identity {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new IdentityError(path, `it is not JSON. ${PUT_BACK}`, {
      cause,
    });
  }
  const { check, ...fields } = (value ?? {}) as Readonly<Record<string, unknown>>;
  const { format, nodeId, folderId, pastFolderIds, clusterId, voters, doubt } = fields;
  const forgotCluster = fields['forgotCluster'] === true;
  if (check !== checkOf(fields)) throw new IdentityError(path, `it does not match its checksum. ${PUT_BACK}`);
  if (typeof format === 'number' && format !== FORMAT) throw new LogFormatError(path, format, FORMAT);
  const names = typeof format === 'number' && typeof nodeId === 'string' && nodeId !== '';
  const ids = isId(folderId) && (clusterId === null || isId(clusterId));
  const lists = isIdList(pastFolderIds) && isNameList(voters);
  const isNoted = doubt === null || isNotedDoubt(doubt);
  if (!names || !ids || !lists || !isNoted) {
    throw new IdentityError(path, `it does not hold a node, a folder and a cluster. ${PUT_BACK}`);
  }
  return { nodeId, folderId, pastFolderIds, clusterId, voters, forgotCluster, doubt };
}

/** The checksum of all other fields, in the order in which they stand in the file: a bit that flips in a name or a number may make sense as it is. */
function checkOf(fields: Readonly<Record<string, unknown>>): number {
  return crc32(JSON.stringify(fields));
}

function isIdList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every(isId);
}

function isNameList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((name) => typeof name === 'string');
}

function isId(value: unknown): value is string {
  return typeof value === 'string' && HEX_ID.test(value);
}

function isNotedDoubt(value: unknown): value is NotedDoubt {
  const { kind, what, file, offset, aside } = (value ?? {}) as Readonly<Record<string, unknown>>;
  const isKnown = DOUBT_KINDS.some((known) => known === kind);
  const numbers = Number.isSafeInteger(offset) && Number.isSafeInteger(aside);
  return isKnown && typeof what === 'string' && typeof file === 'string' && numbers;
}

/**
 * Why a folder cannot vouch for what this node once acknowledged.
 * - `suspect`: the log ends before its mark: the disk lost its end.
 * - `damaged`: something in the middle is damaged or missing, in the log or in the snapshot that it goes on from.
 * - `lost`: the folder belongs to a cluster, and its log is gone.
 * - `foreign`: the folder is another node's.
 */
export type DoubtKind = 'suspect' | 'damaged' | 'lost' | 'foreign';

/** What was found wrong with a folder when it was opened. It has been made usable since; nothing in it was deleted. */
export interface Doubt {
  readonly kind: DoubtKind;
  /** What was wrong, up to where the log is whole, and what was set aside: sentences for an operator. */
  readonly what: string;
  /** Full path. */
  readonly file: string;
  /** Bytes from the beginning of the file. */
  readonly offset: number;
}

const DOUBT_KINDS: readonly DoubtKind[] = ['suspect', 'damaged', 'lost', 'foreign'];

/**
 * The folder's identity; a new one if the folder is empty. If it belongs to another node, or to one unknown, all that it
 * holds is set aside and this node begins anew, in doubt: what it may have acknowledged is not there. Throws `IdentityError`
 * instead if the others that the configuration names are no majority without this node, `LogFormatError` for an identity of an unknown version.
 *
 * The identity is replaced last: who dies on the way finds the other's again, and goes on with what is left.
 */
export function identifyFolder(options: FolderOptions): Identity {
  const { disk, nodeId, configured, randomBytes } = options;
  const found = findIdentity(disk, nodeId);
  if (found.kind === 'own') return found.identity;
  if (found.kind === 'none') {
    const made = newIdentity(nodeId, newFolderId(randomBytes), NOTHING_HELD);
    writeIdentity(disk, made);
    return made;
  }
  if (!areMajorityWithout(nodeId, configured)) throw found.error;
  const forgotCluster = found.isOfCluster;
  const names = disk.list().filter(isOwned);
  const aside = nextAside(disk.list());
  for (const name of names) moveAside(disk, aside, found.doubt, name);
  if (disk.list().includes(IDENTITY_FILE))
    copyAside(disk, aside, found.doubt, IDENTITY_FILE, disk.readFile(IDENTITY_FILE));
  const file = disk.pathOf(IDENTITY_FILE);
  const what =
    `${found.summary} ${asideWords(aside)} ` +
    'Nothing was deleted. This node starts with an empty folder. It cannot vote until it has copied everything from the others.';
  const doubt: NotedDoubt = { kind: found.doubt, what, file, offset: 0, aside };
  const made = newIdentity(nodeId, newFolderId(randomBytes), { forgotCluster, doubt });
  writeIdentity(disk, made);
  return made;
}

/** Whether the others elect a leader without this node: they can bring back all that it ever acknowledged. */
export function areMajorityWithout(nodeId: string, voters: readonly string[]): boolean {
  return voters.filter((voter) => voter !== nodeId).length >= majorityOf(voters.length);
}

type FoundIdentity =
  | { readonly kind: 'own'; readonly identity: Identity }
  | { readonly kind: 'none' }
  | {
      readonly kind: 'not-ours';
      readonly doubt: DoubtKind;
      readonly summary: string;
      /** What it holds is a cluster's, or may be. */
      readonly isOfCluster: boolean;
      readonly error: IdentityError;
    };

function findIdentity(disk: Disk, nodeId: string): FoundIdentity {
  const file = disk.pathOf(IDENTITY_FILE);
  try {
    const identity = readIdentity(disk);
    if (identity?.nodeId === nodeId) return { kind: 'own', identity };
    if (identity !== null) {
      const summary = `This folder belongs to ${identity.nodeId}, but ${nodeId} was started on it.`;
      const error = new IdentityError(
        file,
        `this folder belongs to ${identity.nodeId}, but ${nodeId} was started on it. Nothing was changed. Every node needs its own folder. Restore the folder of ${nodeId}; ${OR_NAME_OTHERS}`,
      );
      const isOfCluster = identity.clusterId !== null || identity.forgotCluster;
      return { kind: 'not-ours', doubt: 'foreign', summary, isOfCluster, error };
    }
  } catch (error) {
    if (!(error instanceof IdentityError)) throw error;
    const summary = `${file} is invalid.`;
    return { kind: 'not-ours', doubt: 'damaged', summary, isOfCluster: holdsRecords(disk), error };
  }
  // Who died while all was set aside finds it there.
  if (!disk.list().some(isOwned) && !holdsRecords(disk)) return { kind: 'none' };
  const error = new IdentityError(
    file,
    'the file is missing, though the folder holds a log. Nothing was changed. Without the file, the owner of this log is unknown. Restore it; ' +
      OR_NAME_OTHERS,
  );
  return {
    kind: 'not-ours',
    doubt: 'damaged',
    summary: `${file} is missing, though the folder holds a log. The owner of that log is unknown.`,
    isOfCluster: holdsRecords(disk),
    error,
  };
}

/** For an operator. */
export const asideWords = (aside: number): string =>
  `The folder's files were renamed with the prefix aside-${String(aside).padStart(4, '0')}.`;

/** Whether a file is part of a log or a snapshot. */
export function isOwned(name: string): boolean {
  return sequenceOf(name) !== null || isSnapshotFileName(name);
}

/** A log that was written to, or a snapshot, in place or set aside; not a segment that is only reserved. */
function holdsRecords(disk: Disk): boolean {
  return disk.list().some((name) => {
    const original = nameBeforeAside(name);
    if (isSnapshotFileName(original)) return true;
    return sequenceOf(original) !== null && endOfData(disk.readFile(name), RECORDS_START) > RECORDS_START;
  });
}

const NOTHING_HELD = { forgotCluster: false, doubt: null };

function newIdentity(
  nodeId: string,
  folderId: string,
  held: Pick<Identity, 'forgotCluster' | 'doubt'>,
): Identity {
  return {
    nodeId,
    folderId,
    pastFolderIds: [],
    clusterId: null,
    voters: [],
    ...held,
  };
}

/*
 * Nothing is deleted because of a doubt. What is cut, or does not belong to the log any more, stays in the folder under a
 * name that nothing but a person reads: `aside-0001-damaged-log-0000000003.seg`. All that one doubt sets aside has one
 * number. An operator removes these files when they are of no more use.
 */
const NAME = /^aside-(\d{4,})-/;

/** `aside-0001-suspect-log-0000000003.seg` */
export function asideName(number: number, why: DoubtKind, name: string): string {
  return `aside-${String(number).padStart(4, '0')}-${why}-${name}`;
}

const SET_ASIDE = /^aside-\d{4,}-[a-z]+-(?:\d+-)?/;

/** What the file was called before it was set aside, if it was. */
function nameBeforeAside(name: string): string {
  return name.replace(SET_ASIDE, '');
}

/** Whether a file was set aside. */
function isAside(name: string): boolean {
  return NAME.test(name);
}

/** The files that were set aside under one number because a log was in doubt, as if they lay there under their own names. */
export function asideReader(disk: DiskReader, number: number): DiskReader {
  const before = asideName(number, 'suspect', '');
  return {
    list: () =>
      disk
        .list()
        .filter((name) => name.startsWith(before))
        .map((name) => name.slice(before.length)),
    pathOf: (name) => disk.pathOf(before + name),
    readFile: (name) => disk.readFile(before + name),
    readRange: (name, offset, into) => disk.readRange(before + name, offset, into),
    read: (name, offset, into, done) => disk.read(before + name, offset, into, done),
  };
}

/** A number under which nothing was set aside yet. */
export function nextAside(names: readonly string[]): number {
  return names.reduce((next, name) => Math.max(next, Number(NAME.exec(name)?.[1] ?? 0) + 1), 1);
}

/** Moves a file aside, durably. */
export function moveAside(disk: Disk, number: number, why: DoubtKind, name: string): void {
  const names = disk.list();
  let aside = asideName(number, why, name);
  for (let copy = 2; names.includes(aside); copy += 1) aside = asideName(number, why, `${copy}-${name}`);
  disk.rename(name, aside);
}

/**
 * Keeps a copy of the first bytes of a file aside, durably. One that is there already is from an earlier attempt, and whole: by
 * now some of the file may have been overwritten with zeros. If it differs in anything else it was damaged anew, and both are kept.
 */
export function copyAside(disk: Disk, number: number, why: DoubtKind, name: string, bytes: Uint8Array): void {
  const names = disk.list();
  let aside = asideName(number, why, name);
  for (let copy = 2; names.includes(aside); copy += 1) {
    if (holds(disk.readFile(aside), bytes)) return;
    aside = asideName(number, why, `${copy}-${name}`);
  }
  disk.replaceFile(aside, bytes);
}

const holds = (kept: Uint8Array, bytes: Uint8Array): boolean =>
  bytes.every((byte, at) => byte === 0 || byte === kept[at]);

/** What was set aside in a folder and is still there. */
export interface AsideFiles {
  readonly files: number;
  readonly bytes: number;
}

/** Looks at the folder as it is now: an operator may have removed some. A folder that cannot be read has none. */
export function asideFilesIn(path: string): AsideFiles {
  let files = 0;
  let bytes = 0;
  try {
    for (const name of fs.readdirSync(path).filter(isAside)) {
      bytes += fs.statSync(join(path, name)).size;
      files += 1;
    }
  } catch {
    // One that is removed while it is looked at: the next look tells.
  }
  return { files, bytes };
}
