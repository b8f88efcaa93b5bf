/*
 * `TestCluster` detects a `takeSnapshot` that reads live state, and accepts every correct one.
 *
 * A snapshot is a sequence of pieces, which a replica may read while later commands are applied. The pieces
 * must still show the state at the time of the call. The machine here is a map, and each command or piece has
 * two bytes: a key and its value.
 */

import { describe, expect, it } from 'vitest';
import { bodyOf, type CommittedCommand } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';

type Rows = Map<number, { value: number }>;
type TakeSnapshot = (rows: Rows) => Iterable<Uint8Array>;

const pieceOf = ([key, { value }]: readonly [number, { value: number }]) => Uint8Array.of(key, value);

/**
 * A machine with this `takeSnapshot`. Its commands are idempotent, so replaying them hides a faulty snapshot
 * from `stateHash`.
 */
function storeWith(takeSnapshot: TakeSnapshot, { hasHash = true } = {}) {
  let rows: Rows = new Map();
  return {
    apply(command: CommittedCommand) {
      const [key = 0, value = 0] = bodyOf(command);
      // An existing row is changed in place.
      rows.set(key, Object.assign(rows.get(key) ?? {}, { value }));
    },
    takeSnapshot: () => takeSnapshot(rows),
    beginRestore() {
      const restored: Rows = new Map();
      return {
        add([key, value]: Uint8Array): void {
          // Some of the snapshots below begin with a piece of one byte, which is no row.
          if (value !== undefined) restored.set(key!, { value });
        },
        finish(): void {
          rows = restored;
        },
      };
    },
    ...(hasHash && { stateHash: () => [...rows].map(pieceOf).map(String).toSorted().join(' ') }),
  };
}

/** Proposes one command at a time, as a simple test does. Returns the simulated time that this took. */
async function run(
  takeSnapshot: TakeSnapshot,
  { hasHash = true, checkSnapshots = true } = {},
): Promise<number> {
  const machine = () => storeWith(takeSnapshot, { hasHash });
  const cluster = await TestCluster.start({ machine, snapshotEveryBytes: 1_000, checkSnapshots });

  for (let value = 0; value < 40; value += 1)
    await cluster.until(cluster.replica('n1').propose(Uint8Array.of(value % 5, value)));
  await cluster.settle();

  expect(cluster.replica('n1').counters().snapshotsTaken).toBeGreaterThan(0);
  return cluster.clock.nowMs;
}

// A replica reads the first piece at once, and may apply commands before it reads the others. So a generator
// must copy all of the state before its first piece, which none of these does.
const FAULTY = {
  *'iterates over the live map'(rows) {
    for (const row of rows) yield pieceOf(row);
  },
  *'copies the map, but not the values that commands change in place'(rows) {
    for (const row of Array.from(rows)) yield pieceOf(row);
  },
  *'copies the state after its first piece'(rows) {
    yield Uint8Array.of(0);
    yield* Array.from(rows, pieceOf);
  },
} satisfies Record<string, TakeSnapshot>;

let calls = 0;
const CORRECT = {
  'returns an array': (rows) => Array.from(rows, pieceOf),
  'orders its pieces differently each time'(rows) {
    calls += 1;
    const pieces = Array.from(rows, pieceOf);
    return calls % 2 === 0 ? pieces : pieces.toReversed();
  },
  'begins with a serial number'(rows) {
    calls += 1;
    return [Uint8Array.of(calls), ...Array.from(rows, pieceOf)];
  },
  *'reuses one buffer'(rows) {
    const buffer = new Uint8Array(2);
    for (const piece of Array.from(rows, pieceOf)) {
      buffer.set(piece);
      yield buffer;
    }
  },
} satisfies Record<string, TakeSnapshot>;

describe.each([
  ['with', true],
  ['without', false],
])('TestCluster, for a machine %s stateHash,', (_, hasHash) => {
  it.each(Object.entries(FAULTY))('fails if takeSnapshot %s', async (_, takeSnapshot) => {
    await expect(run(takeSnapshot, { hasHash })).rejects.toThrow(
      /^n\d: takeSnapshot returns pieces that change/,
    );
  });

  it.each(Object.entries(CORRECT))('passes if takeSnapshot %s', async (_, takeSnapshot) => {
    expect(await run(takeSnapshot, { hasHash })).toBeGreaterThan(0);
  });
});

describe("TestCluster's check of snapshots", () => {
  const live = FAULTY['iterates over the live map'];

  it('needs only one command after a requested snapshot', async () => {
    const cluster = await TestCluster.start({ machine: () => storeWith(live) });
    const replica = cluster.replica('n1');
    await cluster.until(replica.propose(Uint8Array.of(1, 1)));
    await cluster.until(replica.takeSnapshot());
    await cluster.settle();

    await cluster.until(replica.propose(Uint8Array.of(2, 2)));
    await expect(cluster.settle()).rejects.toThrow('n1: takeSnapshot returns pieces that change');
  });

  it('reports a snapshot that throws after later commands', async () => {
    function* brittle(rows: Rows) {
      const { value } = rows.get(0)!;
      yield Uint8Array.of(0);
      if (rows.get(0)!.value !== value) throw new Error('the map has changed');
    }

    await expect(run(brittle)).rejects.toThrow('failed after later commands (Error: the map has changed)');
  });

  it('can be switched off, and does not change the timing of a run', async () => {
    expect(await run(live, { checkSnapshots: false })).toBe(await run(CORRECT['returns an array']));
  });
});
