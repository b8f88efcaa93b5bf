import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { failureReport } from './report/failure-report.ts';
import { readRegression, REGRESSIONS } from './report/regression.ts';
import { run } from './run.ts';

const files = readdirSync(REGRESSIONS).filter((name) => name.endsWith('.json'));

/** Each file holds the plan of a simulated run that once failed, and the invariant that it broke. */
describe('stored regression cases', () => {
  it('each have an invariant name and a seed', () => {
    expect(files.length).toBeGreaterThan(0);
    for (const file of files) {
      const { invariant, plan } = readRegression(join(REGRESSIONS, file));
      expect(invariant, file).toMatch(/\S/);
      expect(plan.seed).toBeGreaterThanOrEqual(0);
    }
  });

  it.each(files)('replay without a failure: %s', (file) => {
    const outcome = run(readRegression(join(REGRESSIONS, file)).plan);
    // The report shows the last 40 events.
    expect(outcome.failure, failureReport(outcome, 40)).toBeNull();
  });
});
