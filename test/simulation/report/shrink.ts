import type { Plan, Weather } from '../faults/plan.ts';
import type { Outcome } from '../run.ts';

/**
 * Searches for a smaller plan that breaks the same invariant: fewer faults, a more reliable network, fewer
 * clients, an earlier end. Each purpose has its own random stream, so removing one part leaves the rest
 * unchanged. `attempts` limits the number of runs.
 */
export function shrink(failed: Outcome, attempts: number, run: (plan: Plan) => Outcome): Outcome {
  let best = failed;
  let left = attempts;
  const stillFails = (plan: Plan): boolean => {
    if (left <= 0) return false;
    left -= 1;
    const outcome = run(plan);
    if (outcome.failure?.invariant !== failed.failure?.invariant) return false;
    best = outcome;
    return true;
  };

  // `stillFails` keeps each smaller plan that fails as `best`. Repeat until a round finds none.
  for (let before: Outcome | null = null; best !== before;) {
    before = best;
    shorten(best, stillFails);
    dropFaults(best.plan, stillFails);
    for (const calmer of calmerWeathers(best.plan.weather)) stillFails({ ...best.plan, weather: calmer });
    for (const fewer of fewerClients(best.plan)) stillFails({ ...best.plan, ...fewer });
  }
  return best;
}

/** Tries to end the fault phase earlier. Faults after the failure cannot have caused it. */
function shorten({ plan, simulatedMs }: Outcome, stillFails: (plan: Plan) => boolean): void {
  for (const forMs of [plan.forMs / 4, plan.forMs / 2, Math.min(plan.forMs, simulatedMs)].map(Math.floor)) {
    if (forMs >= plan.forMs || forMs < 1) continue;
    if (stillFails({ ...plan, forMs, faults: plan.faults.filter(({ atMs }) => atMs <= forMs) })) return;
  }
}

/** Removes faults in ever smaller groups (delta debugging). */
function dropFaults(from: Plan, stillFails: (plan: Plan) => boolean): void {
  let plan = from;
  for (let size = plan.faults.length; size >= 1; size = Math.floor(size / 2)) {
    for (let start = 0; start < plan.faults.length;) {
      const faults = [...plan.faults.slice(0, start), ...plan.faults.slice(start + size)];
      if (stillFails({ ...plan, faults })) plan = { ...plan, faults };
      else start += size;
    }
  }
}

function calmerWeathers(weather: Weather): readonly Weather[] {
  const calmer: Weather[] = [];
  for (const kind of [
    'loss',
    'duplicate',
    'lateDuplicate',
    'ghosts',
    'straggler',
    'clientReset',
    'slowTurns',
  ] as const)
    if (weather[kind] > 0) calmer.push({ ...weather, [kind]: 0 });
  if (weather.clockRates.some((rate) => rate !== 1))
    calmer.push({ ...weather, clockRates: weather.clockRates.map(() => 1) });
  return calmer;
}

function fewerClients(plan: Plan): readonly Partial<Plan>[] {
  const fewer: Partial<Plan>[] = [];
  if (plan.people > 0) fewer.push({ people: plan.people - 1 });
  if (plan.wildClients > 0) fewer.push({ wildClients: plan.wildClients - 1 });
  if (plan.certainClients > 1) fewer.push({ certainClients: plan.certainClients - 1 });
  return fewer;
}
