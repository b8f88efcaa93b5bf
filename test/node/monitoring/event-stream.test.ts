/*
 * `ClusterEvents` is the stream of Raft events and periodic samples that a node sends to the cluster page.
 *
 * Its messages have the kinds `about` (the node's identity), `happened` (an event, with its details in
 * `what`) and `sample`. `MemoryCluster` runs three Raft nodes in memory, and the test supplies their ticks.
 */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ClusterEvents } from '../../../src/node/monitoring/event-stream.ts';
import { DEFAULT_SUPPORTED_VERSIONS } from '../../../src/raft/driver/versions.ts';
import type {
  NodeEventMessage,
  NodeEventDetails,
  Sample,
  StreamMessage,
} from '../../../src/status/cluster-events.ts';
import { MemoryCluster, type TestNode } from '../../raft/driver/support/memory-cluster.ts';

const SAMPLE_MS = 100;

let cluster: MemoryCluster;
let streams: Map<TestNode, ClusterEvents>;

beforeEach(() => {
  vi.useFakeTimers();
  cluster = new MemoryCluster(3);
  streams = new Map(cluster.nodes.map((node) => [node, streamOf(node)]));
  cluster.connectAll();
});

afterEach(() => {
  vi.useRealTimers();
});

function streamOf(testNode: TestNode): ClusterEvents {
  const stream = new ClusterEvents({
    node: testNode.id,
    version: '1.2.3',
    uncountedMs: () => 0,
    tickMs: 10,
    countCommands: (payload) => DEFAULT_SUPPORTED_VERSIONS.batches.decode(payload).count,
    core: () => testNode.node.core,
    appliedIndex: () => testNode.node.status().appliedIndex,
    connections: () => 4,
    files: () => ({ count: 0, bytes: 0, missing: 0 }),
    members: () => testNode.node.status().members.map(({ id, role, http }) => ({ id, role, http })),
    nowMs: () => Date.now(),
  });
  // The test node records its Raft events with `push`. Redirect them into the stream.
  testNode.events.push = (...events) => {
    for (const event of events) stream.onEvent(event);
    return 0;
  };
  return stream;
}

interface Subscription {
  readonly messages: readonly StreamMessage[];
  end(): void;
}

function subscribe(testNode: TestNode): Subscription {
  const messages: StreamMessage[] = [];
  const end = streams.get(testNode)!.subscribe((json) => messages.push(JSON.parse(json) as StreamMessage));
  return { messages, end };
}

const eventsIn = ({ messages }: Subscription): readonly NodeEventDetails[] =>
  messages
    .filter((message): message is NodeEventMessage => message.kind === 'happened')
    .map(({ what }) => what);

const lastSample = ({ messages }: Subscription): Sample =>
  messages.findLast((message): message is Sample => message.kind === 'sample')!;

/** Runs the cluster until it has a leader and all nodes are in sync. Returns the leader. */
function elect(): TestNode {
  cluster.runTicks(200, () => cluster.leader !== undefined && cluster.isInSync);
  return cluster.leader!;
}

describe('ClusterEvents', () => {
  it('sends a new subscriber the identity of the node and earlier events', () => {
    const leader = elect();
    const subscription = subscribe(leader);
    const { term } = leader.node.core!;
    expect(subscription.messages[0]).toMatchObject({ kind: 'about', node: leader.id, version: '1.2.3' });
    expect(eventsIn(subscription)).toContainEqual(
      expect.objectContaining({ kind: 'role', role: 'candidate', term }),
    );
    expect(eventsIn(subscription)).toContainEqual({
      kind: 'vote',
      to: cluster.nodes.find((node) => node !== leader)!.id,
      term,
      what: 'request-vote',
    });
    expect(eventsIn(subscription)).toContainEqual(expect.objectContaining({ kind: 'first-commit', term }));
  });

  it('reports an election live, with the time of the last contact with the old leader', () => {
    const oldLeader = elect();

    const subscription = subscribe(cluster.nodes.find((node) => node !== oldLeader)!);
    cluster.runTicks(5);
    const heardAtMs = Date.now();
    cluster.kill(oldLeader);
    vi.setSystemTime(heardAtMs + 300);
    const before = eventsIn(subscription).length;
    const leader = elect();

    expect(leader).not.toBe(oldLeader);
    const newEvents = eventsIn(subscription).slice(before);
    expect(newEvents.find(({ kind }) => kind === 'role')).toMatchObject({ leaderHeardAtMs: heardAtMs });
    expect(newEvents).toContainEqual(
      expect.objectContaining({ kind: 'role', leader: leader.id, term: leader.node.core!.term }),
    );
  });

  it('samples the log, timer, sent messages and commit latency of the node', () => {
    const leader = elect();
    const subscription = subscribe(leader);

    for (const text of ['a', 'b', 'c']) cluster.submit(leader, text);
    cluster.settle();
    vi.advanceTimersByTime(SAMPLE_MS);

    const { core } = leader.node;
    const sample = lastSample(subscription);
    expect(sample).toMatchObject({
      role: 'leader',
      term: core!.term,
      commitIndex: core!.commitIndex,
      appliedIndex: core!.commitIndex,
      lastIndex: core!.log.lastIndex,
      connections: 4,
      // A leader's timer is its heartbeat interval, in ticks of 10 ms.
      timer: { timeoutMs: 20 },
    });
    expect(sample.logEnd.at(-1)).toEqual({ term: core!.term, kind: 'commands' });
    // `most` is the maximum. The latency is 0 because the fake clock stood still.
    expect(sample.meters).toMatchObject({ commands: 3, commitMs: { median: 0, most: 0 } });
    expect(sample.sent).toContainEqual(expect.objectContaining({ what: 'append', to: sample.peers[0]!.id }));
    expect(sample.peers.map(({ matchIndex }) => matchIndex)).toEqual([
      core!.log.lastIndex,
      core!.log.lastIndex,
    ]);

    // The next sample covers only the time since this one.
    vi.advanceTimersByTime(SAMPLE_MS);
    expect(lastSample(subscription)).toMatchObject({
      sent: [],
      meters: { commands: 0, committed: 0, commitMs: null },
    });
  });

  it('never includes the content of commands', () => {
    const leader = elect();
    const subscription = subscribe(leader);
    cluster.submit(leader, 'wayne: the password is 4711');
    cluster.settle();
    vi.advanceTimersByTime(SAMPLE_MS);
    expect(lastSample(subscription).meters.commands).toBe(1);
    expect(JSON.stringify(subscription.messages)).not.toMatch(/wayne|password|4711/);
  });

  it('runs its timer only while there are subscribers', () => {
    const leader = elect();
    expect(vi.getTimerCount()).toBe(0);
    const subscriptions = [subscribe(leader), subscribe(leader)];
    expect(vi.getTimerCount()).toBe(1);
    for (const subscription of subscriptions) subscription.end();
    expect(vi.getTimerCount()).toBe(0);
  });

  it('bounds the stored events, and failed elections do not evict other events', () => {
    const leader = elect();
    for (const node of cluster.nodes) if (node !== leader) cluster.kill(node);
    const before = eventsIn(subscribe(leader)).find(({ kind }) => kind === 'first-commit');
    cluster.runTicks(20_000);

    const subscription = subscribe(leader);
    // At most 500 events are stored.
    expect(subscription.messages.length).toBeLessThan(600);
    expect(eventsIn(subscription)).toContainEqual(before);
  });
});
