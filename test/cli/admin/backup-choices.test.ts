/*
 * Tests the choices of restore, rotation and pruning on every small inventory. No folder and no node exists.
 *
 * Three nightly backups of one cluster refer to two files. The tests number them from the oldest chat (0) to
 * the newest (2).
 *
 * No combination of their faults may lose a last copy. `backup-inventory.ci.test.ts` shows that the inventory
 * of a real folder is true.
 */

import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import {
  chooseCopies,
  choosePruning,
  chooseRestore,
  chooseRotation,
  type Rotation,
} from '../../../src/cli/admin/backup-choices.ts';
import type { Inventory } from '../../../src/cli/admin/backup-inventory.ts';
import { nightlyName, parseNightlyName } from '../../../src/cli/admin/nightly-rotation.ts';

const NOW_MS = Date.parse('2026-12-30T03:12:05Z');
const CLUSTER = 'a'.repeat(32);
const OTHER_CLUSTER = 'b'.repeat(32);
const FILES = ['one', 'two'].map((id) => ({ id, name: id, type: '', bytes: 1, checksum: id }));

const COPIES = ['intact', 'missing', 'lost', 'damaged', 'unreadable'] as const;
const SNAPSHOTS = ['intact', 'damaged', 'unreadable', 'gone'] as const;
type Copy = (typeof COPIES)[number];

interface Given {
  readonly name: string;
  readonly index: number;
  readonly clusterId: string;
  readonly snapshot: (typeof SNAPSHOTS)[number];
  readonly hasHead: boolean;
  /** One for each file that its chat refers to. */
  readonly copies: readonly Copy[];
}

function given(daysAgo: number, index: number, changes: Partial<Given> = {}): Given {
  const { clusterId = CLUSTER } = changes;
  const name = nightlyName(NOW_MS - daysAgo * DAY_MS, clusterId);
  return { name, index, clusterId, snapshot: 'intact', hasHead: true, copies: [], ...changes };
}

/** `asked` collects the name of each snapshot that is loaded, and NAME/ID for each file that is hashed. */
function inventoryOf(all: readonly Given[], asked = new Set<string>()): Inventory {
  const byName = new Map(all.map((backup) => [backup.name, backup]));
  const sorted = [...byName.keys()].toSorted().map((name) => byName.get(name)!);
  return {
    nowMs: NOW_MS,
    backups: sorted
      .filter(({ snapshot }) => snapshot !== 'gone')
      .map(({ name, index, clusterId, hasHead }) => ({
        name,
        nightly: parseNightlyName(name),
        head: hasHead ? { clusterId, index } : null,
      })),
    leftovers: sorted.filter(({ snapshot }) => snapshot === 'gone').map(({ name }) => name),
    holders: sorted.map(({ name }) => name),
    isSymlinked: () => false,
    snapshotOf: async (name) => {
      asked.add(name);
      const { snapshot, copies } = byName.get(name)!;
      if (snapshot === 'gone') throw new Error(`${name} has no snapshot`);
      if (snapshot !== 'intact') return { kind: snapshot, why: '' };

      const files = FILES.slice(0, copies.length);
      const lostIds = new Set(files.filter((_file, at) => copies[at] === 'lost').map(({ id }) => id));
      return { kind: 'intact', summary: '', files, lostIds };
    },
    conditionOf: async (name, file) => {
      asked.add(`${name}/${file.id}`);
      const copy = byName.get(name)!.copies[FILES.indexOf(file)] ?? 'missing';
      return copy === 'lost' ? 'missing' : copy;
    },
  };
}

const tuples = <Item>(items: readonly Item[], length: number): Item[][] =>
  length === 0 ? [[]] : tuples(items, length - 1).flatMap((rest) => items.map((item) => [...rest, item]));

/** Yields every combination of the copies of two files, and then of the snapshots and one file's copies. */
function* folders(ages: readonly number[]): Generator<readonly Given[]> {
  const three = (changes: (at: number) => Partial<Given>) =>
    ages.map((age, at) => given(age, at + 1, changes(at)));

  for (const copies of tuples(COPIES, 6)) yield three((at) => ({ copies: copies.slice(2 * at, 2 * at + 2) }));
  for (const snapshots of tuples(SNAPSHOTS, 3))
    for (const copies of tuples(COPIES, 3))
      yield three((at) => ({ snapshot: snapshots[at]!, copies: [copies[at]!] }));
}

/** Compares as text, which is several times faster than `expect`. */
function checkEqual(actual: unknown, expected: unknown, backups: readonly Given[]): void {
  if (JSON.stringify(actual) !== JSON.stringify(expected))
    expect(actual, JSON.stringify(backups)).toEqual(expected);
}

const loads = ({ snapshot }: Given): boolean => snapshot === 'intact';
const verifies = (backup: Given): boolean =>
  loads(backup) && backup.copies.every((copy) => copy === 'intact' || copy === 'lost');

/** The unreadable snapshots that are newer than every one that loads. */
const inDoubt = (backups: readonly Given[]): readonly Given[] =>
  backups.slice(backups.findLastIndex(loads) + 1).filter(({ snapshot }) => snapshot === 'unreadable');

