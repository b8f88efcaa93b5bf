import type { SnapshotSettings } from '../../../src/raft/driver/snapshots.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import type { Stream } from '../world/dice.ts';
import type { GateSettings } from '../world/gate.ts';
import { DRIVER_THEMES } from './driver-themes.ts';
import { KINDS, type Kind } from './kinds.ts';
import type { Plan, Weather } from './plan.ts';
import {
  always,
  backlog,
  backWithLess,
  brieflyIsolated,
  comeback,
  cutInBatch,
  cutOff,
  cutWhileRepaired,
  deaf,
  diesOverSnapshot,
  full,
  fullAndCopying,
  goesBack,
  gone,
  handedOver,
  handedToOne,
  historyFull,
  historyMisread,
  joined,
  kind,
  lastWords,
  leaderDies,
  leaderIsGone,
  mixedUp,
  newcomers,
  overtaken,
  powerCut,
  purged,
  shortTurns,
  shrunk,
  slow,
  slowForLong,
  slowForLonger,
  spoiled,
  stalledBacklog,
  stalledHistory,
  stalledLogWrites,
  stalledReads,
  startsAgain,
  stopped,
  stoppedForLong,
  syncFails,
  unreadableEntry,
} from './theme-kinds.ts';

/**
 * A run that repeats a few kinds of faults on an otherwise reliable network. Some bugs need several events in
 * a row. In a fully random run another fault usually intervenes, but a theme makes such sequences common.
 * Optional fields override the values that the seed would choose.
 */
export interface Theme {
  readonly name: string;
  readonly kinds: readonly Kind[];
  readonly weather: Partial<Weather>;
  readonly snapshots: (stream: Stream) => Partial<SnapshotSettings>;
  /** The size of a log segment. */
  readonly segmentBytes?: number;
  /** Overrides of the Raft settings. */
  readonly raft?: Partial<RaftSettings>;
  /** Whether the nodes have the settings of real ones, and not the small ones that runs usually have. */
  readonly hasRealSettings?: true;
  readonly gate?: GateSettings;
  /** Overrides of the plan. */
  readonly plan?: Partial<
    Pick<
      Plan,
      'forMs' | 'certainClients' | 'wildClients' | 'raisesLate' | 'spreadsDraws' | 'timers' | 'steps'
    >
  >;
  /** Choices for the mean time between the commands of one client. */
  readonly thinkMs: readonly number[];
  /** A fixed cluster size. */
  readonly nodes?: 1 | 3 | 5;
  /** The number of terminal users. They never retry, so a wrong reply cannot be masked. */
  readonly people?: number;
  /** Choices for the number of device clients, which use rooms. */
  readonly devices?: readonly number[];
  /** See `Plan.hasGuest`. Needs `devices`, and a workload that can do without open sign-up. */
  readonly allowsGuest?: true;
  /** Nodes keep nearly all messages in history files. */
  readonly historyFiles?: true;
  /** See `Plan.departures`. Needs `devices`. */
  readonly departures?: true;
  /** See `Plan.guided`. Needs `devices`. */
  readonly guided?: Plan['guided'];
  /** See `Plan.retention`. Needs `devices`. */
  readonly retention?: true;
  /** See `Plan.refuses`. Needs `retention`. */
  readonly refuses?: true;
  /** The choices for the chat's limit. Needs `devices`. */
  readonly storedMessages?: readonly number[];
  /** The number of machines that may join. */
  readonly spares?: number;
  /**
   * The share of all runs that get this theme. It is drawn from the theme's own random stream, so other seeds
   * are unaffected. Themes without it divide the general share of themed runs.
   */
  readonly inRuns?: number;
}

/** A snapshot drops the whole log before it, so a follower that lags needs the snapshot. */
const NO_TRAIL: Partial<SnapshotSettings> = { trailingBytes: 0 };
/** Snapshots are frequent. */
const often = (stream: Stream): Partial<SnapshotSettings> => ({
  ...NO_TRAIL,
  everyLogBytes: stream.pick([400, 1_500]),
});
/** Snapshots are rare, or taken only on request. */
const seldom = (stream: Stream): Partial<SnapshotSettings> => ({
  ...NO_TRAIL,
  everyLogBytes: stream.pick([6_000, 1_000_000_000]),
});

