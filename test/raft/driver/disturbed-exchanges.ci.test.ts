/*
 * Disturbs each frame of the driver's short exchanges in turn, in several *scenes*, and checks only what the
 * callers were promised. A call finishes, takes effect at most once, and gets a true answer.
 *
 * The exchanges are commands, reads, changes of membership, upgrades, and transfers of leadership and of
 * snapshots. `disturbed-steps.ts` loses, delays or repeats the frame, once and many times. At that step, the
 * link may also fail, or the leader may crash, freeze or hand over. CI omits similar combinations, and the
 * deep run tries all.
 */

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it } from 'vitest';
import { withSizes } from '../../../src/base/fixed-size.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { AdminAnswer, MembershipRequest } from '../../../src/raft/driver/membership-policy.ts';
import { DEFAULT_SUPPORTED_VERSIONS, type SupportedVersions } from '../../../src/raft/driver/versions.ts';
import { disturbEachStep, type Disturbance, type Steps } from '../../support/disturbed-steps.ts';
import { NEXT_PROGRAM } from '../../support/next-program.ts';
import { IS_DEEP } from '../../support/test-depth.ts';
import { DisturbedCluster, SETTINGS } from './support/disturbed-cluster.ts';
import { addressesOf } from './support/memory-cluster.ts';

interface Exchange {
  /** Kinds of frames that the exchange has without faults, and kinds of answers that some play must get. */
  readonly expected: readonly string[];
  readonly elections?: number;
  readonly program?: SupportedVersions;
  readonly moreScenes?: Record<string, Scene>;
  readonly prepare?: (world: DisturbedCluster) => void;
  /** Makes the calls. It may return a check for the end, when the cluster is at rest. */
  readonly call: (world: DisturbedCluster) => void | (() => void);
}

interface Scene {
  /** Held frames arrive after each round (0), or at this interval. By default they meet the next calls. */
  readonly lagTicks?: number;
  /** From the disturbed step on, its link loses all frames for this long, and so the first retries. */
  readonly outageTicks?: number;
  /** What happens at the disturbed step. */
  readonly event?: (world: DisturbedCluster) => void;
}

const SCENES: Record<string, Scene> = {
  'late frames': {},
  'reordered frames': { lagTicks: 0 },
  'frames that outlast a timeout': { lagTicks: SETTINGS.electionTicks + 3 },
  'a short outage': { outageTicks: SETTINGS.electionTicks + 3 },
  'a crash of the leader': { event: ({ cluster, first }) => cluster.kill(first) },
  'a frozen leader': { event: (world) => (world.frozen = world.first) },
  'a transfer of leadership': { event: ({ first, third }) => first.node.transfer(third.id) },
};
const NEW_LEADERS = Object.entries(SCENES).flatMap(([name, { event }]) =>
  event ? `a new leader after ${name}` : [],
);

/** Long enough for the leader to give up on a node, and on a snapshot's transfer. */
const LONG_TICKS = SETTINGS.silenceTicks + 15;
const n4 = { ...addressesOf(nodeId('n4')), folderId: null };
const startN4 = ({ cluster }: DisturbedCluster): void => void cluster.join(n4.id);

const isRefusedForSure = (answer: AdminAnswer | undefined): boolean =>
  answer !== undefined && answer.kind !== 'done' && !('inDoubt' in answer);

/** A change of the membership, with the roles that it changes. Null stands for a removal. */
function change(
  plan: (world: DisturbedCluster) => [MembershipRequest, Record<string, string | null>],
  more: Partial<Exchange> = {},
): Exchange {
  const call = (world: DisturbedCluster) => {
    const [request, changes] = plan(world);
    const before = world.roles;
    const after = Object.fromEntries(Object.entries({ ...before, ...changes }).filter(([, role]) => role));
    const hasRoles = (roles: object): boolean => isDeepStrictEqual(world.roles, roles);

    // A change that has begun must end, also without its caller.
    world.isSettled = () => hasRoles(after) || (hasRoles(before) && answers[0]?.kind !== 'done');
    let answers = world.administer(world.first, request);
    return () => {
      if (hasRoles(after)) return assert(!isRefusedForSure(answers[0]), 'a refused change took effect');

      answers = world.administer(world.leader!, request);
      world.finish();
      assert(hasRoles(after), 'the change cannot be repeated');
    };
  };
  return { expected: ['append-entries', 'append-entries-accepted', 'done', 'in doubt'], call, ...more };
}

/**
 * Two operators ask for an upgrade to `program`, and a client writes. Leadership is transferred just before
 * the upgrade's entry is appended, or just after it, or not at all.
 */
