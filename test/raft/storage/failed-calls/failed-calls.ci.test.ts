/*
 * Fails each call that an operation makes to the simulated disk, in each way, and then cuts the power.
 * Whatever the data folder has reported as stored must be there. `test/disk/failed-calls` checks that the
 * real disk keeps the promises of the simulated one.
 */

import { describe, expect, it } from 'vitest';
import { withSizes } from '../../../../src/base/fixed-size.ts';
import { DiskError } from '../../../../src/disk/disk.ts';
import { readIdentity } from '../../../../src/raft/storage/folder-identity.ts';
import { SimDisk, SimPowerCut, type KeepSector } from '../../../../src/raft/testing/sim-disk.ts';
import {
  cutLastBatch,
  deleteLog,
  FIRST_SEGMENT,
  flipBitMidLog,
  openAsOtherNode,
  type Damage,
} from '../folder-damage.ts';
import { CLUSTER_ID, expectNothingDeleted, FolderFixture, memberFolder } from '../folder-fixture.ts';
import { batchOf, contentsOf, hardStateOf } from '../log-fixture.ts';
import { FailingDisk, type Fault } from './failing-disk.ts';
import { FolderUser, NodeStopped } from './folder-user.ts';

const FAULTS: readonly Fault[] = [
  { code: 'io', isLate: false },
  { code: 'io', isLate: true },
  { code: 'no-space', isLate: true },
  { code: 'too-many-files', isLate: false },
  { code: 'power-cut', isLate: false },
  { code: 'power-cut', isLate: true },
];

/** What a power cut leaves of the unsynced sectors. With `restart`, the node first runs on for a while. */
const ENDINGS = ['nothing', 'odd sectors', 'even sectors', 'restart'] as const;
type Ending = (typeof ENDINGS)[number];

const keepOf =
  (ending: Ending): KeepSector =>
  (_file, offset) =>
    ending === ((offset >> 9) % 2 === 0 ? 'even sectors' : 'odd sectors');

/** Two such entries fill a segment. */
const HALF = 1_800;

interface Operation {
  readonly prepare?: (user: FolderUser) => void;
  readonly run: (user: FolderUser) => void;
  /** The calls that it must make at least twice, so that each of its loops has a second round. */
  readonly repeats: readonly RegExp[];
}

/** Leaves a log of three segments, and a snapshot. */
function fill(user: FolderUser): void {
  user.open();
  user.vote('n1');
  for (let entry = 1; entry <= 5; entry += 1) user.append([HALF]);
  user.settle();
  user.rememberCluster(CLUSTER_ID);
  user.takeSnapshot(1);
}

const OPERATIONS: Readonly<Record<string, Operation>> = {
  'the first start': {
    prepare: () => undefined,
    run: (user) => {
      user.open();
      user.vote('n1');
    },
    repeats: [/^reserve/],
  },
  appends: {
    run: (user) => {
      for (const sizes of [[600], [20, 20], [600]]) user.append(sizes);
      user.settle();
      user.append([20]);
    },
    repeats: [/^sync log-0+3/],
  },
  'new segments': {
    // The second batch needs a larger segment than the one that is ready.
    run: (user) => [[HALF, HALF], [5_000], [HALF]].forEach((sizes) => user.append(sizes)),
    repeats: [/^reserve log-0+5/, /^sync log-0+4/, /^sync log-0+5/],
  },
  votes: {
    run: (user) => ['n2', 'n3', 'n1'].forEach((candidate) => user.vote(candidate)),
    repeats: [/^sync/],
  },
  truncations: {
    run: (user) => {
      user.append([HALF, HALF], 4);
      user.append([20], 2);
      user.settle();
      user.compact();
    },
    repeats: [/^sync log-0+4/],
  },
  'written snapshots': {
    run: (user) => [2, 3].forEach((index) => user.takeSnapshot(index)),
    repeats: [/^publish/, /^remove snapshot/],
  },
  'a received snapshot': {
    run: (user) => user.receiveSnapshot(),
    repeats: [/^sync snapshot-received/, /^remove log/],
  },
  compaction: {
    prepare: (user) => {
      fill(user);
      user.takeSnapshot(5);
    },
    run: (user) => {
      user.compact();
      user.fixture.folder.store.endSegment!(() => user.compact());
    },
    repeats: [/^remove log/],
  },
  'changes of the identity': {
    run: (user) => ['n2', 'n3'].forEach((voter) => user.rememberVoter(voter)),
    repeats: [/^replaceFile/],
  },
  'reading entries back': {
    run: (user) => user.readEntries(),
    repeats: [/^read log-0+1/, /^read log-0+2/],
  },
  'a start after a failed sync': {
    prepare: (user) => {
      fill(user);
      user.takeSnapshot(5);
      user.disk.failNext('sync');
      user.append([1_000, 600]);
      user.disk.completeAll();
      user.disk.kill(() => true);
    },
    run: (user) => user.open(),
    repeats: [/^writeDurably/, /^readRange snapshot/, /^readFile log/],
  },
};

