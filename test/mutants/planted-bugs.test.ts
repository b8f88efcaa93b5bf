/*
 * Tests the list of planted bugs (mutants).
 *
 * Each bug in `test/mutants/planted/` replaces a text that must occur exactly once in the source, which this
 * file checks. If the simulator can't reach a bug, `heldBy` names a test file that must catch it.
 * `A Node Never Breaks` in the results means that a node threw an error, such as from one of Conclave's own
 * assertions.
 *
 * `npm run mutants` runs the test file that a mutant names, or else simulates it until it is caught or its
 * time is up. A catch counts only if the same file or seed passes without the bug, because the failure could
 * otherwise have another cause.
 *
 * If a mutant survives, add the missing fault or check. The list has at most 220 bugs, because each is
 * maintained by hand. Most are bugs that Conclave or other systems shipped, or that the trace checker cannot
 * see (`test/simulation/trace/README.md`). Privacy, operator's commands, floods, queues, and the page have at
 * least five each.
 */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseSync } from 'vite';
import { PROJECT } from './project-copies.ts';
import { listOf } from './report.ts';
import { plant, type Mutant } from './mutant.ts';
import { MUTANTS } from './planted/index.ts';
import { themeNamed } from '../simulation/faults/themes.ts';

/** Lists the reasons why a bug cannot be planted in the product's source. */
function problemsOf(mutant: Mutant): readonly string[] {
  if (!mutant.file.startsWith('src/')) return [`${mutant.name}: ${mutant.file} is not in src`];

  try {
    const source = plant(mutant, readFileSync(join(PROJECT, mutant.file), 'utf8'));
    return parseSync(mutant.file, source).errors.map(({ message }) => `${mutant.name}: ${message}`);
  } catch (error) {
    return [`${mutant.name}: ${String(error)}`];
  }
}

describe('planted bugs', () => {
  it('number at most 220 and have unique names', () => {
    const names = MUTANTS.map(({ name }) => name);
    expect(MUTANTS.length).toBeLessThanOrEqual(220);
    expect(new Set(names).size).toBe(names.length);
  });

  it('are assigned only to simulator themes that exist', () => {
    for (const theme of MUTANTS.flatMap((mutant) => mutant.theme ?? []))
      expect(themeNamed(theme).name).toBe(theme);
  });

  it('name only existing test files in heldBy', () => {
    const files = MUTANTS.flatMap(({ heldBy }) => heldBy ?? []);
    expect(files.filter((file) => !file.endsWith('.test.ts') || !existsSync(join(PROJECT, file)))).toEqual(
      [],
    );
  });

  it('apply to the current source and leave valid TypeScript', () => {
    expect(MUTANTS.flatMap(problemsOf)).toEqual([]);
  });

  it('are listed with their effect and the check that should catch them', () => {
    const held = MUTANTS.find(({ heldBy }) => heldBy !== undefined)!;
    const themed = MUTANTS.find(({ name }) => name === 'hint-never-cleared')!;
    const list = listOf([held, themed]);
    expect(list).toMatch(/^Planted bugs: 2\n\n/);
    expect(list).toContain(`\n\n${held.name}\n    ${held.breaks}\n`);
    expect(list).toContain(`looked for in: ${held.heldBy}\n`);
    expect(list).toContain('looked for in: runs of the simulator with the theme "suspected"');
  });

  it('fail to apply unless the text to replace occurs exactly once', () => {
    const [mutant] = MUTANTS;
    expect(() => plant(mutant!, 'nothing of the kind')).toThrow(/occurs 0 times.*The source has changed/);
    expect(() => plant(mutant!, mutant!.find.repeat(2))).toThrow(/occurs 2 times/);
  });
});
