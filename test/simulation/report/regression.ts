import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defaultLimits } from '../../../src/client/client-types.ts';
import type { Plan } from '../faults/plan.ts';
import { CALM } from '../world/peer-mesh.ts';
import { REAL_SETTINGS } from '../world/real-settings.ts';
import type { Outcome } from '../run.ts';

export const REGRESSIONS = join(dirname(fileURLToPath(import.meta.url)), '..', 'regressions');

/** A failing run that is stored to be replayed as a test. */
export interface Regression {
  /** The invariant that it broke. Informational only. */
  readonly invariant: string;
  readonly what: string;
  /** The bug that it revealed, and how that was resolved. */
  readonly note?: string;
  readonly plan: Plan;
}

/** Saves a failure as readable JSON and returns its path. The tests replay the files in `REGRESSIONS`. */
export function saveRegression({ plan, failure }: Outcome, folder: string): string {
  mkdirSync(folder, { recursive: true });
  const name = `${(failure?.invariant ?? 'unknown').toLowerCase().replaceAll(/[^a-z0-9]+/g, '-')}-${plan.seed}.json`;
  const regression: Regression = {
    invariant: failure?.invariant ?? '',
    what: failure?.what.split('\n')[0] ?? '',
    plan,
  };
  const path = join(folder, name);
  writeFileSync(path, `${JSON.stringify(regression, null, 2)}\n`);
  return path;
}

/** Throws if the file is not there or is not JSON. */
export function readRegression(path: string): Regression {
  const regression = JSON.parse(readFileSync(path, 'utf8')) as Regression;
  return { ...regression, plan: completed(regression.plan) };
}

/**
 * Fills in what a file lacks because the simulator has grown since it was saved. Nothing is drawn from the
 * seed, because those draws change with the simulator. Newer faults and optional settings stay off, and any
 * other new setting has the value of a real node.
 */
function completed(saved: Plan): Plan {
  const { settings } = saved;
  const { raft, pipe } = REAL_SETTINGS;
  const { everyApplyMs: _ms, heavyLoadShare: _share, ...snapshots } = raft.snapshots;
  return {
    ...saved,
    weather: { ...CALM, ...saved.weather },
    settings: {
      ...REAL_SETTINGS,
      ...settings,
      raft: {
        ...raft,
        ...settings.raft,
        submitter: { ...raft.submitter, ...settings.raft.submitter },
        snapshots: { ...snapshots, ...settings.raft.snapshots },
      },
      pipe: { ...pipe, ...settings.pipe },
      client: { ...defaultLimits, ...settings.client },
    },
  };
}
