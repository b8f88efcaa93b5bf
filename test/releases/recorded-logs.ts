/*
 * The logs that pin each version of the rules. The release that introduced a version has applied them, and
 * its hash after every entry is stored beside them.
 */

import { existsSync, readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import { nodeId } from '../../src/base/ordered-log.ts';
import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import { RELEASES, releaseOf } from './stored-release.ts';

/** One input of the state machine. Bytes are in hex. `afterMs` is the cluster time since the entry before. */
export type LogEntry =
  | { readonly kind: 'genesis'; readonly bytes: string }
  | { readonly kind: 'version'; readonly version: number }
  | { readonly kind: 'incarnation'; readonly node: string; readonly afterMs: number }
  | { readonly kind: 'command'; readonly node: string; readonly afterMs: number; readonly bytes: string };

export interface Log {
  readonly title: string;
  readonly entries: readonly LogEntry[];
}

export interface RecordedLog extends Log {
  /** The release's state hash after each entry. */
  readonly hashes: readonly string[];
  /** The pieces of the release's snapshot after the last entry, in hex. */
  readonly snapshot: readonly string[];
}

/** The content of a release's `logs.br`. Each log ends under `version`. */
export interface RecordedLogs {
  readonly version: number;
  readonly logs: readonly RecordedLog[];
}

/** The part of the state machine that every release has. */
export type ReleasedMachine = Pick<
  ChatMachine,
  | 'genesis'
  | 'behaviourChanged'
  | 'incarnationChanged'
  | 'apply'
  | 'stateHash'
  | 'takeSnapshot'
  | 'newestBehaviour'
>;

/** Reads the logs of all versions, oldest first. */
export function readRecordedLogs(): readonly RecordedLogs[] {
  return RELEASES.map((release) => releaseOf(release).logs)
    .filter((file) => existsSync(file))
    .map((file) => JSON.parse(brotliDecompressSync(readFileSync(file)).toString()) as RecordedLogs);
}

/** Applies the entries to a new machine, and yields its hash after each. */
export function* replay(machine: ReleasedMachine, entries: readonly LogEntry[]): Generator<string> {
  const incarnations = new Map<string, number>();
  let clusterTimeMs = 0;

  for (const [index, entry] of entries.entries()) {
    if (entry.kind === 'genesis') {
      machine.genesis(fromHex(entry.bytes));
    } else if (entry.kind === 'version') {
      machine.behaviourChanged(entry.version);
    } else {
      clusterTimeMs += entry.afterMs;
      const incarnation = (incarnations.get(entry.node) ?? 0) + (entry.kind === 'incarnation' ? 1 : 0);
      incarnations.set(entry.node, incarnation);

      const origin = { index, node: nodeId(entry.node), incarnation, clusterTimeMs };
      if (entry.kind === 'incarnation') machine.incarnationChanged(origin);
      else machine.apply({ ...origin, bytes: fromHex(entry.bytes), start: 0, end: entry.bytes.length / 2 });
    }

    yield machine.stateHash();
  }
}

/** Replays a log on a new machine. Returns the position of the first entry with another hash, or null. */
export function firstDifference(machine: ReleasedMachine, { entries, hashes }: RecordedLog): number | null {
  let position = 0;
  for (const hash of replay(machine, entries)) {
    if (hash !== hashes[position]) return position;
    position += 1;
  }
  return null;
}

export const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
export const fromHex = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'));
