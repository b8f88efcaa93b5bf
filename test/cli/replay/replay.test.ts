/*
 * Each node records its recent inputs to the Raft core, in segments that each start from a saved state.
 * `conclave replay` runs these recordings through the core again, checks every step, and renders an HTML
 * timeline. A stretch is a run of segments without a gap. Most recordings here come from in-memory clusters
 * (`MemoryCluster`).
 */

import { readFileSync, readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { replay } from '../../../src/cli/replay/replay.ts';
import { parseRecordings } from '../../../src/cli/replay/recordings.ts';
import { replayRecording } from '../../../src/cli/replay/replay-recording.ts';
import { logIndex } from '../../../src/raft/core/ids.ts';
import { RaftInvariantError } from '../../../src/raft/core/errors.ts';
import type { Recording } from '../../../src/raft/driver/flight-recorder.ts';
import { encodeFrame } from '../../../src/raft/driver/frames.ts';
import {
  TEST_SETTINGS,
  startMemoryCluster,
  type TestNode,
  type MemoryCluster,
} from '../../raft/driver/support/memory-cluster.ts';
import { IS_DEEP } from '../../support/test-depth.ts';

const recordingOf = ({ node }: TestNode): Recording => JSON.parse(node.recording ?? '') as Recording;
const replayOf = (nodes: readonly TestNode[]) => replay({ recordings: nodes.map(recordingOf), missing: [] });
/** The headings of the timeline's rows. */
const rowsOf = (page: string): readonly string[] =>
  [...page.matchAll(/<h3>(.*?)<\/h3>/g)].map(([, row]) => row!);
const NO_PROBLEMS = { warnings: [], violations: [] };

/** Kills the leader, and waits until another is elected. */
function failOver(cluster: MemoryCluster): {
  readonly old: TestNode;
  readonly next: TestNode;
  readonly others: readonly TestNode[];
} {
  const old = cluster.leader!;
  cluster.kill(old);
  expect(cluster.runTicks(200, () => cluster.leader !== undefined)).toBe(true);
  cluster.runTicks(5);
  const next = cluster.leader!;
  return { old, next, others: cluster.running.filter((node) => node !== next) };
}

function submit(cluster: MemoryCluster, count: number, body: (index: number) => string = String): void {
  for (let index = 0; index < count; index += 1) {
    cluster.submit(cluster.leader!, body(index));
    cluster.settle();
  }
}

describe('replay', () => {
  it('shows a failover from the last heartbeat to the first commit', () => {
    const cluster = startMemoryCluster(3);
    const { old, next, others } = failOver(cluster);
    const { page, title, ...rest } = replayOf(cluster.running);
    expect(rest).toEqual(NO_PROBLEMS);
    expect(title).toMatch(`${old.id} fell silent. ${next.id} took over in`);
    const expected = [
      `${old.id} leads term 2, and is heard for the last time`,
      `${next.id} asks: would you vote for me?`,
      `${others[0]!.id} would vote for ${next.id}`,
      `${next.id} requests votes in term 3`,
      `${others[0]!.id} votes for ${next.id}`,
      `${next.id} has 2 of 3 votes, and leads term 3`,
      `${others[0]!.id} follows ${next.id}`,
    ];
    expect([...new Set(rowsOf(page))].filter((row) => expected.includes(row))).toEqual(expected);
    expect(rowsOf(page)).toContainEqual(expect.stringMatching(/^Entry \d+ is committed/));
  });

  it("shows a failover from one voter's recording if the winner has none", () => {
    const { old, next, others } = failOver(startMemoryCluster(5));
    const { title, page } = replayOf(others.slice(0, 1));
    expect(title).toMatch(`${old.id} fell silent. ${next.id} took over`);
    expect(rowsOf(page)).toContain(`${others[0]!.id} votes for ${next.id}`);
  });

  it('shows a leadership transfer, and the first election of a single node', () => {
    const cluster = startMemoryCluster(3);
    const old = cluster.leader!;
    old.node.transfer(null);
    cluster.runTicks(5);
    expect(replayOf(cluster.nodes).title).toMatch(`${old.id} handed over to ${cluster.leader!.id}`);
    expect(replayOf([old]).title).toMatch(`${old.id} handed over to ${cluster.leader!.id}`);
    expect(replayOf(startMemoryCluster(1).nodes)).toMatchObject({
      ...NO_PROBLEMS,
      title: 'n1 was elected for term 2.',
    });
  });

  it.runIf(IS_DEEP)("still shows the election after a long load and the old leader's catch-up", () => {
    const cluster = startMemoryCluster(3, {
      settings: { ...TEST_SETTINGS, maxAppendBytes: 900, maxInflightBytes: 3_000 },
    });
    const { old, next } = failOver(cluster);
    // Enough commands, of varying sizes, to leave a gap in the recording after the election.
    submit(cluster, 9_000, (index) => 'x'.repeat(index % 97));
    cluster.start(old);
    expect(cluster.runTicks(50, () => cluster.isInSync)).toBe(true);
    expect(replayRecording(recordingOf(next)).stretches).toHaveLength(2);
    expect(replayOf(cluster.nodes)).toMatchObject({
      ...NO_PROBLEMS,
      title: expect.stringContaining(`${old.id} fell silent`),
    });
  });

  it('checks every step of a snapshot installation and a membership change', () => {
    const cluster = startMemoryCluster(3);
    const { old, next, others } = failOver(cluster);
    submit(cluster, 5);
    next.node.administer({ kind: 'take-snapshot' }, () => undefined);
    cluster.runTicks(5);
    cluster.start(old);
    cluster.runTicks(30);
    next.node.administer({ kind: 'remove-member', id: others[0]!.id }, () => undefined);
    cluster.runTicks(30);
    expect(old.events.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['snapshot-installed', 'member-removed']),
    );
    const { page, ...rest } = replayOf(cluster.nodes);
    expect(rest).toMatchObject(NO_PROBLEMS);
    expect(page).toMatch(/>(\d+) of \1 steps passed/);
  });

  it('reports two leaders in one term as a violation', () => {
    // Two identical clusters elect different leaders for the same term, and their recordings are mixed.
    const [one, other] = [startMemoryCluster(3), startMemoryCluster(3)];
    const old = one.leader!;
    const [first, second] = one.nodes.filter((node) => node !== old);
    one.leader!.node.transfer(first!.id);
    other.leader!.node.transfer(second!.id);
    for (const cluster of [one, other]) cluster.runTicks(5);
    const { violations, title } = replayOf([first!, other.get(second!.id)]);
    expect(violations).toEqual([expect.stringContaining('Election Safety')]);
    expect(title).toBe(`${second!.id} broke a rule of Raft.`);
  });

  it('skips a segment that the core does not reproduce, and warns', () => {
    const { next, others } = failOver(startMemoryCluster(3));
    const recording = recordingOf(next);
    const segments = recording.segments.map((segment) => ({
      ...segment,
      start: segment.start.replace('"heartbeatTicks":2', '"heartbeatTicks":3'),
    }));
    const { warnings, page } = replay({
      recordings: [{ ...recording, segments }, recordingOf(others[0]!)],
      missing: [],
    });
    expect(warnings).toEqual([expect.stringContaining(`Left out 1 segments of ${next.id}`)]);
    expect(rowsOf(page).filter((row) => row.startsWith(next.id))).toEqual([]);
  });

  it('shows the input that crashed a node', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const other = cluster.nodes.find((node) => node !== leader)!;
    const message = {
      kind: 'append-entries-accepted',
      term: leader.node.core!.term,
      matchIndex: logIndex(99),
    } as const;
    cluster.receive(leader, other.id, encodeFrame({ kind: 'raft', message }));
    expect(() => cluster.settle()).toThrow(RaftInvariantError);
    const { title, page, ...rest } = replay({
      recordings: parseRecordings(leader.recording ?? '', 'file'),
      missing: [],
    });
    expect(rest).toEqual(NO_PROBLEMS);
    expect(title).toMatch(new RegExp(`^${leader.id} stopped: .* has entry 99`));
    expect(page).toMatch(/receives append-entries-accepted[^\n]*matchIndex 99[^\n]*>illegal<[^\n]*<svg/);
  });
});

