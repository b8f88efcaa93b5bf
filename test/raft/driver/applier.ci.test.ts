/*
 * Applying committed entries to a slow state machine. One entry holds a batch of commands. With
 * `splitsEntries`, a node may apply an entry over several turns of the event loop. `derive` is the step of a
 * snapshot restore that rebuilds derived data.
 *
 * A turn lasts about 8 ms. `cluster.turn(node)` runs one turn if the node wants one, and `cluster.step()`
 * runs one round of turns, disk writes and deliveries. Both return whether anything happened.
 */

import { describe, expect, it, vi } from 'vitest';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { CommandCopies } from '../../../src/raft/driver/applier.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';
import { RecordingMachine } from './support/recording-machine.ts';

const settings: RaftSettings = { ...TEST_SETTINGS, splitsEntries: true, reusesMemory: true };
const COMMANDS = Array.from({ length: 60 }, (_, n) => `command ${n}`);
const COMMAND_MS = 3;

/** A cluster whose leader needs `COMMAND_MS` to apply each command. */
function startSlowCluster(overrides: Partial<RaftSettings> = {}): {
  cluster: MemoryCluster;
  leader: TestNode;
} {
  const cluster = startMemoryCluster(3, { settings: { ...settings, ...overrides } });
  const leader = cluster.leader!;
  slowDown(cluster, leader);
  return { cluster, leader };
}

function slowDown(cluster: MemoryCluster, { machine }: TestNode, commandMs = COMMAND_MS): void {
  const apply = machine.apply.bind(machine);
  machine.apply = (command) => {
    cluster.advanceClock(commandMs);
    return apply(command);
  };
}

/** Submits one batch, and stops as soon as `slow` has applied some of it. */
function beginEntry(cluster: MemoryCluster, slow: TestNode): void {
  for (const command of COMMANDS) cluster.submit(slow, command);
  while (slow.machine.bodies.length === 0) if (!cluster.step()) cluster.advanceMillisecond();
}

/**
 * Gives `slow` only one turn in each tick. Returns the function that must then replace `cluster.runTicks`,
 * because it grants those turns.
 */
function limitToOneTurnPerTick(
  cluster: MemoryCluster,
  slow: TestNode,
): (ticks: number, condition?: () => boolean) => boolean {
  let hasTurnLeft = false;
  const turn = cluster.turn.bind(cluster);
  cluster.turn = (member) => {
    if (member !== slow) return turn(member);
    if (!hasTurnLeft) return false;
    hasTurnLeft = false;
    return turn(member);
  };

  // The cluster checks the condition before each tick.
  return (ticks, condition = (): boolean => false) =>
    cluster.runTicks(ticks, () => {
      hasTurnLeft = true;
      return condition();
    });
}

const appliedBy = ({ machine }: TestNode): readonly string[] =>
  machine.bodies.map((body) => Buffer.from(body).toString());

// A snapshot is due after `everyApplyMs` of applying, or after `everyLogBytes` of log. While applying takes
// more than `heavyLoadShare` of the time, the load is heavy, and the snapshot is postponed.
describe('snapshots under heavy load', () => {
  const EVERY_COMMANDS = 200;
  const byTime = { ...settings.snapshots, everyApplyMs: EVERY_COMMANDS * COMMAND_MS, heavyLoadShare: 1 / 20 };

  /** Applies commands, with a pause after each. Returns how many of them each snapshot covers. */
  function load(cluster: MemoryCluster, leader: TestNode, count: number, pauseMs: number): readonly number[] {
    const { appliedIndex } = leader.node.status();
    for (let applied = 1; applied <= count; applied += 1) {
      cluster.submit(leader, 'x');
      cluster.runTicks(1);
      cluster.advanceClock(pauseMs);
    }
    return snapshotIndexes(leader).map((index) => index - appliedIndex);
  }

  const snapshotIndexes = ({ events }: TestNode): readonly number[] =>
    events.flatMap((event) => (event.kind === 'snapshot-taken' ? event.index : []));

  it('postpones a snapshot until four times `everyApplyMs` is spent on applying, and no longer', () => {
    const { cluster, leader } = startSlowCluster({ snapshots: byTime });
    expect(load(cluster, leader, 5 * EVERY_COMMANDS, 0)).toEqual([4 * EVERY_COMMANDS]);
  });

  it('does not wait under a light load', () => {
    const { cluster, leader } = startSlowCluster({ snapshots: byTime });

    // With these pauses, applying takes 1/31 of the time, which is below `heavyLoadShare`.
    expect(load(cluster, leader, EVERY_COMMANDS + 10, 30 * COMMAND_MS)).toEqual([EVERY_COMMANDS]);
  });

  it('takes the postponed snapshot when the load ends', () => {
    const { cluster, leader } = startSlowCluster({ snapshots: byTime });
    expect(load(cluster, leader, 2 * EVERY_COMMANDS, 0)).toEqual([]);

    // The node measures its load in periods of 500 ms.
    for (let period = 1; period <= 2; period += 1) {
      cluster.advanceClock(500);
      cluster.runTicks(2);
    }

    expect(snapshotIndexes(leader)).toHaveLength(1);
  });

  it('postpones a snapshot until the log has twice `everyLogBytes`, and no longer', () => {
    const firstSnapshotAt = (overrides: object): number => {
      const snapshots = { ...settings.snapshots, everyLogBytes: 30_000, ...overrides };
      const { cluster, leader } = startSlowCluster({ snapshots });
      return load(cluster, leader, 1_000, 0)[0]!;
    };

    expect(firstSnapshotAt({ heavyLoadShare: 1 / 20 }) / firstSnapshotAt({})).toBeCloseTo(2, 1);
  });
});

