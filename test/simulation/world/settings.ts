/*
 * Draws the settings of a run. They start from those of a real node, so a new option is in force in every run
 * at once. `settings.test.ts` then fails until this file varies it.
 */

import type { ChatLimits } from '../../../src/chat/state/records.ts';
import {
  defaultLimits,
  type ClientLimits,
  type ClientMachineOptions,
} from '../../../src/client/client-types.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import type { SnapshotSettings } from '../../../src/raft/driver/snapshots.ts';
import type { FolderOptions } from '../../../src/raft/storage/open-folder.ts';
import type { PipeOptions } from '../../../src/transport/pipe/pipe-context.ts';
import type { Dice, Stream } from './dice.ts';
import type { GateSettings } from './gate.ts';
import { REAL_SETTINGS } from './real-settings.ts';

/** Microseconds in a millisecond. Simulated time is counted in microseconds. */
export const MS = 1_000;
export const TICK_MS = 4;
export const PIPE_TICK_MS = 10;
/** A threshold, in bytes or milliseconds, that no run reaches. */
export const NEVER = 1_000_000_000;

/** The options of a node's core, driver, snapshots, log and pipe service. */
export interface NodeSettings extends Required<Pick<FolderOptions, 'segmentBytes' | 'keptCommands'>> {
  readonly raft: RaftSettings;
  readonly pipe: PipeOptions;
}

/**
 * The settings of a run, drawn as part of its plan. Windows, batches and segments are small, so that their
 * limits are reached in seconds.
 */
export interface WorldSettings extends NodeSettings {
  readonly client: ClientSettings;
  readonly chat: ChatLimits;
  /** Leaders ask a gate before membership changes, as real nodes do. Absent: no gate, as in the library. */
  readonly gate?: GateSettings;
  /** Nodes keep old messages in history files. Absent: in memory. */
  readonly historyFiles?: true;
  /** The sizes that no option sets, in `src/base/fixed-size.ts`. Absent: the usual ones. */
  readonly sizes?: 'usual' | 'small';
}

export function drawSettings(dice: Dice): WorldSettings {
  const stream = dice.of('settings');
  return {
    raft: drawRaft(dice, stream),
    segmentBytes: stream.pick([8_192, 16_384, 65_536]),
    keptCommands: usually(dice, 'keptCommands', REAL_SETTINGS.keptCommands, 'all'),
    pipe: drawPipe(dice, stream),
    client: drawClient(dice, stream),
    chat: drawChat(stream),
    ...drawGate(dice.of('gate')),
    sizes: usually(dice, 'sizes', 'small', 'usual'),
  };
}

/** The share of runs in which an option that `usually` draws has its other value. */
const UNUSUAL_SHARE = 1 / 8;

/** Returns `usual` in most runs, and else `other`. Each option has its own stream, which `name` selects. */
const usually = <Value>(dice: Dice, name: string, usual: Value, other: Value): Value =>
  dice.of('setting', name).chance(UNUSUAL_SHARE) ? other : usual;

function drawRaft(dice: Dice, stream: Stream): RaftSettings {
  const real = REAL_SETTINGS.raft;
  const heartbeatTicks = stream.between(1, 3);
  const electionTicks = heartbeatTicks * 3 + stream.between(0, 6);
  return {
    ...real,
    electionTicks,
    heartbeatTicks,
    silenceTicks: electionTicks * stream.between(3, 12),
    stopPhaseTicks: usually(dice, 'stopPhaseTicks', 20, 2),
    maxUncommittedBytes: stream.pick([2_048, 64 * 1_024]),
    maxAppendBytes: stream.pick([300, 2_048, 16_384]),
    maxInflightBytes: stream.pick([600, 8_192, 65_536]),
    putOffBytes: dice.of('put off').pick([0, 300, 1 << 20]),
    keptLogBytes: dice.of('memory').pick([0, 500, 4_000, 1 << 22]),
    waitingLogBytes: dice.of('backlog').pick([0, 1_000, 1 << 26]),
    ...usually(dice, 'reusesMemory', {}, { reusesMemory: false }),
    ...usually(dice, 'splitsEntries', {}, { splitsEntries: false }),
    ...usually(dice, 'longCopyBytes', {}, { longCopyBytes: 200 }),
    slabBytes: dice.of('slabs').pick([512, 4_096, 65_536]),
    submitter: {
      ...real.submitter,
      waitingCommands: stream.pick([8, 64, 1_000]),
      waitingBytes: dice.of('waiting bytes').pick([2_048, 1 << 20, 1 << 20]),
      windowCommands: stream.pick([2, 8, 64]),
      batchCommands: stream.pick([1, 4, 32]),
      batchBytes: stream.pick([256, 4_096]),
    },
    snapshots: drawSnapshots(dice, electionTicks),
  };
}

