/*
 * `TraceChecker` checks a trace against Figure 2 of the Raft paper. It must accept the traces of real
 * simulated runs, and reject them once they have been tampered with. README.md in this folder describes the
 * trace format.
 *
 * Each line has an event `name`, the node's ID (`nid`), its log length (`log`), and the number of the `step`
 * that it belongs to. 'Ready' means that the disk has confirmed the write with the number `ticket`.
 * 'InitState' is the start of a process, and its `terms` are those of the entries that it found on disk.
 * `durable` is the last index that the node knows to be on disk, and `msg` the message sent or received.
 *
 * A node always counts itself. So once all responses are tampered with, the checker finds a count of 1.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import { drawPlan } from '../faults/draw-plan.ts';
import { ndjsonTrace } from '../report/ndjson-trace.ts';
import type { RecordedEvent } from '../report/event-log.ts';
import { run } from '../run.ts';
import { TraceChecker } from '../../../src/raft/checker/trace-checker.ts';
import { TraceRejected, type TraceLine } from '../../../src/raft/checker/trace-file.ts';
import { seedOfRun } from '../../support/generated-runs.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { IS_DEEP, randomRuns } from '../../support/test-depth.ts';

/**
 * Writes a trace as `npm run simulate -- --seed N --trace F.ndjson` does. The scope `paper` leaves out
 * snapshots, membership changes and disk damage.
 */
function writeTrace(seed: number, path: string, scope: 'paper' | 'all' = 'paper'): void {
  const events: RecordedEvent[] = [];
  const plan = drawPlan(seed, { nodes: null, steps: 6_000, budget: null, scope });
  run(plan, (event) => events.push(event));
  writeFileSync(path, ndjsonTrace(events));
}

const parseTrace = (text: string): readonly TraceLine[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as TraceLine);

/**
 * Groups the lines by step number and checks each step. The first line of a step is its cause. Throws
 * `TraceRejected` if a step breaks a rule.
 */
function checkTrace(lines: readonly TraceLine[]): void {
  const steps = new Map<number, { nid: string; cause: TraceLine; events: TraceLine[] }>();
  for (const line of lines) {
    const step = steps.get(line.step);
    if (step === undefined) steps.set(line.step, { nid: line.nid, cause: line, events: [] });
    else step.events.push(line);
  }

  const checker = new TraceChecker('complete');
  for (const step of steps.values()) checker.checkStep(step);
}