function upgrade(program: SupportedVersions, transfer: 'before' | 'after' | 'never'): Exchange {
  const request = { kind: 'raise-version' } as const;
  const call = (world: DisturbedCluster) => {
    const { cluster, first, follower } = world;
    const isRaisedAt = ({ node }: typeof first): boolean => {
      const { writes, behaviour } = node.status().versions;
      return writes === program.reads.highest && behaviour === program.behaviour;
    };
    const ask = (at: typeof first) =>
      world.administer(at, request, ({ kind }) =>
        assert(kind !== 'done' || isRaisedAt(at), 'an upgrade is done before it is committed'),
      );

    const answers = [ask(first)];
    if (transfer === 'before') first.node.transfer(follower.id);
    cluster.turn(first);
    if (transfer === 'after') first.node.transfer(follower.id);
    answers.push(ask(first));
    world.write(first);

    // An operator who is refused by a leader may reinstall the old release, whoever else has asked.
    return () => {
      const isRefused = answers.some(([answer]) => answer?.kind === 'refused' && isRefusedForSure(answer));
      assert(!isRefused || !world.members.some(isRaisedAt), 'a refused upgrade took effect');

      ask(world.leader!);
      world.finish();
      assert(world.members.every(isRaisedAt), 'the upgrade cannot be repeated');
    };
  };

  const expected = transfer === 'before' ? ['refused', 'done'] : ['append-entries', 'done', 'in doubt'];
  return { expected, elections: transfer === 'never' ? 0 : 1, program, call };
}

/**
 * The follower misses seven commands of a chunk each, two of them its own, and the others drop them from
 * their logs. A long absence also ends its incarnation, which makes the others' snapshots differ.
 */
function snapshot(absentTicks: number): Exchange {
  const prepare = (world: DisturbedCluster): void => {
    const { cluster, first, follower, third } = world;
    cluster.shouldDeliver = ({ to }) => to !== follower.id;
    for (const at of [follower, follower, first, first, first, third, third]) world.write(at, 1_000);

    world.run(2);
    world.administer(third, { kind: 'take-snapshot' });
    world.run(absentTicks);
    world.administer(first, { kind: 'take-snapshot' });
    world.run(0);
  };
  const call = (world: DisturbedCluster): void => world.read(world.follower);
  const restart: Scene = { event: ({ cluster, follower }) => cluster.kill(follower) };
  const moreScenes = { 'a restart of the follower': restart };
  return { expected: ['snapshot-chunk', 'snapshot-progress', 'unknown'], prepare, call, moreScenes };
}

const EXCHANGES: Record<string, Exchange> = {
  'forwarded commands': {
    expected: ['commands', 'append-entries', 'append-entries-accepted', 'applied', 'voided'],
    call: (world) => {
      // The first batch is not full, so a resent one overlaps it.
      world.write(world.follower);
      world.cluster.step();
      for (let n = 0; n < 4; n += 1) world.write(world.follower);
    },
  },
  'the first command after a restart': {
    expected: ['incarnation', 'commands', 'applied'],
    call: (world) => {
      world.cluster.restart(world.follower);
      world.write(world.follower);
    },
  },
  'a read at the leader': {
    expected: ['heartbeat', 'heartbeat-response', 'failed read'],
    call: (world) => {
      // The second read begins during the first one's round of heartbeats.
      world.read(world.first);
      world.read(world.first);
    },
  },
  'a read at a follower': {
    expected: ['read-index-request', 'heartbeat', 'heartbeat-response', 'read-index-response', 'failed read'],
    call: (world) => {
      world.run(0, world.write(world.first));
      world.read(world.follower);
    },
  },
  'an addition': change(() => [{ kind: 'add-member', member: n4 }, { n4: 'voter' }], { prepare: startN4 }),
  'a promotion': change(() => [{ kind: 'add-member', member: n4 }, { n4: 'voter' }], {
    prepare: (world) => {
      startN4(world);
      world.administer(world.first, { kind: 'add-member', member: n4, voter: false });
      world.finish();
    },
  }),
  'a removal': change(({ follower: { id } }) => [{ kind: 'remove-member', id }, { [id]: null }]),
  'a removal of the leader': change(({ first: { id } }) => [{ kind: 'remove-member', id }, { [id]: null }], {
    expected: ['append-entries', 'timeout-now', 'request-vote', 'done', 'in doubt'],
    elections: 1,
  }),
  'a replacement': change(
    ({ follower: { id } }) => [
      { kind: 'replace-member', old: id, member: n4 },
      { [id]: null, n4: 'voter' },
    ],
    { prepare: startN4 },
  ),
  'a transfer of leadership': {
    expected: ['timeout-now', 'request-vote', 'request-vote-response', 'refusal', 'done', 'applied'],
    elections: 1,
    call: (world) => {
      const { first, follower, third } = world;
      const request = { kind: 'transfer', to: follower.id } as const;
      world.write(first);
      world.cluster.step();
      world.administer(first, request);
      world.write(third);

      // The answer only says that the transfer has begun, and faults may end it. A later one must succeed.
      return () => {
        world.administer(world.leader!, request);
        world.run(1);
        assert(world.leader === follower, 'the reported transfer does not happen');
      };
    },
  },
  'an upgrade of only the rules': upgrade({ ...DEFAULT_SUPPORTED_VERSIONS, behaviour: 2 }, 'never'),
  'an upgrade just before a transfer of leadership': upgrade(NEXT_PROGRAM, 'after'),
  'an upgrade during a transfer of leadership': upgrade(NEXT_PROGRAM, 'before'),
  'a snapshot that the next leader has too': snapshot(0),
  'a snapshot after a long absence': snapshot(SETTINGS.silenceTicks + 2),
};

