/*
 * A session holds the number of a node's last command. A new leader scans its unapplied entries to find the
 * sessions as of the end of its log. `scan` returns null until it is done.
 *
 * `sessions.replace` starts a run of a node, and `sessions.advance` records a batch as applied. One scan
 * reads a slice of at most 5,000 entries. `batchOf(node, incarnation, firstSeq, commands)` encodes a batch.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { Log } from '../../../src/raft/core/log.ts';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import { LogEndSessions } from '../../../src/raft/driver/leader-intake.ts';
import { encodeIncarnation, nonceOf } from '../../../src/raft/driver/incarnation-payload.ts';
import { DEFAULT_SUPPORTED_VERSIONS } from '../../../src/raft/driver/versions.ts';
import { Sessions } from '../../../src/raft/driver/sessions.ts';
import { batchOf } from './support/batch-of.ts';

const n1 = nodeId('n1');
const nonce = nonceOf(Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8));
const COMMANDS = 12_000;
const incarnationStart = { node: n1, replaces: 0, nonce };
const entry = (index: number, kind: Entry['kind'], payload: Uint8Array): Entry =>
  sealEntry(term(1), logIndex(index), { kind, payload, clusterTimeMs: index });
/** Entry 1 starts incarnation 1 (a run) of n1. Each later entry holds one command, numbered from 1. */
const entries = [
  entry(1, 'incarnation', encodeIncarnation(incarnationStart)),
  ...Array.from({ length: COMMANDS }, (_, offset) =>
    entry(offset + 2, 'commands', batchOf(n1, 1, offset + 1, [Uint8Array.of(0)]).payload),
  ),
];
const newLog = (): Log => new Log(entries);
const nothingApplied = () => ({ sessions: new Sessions(), appliedIndex: logIndex(0) });

describe('LogEndSessions', () => {
  it('scans a long log in several slices, without changing the applied sessions', () => {
    const applied = nothingApplied();
    const search = new LogEndSessions(applied);
    const log = newLog();

    let slices = 1;
    let found = search.scan(log, applied, DEFAULT_SUPPORTED_VERSIONS.batches);
    for (; found === null; slices += 1) found = search.scan(log, applied, DEFAULT_SUPPORTED_VERSIONS.batches);

    // The 12,001 entries need three slices of 5,000.
    expect(slices).toBe(3);
    expect(found.get(n1)).toEqual({ incarnation: 1, nonce, lastSeq: COMMANDS });
    expect(applied.sessions.get(n1).lastSeq, 'the applied sessions are unchanged').toBe(0);
  });

  it('finishes although entries are applied and dropped during the scan', () => {
    const search = new LogEndSessions(nothingApplied());
    const log = newLog();
    expect(search.scan(log, nothingApplied(), DEFAULT_SUPPORTED_VERSIONS.batches)).toBeNull();

    // Meanwhile the node applies and drops entries 1 to 8,001: the start of the run, and 8,000 commands.
    const sessions = new Sessions();
    sessions.replace(incarnationStart);
    sessions.advance(batchOf(n1, 1, 1, Array<Uint8Array>(8_000).fill(Uint8Array.of(0))));
    log.dropUpTo(logIndex(8_001));

    const found = search.scan(
      log,
      { sessions, appliedIndex: logIndex(8_001) },
      DEFAULT_SUPPORTED_VERSIONS.batches,
    );
    expect(found?.get(n1).lastSeq).toBe(COMMANDS);
  });

  it('is blocked by entries that have left memory, until they are applied', () => {
    const log = newLog();
    // The commands up to entry 100 are now only on disk.
    log.release(logIndex(100), 0);
    const search = new LogEndSessions(nothingApplied());
    expect(search.scan(log, nothingApplied(), DEFAULT_SUPPORTED_VERSIONS.batches)).toBeNull();
    expect(search.isBlocked).toBe(true);

    // The node applies those entries: the start of the run, and 99 commands.
    const sessions = new Sessions();
    sessions.replace(incarnationStart);
    sessions.advance(batchOf(n1, 1, 1, Array<Uint8Array>(99).fill(Uint8Array.of(0))));
    const applied = { sessions, appliedIndex: logIndex(100) };

    let found = search.scan(log, applied, DEFAULT_SUPPORTED_VERSIONS.batches);
    expect(search.isBlocked).toBe(false);
    while (found === null) found = search.scan(log, applied, DEFAULT_SUPPORTED_VERSIONS.batches);
    expect(found.get(n1).lastSeq).toBe(COMMANDS);
  });
});
