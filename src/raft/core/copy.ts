/*
 * Helpers that serialize a Raft core's state as JSON, for `Raft.copy`. A recording (a stored list of the
 * core's inputs) starts with such a copy, so that the inputs can be replayed. Of the log, the JSON includes
 * only the terms, not the entries' contents or sizes.
 */

import type { LogIndex, Term } from './ids.ts';
import { ReadRounds } from './read-rounds.ts';
import type { LogPosition } from './snapshot-meta.ts';

/** A summary of a log: the position before its first entry (`base`), and the last index of each term. */
export interface LogOutline {
  readonly base: LogPosition;
  readonly terms: readonly (readonly [term: Term, upTo: LogIndex])[];
}

/**
 * The replacer for `JSON.stringify`, which encodes a map as `{ map: pairs }` and a set as `{ set: items }`.
 */
export function jsonReplacer(_key: string, value: unknown): unknown {
  if (value instanceof Map) return { map: [...value] };
  return value instanceof Set ? { set: [...value] } : value;
}

/**
 * The reviver for `JSON.parse`. It restores maps, sets, and a leader's `ReadRounds`, which is the only object
 * in the state with a field `confirmedSeq`.
 */
export function jsonReviver(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  if ('map' in value) return new Map(value.map as [unknown, unknown][]);
  if ('set' in value) return new Set(value.set as unknown[]);
  return 'confirmedSeq' in value ? ReadRounds.from(value) : value;
}
