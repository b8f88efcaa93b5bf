/* Plays the day of a team against three real nodes, and counts what each phase costs them. */

import { ClusterSystem } from '../system/cluster-system.ts';
import { countedBetween, readCounters, type Counters } from './node-counters.ts';
import { realSurroundings } from './real-surroundings.ts';
import type { Phase, RunTeam, TeamOptions } from './team-day.ts';
import { Team, type Surroundings } from './team.ts';

const HOUR_MS = 3_600_000;
/** A viewer's last read mark comes up to two ping intervals late. */
const VIEWERS_RESTS = 2;
/** Lets the commands of a step between two phases reach the log. */
const SETTLE_MS = 1_000;

/** Throws unless every page receives every message exactly once. */
export const runTeam: RunTeam = async (options, say, signal) => {
  const system = await ClusterSystem.start({ heartbeatMs: options.heartbeatMs, signal });
  const surroundings = realSurroundings(system.config.nodes, signal);
  const team = new Team(surroundings);
  try {
    const { config, pids, folder } = system;
    const nodes = { http: config.nodes.map(({ http }) => http), pids, folder: folder.path };
    return await playDay(options, { team, surroundings, say, count: () => readCounters(nodes) });
  } finally {
    team.close();
    await system.stop();
  }
};

interface Stage {
  readonly team: Team;
  readonly surroundings: Surroundings;
  readonly say: (line: string) => void;
  readonly count: () => Promise<Counters>;
}

async function playDay(options: TeamOptions, { team, surroundings, say, count }: Stage): Promise<Phase[]> {
  const { pages, viewers, idleMs, lines, direct, missed, paceMs, restMs } = options;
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
    const latenciesMs = await play();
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