describe('snapshots with a slow state machine', () => {
  const snapshots = { ...settings.snapshots, everyApplyMs: 100 * COMMAND_MS };

  it('takes one after every `everyApplyMs` of applying, however short the log is', () => {
    const { cluster, leader } = startSlowCluster({ snapshots });
    const { appliedIndex } = leader.node.status();
    for (let commands = 1; commands <= 250; commands += 1) {
      cluster.submit(leader, 'x');
      cluster.runTicks(1);
    }

    const snapshotIndexes = leader.events.flatMap((event) =>
      event.kind === 'snapshot-taken' ? event.index - appliedIndex : [],
    );
    expect(snapshotIndexes).toEqual([100, 200]);
  });

  it('delays the one after a slow start until the node has served for a while', () => {
    const cluster = startMemoryCluster(3, { settings: { ...settings, snapshots } });
    for (let commands = 1; commands <= 150; commands += 1) {
      cluster.submit(cluster.leader!, 'x');
      cluster.runTicks(1);
    }

    const [node, all] = [cluster.at(0), cluster.running];
    const logEnd = node.node.status().appliedIndex;
    for (const member of all) cluster.kill(member);
    for (const member of all) cluster.start(member);
    slowDown(cluster, node);

    const snapshotIndexes = (): readonly number[] =>
      node.events.flatMap((event) => (event.kind === 'snapshot-taken' ? event.index : []));
    expect(cluster.runTicks(1_000, () => node.node.status().appliedIndex >= logEnd + 2)).toBe(true);
    cluster.runTicks(snapshots.stallTicks / 2);
    expect(snapshotIndexes()).toEqual([]);
    expect(cluster.runTicks(1_000, () => snapshotIndexes().length > 0)).toBe(true);
    // The two extra entries are the new leader's no-op and the record of this node's restart.
    expect(snapshotIndexes()[0]).toBeGreaterThanOrEqual(logEnd + 2);
  });

  it('spreads a slow `derive` over several event loop turns when loading one', () => {
    const { cluster, leader } = startSlowCluster();
    cluster.submit(leader, 'x');
    cluster.runTicks(1);
    leader.node.administer({ kind: 'take-snapshot' }, () => undefined);
    cluster.runTicks(1);

    // Restoring the snapshot takes 30 slow steps. Record the number of the turn in which each one runs.
    const turn = vi.spyOn(cluster, 'turn');
    const turnOfEachStep: number[] = [];
    const beginRestore = Reflect.get(RecordingMachine.prototype, 'beginRestore');
    const restores = vi.spyOn(RecordingMachine.prototype, 'beginRestore').mockImplementation(function (
      this: RecordingMachine,
    ) {
      const derive = (): 'more' | 'done' => {
        cluster.advanceClock(COMMAND_MS);
        turnOfEachStep.push(turn.mock.calls.length);
        return turnOfEachStep.length < 30 ? 'more' : 'done';
      };
      return { ...beginRestore.call(this), derive };
    });

    cluster.restart(leader);
    restores.mockRestore();

    expect(cluster.runTicks(200, () => cluster.isInSync)).toBe(true);
    expect(turnOfEachStep).toHaveLength(30);
    // Each turn has time for three steps.
    expect(new Set(turnOfEachStep).size).toBe(10);
  });
});

describe('CommandCopies', () => {
  it('keeps copies intact when the source is overwritten and more copies are made', () => {
    const copies = new CommandCopies();

    // Payloads of up to 4,096 bytes share a buffer of 64 KiB, and the last 40 fill more than two of those.
    const lengths = [0, 1, 4_096, 4_097, 70_000, ...Array<number>(40).fill(4_000)];
    const payloads = lengths.map((length, position) => {
      const payload = Buffer.alloc(length, position + 1);
      const entry = sealEntry(term(1), logIndex(position + 1), {
        kind: 'commands',
        clusterTimeMs: 0,
        payload,
      });
      const copy = copies.copy({ ...entry, payload });
      payload.fill(0);
      return Buffer.from(copy.payload.buffer, copy.payload.byteOffset, copy.payload.length);
    });

    expect(
      payloads.filter((copy, position) => !copy.equals(Buffer.alloc(lengths[position]!, position + 1))),
    ).toEqual([]);
  });
});