/** Either frequent snapshots, or long logs of many segments. */
const oftenOrSeldom = (stream: Stream): Partial<SnapshotSettings> => ({
  ...NO_TRAIL,
  everyLogBytes: stream.pick([400, 1_500, 1_500, 15_000, 1_000_000_000]),
});

/** Short times between a client's commands, in milliseconds. */
const BUSY = [8, 25];

/** Other users are few and slow, because they take over the guided clients' accounts and delete them. */
const GUIDED: Omit<Theme, 'name'> = {
  kinds: [leaderDies, gone],
  weather: {},
  snapshots: (stream) => ({ ...NO_TRAIL, everyLogBytes: stream.pick([1_500, 6_000]) }),
  thinkMs: [300],
  people: 1,
  devices: [1],
  inRuns: 0.01,
};

/** These themes run only by name. */
const TIMERS: Omit<Theme, 'name' | 'kinds'> = {
  weather: { duplicate: 0.05 },
  snapshots: (stream) => ({ ...seldom(stream), chunkBytes: 2_000 }),
  plan: { timers: true, forMs: 2_500, certainClients: 0, wildClients: 1 },
  thinkMs: [25],
  people: 0,
  devices: [6],
  storedMessages: [1_000_000],
  inRuns: 0,
};

export const THEMES: readonly Theme[] = [
  { name: 'overtaken', kinds: [overtaken, diesOverSnapshot], weather: {}, snapshots: seldom, thinkMs: BUSY },
  {
    name: 'left behind',
    kinds: [deaf, gone],
    weather: { duplicate: 0.1, lateDuplicate: 0.1 },
    snapshots: often,
    thinkMs: BUSY,
    people: 9,
  },
  {
    name: 'dies over snapshots',
    kinds: [deaf, diesOverSnapshot, gone, slowForLong],
    weather: {},
    snapshots: often,
    segmentBytes: 8_192,
    thinkMs: BUSY,
  },
  {
    name: 'members come and go',
    kinds: [always('members'), always('leader'), gone, newcomers],
    weather: {},
    snapshots: often,
    thinkMs: BUSY,
    spares: 2,
  },
  {
    name: 'upgraded',
    kinds: [always('roll'), always('release'), deaf, gone],
    weather: {},
    snapshots: often,
    thinkMs: BUSY,
  },
  // All kinds of faults, on a cluster with rooms.
  {
    name: 'rooms',
    kinds: KINDS,
    weather: { loss: 0.03, duplicate: 0.05, straggler: 0.05, clientReset: 0.003 },
    snapshots: often,
    thinkMs: BUSY,
    devices: [3, 5],
    allowsGuest: true,
    inRuns: 0.25,
  },
  {
    name: 'quiet',
    kinds: [kind('take-snapshot', 12, always('take-snapshot').draw), leaderDies, deaf],
    weather: {},
    snapshots: often,
    thinkMs: [300],
  },
  {
    name: 'no room',
    kinds: [full, always('full-disks'), always('leader'), stopped],
    weather: {},
    snapshots: seldom,
    thinkMs: [8],
    people: 9,
    // Small compared with a segment, so that the reserve in the last segment must suffice.
    segmentBytes: 8_192,
    raft: { maxUncommittedBytes: 300, maxAppendBytes: 300, maxInflightBytes: 600 },
  },
  {
    name: 'disks that forget',
    kinds: [always('damage'), spoiled, always('crash-any'), cutWhileRepaired, always('leader'), slow],
    weather: { duplicate: 0.1 },
    snapshots: oftenOrSeldom,
    thinkMs: BUSY,
  },
  {
    name: 'the power of all',
    kinds: [always('crash-all-any'), cutInBatch, always('damage'), always('transfer')],
    weather: {},
    snapshots: often,
    thinkMs: BUSY,
  },
  {
    name: 'suspected',
    kinds: [leaderIsGone, deaf],
    weather: { duplicate: 0.05 },
    snapshots: often,
    thinkMs: BUSY,
  },
  {
    name: 'contested',
    kinds: [cutOff, handedOver, stoppedForLong, slow, startsAgain],
    // These rates are quadrupled for votes, so many arrive twice or during a later election.
    weather: { duplicate: 0.1, lateDuplicate: 0.05, straggler: 0.1, stragglerMs: 80 },
    snapshots: seldom,
    thinkMs: [8],
    people: 9,
    inRuns: 0.06,
  },
  {
    name: 'restless people',
    kinds: [always('client-reset'), always('client-stall'), always('client-restart'), leaderDies],
    // With this latency, a request is decided some time after the node checked it.
    weather: { latencyMs: 5, clientReset: 0.01 },
    snapshots: seldom,
    thinkMs: [8],
    people: 9,
    inRuns: 0.04,
  },
  {
    name: 'power cuts',
    kinds: [powerCut],
    // Messages of a dead process are replayed after its restart.
    weather: { ghosts: 0.5 },
    snapshots: oftenOrSeldom,
    // Small, so that new segments begin often.
    segmentBytes: 8_192,
    thinkMs: [8],
    people: 9,
    inRuns: 0.04,
  },
  {
    name: 'disks mixed up',
    kinds: [mixedUp, leaderDies],
    weather: {},
    snapshots: oftenOrSeldom,
    thinkMs: BUSY,
    inRuns: 0.02,
  },
  {
    name: 'late disks',
    kinds: [cutOff, slowForLonger],
    weather: {},
    snapshots: seldom,
    thinkMs: [8],
    people: 9,
    inRuns: 0.03,
  },
  {
    name: 'absent successors',
    kinds: [handedToOne, gone, deaf],
    weather: {},
    snapshots: seldom,
    thinkMs: BUSY,
    inRuns: 0.02,
  },
  {
    name: 'last words',
    // With three nodes, those with shorter logs would be no majority and would not campaign.
    nodes: 5,
    kinds: [lastWords],
    weather: {},
    snapshots: seldom,
    thinkMs: [8],
    people: 9,
  },
  {
    name: 'turns too short',
    kinds: [always('crash'), gone, slowForLong, always('client-restart')],
    // A snapshot is written one piece per turn. Commands run in between, mostly for users who are offline.
    weather: { slowTurns: 0.9 },
    snapshots: often,
    thinkMs: [8],
    people: 9,
    inRuns: 0.02,
  },
  {
    name: 'grown from one',
    nodes: 1,
    kinds: [joined, always('damage'), startsAgain],
    weather: {},
    snapshots: oftenOrSeldom,
    thinkMs: BUSY,
    spares: 2,
  },
  {
    name: 'alone',
    nodes: 1,
    kinds: [always('misread'), always('crash'), always('crash-any')],
    weather: {},
    snapshots: oftenOrSeldom,
    thinkMs: BUSY,
  },
  {
    name: 'disks that go back in time',
    kinds: [goesBack, deaf],
    weather: {},
    snapshots: oftenOrSeldom,
    thinkMs: [8],
    inRuns: 0.03,
  },
  {
    name: 'syncs that fail',
    kinds: [syncFails, powerCut],
    weather: {},
    snapshots: oftenOrSeldom,
    segmentBytes: 8_192,
    thinkMs: [8],
    inRuns: 0.02,
  },
  {
    name: 'no room to write over anything',
    kinds: [fullAndCopying, always('leader'), startsAgain],
    weather: {},
    snapshots: seldom,
    segmentBytes: 8_192,
    thinkMs: [8],
    inRuns: 0.02,
  },
  {
    name: 'falls behind',
    kinds: [shortTurns, leaderDies, startsAgain],
    weather: {},
    snapshots: seldom,
    thinkMs: [8],
    people: 9,
    // A few turns are enough to exceed these limits.
    raft: { keptLogBytes: 500, waitingLogBytes: 1_000, maxUncommittedBytes: 2_048, maxInflightBytes: 2_048 },
    inRuns: 0.02,
  },
  {
    name: 'history',
    kinds: [historyMisread, historyFull, deaf, gone],
    weather: {},
    snapshots: often,
    thinkMs: BUSY,
    devices: [3, 5],
    allowsGuest: true,
    historyFiles: true,
    inRuns: 0.05,
  },
  {
    name: 'purged',
    kinds: [purged, always('crash'), always('leader'), always('full-disk'), always('crash-all')],
    weather: {},
    snapshots: () => ({ everyLogBytes: 1_000_000_000, trailingBytes: 1_000_000 }),
    thinkMs: BUSY,
    inRuns: 0.02,
  },
  {
    name: 'long frames',
    kinds: [backlog, leaderDies, handedOver, always('reset-link')],
    weather: {},
    snapshots: oftenOrSeldom,
    thinkMs: BUSY,
    inRuns: 0.03,
  },
  {
    name: 'shrunk to one',
    nodes: 5,
    kinds: [shrunk, leaderDies, deaf],
    weather: { duplicate: 0.05 },
    snapshots: oftenOrSeldom,
    thinkMs: BUSY,
    inRuns: 0.02,
  },
  {
    name: 'unreadable logs',
    kinds: [stalledReads, unreadableEntry, deaf, gone],
    weather: {},
    snapshots: seldom,
    thinkMs: BUSY,
    // Followers that are a little behind are already served from the disk.
    raft: { keptLogBytes: 0 },
    inRuns: 0.03,
  },
  {
    name: 'long logs',
    kinds: [gone, startsAgain, always('crash-all'), always('members'), always('stall-file')],
    weather: {},
    snapshots: () => ({ everyLogBytes: 1_000_000_000 }),
    // A log counts as long from its fourth segment on.
    segmentBytes: 8_192,
    thinkMs: BUSY,
    inRuns: 0.02,
  },
  {
    name: 'stalled files',
    kinds: [stalledLogWrites, always('stall-file'), startsAgain],
    weather: {},
    snapshots: often,
    thinkMs: [8],
    // A follower receives entries far beyond its stalled write, and soon reuses their memory.
    raft: { keptLogBytes: 0, slabBytes: 1_024, maxInflightBytes: 65_536 },
    inRuns: 0.02,
  },
  {
    name: 'stalled backlogs',
    kinds: [stalledBacklog, comeback],
    weather: {},
    snapshots: () => ({ everyLogBytes: 1_000_000_000 }),
    thinkMs: [8],
    // Committed entries leave memory before they are applied.
    raft: { keptLogBytes: 0, waitingLogBytes: 0 },
    inRuns: 0.02,
  },
  {
    name: 'stalled history',
    kinds: [stalledHistory, always('stall-file'), always('client-restart')],
    weather: {},
    snapshots: oftenOrSeldom,
    thinkMs: [8],
    people: 9,
    historyFiles: true,
    inRuns: 0.02,
  },
  {
    name: 'overtaken in mid-entry',
    kinds: [shortTurns, deaf],
    weather: {},
    snapshots: often,
    thinkMs: [8],
    people: 9,
    inRuns: 0.01,
  },
  {
    name: 'repeated heartbeats',
    kinds: [backWithLess],
    weather: {},
    snapshots: oftenOrSeldom,
    thinkMs: [8],
    // The leader treats every command as a large one.
    raft: { longCopyBytes: 0 },
    inRuns: 0.01,
  },
  {
    name: 'departures',
    kinds: [leaderDies, gone],
    weather: {},
    snapshots: often,
    thinkMs: BUSY,
    devices: [2],
    departures: true,
    inRuns: 0.01,
  },
  { name: 'administrators', ...GUIDED, guided: 'administrators' },
  { name: 'webhooks', ...GUIDED, guided: 'webhooks' },
  { name: 'webhook floods', ...GUIDED, guided: 'webhooks', retention: true },
  {
    name: 'retention',
    kinds: [leaderDies, gone],
    weather: {},
    snapshots: often,
    thinkMs: BUSY,
    devices: [3],
    allowsGuest: true,
    retention: true,
    inRuns: 0.01,
  },
  {
    name: 'full chats',
    kinds: [leaderDies, gone],
    weather: {},
    snapshots: often,
    thinkMs: BUSY,
    devices: [3],
    allowsGuest: true,
    retention: true,
    refuses: true,
    storedMessages: [16, 32],
    inRuns: 0.01,
  },
  ...DRIVER_THEMES,
  { name: 'timers', ...TIMERS, kinds: KINDS },
  {
    name: 'timer races',
    ...TIMERS,
    nodes: 3,
    kinds: [brieflyIsolated],
    // A repeat needs several days, however many events they take.
    plan: { ...TIMERS.plan, forMs: 700, steps: null },
  },
];

/** Throws an error that lists the themes if the name is unknown. */
export function themeNamed(name: string): Theme {
  const theme = THEMES.find((one) => one.name === name);
  if (theme === undefined)
    throw new Error(`There is no theme "${name}". There are: ${THEMES.map((one) => one.name).join(', ')}.`);
  return theme;
}