/** Runs code until it ends, or its process would. Returns whether the process is still running. */
function survives(code: () => void): boolean {
  try {
    code();
    return true;
  } catch (error) {
    if ([NodeStopped, SimPowerCut, DiskError].some((type) => error instanceof type)) return false;
    throw error;
  }
}

/** Whether a node must run on after this fault, or must stop. Null if it may do either. */
function runsOn(call: string, { code }: Fault): boolean | null {
  if (code === 'power-cut') return false;
  // The next snapshot tries again, and a leftover file only wastes space.
  if (/^(read|remove) |\.part$/.test(call)) return true;
  // The contents of the disk are now unknown.
  if (code === 'io' || call.startsWith('sync')) return false;
  // A shortage may prevent a start, but it stops no open log.
  return /^(write|reserve) /.test(call) ? true : null;
}

/** Calls `play` for each call, fault and ending, and names the case that fails. */
function forEachFailure(
  calls: readonly string[],
  play: (call: number, fault: Fault, ending: Ending) => void,
): void {
  for (const [call, name] of calls.entries()) {
    // A read changes nothing, so one error tells as much as all.
    const isRead = /^(read|list)/.test(name);
    for (const fault of isRead ? FAULTS.slice(0, 1) : FAULTS) {
      for (const ending of isRead ? ENDINGS.slice(-1) : ENDINGS) {
        try {
          withSizes('small', () => play(call, fault, ending));
        } catch (cause) {
          throw new Error(`call ${call} (${name}), ${JSON.stringify(fault)}, ${ending}`, { cause });
        }
      }
    }
  }
}

const expectRepeated = (calls: readonly string[], patterns: readonly RegExp[]): void =>
  expect(patterns.filter((pattern) => calls.filter((call) => pattern.test(call)).length < 2)).toEqual([]);

/** Prepares a folder, and runs the operation on it with one fault. */
function disturb({ prepare = fill, run }: Operation, call: number, fault: Fault) {
  const user = new FolderUser();
  prepare(user);
  user.disk.failCall(call, fault);
  const isRunning = survives(() => {
    run(user);
    user.settle();
  });
  user.disk.heal();
  return { user, isRunning };
}

/** The marks and seals must be in place, so that the loss of the log's last segment does not go unnoticed. */
function expectLossIsNoticed(disk: SimDisk): void {
  const files = [...disk.durableFiles()];
  const used = files.filter(([name, bytes]) => name.endsWith('.seg') && bytes[0] !== 0).map(([name]) => name);
  const last = used.toSorted().at(-1)!;

  const copy = new SimDisk();
  for (const [name, bytes] of files) if (!name.endsWith('.seg') || name < last) copy.plant(name, bytes);
  expect(new FolderFixture(copy).open().doubt, `the doubt without ${last}`).not.toBeNull();
}

