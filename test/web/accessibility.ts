import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

interface Violation {
  readonly id: string;
  readonly impact: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

interface Axe {
  run(options: { resultTypes: string[] }): Promise<{ readonly violations: readonly Violation[] }>;
}

/** Runs axe on the page, and returns its violations. */
export async function runAxe(page: Page): Promise<readonly Violation[]> {
  const isLoaded = await page.evaluate(() => 'axe' in globalThis);
  if (!isLoaded) await page.evaluate(axe);

  // All rules run, but only violations are described and sent. Passes would take as long again.
  return page.evaluate(async () => {
    const results = await (globalThis as unknown as { axe: Axe }).axe.run({ resultTypes: ['violations'] });
    return results.violations;
  });
}

/** Runs axe on the page, and describes each violation in one line. */
export async function accessibilityViolations(page: Page): Promise<readonly string[]> {
  const violations = await runAxe(page);
  return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`);
}