/** Checks that a rotation deletes no last copy, and keeps nothing else. */
function checkRotation(backups: readonly Given[], expired: readonly Given[], rotation: Rotation): void {
  const newest = backups.findLast(loads);
  const lastGood = backups.findLast(verifies);
  const inWeek = backups.filter((backup) => !expired.includes(backup));
  const forMessages = backups.filter(
    (backup) =>
      backup.snapshot !== 'gone' &&
      (lastGood === undefined || [lastGood, newest, ...inDoubt(backups), ...inWeek].includes(backup)),
  );

  const spared = FILES.slice(0, newest?.copies.length ?? 0).flatMap(({ id }, at) => {
    const staying = [newest!, ...forMessages.filter((backup) => inWeek.includes(backup))];
    if (staying.some(({ copies }) => copies[at] === 'intact')) return [];

    // One that stays for its messages is named in preference. A leftover comes last, as it may be unfinished.
    const others = backups.filter((backup) => !(inWeek.includes(backup) && forMessages.includes(backup)));
    const intact = others.filter(({ copies }) => copies[at] === 'intact');
    const holder =
      intact.findLast((backup) => forMessages.includes(backup)) ??
      intact.findLast(({ snapshot }) => snapshot !== 'gone') ??
      intact.at(-1);
    const holders =
      holder === undefined ? others.filter(({ copies }) => copies[at] === 'unreadable') : [holder];
    return holders.map(({ name }) => `${name}/${id}`);
  });

  const isSpared = ({ name }: Given): boolean => spared.some((path) => path.startsWith(name));
  const namesOf = (some: readonly Given[]): string[] => some.map(({ name }) => name).toSorted();
  checkEqual(
    {
      kept: rotation.kept.toSorted(),
      spared: [...rotation.spared]
        .flatMap(([name, files]) => files.map(({ id }) => `${name}/${id}`))
        .toSorted(),
      deleted: rotation.deleted.toSorted(),
    },
    {
      kept: namesOf(forMessages.filter((backup) => expired.includes(backup))),
      spared: spared.toSorted(),
      deleted: namesOf(backups.filter((backup) => !forMessages.includes(backup) && !isSpared(backup))),
    },
    backups,
  );
}

describe('in all 23,625 folders of three backups', () => {
  it('restore takes the newest messages even if the dates disagree, and each file from any backup', async () => {
    let count = 0;
    for (const backups of folders([1, 3, 2])) {
      count += 1;
      const inventory = inventoryOf(backups);
      const { chosen, faulty } = await chooseRestore(inventory);

      const newest = backups.findLast(loads);
      const passedOver = backups.filter(
        ({ index, snapshot }) => index > (newest?.index ?? 0) && snapshot !== 'gone',
      );
      checkEqual(chosen?.name, inDoubt(backups).length === 0 ? newest?.name : undefined, backups);
      checkEqual(
        faulty.map(({ name }) => name).toReversed(),
        passedOver.map(({ name }) => name),
        backups,
      );
      if (chosen === null) continue;

      const { checked, placeOf } = await chooseCopies(inventory, chosen);
      for (const [at, file] of chosen.files.entries()) {
        const conditions = COPIES.filter((condition) => checked[condition].includes(file));
        const isAnywhere = backups.some(({ copies }) => copies[at] === 'intact');
        const mayBeSomewhere = backups.some(({ copies }) => copies[at] === 'unreadable');
        const fault = mayBeSomewhere ? 'unreadable' : newest!.copies[at];
        checkEqual(conditions, [isAnywhere ? 'intact' : fault], backups);
        if (isAnywhere) checkEqual(await inventory.conditionOf(placeOf(file), file), 'intact', backups);
      }
    }
    expect(count).toBe(23_625);
  });

  it('rotation keeps exactly the last copies once all have expired', async () => {
    for (const backups of folders([10, 9, 8]))
      checkRotation(backups, backups, await chooseRotation(inventoryOf(backups), OTHER_CLUSTER));
  });

  it('pruning keeps exactly the last copies, and deletes nothing without a recent good backup', async () => {
    // Six older chats with recent dates fill the week, so that the two oldest dates have expired.
    const week = [6, 5, 4, 3, 2, 1].map((age) => given(age, 0, { snapshot: 'damaged' }));
    for (const backups of folders([10, 9, 0])) {
      const [oldest, middle, newest] = backups as [Given, Given, Given];
      const { rotation } = await choosePruning(inventoryOf([...week, ...backups]));

      checkEqual(rotation !== null, verifies(newest), backups);
      if (rotation !== null) checkRotation([oldest, middle, newest], [oldest, middle], rotation);
    }
  });
});

