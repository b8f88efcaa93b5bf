/*
 * `ClusterNode` is the driver that connects the Raft core to the network, the disk and the state machine. A
 * `room` frame reports whether a peer has free disk space; here it only serves as an input whose handling is
 * easy to observe.
 *
 * `cluster.turn(node)` runs one turn if the node wants one, and `settle()` runs all nodes until they are
 * idle, without a tick. `batchOf(node, incarnation, firstSeq, commands)` encodes a batch of commands.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { decodeFrame, encodeFrame } from '../../../src/raft/driver/frames.ts';
import { ENDED } from '../../../src/raft/driver/incarnation-payload.ts';
import { startMemoryCluster, TEST_SETTINGS, MemoryCluster } from './support/memory-cluster.ts';
import { batchOf } from './support/batch-of.ts';

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];

describe('ClusterNode input queue', () => {
  it('yields after four milliseconds, and resumes in order in the next turn', () => {
    // Each clock read takes 3 ms, so a turn has time for two inputs.
    const cluster = startMemoryCluster(3, { clockStepMs: 3 });
    const member = cluster.at(0);
    cluster.settle();
    const diskReports = () =>
      member.events.flatMap((event) => (event.kind === 'disk-room' ? [event.room] : []));
    const reportDisk = (room: 'short' | 'enough') =>
      cluster.receive(member, n2, encodeFrame({ kind: 'room', room }));

    // Six inputs are queued, and the first turn handles two.
    for (let n = 0; n < 3; n += 1) {
      reportDisk('short');
      reportDisk('enough');
    }
    expect(cluster.turn(member), 'another turn is scheduled').toBe(true);
    expect(diskReports()).toEqual(['short', 'enough']);

    // A seventh input queues behind the other four.
    reportDisk('short');
    while (diskReports().length < 7) {
      const before = diskReports().length;
      cluster.turn(member);
      expect(diskReports().length - before).toBeGreaterThan(0);
      expect(diskReports().length - before).toBeLessThanOrEqual(2);
    }
    expect(diskReports()).toEqual(['short', 'enough', 'short', 'enough', 'short', 'enough', 'short']);
  });
});

describe('ClusterNode applying a long log', () => {
  it('yields after 256 KiB, so that heartbeats are not delayed', () => {
    const cluster = startMemoryCluster(1, {
      settings: { ...TEST_SETTINGS, maxUncommittedBytes: 64 << 20 },
    });
    const member = cluster.at(0);
    cluster.autoCompleteDisks = false;
    for (let n = 0; n < 64; n += 1) member.node.submit(new Uint8Array(60 * 1024));
    cluster.settle();
    cluster.completeDisk(member);

    const before = member.machine.bodies.length;
    // The last few commands still wait for their batch to fill.
    while (member.machine.bodies.length < before + 60) {
      const appliedSoFar = member.machine.bodies.length;
      expect(cluster.turn(member), 'another turn is scheduled while entries remain').toBe(true);
      // Four commands of 60 KiB fit into 256 KiB.
      expect(member.machine.bodies.length - appliedSoFar).toBeLessThanOrEqual(4);
    }
  });
});

describe('ClusterNode validation of frames from peers', () => {
  const badBatches = {
    'announces more commands than it holds': (payload: Uint8Array) => payload.subarray(0, payload.length - 5),
    'holds more than it announces': (payload: Uint8Array) => Buffer.concat([payload, Buffer.alloc(5)]),
    'has a length that goes past its end': (payload: Uint8Array, bodyOffset: number) => {
      const corrupted = Buffer.from(payload);
      // The body starts with the length of the first command.
      corrupted[bodyOffset + 2] = 0xff;
      return corrupted;
    },
  };

  it.each(Object.entries(badBatches))('rejects a batch that %s', (_what, corrupt) => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const other = cluster.nodes.find((member) => member !== leader)!;
    const incarnation = other.node.status().incarnation!;
    const batch = batchOf(other.id, incarnation, 1, [Uint8Array.of(1), Uint8Array.of(2)]);
    const payload = corrupt(batch.payload, batch.bodyOffset);

    const lastIndex = leader.node.core!.log.lastIndex;
    cluster.receive(leader, other.id, encodeFrame({ kind: 'commands', batch: { ...batch, payload } }));
    cluster.settle();

    expect(leader.node.core!.log.lastIndex).toBe(lastIndex);
    expect(leader.events.some(({ kind }) => kind === 'bad-frame')).toBe(true);
  });

  it('rejects a batch or an incarnation change sent in the name of another node', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const [member, other] = cluster.nodes.filter((node) => node !== leader);
    const incarnation = member!.node.status().incarnation!;
    const lastIndex = leader.node.core!.log.lastIndex;

    // `other` sends a command of `member`, and then a request to end the run of `member`.
    const batch = batchOf(member!.id, incarnation, 1, [Uint8Array.of(1)]);
    cluster.receive(leader, other!.id, encodeFrame({ kind: 'commands', batch }));
    const payload = { node: member!.id, replaces: incarnation, nonce: ENDED };
    cluster.receive(leader, other!.id, encodeFrame({ kind: 'incarnation', payload }));
    cluster.settle();

    expect(leader.node.core!.log.lastIndex).toBe(lastIndex);
    expect(leader.events.filter(({ kind }) => kind === 'bad-frame')).toHaveLength(2);
  });
});

describe('ClusterNode reads', () => {
  it('fails a read whose index the log of the next leader may never reach', () => {
    const cluster = startMemoryCluster(3);
    const first = cluster.leader!;
    const reader = cluster.nodes.find((member) => member !== first)!;
    const messageIn = (bytes: Uint8Array) => {
      const frame = decodeFrame(bytes);
      return frame.kind === 'raft' ? frame.message : null;
    };
    const hasEntries = (bytes: Uint8Array): boolean => {
      const message = messageIn(bytes);
      return message?.kind === 'append-entries' && message.entries.length > 0;
    };

    // The leader appends entries that are not delivered, is cut off, steps down and is re-elected. Its no-op
    // is then far ahead of the other logs.
    cluster.shouldDeliver = ({ bytes }) => !hasEntries(bytes);
    for (let n = 0; n < 3; n += 1) {
      first.node.submit(Uint8Array.of(n));
      cluster.settle();
    }
    cluster.shouldDeliver = () => false;
    cluster.runTicks(TEST_SETTINGS.electionTicks + 1);
    expect(first.node.core?.role).not.toBe('leader');
    // Only its own pre-votes are delivered, so no other node can win.
    cluster.shouldDeliver = ({ from, bytes }) =>
      !hasEntries(bytes) && (from === first.id || messageIn(bytes)?.kind !== 'pre-vote');
    expect(cluster.runTicks(100, () => first.node.core?.role === 'leader')).toBe(true);
    expect(cluster.runTicks(100, () => reader.node.leader() === first.id)).toBe(true);

    // The read's index is that no-op, which the reader lacks, so the read waits.
    const read = reader.node.read();
    cluster.settle();
    expect([...reader.machine.safeReads, ...reader.machine.failedReads]).not.toContain(read);

    // The leader is cut off again, and its successor has a shorter log.
    cluster.shouldDeliver = ({ from, to }) => from !== first.id && to !== first.id;
    const hasNewLeader = () =>
      cluster.nodes.some((member) => member !== first && member.node.core?.role === 'leader');
    expect(cluster.runTicks(100, hasNewLeader)).toBe(true);
    expect(reader.machine.failedReads).toContain(read);
  });
});

describe('ClusterNode bootstrap with differing node lists', () => {
  it('does not join a cluster that differs from its configuration, and reports why', () => {
    const cluster = new MemoryCluster(3, { configuredNodes: { n2: [n1, n2] } });
    cluster.connectAll();
    const misconfigured = cluster.at(1);

    expect(cluster.at(0).node.status().clusterId).not.toBeNull();
    expect(cluster.at(2).node.status().clusterId).not.toBeNull();
    expect(misconfigured.node.status().clusterId).toBeNull();
    expect(misconfigured.node.status().waitingFor).toContain(
      `this node's lists n1, n2, but the cluster was founded with n1, n2, n3`,
    );

    cluster.runTicks(100);
    expect(
      misconfigured.events.filter(({ kind }) => kind === 'waiting').length,
      'the report is not repeated endlessly',
    ).toBeLessThan(5);
    expect(cluster.leader?.id === n1 || cluster.leader?.id === n3).toBe(true);
  });
});

describe('ClusterNode bootstrap with a power failure', () => {
  it('completes after a restart although two of three nodes lost their first write', () => {
    const cluster = new MemoryCluster(3);
    cluster.autoCompleteDisks = false;
    cluster.connectAll();

    // Only the disk of n1 completes its writes, so only n1 has stored the new cluster.
    const firstNode = cluster.at(0);
    while (cluster.completeDisk(firstNode)) cluster.settle();
    expect(firstNode.node.core).not.toBeNull();
    const others = [cluster.at(1), cluster.at(2)];
    expect(
      others.map(({ pendingIo }) => pendingIo.length),
      'their first write is pending',
    ).toEqual([1, 1]);

    for (const member of cluster.nodes) cluster.kill(member);
    cluster.autoCompleteDisks = true;
    for (const member of cluster.nodes) cluster.start(member);
    expect(cluster.runTicks(200, () => cluster.leader !== undefined && cluster.isInSync)).toBe(true);
  });
});
