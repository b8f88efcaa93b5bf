import { HOUR_MS } from '../../src/base/units.ts';
import type { ClusterMember } from '../../src/raft/driver/members-payload.ts';
import { expectRefusals } from './clients/refusal-probe.ts';
import { readAllMailboxesLines } from './clients/workload.ts';
import { BrokenInvariant } from './invariants/invariant.ts';
import type { NodeHost } from './world/node-host.ts';
import { MS, TICK_MS } from './world/settings.ts';
import type { World } from './world/world.ts';

/** The least number of ticks within which each liveness condition must hold once the faults have ended. */
const LIVENESS_TICKS = 1_000;
/** A postponed snapshot may wait for two periods of 500 ms and a delay of 5 s. This adds a margin. */
const POSTPONED_TICKS = 8_000 / TICK_MS;
/** The longest wait for the delay after wrong passwords. A delay that never ends must fail a check. */
const MAX_LOGIN_DELAY_US = 60_000 * MS;

/**
 * Checks the cluster after all faults have ended. With a majority of intact disks it must recover by itself.
 * Without one it must stop and report why.
 */
export function settle(world: World): void {
  expectEventually(world, 'Liveness: Everybody Starts', () => {
    // A node that was down when the faults ended may only now find that it cannot start.
    if (world.plan.budget === 'within') world.operator.repairBlockedNodes();
    return world.hosts.every(
      ({ health, process, isInUse }) => health.lost !== null || process !== null || !isInUse,
    );
  });

  switch (expectedOutcome(world)) {
    case 'recovers':
      checkRecovery(world);
      break;
    case 'unavailable':
      checkOutage(world);
      break;
    case 'either':
      world.runUntil(() => false, livenessTimeoutMs(world));
      break;
  }

  // Let the last pushes reach the clients.
  world.runUntil(() => false, 300);
  world.clientOracle.settle();
}

/**
 * Within the budget, the cluster must recover. Over it, it must recover if a majority is intact, and must not
 * otherwise.
 */
function expectedOutcome(world: World): 'recovers' | 'unavailable' | 'either' {
  if (world.plan.budget === 'within') return 'recovers';

  // Wait first. Nodes with intact disks can vote from their start, and others may be readmitted meanwhile.
  world.runUntil(() => false, livenessTimeoutMs(world));
  const voters = votersOf(world, membersOf(world));
  if (hasVotingMajority(voters)) {
    // An uncommitted membership is in force where it was written, so a leader may need a majority of both.
    const membershipsInUse = world.hosts.map(({ process }) => process?.node.core?.membership.members ?? []);
    const isEnough = membershipsInUse.every(
      (members) => members.length === 0 || hasVotingMajority(votersOf(world, members)),
    );
    return isEnough ? 'recovers' : 'either';
  }
  return 'unavailable';
}

const votersOf = (
  world: World,
  members: readonly Pick<ClusterMember, 'id' | 'role'>[],
): readonly NodeHost[] => members.filter(({ role }) => role === 'voter').map(({ id }) => world.host(id));

/** Whether a majority of these voters is running with trusted disks. */
function hasVotingMajority(voters: readonly NodeHost[]): boolean {
  const vouching = voters.filter(
    ({ process, health }) => !health.isForeign && process?.node.core?.standing === 'voting',
  );
  return vouching.length > voters.length / 2;
}

/** Advances time until `holds` is true. Throws the invariant `name` if that takes too long. */
export function expectEventually(world: World, name: string, holds: () => boolean): void {
  // The delay after wrong passwords has its real length, so the timeout starts only after it.
  const startUs = world.nowUs;
  const timeoutUs = livenessTimeoutMs(world) * MS;
  const delayUs = (): number => Math.max(0, ...world.clients.map((it) => it.delayedUntilUs - startUs));
  const endUs = (): number => startUs + Math.min(delayUs(), MAX_LOGIN_DELAY_US) + timeoutUs;

  // Poll once a millisecond, because a check costs more than an event.
  while (world.nowUs < endUs()) {
    if (holds()) return;
    world.runUntil(() => false, 1);
  }
  if (!holds())
    throw new BrokenInvariant(name, `not within ${livenessTicks(world)} ticks\n${describeCluster(world)}`);
}

/** A real node waits much longer than a simulated one before it gives up on a snapshot transfer. */
const livenessTicks = ({ plan, settings }: World): number =>
  Math.max(plan.spreadsDraws ? POSTPONED_TICKS : LIVENESS_TICKS, 2 * settings.raft.snapshots.stallTicks);

