/*
 * Each node records its recent inputs to the Raft core, in segments that each start from a saved state.
 * `conclave replay` runs these recordings through the core again, checks every step, and renders an HTML
 * timeline. A stretch is a run of segments without a gap. Most recordings here come from in-memory clusters
 * (`MemoryCluster`).
 *
 * A verdict is `verified` if the core reproduces every step, and `mismatch` if it does not. It is `illegal`
 * if the nodes broke a rule of Raft, and `unverified` for a recording of another release that cannot be
 * checked. A new `MemoryCluster` has elected a leader in term 2.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import packageJson from '../../../package.json' with { type: 'json' };
import { replay } from '../../../src/cli/replay/replay.ts';
import { parseRecordings } from '../../../src/cli/replay/recordings.ts';
import { replayRecording } from '../../../src/cli/replay/replay-recording.ts';
import { isOnlyOnDisk } from '../../../src/raft/core/entry.ts';
import { logIndex } from '../../../src/raft/core/ids.ts';
import { RaftInvariantError } from '../../../src/raft/core/errors.ts';
import type { Recording, Segment } from '../../../src/raft/driver/flight-recorder.ts';
import { nodeOf, type NodeCore } from '../../../src/raft/driver/node-core.ts';
import { encodeFrame } from '../../../src/raft/driver/frames.ts';
import {
  TEST_SETTINGS,
  startMemoryCluster,
  type TestNode,
  type MemoryCluster,
} from '../../raft/driver/support/memory-cluster.ts';

const recordingOf = ({ node }: TestNode): Recording => JSON.parse(node.recording ?? '') as Recording;
const replayOf = (nodes: readonly TestNode[]) => replay({ recordings: nodes.map(recordingOf), missing: [] });
/** The headings of the timeline's rows. */
const rowsOf = (page: string): readonly string[] =>
  [...page.matchAll(/<h3>(.*?)<\/h3>/g)].map(([, row]) => row!);
const NO_PROBLEMS = { verdict: 'verified', warnings: [], violations: [] };
const replayAll = (...recordings: readonly Recording[]) => replay({ recordings, missing: [] });

const withSegments = (recording: Recording, change: (segment: Segment) => object): Recording => ({
  ...recording,
  segments: recording.segments.map((segment) => ({ ...segment, ...change(segment) })),
});
/** Changes the checksums from this step on, as if the node had done something else there. */
const differingAt = (step: number, recording: Recording): Recording =>
  withSegments(recording, ({ checksums }) => ({
    checksums: checksums.map((sum, index) => (index < step ? sum : sum + 1)),
  }));
/** The recording as if another release had made it, whose core differs in the very last step. */
const ofOtherCore = (recording: Recording): Recording => ({
  ...differingAt(recording.segments[0]!.checksums.length - 1, recording),
  release: '0.0.1',
});

/** Makes the leader's core throw, and returns the recording that the node saves. */
function crashedLeader(): { readonly leader: TestNode; readonly recording: Recording } {
  const cluster = startMemoryCluster(3);
  const leader = cluster.leader!;
  const other = cluster.nodes.find((node) => node !== leader)!;
  // A follower claims to have entry 99, which the leader's log lacks.
  const message = {
    kind: 'append-entries-accepted',
    term: leader.node.core!.term,
    matchIndex: logIndex(99),
  } as const;
  cluster.receive(leader, other.id, encodeFrame({ kind: 'raft', message }));
  expect(() => cluster.settle()).toThrow(RaftInvariantError);
  return { leader, recording: parseRecordings(leader.recording ?? '', 'file')[0]! };
}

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