function play(exchange: Exchange, scene: Scene, steps: Steps): DisturbedCluster {
  const { lagTicks, outageTicks = 0, event } = scene;
  const world = new DisturbedCluster(exchange.program);
  const { cluster, first, follower } = world;
  const expectedTerm = first.node.core!.term + (exchange.elections ?? 0);
  exchange.prepare?.(world);
  first.events.length = 0;

  let releasedAt = world.ticks;
  steps.onFirstHit = () => {
    releasedAt = world.ticks;
    world.outage = { link: steps.disturbance!.name.split(':')[0]!, untilTick: world.ticks + outageTicks };
    event?.(world);
  };
  world.afterRound = () => {
    if (!follower.isUp) cluster.start(follower);
    if (lagTicks === undefined || world.ticks < releasedAt + lagTicks) return;
    releasedAt = world.ticks;
    steps.release();
  };
  world.connect(steps);
  const checkEnd = exchange.call(world);

  // While a retry can get through, the calls finish despite the faults, and without the last resorts.
  const { fault = 'repeat', frequency } = steps.disturbance ?? {};
  if (event === undefined && (fault === 'repeat' || frequency !== 'every time')) {
    world.finish();
    const kinds = first.events.map(({ kind }) => kind);
    assert(!kinds.includes('node-silent') || !(follower.id in world.roles), 'a live node is called silent');
    assert(!kinds.includes('snapshot-failed') || frequency !== 'once', 'one fault ends a transfer');
  } else world.run(LONG_TICKS, () => world.pending === null);

  // Three voters work with one bad link.
  world.run(LONG_TICKS, () => world.leader !== undefined);
  const isWorking =
    world.leader !== undefined && world.run(2 * SETTINGS.electionTicks, world.write(world.leader));
  assert(isWorking || event !== undefined || world.members.length < 3, 'one link stops the cluster');
  steps.stop();

  // The held frames arrive just after new calls, which could take them for their own answers. So far, only
  // the leader knows that the last command is committed.
  const callers = cluster.running.filter((one) => one.id !== n4.id || world.members.includes(one));
  for (const at of callers) world.read(at);
  for (const at of callers) world.write(at);
  steps.release();
  world.run(0);

  world.frozen = null;
  if (!first.isUp) cluster.start(first);
  world.finish();
  if (world.leader !== first) world.seen.add('a new leader');
  if (event === undefined && outageTicks === 0 && fault === 'repeat')
    assert.equal(world.leader?.node.core?.term, expectedTerm, 'wrong number of elections');

  checkEnd?.();
  world.finish();
  world.checkCommands();
  return world;
}

/** The deep run tries every disturbance in every scene. CI omits those that closely resemble another. */
function isTried({ name, occurrence, fault, frequency }: Disturbance, scene: Scene, { expected }: Exchange) {
  if (IS_DEEP) return true;

  // Heartbeats matter little, except to reads. Otherwise a long fault begins with the first frame of its
  // kind, or in the middle of a snapshot.
  const isIdle = name.includes('heartbeat') && !expected.includes('heartbeat');
  const mayBeginLongFault = !isIdle && (occurrence === 1 || (occurrence === 5 && name.includes('snapshot')));
  if (frequency === 'once' ? isIdle && occurrence > 1 : !mayBeginLongFault) return false;

  // A frame that is delayed for long is as good as lost.
  return scene === SCENES['late frames'] || (fault === 'delay' && frequency !== 'every other time');
}

describe('an exchange with a frame that is lost, delayed or repeated, also across a change of leader', () => {
  it.each(Object.entries(EXCHANGES))('keeps its promises: %s', async (_name, exchange) => {
    const seen = new Set<string>();
    for (const [name, scene] of Object.entries({ ...SCENES, ...exchange.moreScenes })) {
      const playScene = (steps: Steps): void => {
        const world = withSizes('small', () => play(exchange, scene, steps));
        for (const situation of world.seen) seen.add(situation);
        if (world.seen.has('a new leader')) seen.add(`a new leader after ${name}`);
        if (steps.hits > 1) seen.add(`${steps.disturbance?.fault} many times`);
      };
      const applies = (one: Disturbance): boolean => isTried(one, scene, exchange);
      const [undisturbed] = await disturbEachStep(playScene, applies).catch((cause) => {
        throw new Error(`With ${name}, ${cause.message}`, { cause });
      });
      for (const step of undisturbed.names) seen.add(step.split(': ')[1]!);
    }

    const expected = [...exchange.expected, ...NEW_LEADERS, 'lose many times', 'delay many times'];
    expect([...seen]).toEqual(expect.arrayContaining(expected));
  });
});