const livenessTimeoutMs = (world: World): number =>
  (livenessTicks(world) * TICK_MS) / Math.min(1, ...world.plan.weather.clockRates);

/** The members of the last committed membership, or the initial nodes if there is none. */
function membersOf(world: World): readonly Pick<ClusterMember, 'id' | 'role' | 'promote' | 'replaces'>[] {
  const initialNodes = world.ids.map(
    (id) => ({ id, role: 'voter', promote: false, replaces: null }) as const,
  );
  return world.checker.history.memberships.at(-1)?.members ?? initialNodes;
}

/** The members that can run. Within the budget, that is all of them. */
const membersThatRun = (world: World): readonly NodeHost[] =>
  membersOf(world)
    .map(({ id }) => world.host(id))
    .filter(({ health }) => health.lost === null && !health.isForeign);

/** Whether no promotion or replacement is pending. */
const isSettled = (world: World): boolean =>
  membersOf(world).every(({ promote, replaces }) => !promote && replaces === null);

function checkRecovery(world: World): void {
  // The cluster has a leader again, and finishes the upgrade and the membership changes that had begun.
  expectEventually(world, 'Liveness: A Leader', () => {
    world.operator.restartReadmitted();
    const all = membersThatRun(world);
    return (
      all.some(({ process }) => process?.node.core?.role === 'leader') &&
      all.every(({ process }) => process !== null && process.node.status().incarnation !== null)
    );
  });
  if (world.plan.budget === 'within')
    expectEventually(world, 'Liveness: The Version Is Raised', () => world.operator.advanceUpgrade());
  if (world.plan.budget === 'within')
    expectEventually(world, 'Liveness: Learners Vote, And Who Was Replaced Is Gone', () => isSettled(world));

  // The commands from the time of the faults come to an end.
  expectEventually(world, 'Liveness: Every Command Is Answered', () => {
    // A removal that the operator gave up on may be committed only now.
    world.operator.retireRemoved();
    return (
      world.clients.every(({ unanswered }) => unanswered === 0) &&
      world.people.every(({ isWaiting }) => !isWaiting)
    );
  });
  // Clients give up on a node whose commands the leader ignores, so their replies do not show that.
  expectEventually(world, 'Liveness: Every Queue Of Commands Drains', () =>
    membersThatRun(world).every(({ process }) => (process?.node.pressure ?? 0) === 0),
  );

  if (world.plan.timers === true) expectTimersFire(world);

  // Check this before sending more commands: missed messages must arrive without a further command.
  const certain = world.clients.filter(({ kind, wasPurged }) => kind === 'certain' && !wasPurged);
  expectEventually(world, 'Liveness: What Came Is Shown', () =>
    certain.every(({ who, account }) => world.shownOracle.hasAll(who, account)),
  );
  const devices = world.clients.filter(({ usesRooms, wasPurged }) => usesRooms && !wasPurged);
  expectEventually(world, 'Liveness: What Came Is Shown', () => devices.every(({ hasAll }) => hasAll));

  // New commands succeed: each client sends itself a message (`3`) and lists the accounts (`2`).
  for (const client of world.clients.filter(({ kind, usesRooms }) => kind !== 'guest' || usesRooms)) {
    client.ask(`3|${client.account}|${world.texts.next()}`);
    client.ask('2');
  }
  for (const line of readAllMailboxesLines) world.clients[0]?.ask(line);
  expectEventually(world, 'Liveness: A Write And A Read', () =>
    world.clients.every(({ unanswered }) => unanswered === 0),
  );

  // Work that takes several commands is completed.
  if (world.plan.outside === true) {
    let isFinished = false;
    world.importer.finish(() => {
      isFinished = true;
    });
    expectEventually(world, 'Liveness: An Import Comes To Its End', () => isFinished);
  }
  expectEventually(
    world,
    'Liveness: Deleted Accounts Leave Their Rooms',
    () => (world.checker.reference.chat?.state.conversations?.departing?.size ?? 0) === 0,
  );

  // All nodes end up healthy, with the same state.
  expectEventually(world, 'Liveness: All Replicas Equal', () => {
    // A retired node's readmission may be committed only now.
    world.operator.restartReadmitted();
    return allEqual(membersThatRun(world));
  });
  const all = membersThatRun(world);
  expectEventually(world, 'Liveness: Every Damaged Node Is Taken In Again', () =>
    all.every(({ isHealthy }) => isHealthy),
  );
  for (const { id, process } of all) {
    const machine = process?.machine;
    if (machine !== undefined && machine.recomputeHash() !== machine.stateHash())
      throw new BrokenInvariant('The State Hash Is Maintained', `that of ${id} is not the hash of its state`);
  }

  // Every command, read and request has had its answer, and no work is left in the background.
  expectEventually(world, 'Liveness: The Drivers Finish Their Work', () =>
    membersThatRun(world).every(({ process }) => (process?.checks.unfinished() ?? null) === null),
  );

  // Let the last pushes arrive. Then each `certain` client must have all the messages for its account.
  world.runUntil(() => false, 300);
  for (const { who, account } of certain) world.shownOracle.settle(who, account);
}

