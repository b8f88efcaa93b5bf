import { withSizes } from '../../src/base/fixed-size.ts';
import type { Plan } from './faults/plan.ts';
import { BrokenInvariant } from './invariants/invariant.ts';
import { EventLog, type Listener, type RecordedEvent } from './report/event-log.ts';
import { expectEventually, settle } from './settle.ts';
import { AccountOperator } from './world/account-operator.ts';
import { CleanupOperator } from './world/cleanup-operator.ts';
import { AlarmJobs } from './world/alarm-jobs.ts';
import { EmailAndSsoJobs } from './world/email-and-sso-jobs.ts';
import { MS } from './world/settings.ts';
import { World } from './world/world.ts';

/** The result of a run. `failure` is null if it broke no invariant. */
export interface Outcome {
  readonly plan: Plan;
  readonly failure: { readonly invariant: string; readonly what: string; readonly stack: string } | null;
  readonly events: number;
  readonly simulatedMs: number;
  /** The most recent events, for the report of a failure. */
  readonly last: readonly RecordedEvent[];
  /** The counters of the run by name, with which a test checks that its scenario really happened. */
  readonly counts: Readonly<Record<string, number>>;
}

const ROLL_EVERY_MS = 20;

/**
 * Runs one simulation: bootstraps a cluster, injects the plan's faults, ends them, and checks the recovery.
 */
export function run(plan: Plan, listener: Listener | null = null): Outcome {
  return runInto(new EventLog(listener), plan);
}

/** Like `run`, and also computes the digest, which is a checksum of all events in order. */
export function runWithDigest(plan: Plan, listener: Listener | null = null): Outcome & { digest: string } {
  const eventLog = new EventLog(listener, { hasDigest: true });
  const outcome = runInto(eventLog, plan);
  return { ...outcome, digest: eventLog.digest.toString(16).padStart(8, '0') };
}

function runInto(eventLog: EventLog, plan: Plan): Outcome {
  return withSizes(plan.settings.sizes ?? 'usual', () => outcomeOf(eventLog, plan));
}

function outcomeOf(eventLog: EventLog, plan: Plan): Outcome {
  const world = new World(plan, eventLog);
  let failure: Outcome['failure'] = null;
  try {
    simulate(world);
  } catch (error) {
    const invariant = error instanceof BrokenInvariant ? error.invariant : 'The Simulator Itself';
    const what = error instanceof Error ? error.message : String(error);
    failure = { invariant, what, stack: error instanceof Error ? (error.stack ?? '') : '' };
  }

  const { checker, clientOracle, helloOracle, shownOracle, deviceOracle } = world;
  return {
    plan,
    failure,
    events: world.events,
    simulatedMs: Math.round(world.nowUs / MS),
    last: eventLog.last,
    counts: {
      ...clientOracle.counts,
      ...helloOracle.counts,
      shown: shownOracle.count,
      shownToDevices: deviceOracle.count,
      entries: checker.history.committed.length,
      executed: checker.reference.ordinal,
      rulesVersion: checker.reference.behaviour,
      trimmedWebhookLines: checker.reference.chat?.state.conversations?.trimmedWebhookLines ?? 0,
      spaceRefusals: checker.reference.spaceRefusals,
      terms: checker.history.leaderOfTerm.size,
      leaderChanges: Math.max(0, checker.history.leaderOfTerm.size - 1),
      lost: world.hosts.filter(({ health }) => health.lost !== null || health.isForeign).length,
      voters: world.operator.voterIds.length,
      ...checker.census.counts,
      ...checker.reference.chat?.state.timers?.counts,
      ...checker.reference.chat?.state.cleanup?.counts,
      ...(plan.outside === true ? checker.reference.importAndEmail.counts : {}),
      ...checker.reference.accountRecords.counts,
      ...checker.reference.guests.counts,
    },
  };
}

function simulate(world: World): void {
  // Start the nodes. In a calm birth, clients and faults wait until the cluster is bootstrapped. They do not
  // wait for its rise to the floor.
  const { upgrade } = world.plan;
  if (upgrade === 'at-birth' || world.plan.raisesLate === true) world.operator.beginWithNext();
  for (const host of world.hosts) if (host.isInUse) host.start();
  if (world.plan.birth === 'calm')
    expectEventually(world, 'A Cluster Is Born', () =>
      world.hosts.every(({ process, isInUse }) => !isInUse || (process?.node.core ?? null) !== null),
    );

  // Start the clients, the faults, and the operators that the plan calls for.
  for (const client of world.clients) client.start();
  for (const person of world.people) person.start();
  world.faults.begin();
  if (typeof upgrade === 'object') world.in(upgrade.afterMs * MS, () => world.operator.roll(ROLL_EVERY_MS));
  if (world.hasRooms) {
    world.operator.limitHistory();
    new AccountOperator(world).begin();
  }
  if (world.plan.hasGuest === true) world.guestOperator.begin();
  if (world.plan.timers === true) world.calendar.speedUp();
  if (world.plan.timers === true) new AlarmJobs(world).begin();
  if (world.plan.refuses === true) new CleanupOperator(world).begin();
  if (world.plan.outside === true) {
    world.importer.begin();
    new EmailAndSsoJobs(world).begin();
  }

  const { forMs, steps } = world.plan;
  const lastEvent = steps === null ? Infinity : world.events + steps;
  world.runUntil(() => world.events >= lastEvent, forMs);

  world.isFaultPhase = false;
  world.faults.end();
  settle(world);
}
