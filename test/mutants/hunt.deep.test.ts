/* Tests the runner behind `npm run mutants`. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Control, hunt } from './hunt.ts';
import { MUTANTS } from './planted/index.ts';
import { Copies } from './project-copies.ts';
import { verdictLine } from './report.ts';

let copies: Copies;

beforeAll(() => {
  copies = new Copies();
});

afterAll(() => copies?.remove());

describe('hunt with a test file', () => {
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
    expect(verdictLine(mutant, verdict)).toMatch(/^held +hint-never-cleared: test\/raft/);
  });

  it('reports the bug as survived when the file passes with it', async () => {
    const heldBy = 'test/raft/core/log.test.ts';
    const verdict = await hunt({ ...mutant, heldBy }, copies, new Control(copies), options);
    expect(verdict).toMatchObject({ kind: 'survived' });
  });

  it('reports the bug as unchecked, and does not throw, when the file cannot be run', async () => {
    const heldBy = 'test/raft/core/missing.test.ts';
    const verdict = await hunt({ ...mutant, heldBy }, copies, new Control(copies), options);
    expect(verdictLine(mutant, verdict)).toMatch(/^NOT CHECKED hint-never-cleared: .*missing\.test\.ts/);
  });
});

describe('hunt with the simulator', () => {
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
