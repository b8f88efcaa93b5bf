/* Tests the list of planted bugs (mutants) and the runner behind `npm run mutants`. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseSync } from 'vite';
import { Copies, PROJECT } from './project-copies.ts';
import { Control, hunt } from './hunt.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { listOf } from './list.ts';
import { plant, type Mutant } from './mutant.ts';
import { MUTANTS } from './planted/index.ts';
import { themeNamed } from '../simulation/faults/themes.ts';
import { verdictLine } from './results-table.ts';
import { THEMED_BUGS, themeOf } from './bug-themes.ts';
import { UNOBSERVABLE } from './unobservable.ts';

/** The source of the bug's file, with the bug planted. */
const planted = (mutant: Mutant): string => plant(mutant, readFileSync(join(PROJECT, mutant.file), 'utf8'));

describe('planted bugs', () => {
  it('number at least 170 and have unique names', () => {
    const names = [...MUTANTS, ...UNOBSERVABLE].map(({ name }) => name);
    expect(MUTANTS.length).toBeGreaterThanOrEqual(170);
    expect(new Set(names).size).toBe(names.length);
  });

  it('are assigned only to simulator themes that exist', () => {
    const names = new Set(MUTANTS.map(({ name }) => name));
    expect(THEMED_BUGS.filter((name) => !names.has(name))).toEqual([]);
    for (const mutant of MUTANTS) {
      const theme = themeOf(mutant);
      if (theme !== null) expect(themeNamed(theme).name).toBe(theme);
    }
  });

  it('name only existing test files in heldBy', () => {
    const files = MUTANTS.flatMap(({ heldBy }) => heldBy ?? []);
    expect(files.filter((file) => !file.endsWith('.test.ts') || !existsSync(join(PROJECT, file)))).toEqual(
      [],
    );
  });

  it.each([...MUTANTS, ...UNOBSERVABLE])(
    'apply to the current source and leave valid TypeScript ($name)',
    (mutant) => {
      const source = planted(mutant);
      expect(parseSync(mutant.file, source).errors, 'it is still TypeScript').toEqual([]);
      expect(mutant.file, 'it is in the product, not in its tests').toMatch(/^src\//);
    },
  );

  it('are listed with their effect and the check that should catch them', () => {
    const held = MUTANTS.find(({ heldBy }) => heldBy !== undefined)!;
    const themed = MUTANTS.find(({ name }) => name === 'hint-never-cleared')!;
    const list = listOf([held, themed], UNOBSERVABLE.slice(0, 1));
    expect(list).toMatch(/^Planted bugs: 2\n\n/);
    expect(list).toContain(`\n\n${held.name}\n    ${held.breaks}\n`);
    expect(list).toContain(`looked for in: ${held.heldBy}\n`);
    expect(list).toContain('looked for in: runs of the simulator with the theme "suspected"\n');
    expect(list).toContain(`why nobody can notice it: ${UNOBSERVABLE[0]!.proof}`);
  });

  it('fail to apply unless the text to replace occurs exactly once', () => {
    const [mutant] = MUTANTS;
    expect(() => plant(mutant!, 'nothing of the kind')).toThrow(/occurs 0 times.*The source has changed/);
    expect(() => plant(mutant!, mutant!.find.repeat(2))).toThrow(/occurs 2 times/);
  });
});

let copies: Copies;

beforeAll(() => {
  if (IS_DEEP) copies = new Copies();
});

afterAll(() => copies?.remove());

describe.runIf(IS_DEEP)('hunt with a test file', () => {
  const mutant = MUTANTS.find(({ name }) => name === 'hint-never-cleared')!;
  const options = { firstSeed: 1, budgetSeconds: 60, runLimitMs: 100_000 };

  it('reports the bug as held when the file fails with it and passes without it', async () => {
    const heldBy = 'test/raft/core/leader-suspicion.test.ts';
    const verdict = await hunt({ ...mutant, heldBy }, copies, new Control(copies), options);
    expect(verdict).toMatchObject({
      kind: 'held',
      by: heldBy,
      what: expect.stringMatching(/ends when the leader sends a heartbeat/),
    });
    expect(verdictLine({ mutant, verdict })).toMatch(/^held +hint-never-cleared: test\/raft/);
  });

  it('reports the bug as survived when the file passes with it', async () => {
    const heldBy = 'test/raft/core/log.test.ts';
    const verdict = await hunt({ ...mutant, heldBy }, copies, new Control(copies), options);
    expect(verdict).toMatchObject({ kind: 'survived' });
  });
});

describe.runIf(IS_DEEP)('hunt with the simulator', () => {
  it('catches a bug on a seed that passes on the unchanged source', async () => {
    const mutant = MUTANTS.find(({ name }) => name === 'quorum-too-small')!;
    const control = new Control(copies);
    try {
      const verdict = await hunt(mutant, copies, control, {
        firstSeed: 1,
        budgetSeconds: 60,
        runLimitMs: 100_000,
      });
      expect(verdict).toMatchObject({ kind: 'caught' });
    } finally {
      await control.stop();
    }
  });
});
