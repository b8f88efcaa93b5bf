import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { pageReport, type Costs } from '../../bench/page/page-report.ts';

const BENCH = join(import.meta.dirname, '../../bench/bench.js');

/** The cells of a report's rows, below the table's head. */
const rowsOf = (report: string): string[][] =>
  report
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .slice(2)
    .map((line) =>
      line
        .slice(2, -2)
        .split(' | ')
        .map((cell) => cell.trim()),
    );

describe('npm run bench -- page (needs Chromium)', () => {
  it('reports a processor time for each action in both chats', async () => {
    const { stdout } = await promisify(execFile)(process.execPath, [BENCH, 'page', '--rounds', '1']);

    const rows = rowsOf(stdout);
    expect(rows.map(([action]) => action)).toEqual([
      'first visit',
      'switching rooms',
      'a keystroke',
      'opening Activity',
    ]);
    for (const [, small = '', full = ''] of rows)
      expect(Math.min(parseFloat(small), parseFloat(full))).toBeGreaterThan(0);
  });

  it('takes each ratio within a round, so that a slow minute cancels out', () => {
    const costs = (ms: number): Costs => ({
      'first visit': ms,
      'switching rooms': ms,
      'a keystroke': ms,
      'opening Activity': ms,
    });
    const rounds = [
      { small: costs(10), full: costs(30) },
      { small: costs(20), full: costs(20) },
      { small: costs(40), full: costs(80) },
    ];

    const [row] = rowsOf(pageReport(rounds, { at: '', commit: '', machine: '', node: '' }));
    expect(row).toEqual(['first visit', '20.0', '30.0', '2.00 (1.00–3.00)']);
  });
});
