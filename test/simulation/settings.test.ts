/*
 * The simulator must run the settings that real nodes have, and vary each of them. Otherwise the code behind
 * an option never meets a fault. The options are read from the settings of a real node, so a new one fails
 * these tests until `world/settings.ts` varies it.
 *
 * Raft's pools, blocks, and bounded scans have no options. Most runs therefore use their small sizes
 * (`src/base/fixed-size.ts`), such as four entries in a chunk of the log.
 */

import { describe, expect, it } from 'vitest';
import type { RaftSettings } from '../../src/raft/driver/cluster-node.ts';
import type { SnapshotSettings } from '../../src/raft/driver/snapshots.ts';
import { drawPlan } from './faults/draw-plan.ts';
import { REAL_SETTINGS } from './world/real-settings.ts';
import type { NodeSettings } from './world/settings.ts';

const PLANS = 400;

type OptionalKey<Settings> = {
  [Key in keyof Settings]-?: undefined extends Settings[Key] ? Key : never;
}[keyof Settings];

/** A real node's settings do not show the options that it leaves unset. A new one does not compile. */
const OPTIONAL: Record<
  `raft.${OptionalKey<RaftSettings>}` | `raft.snapshots.${OptionalKey<SnapshotSettings>}`,
  true
> = {
  'raft.putOffBytes': true,
  'raft.keptLogBytes': true,
  'raft.waitingLogBytes': true,
  'raft.reusesMemory': true,
  'raft.splitsEntries': true,
  'raft.slabBytes': true,
  'raft.longCopyBytes': true,
  'raft.snapshots.everyApplyMs': true,
  'raft.snapshots.heavyLoadShare': true,
};

/** The options that no run varies, each with the reason. Most are rules for a single line or address. */
const NOT_VARIED: Readonly<Record<string, string>> = {
  'pipe.maxLineBytes': 'no client sends a line near the lowest limit',
  'pipe.ownMachine': 'no client has a loopback address',
  'pipe.openAccounts': 'the only listener is on loopback, and the clients need their open accounts',
  'pipe.isStrict': 'it refuses single lines, before any command is submitted',
  'pipe.cutOffAfterMs': 'only a real node checks its contact to the leader',
  'pipe.ircAddress': 'no client speaks IRC',
  'pipe.clientLimits.trustedProxies': 'no client uses a proxy',
  'pipe.clientLimits.accountsPerHour': 'the clients need their accounts, and a run lasts seconds',
  'pipe.clientLimits.wrongPasswords': 'the service reads its share of this, `freeGuesses`',
};

/** Lists each option as its path and its value in JSON. */
function optionsOf(settings: object, prefix = ''): readonly (readonly [path: string, value: string])[] {
  return Object.entries(settings).flatMap(([key, value]: [string, unknown]) => {
    const isGroup = typeof value === 'object' && value !== null && !Array.isArray(value);
    return isGroup ? optionsOf(value, `${prefix}${key}.`) : [[prefix + key, JSON.stringify(value)] as const];
  });
}

describe('settings of simulated runs', () => {
  const plans = Array.from({ length: PLANS }, (_, seed) =>
    drawPlan(seed, { nodes: null, steps: null, budget: null }),
  );
  const real = new Map(optionsOf(REAL_SETTINGS));
  const paths = [...new Set([...real.keys(), ...Object.keys(OPTIONAL)])];

  const runs = plans.map(({ settings }) => new Map(optionsOf(settings satisfies NodeSettings)));
  const isReal = (run: ReadonlyMap<string, string>): boolean =>
    paths.every((path) => run.get(path) === real.get(path));

  it("are all a real node's in some runs", () => {
    expect(runs.filter(isReal).length).toBeGreaterThan(0);
  });

  it('vary every option among the other runs, except the listed ones', () => {
    const others = runs.filter((run) => !isReal(run));
    const constant = paths.filter((path) => new Set(others.map((run) => run.get(path))).size === 1);

    expect(constant.toSorted()).toEqual(Object.keys(NOT_VARIED).toSorted());
  });

  it('set every option that a real node sets in most runs', () => {
    const isRare = (path: string): boolean => runs.filter((run) => run.has(path)).length < PLANS / 2;

    expect([...real.keys()].filter(isRare)).toEqual([]);
  });

  it('have a membership gate in most runs, and none in some', () => {
    const withGate = plans.filter(({ settings }) => settings.gate !== undefined).length;

    expect(withGate).toBeGreaterThan(PLANS / 2);
    expect(withGate).toBeLessThan(PLANS);
  });
});