/**
 * Snapshots are usually frequent and sent in small chunks, so that they coincide with other faults. Some runs
 * have none.
 */
function drawSnapshots(dice: Dice, electionTicks: number): SnapshotSettings {
  const real = REAL_SETTINGS.raft.snapshots;
  const stream = dice.of('snapshots');
  const resendTicks = stream.between(2, 2 * electionTicks);

  // A program that embeds Raft may leave out the two options that depend on the time spent applying.
  const { everyApplyMs: _ms, heavyLoadShare: _share, ...untimed } = real;
  const timed = {
    ...real,
    ...dice.of('apply time').pick([{}, { everyApplyMs: 20 }, { everyApplyMs: 100 }]),
    ...usually(dice, 'heavyLoadShare', {}, { heavyLoadShare: 1 / 2 }),
  };

  return {
    ...usually<SnapshotSettings>(dice, 'timed snapshots', timed, untimed),
    everyLogBytes: stream.pick([400, 1_500, 6_000, 30_000, NEVER]),
    // In these runs, the state is larger than the log between two snapshots.
    logPerSnapshotByte: dice.of('log-per-snapshot').pick([0, 0, real.logPerSnapshotByte]),
    trailingBytes: stream.pick([0, 0, 300, 3_000]),
    chunkBytes: stream.pick([64, 300, 2_000, 65_536]),
    windowBytes: stream.pick([1, 1_000, 16_384, real.windowBytes]),
    resendTicks,
    stallTicks: resendTicks * stream.between(2, 8),
    transferTicks: resendTicks * stream.between(8, 60),
    jitter: stream.pick([0, real.jitter]),
  };
}

/** Values of pipe options that are so low that the few simulated clients reach them. */
const TIGHT_PIPE_OPTIONS: Partial<PipeOptions> = {
  unframedAfterMs: 0,
  maxPatternLength: 2,
  maxHeldBytes: 4_096,
  maxConnections: 12,
  connectionsPerAddress: 1,
  commandsPerSecond: 200,
  commandBurst: 2,
  clientLimits: { ...REAL_SETTINGS.pipe.clientLimits, commandsPerSecond: 100 },
  freeGuesses: 1,
  passwordsAtOnce: 1,
  maxActivePatterns: 1,
};

function drawPipe(dice: Dice, stream: Stream): PipeOptions {
  const tight = Object.entries(TIGHT_PIPE_OPTIONS).filter(([name]) =>
    usually(dice, `pipe ${name}`, false, true),
  );
  return {
    ...REAL_SETTINGS.pipe,
    ...Object.fromEntries(tight),
    commandTimeoutMs: stream.pick([150, 400]),
    deliveredAfterMs: stream.pick([5, 20, 200]),
    stalledAfterMs: stream.pick([150, 2_000]),
    outputBytesPerConnection: stream.pick([128, 512, 65_536]),
    pipelinedPerConnection: stream.pick([4, 64]),
  };
}

type ClientSettings = ClientLimits & Pick<ClientMachineOptions, 'pipelining'>;

const drawClient = (dice: Dice, stream: Stream): ClientSettings => ({
  ...defaultLimits,
  maxInFlight: stream.pick([1, 1, 8]),
  pipelining: dice.of('pipelining').pick(['all', 'all', 'queries'] as const),
  connectTimeoutMs: 200,
  silenceMs: 600,
  // With the shorter interval, pings also fall between the commands of a busy client, and so meet faults.
  pingMs: dice.of('ping').pick([30, 400]),
  stableMs: 300,
  backoffMinMs: 20,
  backoffMaxMs: 200,
  retryMinMs: 10,
  retryMaxMs: 150,
  ackAfterMs: stream.pick([5, 50]),
  ackAfterMessages: stream.pick([1, 8]),
  ackAfterRoomLines: dice.of('room lines').pick([1, 6, defaultLimits.ackAfterRoomLines]),
  helloAfterReplies: stream.pick([1, 8, 64]),
  maxReplaced: 1_000_000,
});

const drawChat = (stream: Stream): ChatLimits => ({
  mailboxMessages: stream.pick([8, 10_000]),
  storedMessages: 1_000_000,
  accounts: 1_000,
  clientsPerAccount: 4,
  clientsWithoutAccount: 64,
  outstandingPerClient: stream.pick([4, 64]),
  stateBytes: 1_000_000_000_000,
});

/** A run has at most two spare machines, so only a growth of one is a limit. */
const drawGate = (stream: Stream): Pick<WorldSettings, 'gate'> =>
  stream.chance(UNUSUAL_SHARE)
    ? {}
    : { gate: { maxGrowth: stream.pick([1, 2, 2]), copyMs: stream.pick([0, 30, 150]) } };
