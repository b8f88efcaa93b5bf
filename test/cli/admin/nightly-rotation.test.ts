/* Tests which nightly backups are deleted. A backup is a text here, and is good if that text is "good". */

import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { refuseFolder } from '../../../src/cli/admin/last-good-backup.ts';
import { expiredBackups, nightlyName, rotate } from '../../../src/cli/admin/nightly-rotation.ts';

const NOW_MS = Date.parse('2026-12-30T03:12:05Z');
const DAY_MS = 24 * 3_600_000;
const CLUSTER = '3fa94c01'.repeat(4);
const NEW_CLUSTER = 'b'.repeat(32);

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-rotation-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Writes a backup of this age, and returns its name. */
function backUp(daysAgo: number, text = 'good', cluster = CLUSTER): string {
  const name = nightlyName(NOW_MS - daysAgo * DAY_MS, cluster);
  writeFileSync(join(folder, name), text);
  return name;
}

/** Writes the backups of seven nights, of which the last has this age. Returns their names. */
const backUpWeek = (daysAgo: number, text = 'good'): readonly string[] =>
  [6, 5, 4, 3, 2, 1, 0].map((days) => backUp(daysAgo + days, text));

/** Rotates while this cluster runs, and returns what is left in the folder. */
async function rotated(clusterId: string | null = CLUSTER): Promise<readonly string[]> {
  await rotate(folder, { nowMs: NOW_MS, clusterId }, async (backups) =>
    backups.findLast(({ name }) => readFileSync(join(folder, name), 'utf8') === 'good'),
  );
  return readdirSync(folder).toSorted();
}

describe('rotation of nightly backups', () => {
  it('names a backup after its time and its cluster', () => {
    expect(backUp(0)).toBe('nightly-2026-12-30T031205Z-3fa94c01.backup');
  });

  it('deletes a backup in the seventh night, also if that run starts two hours earlier', async () => {
    backUp(7 - 2 / 24);
    const kept = [6 + 2 / 24, 5, 4, 3, 2, 1, 0.5, 0].map((days) => backUp(days));
    expect(await rotated()).toEqual(kept);
  });

  it.each([CLUSTER, null])('keeps the seven newest at any age if the running cluster is %s', async (id) => {
    backUp(400);
    const week = backUpWeek(365);
    expect(await rotated(id)).toEqual(week);
    expect(expiredBackups(folder, { nowMs: NOW_MS, clusterId: id })).toEqual([]);
  });

  it('keeps the last good backup behind seven damaged ones, until there is a newer good one', async () => {
    backUp(21);
    const lastGood = backUp(20);
    backUp(19, 'damaged');
    const damaged = backUpWeek(1, 'damaged');

    expect(await rotated()).toEqual([lastGood, ...damaged]);
    expect(expiredBackups(folder, { nowMs: NOW_MS, clusterId: CLUSTER })).toMatchObject([{ name: lastGood }]);

    const today = backUp(0);
    expect(await rotated()).toEqual([...damaged.slice(1), today]);
  });

  it('deletes nothing if no backup verifies', async () => {
    const all = [backUp(30, 'damaged'), ...backUpWeek(8, 'damaged')];
    expect(await rotated()).toEqual(all);
  });

  it('keeps the last backup of a lost cluster although a new cluster has one', async () => {
    backUp(10);
    const kept = [backUp(9), backUp(0, 'good', NEW_CLUSTER)];
    expect(await rotated(NEW_CLUSTER)).toEqual(kept);
  });

  it('keeps backups from the future, and does not count them among the seven newest', async () => {
    backUp(30);
    const kept = [...backUpWeek(10), ...backUpWeek(-400)];
    expect(await rotated()).toEqual(kept);
  });

  it('removes the parts of expired and unfinished backups, and no other file', async () => {
    const [expired, recent] = [backUp(8), backUp(1)];
    const unfinished = nightlyName(NOW_MS, CLUSTER);
    for (const name of [expired, recent, unfinished]) {
      mkdirSync(join(folder, `${name}.files`));
      writeFileSync(join(folder, `${name}.files`, 'picture'), '');
      writeFileSync(join(folder, `${name}.missing.json`), '');
    }
    const foreign = ['Mon.backup', `${expired}.gpg`, 'nightly-2026-13-45T000000Z-3fa94c01.backup'];
    for (const name of [`${unfinished}.0123abcd.part`, ...foreign]) writeFileSync(join(folder, name), '');

    expect(await rotated(NEW_CLUSTER)).toEqual(
      [recent, `${recent}.files`, `${recent}.missing.json`, ...foreign].toSorted(),
    );
  });
});

it('suggests the latest backup of a folder that was given in place of a file', () => {
  const latest = 'nightly-2026-12-30T031205Z-3fa94c01.backup';
  for (const name of [latest, latest.replace('-30T', '-29T')]) writeFileSync(join(folder, name), '');

  expect(() => refuseFolder(folder)).toThrow(latest);
  expect(() => refuseFolder(join(folder, latest))).not.toThrow();
});
