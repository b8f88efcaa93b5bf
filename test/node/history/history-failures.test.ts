/*
 * A node stops if it cannot read its history file (the old chat messages on disk). `HistoryFailures` saves
 * such stops in the data folder, so that the node warns after its restart. Each new instance stands for a
 * restart.
 */

import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { HistoryFailures } from '../../../src/node/history/history-failures.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const DAY_MS = 24 * 3_600_000;

describe('HistoryFailures', () => {
  let folder: string;

  beforeEach(() => {
    folder = temporaryFolder();
    mkdirSync(join(folder, 'notes'));
  });

  it('warns after a restart, for seven days after each failure', () => {
    expect(new HistoryFailures(folder).warnings(0)).toEqual([]);
    for (const day of [0, 3]) new HistoryFailures(folder).record(day * DAY_MS);
    const failures = new HistoryFailures(folder);
    expect(failures.warnings(6 * DAY_MS).join()).toMatch(/stopped 2 times .*last at 1970-01-04T/);
    expect(failures.warnings(8 * DAY_MS).join()).toContain('stopped once');
    expect(failures.warnings(10 * DAY_MS)).toEqual([]);
  });

  it('stops warning when the operator deletes the file that the warning names', () => {
    new HistoryFailures(folder).record(0);
    const failures = new HistoryFailures(folder);
    // The warning ends with "delete PATH".
    rmSync(failures.warnings(0).join().split(' delete ')[1]!);
    expect(failures.warnings(0)).toEqual([]);
  });

  it('does not throw if the failure cannot be recorded', () => {
    expect(() => new HistoryFailures(join(folder, 'missing')).record(0)).not.toThrow();
  });
});