/** Commits `count` commands, one at a time. `body` gives the text of each. */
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
    // The page has other rows too, and may repeat one. These must first appear in this order.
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
    // The old leader's recording alone shows it too.
    expect(replayOf([old]).title).toMatch(`${old.id} handed over to ${cluster.leader!.id}`);

    expect(replayOf(startMemoryCluster(1).nodes)).toMatchObject({
      ...NO_PROBLEMS,
      title: 'n1 was elected for term 2.',
    });
  });

  it("still shows the election after a long load and the old leader's catch-up", () => {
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

    // The new leader takes a snapshot, which the old one must install when it returns.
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

  it('verifies a leader that sends evicted entries from before the segment', () => {
    const cluster = startMemoryCluster(3, {
      settings: { ...TEST_SETTINGS, keptLogBytes: 2_000, reusesMemory: true },
    });
    const { old, next } = failOver(cluster);

    // The commands far exceed the 2,000 bytes of log that stay in memory, so an early entry is only on disk.
    submit(cluster, 50, () => 'x'.repeat(500));
    const core = next.node.core as NodeCore;
    expect(isOnlyOnDisk(core.log.entryAt(logIndex(20)))).toBe(true);

    // The old leader catches up during a new segment, and needs those entries.
    core.recorder.endSegment();
    cluster.start(old);
    expect(cluster.runTicks(50, () => cluster.isInSync)).toBe(true);

    // On its own, the last segment knows only the terms of the entries that it sends, including the no-op.
    const recording = recordingOf(next);
    expect(replayRecording({ ...recording, segments: recording.segments.slice(-1) }).verdict).toBe(
      'verified',
    );
    expect(replayOf(cluster.nodes)).toMatchObject(NO_PROBLEMS);
  });

  it('reports two leaders in one term as a violation', () => {
    // Two identical clusters elect different leaders for the same term, and their recordings are mixed.
    const [one, other] = [startMemoryCluster(3), startMemoryCluster(3)];
    const old = one.leader!;
    const [first, second] = one.nodes.filter((node) => node !== old);
    one.leader!.node.transfer(first!.id);
    other.leader!.node.transfer(second!.id);
    for (const cluster of [one, other]) cluster.runTicks(5);

    const recordings = [first!, other.get(second!.id)].map(recordingOf);
    const { violations, title, verdict } = replayAll(...recordings);
    // The violation is also found in the recordings of another release. A mismatch outranks it.
    expect([verdict, replayAll(...recordings.map(ofOtherCore)).verdict]).toEqual(['illegal', 'illegal']);
    expect(replayAll(...recordings, differingAt(0, recordingOf(old))).verdict).toBe('mismatch');
    expect(violations).toEqual([expect.stringContaining('Election Safety')]);
    expect(title).toBe(`${second!.id} broke a rule of Raft.`);
  });

  it('folds the rounds of a long time without a majority', () => {
    const cluster = startMemoryCluster(5);
    const [old, ...followers] = [cluster.leader!, ...cluster.nodes.filter((node) => node !== cluster.leader)];
    // Three of five nodes are down for 600 ticks, in which the other two ask for votes again and again.
    for (const node of [old, followers[0]!, followers[1]!]) cluster.kill(node);
    cluster.runTicks(600);
    cluster.start(followers[0]!);
    expect(cluster.runTicks(200, () => cluster.leader !== undefined)).toBe(true);

    const { page } = replayOf(cluster.running);
    // The repeated rounds share a row, so the page is short without leaving rows out.
    expect(rowsOf(page).length).toBeLessThan(25);
    expect(page).toMatch(/This happens \d\d times, and changes no term or vote/);
    expect(page).not.toContain('are not shown');
  });

  it("uses the cluster page's colours", () => {
    const theme = readFileSync(new URL('../../../src/web/shared/theme.css', import.meta.url), 'utf8');
    const { page } = replayOf(startMemoryCluster(1).nodes);

    // The page has two `:root` rules, with the light and the dark colours. Each pair must be in the theme.
    const [light = [], dark = []] = [...page.matchAll(/:root\{(.*?)\}/g)].map(([, rule]) => [
      ...rule!.matchAll(/(--[\w-]+):(#\w+)/g),
    ]);
    for (const [index, [, name, value]] of light.entries())
      expect(theme).toContain(`${name}: var(--light, ${value}) var(--dark, ${dark[index]![2]});`);

    // The page uses exactly the variables that it defines, apart from `--lane…`.
    const used = [...page.matchAll(/(?:var\(|')(--(?!lane)[\w-]+)/g)].map(([, name]) => name);
    expect(new Set(used)).toEqual(new Set(light.map(([, name]) => name)));
  });

  it('shows the input that crashed a node', () => {
    const { leader, recording } = crashedLeader();
    const { title, page, ...rest } = replayAll(recording);
    expect(rest).toEqual(NO_PROBLEMS);
    expect(title).toMatch(new RegExp(`^${leader.id} stopped: .* has entry 99`));
    // The row of that input is marked as illegal, and has a diagram.
    expect(page).toMatch(/receives append-entries-accepted[^\n]*matchIndex 99[^\n]*>illegal<[^\n]*<svg/);
  });
});

describe('the verdict of a replay', () => {
  /** Returns the recordings of the winner and of a voter after a failover. */
  const failover = () => {
    const { next, others } = failOver(startMemoryCluster(3));
    return [recordingOf(next), recordingOf(others[0]!)] as const;
  };

  it('is a mismatch from the first checksum that differs, and keeps only the steps before it', () => {
    const [recording] = failover();
    const changed = differingAt(20, recording);
    // The second segment would match on its own.
    const replayed = replayRecording({ ...changed, segments: [...changed.segments, ...recording.segments] });
    const { steps } = replayRecording(recording).stretches[0]!;
    expect(replayed.verdict).toBe('mismatch');
    expect(replayed.stretches.flatMap((stretch) => stretch.steps)).toEqual(steps.slice(0, 20));
    expect(replayed.divergences).toMatchObject([{ step: { input: steps[20]!.input } }]);
  });

  it.each<[string, (segment: Segment) => object, string]>([
    ['the first step', ({ checksums }) => ({ checksums: checksums.with(0, 1) }), 'another checksum'],
    ['the end state', ({ end }) => ({ end: end.replace('"term":3', '"term":4') }), 'of a segment (term)'],
    ['the number of steps', ({ checksums }) => ({ checksums: [...checksums, 0] }), 'for more steps'],
    [
      'the numbers on the tape',
      ({ tape }) => ({ tape: { ...tape, numbers: [...tape.numbers, 7] } }),
      'more random',
    ],
    ['the start state', () => ({ start: '{}' }), 'is damaged'],
  ])('is a mismatch with a page if %s differs', (_, change, why) => {
    const { verdict, violations, page } = replayAll(withSegments(failover()[0], change));
    expect({ verdict, violations }).toEqual({
      verdict: 'mismatch',
      violations: [expect.stringContaining(why)],
    });
    expect(page).toContain('✕ mismatch');
  });

  it('is a mismatch if only the node or only the core throws', () => {
    expect(replayAll({ ...failover()[0], error: 'boom' })).toMatchObject({
      verdict: 'mismatch',
      violations: [expect.stringContaining('it stopped with "boom", but the core goes on')],
    });
    expect(replayAll({ ...crashedLeader().recording, error: null })).toMatchObject({
      verdict: 'mismatch',
      violations: [expect.stringMatching(/it went on, but the core stops with .*has entry 99/)],
    });
  });

  it('is verified for a recording that is fetched after the core threw', () => {
    expect(replayOf([crashedLeader().leader])).toMatchObject(NO_PROBLEMS);
  });

  it('is verified for a node whose error came from outside the core', () => {
    const { recorder } = startMemoryCluster(1).at(0).node.core as NodeCore;
    const { page, ...rest } = replayAll(
      ...parseRecordings(JSON.stringify(recorder.recording(0, 'boom')), 'file'),
    );
    expect(rest).toEqual({ ...NO_PROBLEMS, title: 'n1 stopped: boom.' });
    expect(page).toContain('Its error came from outside the core.');
  });

  it('is verified for another release whose checksums all match', () => {
    expect(replayAll({ ...failover()[0], release: '0.0.1' })).toMatchObject(NO_PROBLEMS);
  });

  it('is unverified, with a page, if nothing of another release is reproduced', () => {
    expect(replayAll({ ...differingAt(0, failover()[0]), release: '0.0.1' })).toMatchObject({
      verdict: 'unverified',
      title: 'No election can be shown.',
      warnings: [expect.stringContaining('Use Conclave 0.0.1 for the replay')],
    });
  });

  it("is unverified if one node is, and marks only the other nodes' steps as legal", () => {
    const [winner, voter] = failover();
    const { verdict, page } = replayAll(winner, ofOtherCore(voter));
    expect(verdict).toBe('unverified');
    expect(page).not.toContain('passed');
    // Each row's facts start with its node, and end with its mark in bold.
    const marks = [...page.matchAll(/"facts"><span>(n\d):.*>([^<]+)<\/b>/g)].map(
      ([, id, mark]) => `${id} ${mark}`,
    );
    expect(new Set(marks)).toEqual(
      new Set([`${nodeOf(winner.server)} ✓ legal`, `${nodeOf(voter.server)} unverified`]),
    );
  });

  it('is a mismatch if one node is, and another is unverified', () => {
    const [winner, voter] = failover();
    expect(replayAll(ofOtherCore(voter), differingAt(20, winner))).toMatchObject({
      verdict: 'mismatch',
      warnings: [expect.stringContaining('is unverified')],
    });
  });
});

describe('recording', () => {
  it('has the release and a checksum for each step, in format 1', () => {
    const recording = recordingOf(startMemoryCluster(1).at(0));
    expect(recording).toMatchObject({ format: 1, release: packageJson.version });
    expect(recording.segments[0]!.checksums).toHaveLength(
      replayRecording(recording).stretches[0]!.steps.length,
    );
  });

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

/** Replay pages with the inputs of real clusters. Their checksums were computed by the core of 1.2.0. */
const FOLDER = new URL('recordings/', import.meta.url);

it.each(readdirSync(FOLDER))('verifies the saved page %s', (name) => {
  const recordings = parseRecordings(readFileSync(new URL(name, FOLDER), 'utf8'), name);
  expect(replayAll(...recordings)).toMatchObject(NO_PROBLEMS);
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
