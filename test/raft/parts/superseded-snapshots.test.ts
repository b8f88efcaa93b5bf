/*
 * Taking, receiving and loading a snapshot need many steps, and a newer snapshot can supersede them at any.
 * The result must be that of a run which began with the newer one. A step is a turn, or one disk operation.
 */

import { crc32 } from 'node:zlib';
import { expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { ENDED } from '../../../src/raft/driver/incarnation-payload.ts';
import { Sessions } from '../../../src/raft/driver/sessions.ts';
import * as state from '../../../src/raft/driver/snapshot-state.ts';
import { SnapshotReceiver, snapshotFileId } from '../../../src/raft/driver/snapshot-transfer.ts';
import { DEFAULT_SUPPORTED_VERSIONS as program, FIRST_VERSIONS } from '../../../src/raft/driver/versions.ts';
import { MAX_PIECE_BYTES, PieceReader } from '../../../src/raft/storage/snapshot-file.ts';
import { SnapshotFolder } from '../../../src/raft/storage/snapshot-folder.ts';
import type { StoredSnapshot } from '../../../src/raft/storage/stores.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

const LEADERSHIP = { term: term(1), leader: nodeId('n1') };
const SIZES = [0, 1, MAX_PIECE_BYTES, MAX_PIECE_BYTES + 1, 3 * MAX_PIECE_BYTES, 24];
const digest = (bytes: Uint8Array) => `${bytes.length} bytes, ${crc32(bytes)}`;

/** Its head has two pieces, because of the long names. */
function stateAt(index: number) {
  const names = ['a', 'b'].map((name) => nodeId(`${name}${index}`.padEnd(40_000)));
  const sessions = Sessions.of(names.map((name) => [name, { incarnation: 1, nonce: ENDED, lastSeq: index }]));
  const head = state.encodeSnapshotHead({ versions: FIRST_VERSIONS, sessions });
  const pieces = SIZES.map((size, at) => new Uint8Array(size).fill(index + at));
  const meta = { index: logIndex(index), term: term(1), clusterTimeMs: 0, members: Uint8Array.of(1) };
  const freeze = () => ({ meta, pieces: [...head, ...state.storedPieces(pieces.values())].values() });
  return { freeze, content: [...pieces, ...head].map(digest) };
}

type Snapshot = ReturnType<typeof stateAt> & { stored: StoredSnapshot; bytes: Uint8Array };

/** A node's parts for snapshots. It gets a turn only if it asks for one, and has time for one piece in it. */
function newNode(onFailed = (why: string): unknown => expect.fail(why)) {
  const disk = new SimDisk();
  const store = new SnapshotFolder(disk, null, () => undefined);
  const results: unknown[] = [];
  const deliveries: (() => void)[] = [];
  let [wantsTurn, acknowledged, steps] = [false, '', 0];

  const schedule = () => void (wantsTurn = true);
  const parts = { store, time: { hasTimeLeft: false }, nowMs: () => 0, schedule, onFailed };
  const taker = new state.SnapshotTaker({ ...parts, onTaken: (stored) => results.push(stored) });
  const receiver = new SnapshotReceiver({
    ...parts,
    onBegin: () => taker.abandon(),
    sendProgress: (_to, { file, received }) => (acknowledged = `${received} of ${file.index}`),
    received: (_from, _term, stored) => results.push(stored, acknowledged),
  });
  const beginRestore = (pieces: string[] = [], indexes = ['more', 'more']) => ({
    add: (piece: Uint8Array) => pieces.push(digest(piece)),
    derive: () => indexes.pop() ?? 'done',
    finish: () => results.push(...indexes, ...pieces),
  });
  // Like the folder, this keeps an outdated file until its reader is closed.
  const read = ({ meta, bytes }: StoredSnapshot) =>
    new PieceReader(disk, `${meta.index}`, bytes, () => disk.remove(`${meta.index}`));
  const loader = new state.SnapshotLoader({
    ...parts,
    program,
    machine: { beginRestore } as never,
    store: { read },
  });

  function turn() {
    wantsTurn = false;
    taker.turn();
    const loaded = loader.turn();
    loaded?.swap();
    if (loaded !== null) results.push(...state.encodeSnapshotHead(loaded.head).map(digest));
  }

  /** Returns whether there was anything to do. */
  function step(): boolean {
    const due = [wantsTurn && turn, deliveries.length > 0 && (() => deliveries.shift()!())];
    const possible = [...due, ...disk.pending.map((_, at) => () => disk.complete(at))].filter((it) => !!it);
    possible[(steps += 1) % possible.length]?.();
    return possible.length > 0;
  }

  const begin = {
    taking({ freeze }: Pick<Snapshot, 'freeze'>) {
      taker.abandon();
      taker.begin(freeze);
    },
    loading({ stored, bytes }: Snapshot) {
      disk.plant(`${stored.meta.index}`, bytes);
      loader.begin(stored);
    },
    receiving({ stored, bytes }: Snapshot) {
      const offsets = [0, 1, 20, 70_000, 200_000, bytes.length - 2];
      const file = { term: LEADERSHIP.term, file: snapshotFileId(stored) };
      const chunks = offsets.map((offset, at) => ({
        ...file,
        offset,
        bytes: bytes.subarray(offset, offsets[at + 1]),
      }));
      // The older file's remaining chunks arrive after the first one of the newer file.
      const [first, ...others] = chunks.map(
        (chunk) => () => receiver.chunk(LEADERSHIP.leader, chunk, LEADERSHIP),
      );
      first!();
      deliveries.push(...others);
    },
  };

  function finish() {
    while (step());
    const files = disk.list().map((name) => `${name}: ${digest(disk.readFile(name))}`);
    return { results, files, newest: store.newest, isBusy: taker.isBusy || receiver.isBusy || loader.isBusy };
  }
  return { disk, results, begin, step, finish };
}

function snapshotAt(index: number): Snapshot {
  const { begin, finish, disk } = newNode();
  begin.taking(stateAt(index));
  return { ...stateAt(index), stored: finish().newest!, bytes: disk.readFile(disk.list()[0]!) };
}

it.each([
  ['taking', 'taking'],
  ['taking', 'receiving'],
  ['receiving', 'receiving'],
  ['loading', 'loading'],
] as const)('%s a snapshot leaves no trace if %s a newer one supersedes it at any step', (first, second) => {
  const [older, newer] = [snapshotAt(10), snapshotAt(20)];
  const fresh = newNode();
  fresh.begin[second](newer);
  const expected = fresh.finish();
  const results = {
    taking: [newer.stored],
    receiving: [newer.stored, `${newer.bytes.length} of 20`],
    loading: newer.content,
  };
  expect(expected).toMatchObject({ results: results[second], isBusy: false });

  for (let steps = 0, isUnderWay = true; isUnderWay; steps += 1) {
    const node = newNode();
    node.begin[first](older);
    for (let left = steps; left > 0; left -= 1) isUnderWay = node.step();

    node.results.length = 0;
    node.begin[second](newer);
    expect(node.finish(), `after ${steps} steps`).toEqual(expected);
  }
});

it.each(['create', 'write', 'sync', 'publish'] as const)(
  'a snapshot is given up if a %s fails',
  (operation) => {
    for (const work of ['taking', 'receiving'] as const) {
      const failures: string[] = [];
      const node = newNode((why) => failures.push(why));
      node.disk.failNext(operation);
      node.begin[work](snapshotAt(10));
      expect(node.finish()).toEqual({ results: [], files: [], newest: null, isBusy: false });
      expect(failures).toEqual([expect.not.stringContaining('does not match')]);
    }
  },
);

it('no state is loaded from a snapshot that is damaged near its end', () => {
  const [node, snapshot] = [newNode(), snapshotAt(10)];
  node.begin.loading({ ...snapshot, bytes: Uint8Array.from(snapshot.bytes).fill(0, -200, -100) });
  expect(node.finish).toThrow(/damaged|checksum/);
  expect(node.results).toEqual([]);
});