describe('an entry with many slow commands', () => {
  it('is applied over several event loop turns, each command once and in order', () => {
    const { cluster, leader } = startSlowCluster();
    const { lastIndex } = leader.node.status();
    beginEntry(cluster, leader);

    // Count the commands that the leader applies in each turn.
    const perTurn = [leader.machine.resultCount];
    let before = leader.machine.resultCount;
    while (cluster.turn(leader)) {
      perTurn.push(leader.machine.resultCount - before);
      before = leader.machine.resultCount;
    }
    cluster.runTicks(5);

    // All commands were in one entry. At 3 ms each, the third uses up a turn.
    expect(leader.node.status().lastIndex).toBe(lastIndex + 1);
    expect(Math.max(...perTurn)).toBe(3);
    for (const node of cluster.nodes) expect(appliedBy(node)).toEqual(COMMANDS);
    expect(cluster.isInSync).toBe(true);
  });

  it('is applied in one turn unless `splitsEntries` is set', () => {
    const { cluster, leader } = startSlowCluster({ splitsEntries: false });
    beginEntry(cluster, leader);
    expect(appliedBy(leader)).toEqual(COMMANDS);
  });

  it('changes neither the reported index nor the reported hash until it is complete', () => {
    const { cluster, leader } = startSlowCluster();
    const { appliedIndex, stateHash } = leader.node.status();
    beginEntry(cluster, leader);
    cluster.turn(leader);
    expect(leader.node.status()).toMatchObject({ appliedIndex, stateHash });
  });

  it('delays a read until it is complete', () => {
    const { cluster, leader } = startSlowCluster();
    beginEntry(cluster, leader);
    const read = leader.node.read();
    while (!leader.machine.safeReads.includes(read)) if (!cluster.step()) cluster.runTicks(1);
    expect(appliedBy(leader)).toEqual(COMMANDS);
  });

  it('delays a snapshot until it is complete, but not until later entries are', () => {
    // The 60 commands become three entries, and the snapshot is requested in the middle of the first.
    const { cluster, leader } = startSlowCluster({
      submitter: { ...settings.submitter, batchCommands: 20 },
    });
    const { appliedIndex } = leader.node.status();
    beginEntry(cluster, leader);
    leader.node.administer({ kind: 'take-snapshot' }, () => undefined);
    cluster.runTicks(5);
    expect(leader.snapshots.newest?.meta.index).toBe(appliedIndex + 1);

    cluster.restart(leader);
    expect(cluster.runTicks(200, () => cluster.isInSync)).toBe(true);
    expect(appliedBy(leader)).toEqual(COMMANDS);
  });

  it('is applied from its start again after a crash in the middle of it', () => {
    const { cluster, leader } = startSlowCluster();
    beginEntry(cluster, leader);
    cluster.restart(leader);
    cluster.runTicks(200);
    for (const node of cluster.nodes) expect(appliedBy(node)).toEqual(COMMANDS);
    expect(cluster.isInSync).toBe(true);
  });

  it('is given up for a snapshot from the leader, whose hash the node then reports', () => {
    const cluster = startMemoryCluster(3, { settings });
    const leader = cluster.leader!;
    const slow = cluster.nodes.find((member) => member !== leader)!;

    // A follower begins the entry. Each command uses up a turn, so it applies one command in each tick.
    slowDown(cluster, slow, 20);
    beginEntry(cluster, slow);
    const runTicks = limitToOneTurnPerTick(cluster, slow);

    // It misses an entry that the leader then drops from its log, so it will need the leader's snapshot.
    cluster.shouldDeliver = ({ to }) => to !== slow.id;
    cluster.submit(leader, 'missed');
    runTicks(2);
    leader.node.administer({ kind: 'take-snapshot', dropLogUpTo: Infinity }, () => undefined);
    runTicks(2);

    // Reconnect it, and note how many commands it has applied when the snapshot arrives.
    cluster.shouldDeliver = () => true;
    let appliedCommands = 0;
    const isInstalled = (): boolean => {
      if (slow.events.some(({ kind }) => kind === 'snapshot-installed')) return true;
      appliedCommands = slow.machine.bodies.length;
      return false;
    };
    expect(runTicks(40, isInstalled)).toBe(true);

    expect(appliedCommands, 'the entry was partly applied').toBeLessThan(COMMANDS.length);
    const { appliedIndex, stateHash } = leader.node.status();
    expect(slow.node.status()).toMatchObject({ appliedIndex, stateHash });
  });
});