describe('rotation', () => {
  const week = (changes: Partial<Given> = {}, daysAgo = 0) =>
    [6, 5, 4, 3, 2, 1, 0].map((age) => given(age + daysAgo, 100 - age, changes));
  const rotate = (backups: readonly Given[], clusterId: string | null = CLUSTER) =>
    chooseRotation(inventoryOf(backups), clusterId);

  it('deletes a backup in the seventh night, also if that run starts two hours earlier', async () => {
    const expired = given(7 - 2 / 24, 1);
    expect((await rotate([expired, given(6 + 2 / 24, 2), ...week()])).deleted).toEqual([expired.name]);
  });

  it.each([CLUSTER, null])('keeps the seven newest at any age if the running cluster is %s', async (id) => {
    const oldest = given(400, 1);
    expect(await rotate([oldest, ...week({}, 365)], id)).toMatchObject({ kept: [], deleted: [oldest.name] });
  });

  it('keeps backups from the future, and does not count them among the seven newest', async () => {
    const oldest = given(30, 1);
    expect((await rotate([oldest, ...week({}, 10), ...week({}, -400)])).deleted).toEqual([oldest.name]);
  });

  it('keeps the last backup of a lost cluster although a new cluster has one', async () => {
    const [older, last] = [given(10, 1), given(9, 2)];
    const rotation = await rotate([older, last, given(0, 9, { clusterId: OTHER_CLUSTER })], OTHER_CLUSTER);
    expect(rotation).toMatchObject({ kept: [last.name], deleted: [older.name] });
  });

  it('spares no backup for a file that users have deleted', async () => {
    const expired = given(9, 1, { copies: ['intact', 'intact'] });
    expect((await rotate([expired, ...week({ copies: ['intact'] })])).deleted).toEqual([expired.name]);
  });

  it('spares no backup for a file that one made by hand has, and never deletes that one', async () => {
    const [expired, byHand] = [
      given(9, 2, { copies: ['intact'] }),
      given(9, 1, { name: 'mon', copies: ['intact'] }),
    ];
    expect((await rotate([expired, byHand, ...week({ copies: ['lost'] })])).deleted).toEqual([expired.name]);
  });

  it('spares the backup of an earlier cluster for a file that the restored one lacks', async () => {
    const [holder, last] = [given(10, 1, { copies: ['intact'] }), given(9, 2)];
    const restored = given(0, 1, { clusterId: OTHER_CLUSTER, copies: ['lost'] });
    expect([...(await rotate([holder, last, restored], OTHER_CLUSTER)).spared.keys()]).toEqual([holder.name]);
  });

  it('spares the backup with the highest index even if the dates disagree', async () => {
    const holders = [given(10, 2, { copies: ['intact'] }), given(9, 1, { copies: ['intact'] })];
    const { spared } = await rotate([...holders, ...week({ copies: ['lost'] })]);
    expect([...spared.keys()]).toEqual([holders[0]!.name]);
  });

  it('reads nothing while no backup has expired, and then only the newest if that is whole', async () => {
    const asked = new Set<string>();
    const backups = week({ copies: ['intact'] });
    await chooseRotation(inventoryOf(backups, asked), CLUSTER);
    expect([...asked]).toEqual([]);

    await chooseRotation(inventoryOf([given(9, 1, { copies: ['intact'] }), ...backups], asked), CLUSTER);
    const { name } = backups.at(-1)!;
    expect([...asked]).toEqual([name, `${name}/one`]);
  });
});

describe('restore', () => {
  const nightly = given(1, 5);
  const unreadable = { snapshot: 'unreadable', hasHead: false } as const;

  it.each([
    ['an older backup made by hand', given(0, 4, { name: 'mon' })],
    ['the same chat in a backup made by hand', given(0, 5, { name: 'mon' })],
    ['a damaged backup made by hand', given(0, 6, { name: 'mon', snapshot: 'damaged' })],
    ['an unreadable backup of an earlier night', given(2, 4, unreadable)],
  ])('chooses the nightly backup next to %s', async (_what, other) => {
    expect((await chooseRestore(inventoryOf([nightly, other]))).chosen?.name).toBe(nightly.name);
  });

  it.each([
    ['a newer backup made by hand', given(0, 6, { name: 'mon' })],
    ['a backup of another cluster made by hand', given(0, 1, { name: 'mon', clusterId: OTHER_CLUSTER })],
    ['a nightly backup of another cluster', given(0, 1, { clusterId: OTHER_CLUSTER })],
    ['a damaged backup of another cluster', given(9, 1, { clusterId: OTHER_CLUSTER, snapshot: 'damaged' })],
    ['an unreadable backup of a later night', given(0, 6, unreadable)],
    ['an unreadable backup made by hand', given(0, 6, { name: 'mon', ...unreadable })],
  ])('leaves the choice to the operator next to %s', async (_what, other) => {
    const { chosen, intact, faulty } = await chooseRestore(inventoryOf([nightly, other]));
    expect(chosen).toBeNull();
    expect([...intact, ...faulty].map(({ name }) => name)).toEqual([nightly.name, other.name]);
  });

  it('loads only the newest backup, and hashes no file, to choose it', async () => {
    const asked = new Set<string>();
    await chooseRestore(inventoryOf([given(2, 4, { copies: ['intact'] }), nightly], asked));
    expect([...asked]).toEqual([nightly.name]);
  });
});