describe('recording', () => {
  it('contains neither commands nor addresses', () => {
    const cluster = startMemoryCluster(3);
    submit(cluster, 3, () => 'secret');
    // Matches the command as text or as bytes (115,101,99 is "sec"), and a node's address.
    for (const { node } of cluster.nodes)
      expect(node.recording).not.toMatch(/secret|115,101,99|n\d:1|Buffer/);
  });

  it('cannot inject markup into the page', () => {
    const cluster = startMemoryCluster(1);
    const json = cluster.at(0).node.recording!.replaceAll('n1@', '</script><img src=x>@');
    expect(replay({ recordings: parseRecordings(json, 'file'), missing: [] }).page).not.toContain('<img');
  });

  it.each([
    ['not JSON', '<html>', 'cannot replay file: it is not a valid recording.'],
    ['other JSON', '{"format":1}', 'not a valid recording'],
    ['a later format', '{"format":2}', 'recorded by a later release'],
  ])('is rejected if it is %s', (_, text, error) => {
    expect(() => parseRecordings(text, 'file')).toThrow(error);
  });
});

/*
 * Replay pages saved from real clusters. If one fails after a deliberate change of the core, record it again
 * (see docs/raft.md).
 */
const FOLDER = new URL('recordings/', import.meta.url);

it.each(readdirSync(FOLDER))('replays %s without differences or violations', (name) => {
  const recordings = parseRecordings(readFileSync(new URL(name, FOLDER), 'utf8'), name);
  expect(replay({ recordings, missing: [] })).toMatchObject(NO_PROBLEMS);
});

describe('the pre-vote on a replay page', () => {
  const pageOf = (name: string): string =>
    replay({ recordings: parseRecordings(readFileSync(new URL(name, FOLDER), 'utf8'), name), missing: [] })
      .page;

  it('has one row for a question that was repeated with the same outcome', () => {
    expect(rowsOf(pageOf('leader-killed.html')).filter((row) => row.includes('would vote for'))).toEqual([
      'n1 would vote for n2',
      'n2 would vote for n1',
    ]);
  });

  it('gives one reason for a refusal', () => {
    expect(pageOf('leader-paused-five-nodes.html')).toContain(
      '<h3>n5 would not vote for n4 yet</h3><p>It heard n3 recently, so it still expects',
    );
  });
});
