/*
 * Themes for the Raft driver. Their runs are short, have few chat clients, and are dense in one situation
 * each, so that CI can afford them. `../driver.ci.test.ts` checks that the situations occur.
 */

import { nodeId } from '../../../src/base/ordered-log.ts';
import { REAL_SETTINGS } from '../world/real-settings.ts';
import { NEVER } from '../world/settings.ts';
import { kindOf, type Drawn, type Kind } from './kinds.ts';
import type { MembersChange } from './plan.ts';
import { deaf, handedOver, kind, slow, stalledReads, unreadableEntry } from './theme-kinds.ts';
import type { Theme } from './themes.ts';

/** Three nodes with two slow chat clients. Most commands come from the faults. */
const SHORT = {
  nodes: 3,
  weather: {},
  thinkMs: [80],
  people: 1,
  spares: 0,
  plan: { forMs: 700, certainClients: 1, wildClients: 0 },
  inRuns: 0.02,
} as const satisfies Partial<Theme>;

/** A fault that every run of the theme has once, at this time. */
const once = (atMs: number, fault: Drawn): Kind => ({ ...kind(fault.kind, 0, () => fault), atMs });

/** A fault of the random runs, at another rate. */
const more = (name: Kind['name'], perSecond: number): Kind => kind(name, perSecond, kindOf(name).draw);

/**
 * Faults of one name share a random stream. So a theme has only one `leader` kind and one `members` kind,
 * which choose among their variants.
 */
const changes = (perSecond: number, choices: readonly MembersChange[]): Kind =>
  kind('members', perSecond, (s) => ({ kind: 'members', change: s.pick(choices), luck: s.below(1_000) }));

const returns = kind('leader', 4, () => ({ kind: 'leader', suffers: 'returns', forMs: 300 }));

const failedTransfer = kind('leader', 5, (s) => ({
  kind: 'leader',
  suffers: 'failed-transfer',
  forMs: s.between(20, 80),
}));

const wipedNonVoter = kind('damage-non-voter', 4, (s) => ({
  kind: 'damage-non-voter',
  luck: s.below(1_000),
  how: s.pick(['wipe', 'wipe', 'cut-short', 'flip']),
  downMs: s.between(1, 40),
}));

/** A disk is full for so short a time that the run has room for the retry of a failed snapshot. */
const brieflyFull = kind('full-disk', 3, (s, ids) => ({
  kind: 'full-disk',
  node: s.pick(ids),
  forMs: s.between(20, 120),
}));

/** Entries of several commands, which take long enough to apply to make a snapshot due. */
const slowCommands = once(50, {
  kind: 'load',
  node: nodeId('n3'),
  commands: 4,
  bytes: 20,
  applyMs: 3,
  everyMs: 25,
  forMs: 500,
});

/** A node applies one command in each turn, so that requests arrive between the commands of an entry. */
const rareTurns = once(50, { kind: 'short-turns', node: nodeId('n3'), everyMs: 6, forMs: 400 });

/** The leader changes while `rareTurns` keeps reads waiting. */
const newLeader = once(300, { kind: 'leader', suffers: 'transfer', forMs: 0 });

/** n2 becomes the leader, whichever node was elected. Its disk then fills up, and stays full. */
const fullLeader: readonly Kind[] = [
  once(120, { kind: 'transfer', node: nodeId('n1'), to: nodeId('n2') }),
  once(120, { kind: 'transfer', node: nodeId('n3'), to: nodeId('n2') }),
  once(0, { kind: 'full-disk', node: nodeId('n2'), forMs: SHORT.plan.forMs }),
];

/** A burst of commands reaches each of these limits. */
const SMALL_QUEUES = {
  waitingCommands: 8,
  waitingBytes: 1_000,
  windowCommands: 8,
  batchCommands: 4,
  batchBytes: 600,
};

/** The node has a command in flight at most times. */
const steadyLoad = (node: string, everyMs: number): Kind =>
  once(0, {
    kind: 'load',
    node: nodeId(node),
    commands: 1,
    bytes: 250,
    applyMs: 0,
    everyMs,
    forMs: SHORT.plan.forMs,
  });

/** The node hears nothing for so long that it then needs a snapshot, which includes its last commands. */
const deafAt = (atMs: number, node: string): Kind => {
  const others = ['n1', 'n2', 'n3'].filter((id) => id !== node).map(nodeId);
  return once(atMs, { kind: 'cut', from: others, to: [nodeId(node)], directions: 'one', forMs: 120 });
};

/** n2 cannot send for so long that it loses its incarnation, with a command in flight. */
const unheard = once(380, {
  kind: 'cut',
  from: [nodeId('n2')],
  to: [nodeId('n1'), nodeId('n3')],
  directions: 'one',
  forMs: 320,
});

const shutdown = once(550, { kind: 'leave', node: nodeId('n1'), downMs: 20 });

/**
 * For 1.2 s, applying takes a fifth of the time. That is 240 ms, and 120 KB of log. The nodes notice the load
 * after 0.5 s, when they have applied a third of that.
 */
