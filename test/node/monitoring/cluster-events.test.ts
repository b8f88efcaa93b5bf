import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ClusterEvents } from '../../../src/node/monitoring/event-stream.ts';
import { PROGRAM } from '../../../src/raft/driver/versions.ts';
import type {
  NodeEventMessage,
  NodeEventDetails,
  Sample,
  StreamMessage,
} from '../../../src/status/cluster-events.ts';
import { NodeLab, type LabNode } from '../../raft/driver/support/node-lab.ts';

const SAMPLE_MS = 100;

let lab: NodeLab;
let streams: Map<LabNode, ClusterEvents>;

beforeEach(() => {
  vi.useFakeTimers();
  lab = new NodeLab(3);
  streams = new Map(lab.nodes.map((node) => [node, streamOf(node)]));
  lab.connectAll();
});

afterEach(() => {
  vi.useRealTimers();
});

function streamOf(lab: LabNode): ClusterEvents {
  const stream = new ClusterEvents({
    node: lab.id,
    version: '1.2.3',
    uncountedMs: () => 0,
    tickMs: 10,
    countCommands: (payload) => PROGRAM.batches.decode(payload).count,
    core: () => lab.node.core,
    appliedIndex: () => lab.node.snapshot().appliedIndex,
    connections: () => 4,
    files: () => ({ count: 0, bytes: 0, missing: 0 }),
    members: () => lab.node.snapshot().members.map(({ id, role, http }) => ({ id, role, http })),
    nowMs: () => Date.now(),
  });
  lab.events.push = (...events) => {
    for (const event of events) stream.onEvent(event);
    return 0;
  };
  return stream;
}

interface Reading {
  readonly messages: readonly StreamMessage[];
  end(): void;
}

function read(lab: LabNode): Reading {
  const messages: StreamMessage[] = [];
  const end = streams.get(lab)!.subscribe((json) => messages.push(JSON.parse(json) as StreamMessage));
  return { messages, end };
}

const happened = ({ messages }: Reading): readonly NodeEventDetails[] =>
  messages
    .filter((message): message is NodeEventMessage => message.kind === 'happened')
    .map(({ what }) => what);

const lastSample = ({ messages }: Reading): Sample =>
  messages.findLast((message): message is Sample => message.kind === 'sample')!;

function elect(): LabNode {
  lab.pass(200, () => lab.leader !== undefined && lab.isSettled);
  return lab.leader!;
}

describe('what a node tells web pages', () => {
  it('begins with who speaks and what happened before, so a page that comes late shows the last election too', () => {
    const leader = elect();
    const reading = read(leader);
    const { term } = leader.node.core!;
    expect(reading.messages[0]).toMatchObject({ kind: 'about', node: leader.id, version: '1.2.3' });
    expect(happened(reading)).toContainEqual(
      expect.objectContaining({ kind: 'role', role: 'candidate', term }),
    );
    expect(happened(reading)).toContainEqual({
      kind: 'vote',
      to: lab.nodes.find((node) => node !== leader)!.id,
      term,
      what: 'request-vote',
    });
    expect(happened(reading)).toContainEqual(expect.objectContaining({ kind: 'first-commit', term }));
  });

  it('tells an election when it happens, and when the old leader was last heard', () => {
    const old = elect();
    const reading = read(lab.nodes.find((node) => node !== old)!);
    lab.pass(5);
    const heardAtMs = Date.now();
    lab.kill(old);
    vi.setSystemTime(heardAtMs + 300);
    const before = happened(reading).length;
    const leader = elect();
    expect(leader).not.toBe(old);
    const news = happened(reading).slice(before);
    expect(news.find(({ kind }) => kind === 'role')).toMatchObject({ leaderHeardAtMs: heardAtMs });
    expect(news).toContainEqual(
      expect.objectContaining({ kind: 'role', leader: leader.id, term: leader.node.core!.term }),
    );
  });

  it('samples how the node stands: its log, its timer, what it sent, and how fast it is', () => {
    const leader = elect();
    const reading = read(leader);
    for (const text of ['a', 'b', 'c']) lab.submit(leader, text);
    lab.settle();
    vi.advanceTimersByTime(SAMPLE_MS);
    const { core } = leader.node;
    const sample = lastSample(reading);
    expect(sample).toMatchObject({
      role: 'leader',
      term: core!.term,
      commitIndex: core!.commitIndex,
      appliedIndex: core!.commitIndex,
      lastIndex: core!.log.lastIndex,
      connections: 4,
      timer: { timeoutMs: 20 },
    });
    expect(sample.logEnd.at(-1)).toEqual({ term: core!.term, kind: 'commands' });
    expect(sample.meters).toMatchObject({ commands: 3, commitMs: { median: 0, most: 0 } });
    expect(sample.sent).toContainEqual(expect.objectContaining({ what: 'append', to: sample.peers[0]!.id }));
    expect(sample.peers.map(({ matchIndex }) => matchIndex)).toEqual([
      core!.log.lastIndex,
      core!.log.lastIndex,
    ]);

    vi.advanceTimersByTime(SAMPLE_MS);
    expect(lastSample(reading)).toMatchObject({
      sent: [],
      meters: { commands: 0, committed: 0, commitMs: null },
    });
  });

  it('never tells what was written', () => {
    const leader = elect();
    const reading = read(leader);
    lab.submit(leader, 'wayne: the password is 4711');
    lab.settle();
    vi.advanceTimersByTime(SAMPLE_MS);
    expect(lastSample(reading).meters.commands).toBe(1);
    expect(JSON.stringify(reading.messages)).not.toMatch(/wayne|password|4711/);
  });

  it('runs no timer while nobody reads', () => {
    const leader = elect();
    expect(vi.getTimerCount()).toBe(0);
    const readings = [read(leader), read(leader)];
    expect(vi.getTimerCount()).toBe(1);
    for (const reading of readings) reading.end();
    expect(vi.getTimerCount()).toBe(0);
  });

  it('remembers a bounded number of events, and elections that come to nothing do not push the others out', () => {
    const leader = elect();
    for (const node of lab.nodes) if (node !== leader) lab.kill(node);
    const before = happened(read(leader)).find(({ kind }) => kind === 'first-commit');
    lab.pass(20_000);
    const reading = read(leader);
    expect(reading.messages.length).toBeLessThan(600);
    expect(happened(reading)).toContainEqual(before);
  });
});