/** Waits until only the repeats of the next day are left. */
function expectTimersFire(world: World): void {
  const untilMs = world.calendar.nowMs + HOUR_MS;
  expectEventually(world, 'Liveness: No Timer Stays Due', () =>
    world.model.timers!.all.every(({ status, dueMs }) => status !== 'waiting' || dueMs > untilMs),
  );
}

/**
 * Checks a cluster that lost a majority of its disks: it has no leader, commits nothing, and refuses
 * requests.
 */
function checkOutage(world: World): void {
  const { committed } = world.checker.history;
  world.checker.census.counts.outages += 1;
  world.runUntil(() => false, livenessTimeoutMs(world));
  const leader = world.hosts.find(({ process }) => process?.node.core?.role === 'leader');
  if (leader !== undefined)
    throw new BrokenInvariant(
      'No Leader Without A Majority',
      `${leader.id} still leads\n${describeCluster(world)}`,
    );

  // At least one node must report why the cluster does not work.
  const reasons = world.hosts.flatMap(({ process, health }) => {
    const { waitingFor = null, doubt = null } = process?.node.status() ?? {};
    return [health.lost, waitingFor, doubt].filter((word) => word !== null);
  });
  if (reasons.length === 0 && world.mesh.refusals.length === 0)
    throw new BrokenInvariant('A Clear Refusal', `nobody says what it waits for\n${describeCluster(world)}`);

  // Send requests to each running node. The probing clients get numbers that no other client has.
  const before = committed.length;
  const first = world.clients.length + world.people.length;
  for (const [index, { id, process }] of world.hosts.entries())
    if ((process?.node.core ?? null) !== null) expectRefusals(world, first + index, id);
  world.runUntil(() => false, livenessTimeoutMs(world));
  if (committed.length > before)
    throw new BrokenInvariant(
      'Nothing Is Decided Without A Majority',
      `entry ${before + 1} was\n${describeCluster(world)}`,
    );
}

function allEqual(hosts: readonly NodeHost[]): boolean {
  const statuses = hosts.flatMap(({ process }) => (process === null ? [] : [process.node.status()]));
  const [first] = statuses;
  if (first === undefined || statuses.length < hosts.length) return false;
  return statuses.every(
    ({ appliedIndex, stateHash, lastIndex }) =>
      appliedIndex === first.appliedIndex && stateHash === first.stateHash && lastIndex === first.lastIndex,
  );
}

function describeCluster(world: World): string {
  const nodes = world.hosts.map(({ id, process, health }) => {
    const { lost, damage } = health;
    if (process === null) return `${id}: ${lost ?? 'down'}`;
    const { standing, members, membershipCommitted } = process.node.status();
    const { role, term, leader, commitIndex, appliedIndex, lastIndex, incarnation, waitingFor } =
      process.node.status();
    return `${id}: ${role} of term ${term}, follows ${leader}, commit ${commitIndex}, applied ${appliedIndex}, last ${lastIndex}, ${standing}${damage === 'no' ? '' : ` (${damage})`}, members ${members.map((member) => member.id + (member.role === 'voter' ? '' : '?')).join(' ')}${membershipCommitted ? '' : ' (uncommitted)'}, incarnation ${incarnation}${waitingFor === null ? '' : `, waits for ${waitingFor}`}`;
  });
  const clients = world.clients.map(({ who, unanswered }) => `${who}: ${unanswered} unanswered`);
  const unfinished = membersThatRun(world).flatMap(({ id, process }) => {
    const what = process?.checks.unfinished() ?? null;
    return what === null ? [] : [`${id} has ${what}`];
  });
  return [...nodes, ...unfinished, ...clients].join('\n');
}
