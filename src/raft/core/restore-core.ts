import { jsonReviver, type LogOutline } from './copy.ts';
import type { Entry } from './entry.ts';
import { logIndex } from './ids.ts';
import type { RaftOptions } from './options.ts';
import { Raft } from './raft.ts';
import type { StateCopy } from './state.ts';

/** The limit for the length of a restored log. No node holds a longer one in memory. */
const MAX_ENTRIES = 20_000_000;
const NO_BYTES = new Uint8Array();

/**
 * Creates a Raft core from the state that `Raft.copy` serialized, in order to replay recorded inputs on it.
 * `callbacks` holds the functions that the core calls during a step.
 */
export function restoreCore(
  copy: string,
  callbacks: Pick<RaftOptions, 'random' | 'seal' | 'readMembership' | 'measured'>,
): Raft {
  const state = JSON.parse(copy, jsonReviver) as StateCopy;
  const { settings, term, votedFor, snapshot, log } = state;
  return new Raft({
    ...settings,
    ...callbacks,
    hardState: { term, votedFor, standing: 'voting' },
    snapshot: snapshot === null ? null : { ...snapshot, clusterTimeMs: 0, members: NO_BYTES },
    base: log.base,
    log: placeholderEntries(log),
    copy: state,
  });
}

/** Builds empty placeholder entries with the recorded terms, because a copy holds no entry contents. */
function placeholderEntries({ base, terms }: LogOutline): readonly Entry[] {
  const entries: Entry[] = [];
  for (const [term, upTo] of terms) {
    if (upTo - base.index > MAX_ENTRIES)
      throw new RangeError(`a log of ${upTo - base.index} entries is too long`);

    for (let index = base.index + entries.length + 1; index <= upTo; index += 1)
      entries.push({
        term,
        index: logIndex(index),
        kind: 'commands',
        clusterTimeMs: 0,
        payload: NO_BYTES,
        bytes: NO_BYTES,
      });
  }
  return entries;
}
