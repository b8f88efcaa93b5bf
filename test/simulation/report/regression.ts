import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { drawPlan } from '../faults/draw-plan.ts';
import type { Plan } from '../faults/plan.ts';
import { CALM } from '../world/peer-mesh.ts';
import type { WorldSettings } from '../world/settings.ts';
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
 * Fills in what an older file lacks. Newer kinds of faults stay off, and newer settings are drawn from the
 * seed.
 */
function completed(saved: Plan): Plan {
  const { seed, nodes, steps } = saved;
  // The options `outside` and `departures` are not taken from the seed, so only the file turns them on.
  const {
    outside: _,
    departures: _departures,
    ...drawn
  } = drawPlan(seed, {
    nodes: nodes === 1 || nodes === 3 ? nodes : 5,
    steps,
    budget: 'within',
  });
  return {
    ...drawn,
    ...saved,
    spares: partOf(saved, 'spares') ?? 0,
    weather: { ...CALM, ...saved.weather },
    settings: completedSettings(saved.settings, drawn.settings),
  };
}

function completedSettings(saved: WorldSettings, drawn: WorldSettings): WorldSettings {
  return {
    ...drawn,
    ...saved,
    raft: {
      ...drawn.raft,
      ...saved.raft,
      submitter: { ...drawn.raft.submitter, ...saved.raft.submitter },
      // A plan saved before snapshots existed runs without them.
      snapshots: { ...drawn.raft.snapshots, everyLogBytes: NEVER, ...partOf(saved.raft, 'snapshots') },
    },
    pipe: { ...drawn.pipe, ...saved.pipe },
    client: { ...drawn.client, ...saved.client },
    chat: { ...drawn.chat, ...saved.chat },
  };
}

/** Reads a field that the type requires but an older file may lack. */
const partOf = <Settings, Part extends keyof Settings>(
  saved: Settings,
  part: Part,
): Settings[Part] | undefined => saved[part];

/** A log size in bytes that no run reaches. */
const NEVER = 1_000_000_000;
