/*
 * The versions that a cluster uses (`Versions`), and those that a release supports (`SupportedVersions`).
 * There are two kinds. The *format version* determines how log entries are encoded, and the *rules version*
 * how the state machine applies commands. Their fields, `writes` and `behaviour`, are stored and public.
 */

import { CodecError } from '../codec/bytes.ts';
import { BatchFormats, FIRST_BATCH_FORMAT } from './command-batch.ts';
import type { VersionRange } from './peers.ts';

/**
 * The cluster's format and rules versions. They are agreed in the log, and raised only when every member
 * supports them, or to a release's `floor`.
 */
export interface Versions {
  /** The format version, in which entries' payloads are written. */
  readonly writes: number;
  /** The rules version, by which the state machine applies commands. */
  readonly behaviour: number;
}

/** The versions that every cluster starts with. */
export const FIRST_VERSIONS: Versions = { writes: 1, behaviour: 1 };

const VERSIONS_FORMAT = 1;
const VERSIONS_BYTES = 9;

/**
 * Encodes the payload of a `version` log entry. Layout: format u8, writes u32, behaviour u32. It must never
 * change, because it determines how the rest of the log is read.
 */
export function encodeVersions({ writes, behaviour }: Versions): Uint8Array {
  const payload = Buffer.alloc(VERSIONS_BYTES);
  payload[0] = VERSIONS_FORMAT;
  payload.writeUInt32LE(writes, 1);
  payload.writeUInt32LE(behaviour, 5);
  return payload;
}

/** Decodes the result of `encodeVersions`. Throws `CodecError`. */
export function decodeVersions(payload: Uint8Array): Versions {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  if (bytes.length !== VERSIONS_BYTES || bytes[0] !== VERSIONS_FORMAT)
    throw new CodecError(`a version payload of ${bytes.length} bytes and format ${bytes[0]} is not readable`);
  return { writes: bytes.readUInt32LE(1), behaviour: bytes.readUInt32LE(5) };
}

/**
 * The versions that a release can read, and would raise a cluster to. The public API calls this type
 * `Program`.
 */
export interface SupportedVersions {
  /**
   * The format versions that it can read, as announced to its peers. It writes the cluster's current version.
   */
  readonly reads: VersionRange;
  /** The newest rules version that it supports. A cluster is raised to it together with `reads.highest`. */
  readonly behaviour: number;
  /** The encodings of command batches in those format versions. */
  readonly batches: BatchFormats;
  /**
   * The oldest version of both kinds that it runs under, although it reads older data. Its leader raises an
   * older cluster to this version, and it refuses peers that cannot read it. Default: 1.
   */
  readonly floor?: number;
}

/** The versions to which this release raises an older cluster by itself. */
export function floorOf({ floor }: SupportedVersions): Versions {
  return floor === undefined ? FIRST_VERSIONS : { writes: floor, behaviour: floor };
}

/** The versions to which this release raises a cluster on request. */
export function newestVersionsOf({ reads, behaviour }: SupportedVersions): Versions {
  return { writes: reads.highest, behaviour };
}

/** Whether both the format and the rules have reached those of `target`. */
export function isAtLeast(versions: Versions, target: Versions): boolean {
  return versions.writes >= target.writes && versions.behaviour >= target.behaviour;
}

/** The default for a node that declares no versions of its own. The public API calls it `PROGRAM`. */
export const DEFAULT_SUPPORTED_VERSIONS: SupportedVersions = {
  reads: { lowest: 1, highest: 1 },
  behaviour: 1,
  batches: new BatchFormats(new Map([[1, FIRST_BATCH_FORMAT]])),
};

/** The cluster uses a version that this release cannot read. The node must stop rather than guess. */
export class VersionError extends Error {
  override readonly name = 'VersionError';
  readonly code = 'VERSION_NOT_READABLE';
}

/** Throws `VersionError` unless the release supports the cluster's current versions. */
export function assertReadable({ reads, behaviour }: SupportedVersions, current: Versions): void {
  const readsFormat = current.writes >= reads.lowest && current.writes <= reads.highest;
  const knowsRules = current.behaviour <= behaviour;
  if (readsFormat && knowsRules) return;

  throw new VersionError(
    `The cluster writes version ${current.writes} (rules ${current.behaviour}); this program reads ${formatRange(reads)} ` +
      `(rules up to ${behaviour}). Nothing was changed. Upgrade this node to a release that reads version ${current.writes}, as the other nodes do.`,
  );
}

/** Formats a range as `version 1` or `versions 1 to 3`. */
export function formatRange({ lowest, highest }: VersionRange): string {
  return lowest === highest ? `version ${lowest}` : `versions ${lowest} to ${highest}`;
}