describe('a data folder with one failed disk call and a power cut', () => {
  it.each(Object.entries(OPERATIONS))('keeps what it reported as stored during %s', (_name, operation) => {
    const undisturbed = withSizes('small', () => disturb(operation, -1, FAULTS[0]!));
    const { calls } = undisturbed.user.disk;
    expect(undisturbed.isRunning).toBe(true);
    expectRepeated(calls, operation.repeats);

    forEachFailure(calls, (call, fault, ending) => {
      const { user, isRunning } = disturb(operation, call, fault);
      expect(user.disk.failedCall).toBe(calls[call]);

      expect(isRunning, 'whether the node runs on').toBe(runsOn(calls[call]!, fault) ?? isRunning);
      if (isRunning) expect(user.disk.list().filter((name) => name.endsWith('.part'))).toEqual([]);

      if (ending === 'restart') {
        if (!isRunning) {
          user.disk.kill(() => true);
          user.open();
        }
        user.vote('n2');
        user.append([20]);
        user.settle();
        user.readEntries();
        user.rememberCluster(CLUSTER_ID);
        expectLossIsNoticed(user.disk);
      }

      // The node may act on whatever it has recovered, so that must survive the next power cut.
      for (const keep of [keepOf(ending), keepOf('nothing')]) {
        user.disk.crash(keep);
        user.open();
      }
      user.expectIdentityAndPieces();
      user.settle();
      const leftovers = user.disk.list().filter((name) => name.startsWith('snapshot'));
      expect(leftovers.length, 'the files of snapshots').toBeLessThanOrEqual(1);
    });
  });

  it('syncs a snapshot twice before its last piece, so that a later sync could hide a failed one', () => {
    const { user } = withSizes('small', () => disturb(OPERATIONS['written snapshots']!, -1, FAULTS[0]!));
    const kinds = user.disk.calls.map((call) => call.split(' ')[0]).join(' ');
    expect(kinds).toMatch(/^create (write write sync ){2}write write sync publish/);
  });
});

const forgetAll: Damage = ({ folder }) => folder.noteForgotten('the log is wrong', 'useless');

describe('the repair of a data folder, with one failed disk call and a power cut', () => {
  it.each<[string, Damage, readonly RegExp[]]>([
    ['a lost tail', cutLastBatch, [/^writeDurably/]],
    ['a flipped bit', flipBitMidLog, [/^writeDurably/, /^rename/]],
    // This leaves the vote, and cuts off several blocks of its segment.
    ['damage early in a segment', (fixture) => fixture.flip(FIRST_SEGMENT, 4_300), [/^writeDurably/]],
    ['a deleted log', deleteLog, [/^replaceFile/]],
    ['the files of another node', openAsOtherNode, [/^rename/]],
    ['a log that peers proved useless', forgetAll, [/^rename/]],
  ])('ends with the same log, a new ID and all old data after %s', (_name, damage, repeats) => {
    const damaged = memberFolder();
    const oldId = damaged.folder.folderId;
    damage(damaged);
    const before = damaged.fileContents();

    const repair = (call: number, fault: Fault) => {
      const disk = new FailingDisk();
      for (const [name, bytes] of before) disk.plant(name, bytes);
      const fixture = new FolderFixture(disk, 2);
      fixture.nodeId = damaged.nodeId;

      let doubt: string | undefined;
      disk.failCall(call, fault);
      survives(() => {
        doubt = fixture.open().doubt?.kind;
        disk.completeAll();
      });
      disk.heal();
      return { fixture, disk, doubt };
    };

    const undisturbed = withSizes('small', () => repair(-1, FAULTS[0]!));
    const calls = [...undisturbed.disk.calls];
    const { entries } = contentsOf(undisturbed.fixture.folder.recovered);
    expectRepeated(calls, repeats);

    forEachFailure(calls, (call, fault, ending) => {
      const { fixture, disk, doubt } = repair(call, fault);
      if (ending === 'restart') disk.kill(() => true);
      else disk.crash(keepOf(ending));

      const reopened = fixture.open();
      expect(doubt ?? reopened.doubt?.kind, 'the reported loss').toBe(undisturbed.doubt);
      expect(reopened.folderId).not.toBe(oldId);
      // Only the log's own first write may be torn. The damaged records are gone.
      if (!calls.slice(0, call + 1).some((name) => name.startsWith('write ')))
        expect(reopened.recovered.tornTail).toBeNull();
      fixture.append(batchOf({ hardState: hardStateOf(9, 'n3') }));
      expect(readIdentity(disk)?.doubt).toBeNull();

      disk.crash(keepOf('nothing'));
      const repaired = fixture.open();
      expect([repaired.doubt, repaired.folderId]).toEqual([null, reopened.folderId]);
      expect(contentsOf(repaired.recovered)).toMatchObject({ hardState: hardStateOf(9, 'n3'), entries });
      expectNothingDeleted(before, fixture);
    });
  });
});
