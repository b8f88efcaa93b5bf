/* Plays the day of a team against three real nodes, and counts what each phase costs them. */

import type { NodeConfig } from '../../src/config/cluster-config.ts';
import { THIS_CLONE, releaseIn } from '../releases/release.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { Network } from './network.ts';
import { countedBetween, readCounters, type Counters } from './node-counters.ts';
import { realSurroundings } from './real-surroundings.ts';
import type { Phase, RunTeam, TeamOptions, Visit } from './team-day.ts';
import { Team, type Surroundings } from './team.ts';
import { Visitor } from './visitor.ts';

const HOUR_MS = 3_600_000;
/** A viewer's last read mark comes up to two ping intervals late. */
const VIEWERS_RESTS = 2;
/** Lets the commands of a step between two phases reach the log. */
const SETTLE_MS = 1_000;

/** Throws unless every page receives every message exactly once. */
export const runTeam: RunTeam = async (options, say, signal) => {
  const release = options.release === undefined ? THIS_CLONE : releaseIn(options.release);
  const system = await ClusterSystem.start({
    program: release.program,
    heartbeatMs: options.heartbeatMs,
    signal,
  });
  try {
    const { config, pids, folder } = system;
    const nodes = { http: config.nodes.map(({ http }) => http), pids, folder: folder.path };
    const network = new Network();
    const surroundings = await realSurroundings(release, config.nodes, network, signal);
    const stage = { network, surroundings, say, count: () => readCounters(nodes) };

    const team = new Team(surroundings);
    const phases = await playDay(team, options, stage).finally(() => team.close());
    return { phases, visits: await playVisits(config.nodes[0]!, options, stage) };
  } finally {
    await system.stop();
  }
};

interface Stage {
  readonly network: Network;
  readonly surroundings: Surroundings;
  readonly say: (line: string) => void;
  readonly count: () => Promise<Counters>;
}

async function playDay(
  team: Team,
  options: TeamOptions,
  { network, surroundings, say, count }: Stage,
): Promise<Phase[]> {
  const { pages, viewers, idleMs, lines, direct, missed, paceMs, restMs, latency = 0 } = options;
  const phases: Phase[] = [];
  const rest = (): Promise<void> => surroundings.pass(restMs);

  /** `play` returns the phase's latencies. */
  const measure = async (
    label: Pick<Phase, 'name' | 'unit' | 'units'>,
    play: () => Promise<readonly number[]>,
  ): Promise<void> => {
    say(`${label.name}…`);
    const before = await count();
    const beganMs = performance.now();
    const latenciesMs = await network.withLatency(latency, play);
    const seconds = (performance.now() - beganMs) / 1_000;
    const counted = countedBetween(before, await count());

    team.assertExactlyOnce();
    phases.push({ ...label, seconds, counted, latenciesMs });
    say(`${label.name}: ${counted.entries} entries and ${counted.syncs} syncs in ${seconds.toFixed(0)} s`);
  };

  /** The rest belongs to the phase, because acknowledgements and read marks may follow a message late. */
  const deliver = async (sending: Promise<void>, rests = 1): Promise<readonly number[]> => {
    await sending;
    await surroundings.pass(rests * restMs);
    return team.takeLatenciesMs();
  };

  say(`${pages} users sign up and join a room`);
  await team.gather(pages);
  await rest();

  await measure({ name: 'idle', unit: 'hour', units: idleMs / HOUR_MS }, async () => {
    await surroundings.pass(idleMs);
    return [];
  });
  await measure({ name: 'room', unit: 'line', units: lines }, () => deliver(team.chat(lines, paceMs)));
  await measure({ name: 'direct messages', unit: 'message', units: direct }, () =>
    deliver(team.sendDirect(direct, paceMs)),
  );

  // The viewers first catch up with the earlier lines, which is no cost of the new ones.
  await team.view(viewers);
  await surroundings.pass(SETTLE_MS);
  await measure({ name: `room with ${viewers} viewers`, unit: 'line', units: lines }, () =>
    deliver(team.chat(lines, paceMs), VIEWERS_RESTS),
  );

  await team.leave(missed);
  await surroundings.pass(SETTLE_MS);
  await measure({ name: 'morning', unit: 'page', units: pages }, async () => {
    const durationsMs = await team.comeBack();
    await rest();
    return durationsMs;
  });
  return phases;
}

async function playVisits(
  node: NodeConfig,
  { visits, latency = 0 }: TeamOptions,
  { network, surroundings, say }: Stage,
): Promise<Visit[]> {
  const visitor = new Visitor(surroundings, network, node);
  try {
    await visitor.prepare();

    const results: Visit[] = [];
    for (let number = 1; number <= visits; number += 1) {
      say(`visit ${number}…`);
      results.push(await network.withLatency(latency, () => visitor.visit(number)));
    }
    return results;
  } finally {
    visitor.close();
  }
}
