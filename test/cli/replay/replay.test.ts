/*
 * `conclave replay` runs the recorded inputs of each node through the Raft core again, checks every step, and
 * renders an HTML timeline. Most recordings here come from in-memory clusters (`MemoryCluster`).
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
const rowsOf = (page: string): readonly string[] =>
  [...page.matchAll(/<h3>(.*?)<\/h3>/g)].map(([, row]) => row!);
const CLEAN = { warnings: [], violations: [] };

/** Kills the leader, and waits until another is elected. */
function failOver(lab: MemoryCluster): {
  readonly old: TestNode;
  readonly next: TestNode;
  readonly others: readonly TestNode[];
} {
  const old = lab.leader!;
  lab.kill(old);
  expect(lab.runTicks(200, () => lab.leader !== undefined)).toBe(true);
  lab.runTicks(5);
  const next = lab.leader!;
  return { old, next, others: lab.running.filter((node) => node !== next) };
}

function submit(lab: MemoryCluster, count: number, body: (index: number) => string = String): void {
  for (let index = 0; index < count; index += 1) {
    lab.submit(lab.leader!, body(index));
    lab.settle();
  }
}

describe('replay', () => {
  it('shows a failover from the last heartbeat to the first commit', () => {
    const lab = startMemoryCluster(3);
    const { old, next, others } = failOver(lab);
    const { page, title, ...rest } = replayOf(lab.running);
    expect(rest).toEqual(CLEAN);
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
    const lab = startMemoryCluster(3);
    const old = lab.leader!;
    old.node.transfer(null);
    lab.runTicks(5);
    expect(replayOf(lab.nodes).title).toMatch(`${old.id} handed over to ${lab.leader!.id}`);
    expect(replayOf([old]).title).toMatch(`${old.id} handed over to ${lab.leader!.id}`);
    expect(replayOf(startMemoryCluster(1).nodes)).toMatchObject({
      ...CLEAN,
      title: 'n1 was elected for term 2.',
    });
  });

  it.runIf(IS_DEEP)("still shows the election after a long load and the old leader's catch-up", () => {
    const lab = startMemoryCluster(3, {
      settings: { ...TEST_SETTINGS, maxAppendBytes: 900, maxInflightBytes: 3_000 },
    });
    const { old, next } = failOver(lab);
    submit(lab, 9_000, (index) => 'x'.repeat(index % 97));
    lab.start(old);
    expect(lab.runTicks(50, () => lab.isInSync)).toBe(true);
    expect(replayRecording(recordingOf(next)).stretches).toHaveLength(2);
    expect(replayOf(lab.nodes)).toMatchObject({
      ...CLEAN,
      title: expect.stringContaining(`${old.id} fell silent`),
    });
  });

  it('checks every step of a snapshot installation and a membership change', () => {
    const lab = startMemoryCluster(3);
    const { old, next, others } = failOver(lab);
    submit(lab, 5);
    next.node.administer({ kind: 'take-snapshot' }, () => undefined);
    lab.runTicks(5);
    lab.start(old);
    lab.runTicks(30);
    next.node.administer({ kind: 'remove-member', id: others[0]!.id }, () => undefined);
    lab.runTicks(30);
    expect(old.events.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['snapshot-installed', 'member-removed']),
    );
    const { page, ...rest } = replayOf(lab.nodes);
    expect(rest).toMatchObject(CLEAN);
    expect(page).toMatch(/>(\d+) of \1 steps passed/);
  });

  it('reports two leaders in one term as a violation', () => {
    const [one, other] = [startMemoryCluster(3), startMemoryCluster(3)];
    const old = one.leader!;
    const [first, second] = one.nodes.filter((node) => node !== old);
    one.leader!.node.transfer(first!.id);
    other.leader!.node.transfer(second!.id);
    for (const lab of [one, other]) lab.runTicks(5);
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
    const lab = startMemoryCluster(3);
    const leader = lab.leader!;
    const other = lab.nodes.find((node) => node !== leader)!;
    const message = {
      kind: 'append-entries-accepted',
      term: leader.node.core!.term,
      matchIndex: logIndex(99),
    } as const;
    lab.receive(leader, other.id, encodeFrame({ kind: 'raft', message }));
    expect(() => lab.settle()).toThrow(RaftInvariantError);
    const { title, page, ...rest } = replay({
      recordings: parseRecordings(leader.recording ?? '', 'file'),
      missing: [],
    });
    expect(rest).toEqual(CLEAN);
    expect(title).toMatch(new RegExp(`^${leader.id} stopped: .* has entry 99`));
    expect(page).toMatch(/receives append-entries-accepted[^\n]*matchIndex 99[^\n]*>illegal<[^\n]*<svg/);
  });
});

describe('recording', () => {
  it('contains neither commands nor addresses', () => {
    const lab = startMemoryCluster(3);
    submit(lab, 3, () => 'secret');
    for (const { node } of lab.nodes) expect(node.recording).not.toMatch(/secret|115,101,99|n\d:1|Buffer/);
  });

  it('cannot inject markup into the page', () => {
    const lab = startMemoryCluster(1);
    const json = lab.at(0).node.recording!.replaceAll('n1@', '</script><img src=x>@');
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
  expect(replay({ recordings, missing: [] })).toMatchObject(CLEAN);
});