describe('TraceChecker on traces of simulated runs', () => {
  const folder = temporaryFolder();
  /** The valid trace of one run. Each test of a rejection tampers with a copy of it. */
  let lines: readonly TraceLine[] = [];

  beforeAll(() => {
    const path = join(folder, 'run.ndjson');
    writeTrace(3, path);
    lines = parseTrace(readFileSync(path, 'utf8'));
  });

  /** The trace with its first matching line changed, or removed if `change` returns null. */
  const withChangedLine = (
    matches: (line: TraceLine) => boolean,
    change: (line: TraceLine) => TraceLine | null,
  ): readonly TraceLine[] => {
    const index = lines.findIndex(matches);
    expect(index, 'there is such a line').toBeGreaterThanOrEqual(0);
    const changed = change(lines[index]!);
    return [...lines.slice(0, index), ...(changed === null ? [] : [changed]), ...lines.slice(index + 1)];
  };

  // With seeds 2 and 21, a node whose disk is full accepts only part of what the leader sends.
  it.each(IS_DEEP ? [1, 2, 3, 4, 21] : [1])('accepts a complete trace, seed %i', (seed) => {
    const path = join(folder, `${seed}.ndjson`);
    writeTrace(seed, path);

    // The run is worth checking: it has an election, replication, disk writes and commits.
    const names = new Set(parseTrace(readFileSync(path, 'utf8')).map(({ name }) => name));
    for (const name of ['InitState', 'BecomeLeader', 'Replicate', 'Append', 'Persist', 'Ready', 'Commit'])
      expect(names).toContain(name);

    expect(() => checkTrace(parseTrace(readFileSync(path, 'utf8')))).not.toThrow();
  });

  it.each((IS_DEEP ? [5, 6, 7, 8, 9] : [9]).map(seedOfRun))(
    'accepts a trace with snapshots and membership changes, seed %i',
    (seed) => {
      const path = join(folder, `all-${seed}.ndjson`);
      writeTrace(seed, path, 'all');
      expect(() => checkTrace(parseTrace(readFileSync(path, 'utf8')))).not.toThrow();
    },
  );

  it('rejects a leader that was elected without a majority of votes', () => {
    // Turn every vote that the first leader got before its election into a refusal.
    const leader = lines.find(({ name }) => name === 'BecomeLeader')!;
    const tampered = lines.map((line) =>
      line.msg?.type === 'request-vote-response' && line.msg.to === leader.nid && line.step <= leader.step
        ? { ...line, msg: { ...line.msg, reject: true } }
        : line,
    );

    expect(() => checkTrace(tampered)).toThrow(/leads with 1 votes/);
  });

  it('rejects a received message that was never sent', () => {
    const isAcceptedAppend = ({ name, msg }: TraceLine): boolean =>
      name === 'ReceiveAppendEntriesResponse' && msg?.reject === false;
    // The leader receives an acknowledgment of one entry more than the follower acknowledged.
    const invented = withChangedLine(isAcceptedAppend, (line) => ({
      ...line,
      msg: { ...line.msg!, index: (line.msg?.index ?? 0) + 1 },
    }));

    expect(() => checkTrace(invented)).toThrow(/nobody has sent that/);
  });

  it('rejects entries that are acknowledged before the disk has confirmed them', () => {
    const firstAppend = lines.find(({ name }) => name === 'Append')!;
    const isReady = ({ name, nid, step }: TraceLine): boolean =>
      name === 'Ready' && nid === firstAppend.nid && step > firstAppend.step;
    // With ticket 0, the first 'Ready' after the append no longer confirms that write.
    const unconfirmed = withChangedLine(isReady, (line) => ({ ...line, ticket: 0 }));

    expect(() => checkTrace(unconfirmed)).toThrow(TraceRejected);
  });

  it('rejects a read that is served without confirmation by a majority', () => {
    // `readSeq` is the round of read confirmations that a heartbeat response belongs to. 0 confirms none.
    const tampered = lines.map((line) =>
      line.msg?.type === 'heartbeat-response' ? { ...line, msg: { ...line.msg, readSeq: 0 } } : line,
    );
    expect(() => checkTrace(tampered)).toThrow(/serves a read after 1 of/);
  });

  it('rejects a campaign without a majority of pre-votes', () => {
    const tampered = lines.map((line) =>
      line.msg?.type === 'pre-vote-response' ? { ...line, msg: { ...line.msg, reject: true } } : line,
    );
    expect(() => checkTrace(tampered)).toThrow(/campaigns with 1 pre-votes/);
  });

  it('rejects a restart with fewer entries than were durable', () => {
    // Take the first start with more than two entries on disk, and leave the node only the first one.
    const restart = lines.filter(({ name, terms }) => name === 'InitState' && (terms?.length ?? 0) > 2)[0]!;
    const withLostEntries = withChangedLine(
      (line) => line === restart,
      (line) => ({ ...line, log: 1, durable: 1, terms: line.terms!.slice(0, 1) }),
    );

    expect(() => checkTrace(withLostEntries)).toThrow(/another state than its disk can have had/);
  });

  it('rejects appended entries whose term was changed', () => {
    const withWrongTerm = withChangedLine(
      ({ name, entries }) => name === 'Append' && (entries?.length ?? 0) > 0,
      (line) => ({ ...line, entries: line.entries!.map((entry) => ({ ...entry, term: entry.term + 1 })) }),
    );
    expect(() => checkTrace(withWrongTerm)).toThrow(TraceRejected);
  });

  it('rejects any line with a wrong term, vote, commit index, role, log length or durable index', async () => {
    const corruptions: readonly ((line: TraceLine) => TraceLine)[] = [
      (line) => ({ ...line, state: { ...line.state, term: line.state.term + 1 } }),
      (line) => ({ ...line, state: { ...line.state, vote: line.state.vote === 'n1' ? 'n2' : 'n1' } }),
      (line) => ({ ...line, state: { ...line.state, commit: line.state.commit + 1 } }),
      (line) => ({ ...line, role: line.role === 'leader' ? 'follower' : 'leader' }),
      (line) => ({ ...line, log: line.log + 1 }),
      (line) => ({ ...line, durable: line.durable + 1 }),
    ];

    // The checker takes a node's first state as given, so those lines are left unchanged, as are crashes.
    // `conf[0]` lists the voters.
    const firstSeen = new Set(
      lines[0]!.conf[0].map((id) => lines.find(({ name, nid }) => name === 'InitState' && nid === id)),
    );
    const checkedLines = lines.filter((line) => line.name !== 'Crash' && !firstSeen.has(line));

    // Each run applies one random corruption to one random line.
    await fc.assert(
      fc.property(
        fc.nat({ max: checkedLines.length - 1 }),
        fc.nat({ max: corruptions.length - 1 }),
        (index, kind) => {
          const corrupted = withChangedLine((line) => line === checkedLines[index], corruptions[kind]!);
          expect(() => checkTrace(corrupted)).toThrow(TraceRejected);
        },
      ),
      { numRuns: randomRuns(60) },
    );
  });
});