const heavyLoad = once(100, {
  kind: 'load',
  node: nodeId('n1'),
  commands: 1,
  bytes: 1_000,
  applyMs: 2,
  everyMs: 10,
  forMs: 1_200,
});

/**
 * `heavyLoad` exceeds both thresholds even if the jitter raises them by a half. It does not reach the higher
 * ones that apply under a heavy load, so all nodes still owe their snapshots when it ends.
 */
const POSTPONING = { ...REAL_SETTINGS.raft.snapshots, everyLogBytes: 80_000, everyApplyMs: 120 };

export const DRIVER_THEMES: readonly Theme[] = [
  {
    name: 'returning leaders',
    ...SHORT,
    kinds: [returns],
    snapshots: (stream) => ({ everyLogBytes: stream.pick([6_000, NEVER]) }),
    spares: 1,
    plan: { ...SHORT.plan, raisesLate: true },
  },
  {
    name: 'refused proposals',
    ...SHORT,
    kinds: [failedTransfer, more('load', 3)],
    snapshots: (stream) => ({ everyLogBytes: stream.pick([6_000, NEVER]) }),
    raft: { maxUncommittedBytes: 2_048 },
    spares: 1,
    plan: { ...SHORT.plan, raisesLate: true },
  },
  {
    name: 'full queues',
    ...SHORT,
    kinds: [
      more('load', 4),
      steadyLoad('n2', 20),
      steadyLoad('n3', 20),
      deafAt(100, 'n2'),
      deafAt(300, 'n3'),
      shutdown,
    ],
    weather: { loss: 0.05 },
    snapshots: (stream) => ({ everyLogBytes: stream.pick([400, 1_500]), trailingBytes: 0 }),
    raft: { submitter: SMALL_QUEUES },
  },
  {
    name: 'non-voters',
    ...SHORT,
    kinds: [
      once(50, { kind: 'members', change: 'add-non-voter', luck: 0 }),
      once(200, { kind: 'damage-non-voter', luck: 0, how: 'replaced', downMs: 10 }),
      once(500, { kind: 'members', change: 'promote', luck: 0 }),
      changes(3, ['add-non-voter', 'promote', 'remove-non-voter']),
      wipedNonVoter,
      handedOver,
    ],
    snapshots: (stream) => ({ everyLogBytes: stream.pick([1_500, NEVER]) }),
    spares: 2,
  },
  {
    name: 'gated members',
    ...SHORT,
    kinds: [changes(8, ['add', 'replace', 'replace', 'replace-leader', 'remove', 'again']), handedOver],
    snapshots: (stream) => ({ everyLogBytes: stream.pick([1_500, NEVER]) }),
    gate: { maxGrowth: 1, copyMs: 80 },
    spares: 2,
  },
  {
    name: 'requested snapshots',
    ...SHORT,
    kinds: [more('take-snapshot', 30), slowCommands, rareTurns, newLeader, slow, brieflyFull],
    snapshots: (stream) => ({
      everyLogBytes: stream.pick([1_500, 6_000]),
      everyApplyMs: 20,
      trailingBytes: stream.pick([300, 3_000]),
      stallTicks: 20,
      resendTicks: 5,
    }),
    raft: { submitter: REAL_SETTINGS.raft.submitter, splitsEntries: true },
  },
  {
    name: 'full disks',
    ...SHORT,
    kinds: [...fullLeader, steadyLoad('n2', 8), steadyLoad('n1', 12)],
    snapshots: () => ({ everyLogBytes: NEVER }),
    // The load soon fills a segment of this size. The windows are small, so that its reserve suffices.
    segmentBytes: 8_192,
    raft: {
      maxUncommittedBytes: 300,
      maxAppendBytes: 300,
      maxInflightBytes: 600,
      silenceTicks: 40,
      submitter: SMALL_QUEUES,
    },
  },
  {
    name: 'logs on disk',
    ...SHORT,
    kinds: [stalledReads, unreadableEntry, deaf, steadyLoad('n2', 12), unheard, handedOver],
    snapshots: () => ({ everyLogBytes: NEVER }),
    raft: {
      // Entries leave memory at once, even before they are applied.
      keptLogBytes: 0,
      waitingLogBytes: 0,
      silenceTicks: 40,
      // One command fills the window, so the node stalls if one that was voided still counts.
      submitter: { ...SMALL_QUEUES, waitingBytes: 250 },
    },
  },
  {
    name: 'heavy load',
    ...SHORT,
    kinds: [heavyLoad],
    snapshots: () => ({ ...POSTPONING, stallTicks: 100, trailingBytes: 0 }),
    // The nodes wait for seconds, which costs fewer events with rare heartbeats.
    raft: { heartbeatTicks: 10, electionTicks: 30, silenceTicks: 300 },
    thinkMs: [300],
    plan: { ...SHORT.plan, forMs: 1_300, spreadsDraws: true },
    inRuns: 0.01,
  },
  {
    name: 'real settings',
    ...SHORT,
    hasRealSettings: true,
    kinds: [more('load', 3), more('take-snapshot', 2), failedTransfer, deaf],
    snapshots: () => ({}),
    thinkMs: [25],
    inRuns: 0.01,
  },
];
