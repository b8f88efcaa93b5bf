/*
 * A running node restores files that disappear from its data folder: `tend()` is the periodic check. These
 * tests cover files that an operator may delete or edit: a damaged log segment that was set aside, a backup,
 * and joined.json, which the node itself needs.
 */

import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openRaftFolder } from '../../src/raft/runtime/raft-folder.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** Opens a data folder that contains this file. */
async function folderWith(name: string) {
  const path = temporaryFolder();
  const file = join(path, name);
  writeFileSync(file, 'old');
  const warnings: string[] = [];
  const folder = await openRaftFolder({
    path,
    nodeId: 'n1',
    segmentBytes: 65_536,
    configured: ['n1'],
    onAlarm: () => undefined,
    onFailure: () => undefined,
    onFolder: ({ message }) => warnings.push(message),
  });
  onTestFinished(() => folder.close());
  return { folder, file, alarms: warnings };
}

it.each(['aside-0001-damaged-log-0000000003.seg', 'tuesday.backup'])(
  '%s is not restored and raises no warning if it is deleted while the node runs',
  async (name) => {
    const { folder, file, alarms: warnings } = await folderWith(name);
    rmSync(file);
    folder.tend();
    expect([existsSync(file), warnings]).toEqual([false, []]);
  },
);

it('joined.json keeps the contents that an editor saved, and is restored if it is deleted', async () => {
  const { folder, file, alarms: warnings } = await folderWith('joined.json');
  writeFileSync(`${file}~`, 'new');
  renameSync(`${file}~`, file);
  folder.tend();
  expect([readFileSync(file, 'utf8'), warnings]).toEqual(['new', []]);
  rmSync(file);
  folder.tend();
  expect(readFileSync(file, 'utf8')).toBe('new');
});
