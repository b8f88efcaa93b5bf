import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { defaultLimits, type ClientLimits } from '../../../src/client/client-types.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import { DEFAULT_PIPE_OPTIONS, type PipeOptions } from '../../../src/transport/pipe/pipe-context.ts';
import type { SnapshotSettings } from '../../../src/raft/driver/snapshots.ts';
import type { Dice } from './dice.ts';

/** Microseconds in a millisecond. Simulated time is counted in microseconds. */
export const MS = 1_000;
export const TICK_MS = 4;
export const PIPE_TICK_MS = 10;

/**
 * The settings of a run, drawn as part of its plan. Windows, batches and segments are small, so that their
 * limits are reached in seconds.
 */
export interface WorldSettings {
  readonly raft: RaftSettings;
  readonly segmentBytes: number;
  readonly pipe: PipeOptions;
  readonly client: ClientLimits;
  readonly chat: ChatLimits;
  /** Nodes keep old messages in history files. Absent: in memory. */
  readonly historyFiles?: true;
}

/**
 * Snapshots are usually frequent and sent in small chunks, so that they coincide with other faults. Some runs
 * have none.
 */
function drawSnapshots(dice: Dice, electionTicks: number): SnapshotSettings {
  const stream = dice.of('snapshots');
  const resendTicks = stream.between(2, 2 * electionTicks);
  return {
    everyLogBytes: stream.pick([400, 1_500, 6_000, 30_000, 1_000_000_000]),
    // In these runs, the state is larger than the log between two snapshots.
    logPerSnapshotByte: dice.of('log-per-snapshot').pick([0, 0, 1 / 4]),
    trailingBytes: stream.pick([0, 0, 300, 3_000]),
    chunkBytes: stream.pick([64, 300, 2_000, 65_536]),
    windowBytes: stream.pick([1, 1_000, 16_384, 1_048_576]),
    resendTicks,
    stallTicks: resendTicks * stream.between(2, 8),
    transferTicks: resendTicks * stream.between(8, 60),
    jitter: stream.pick([0, 0.5]),
  };
}

export function drawSettings(dice: Dice): WorldSettings {
  const stream = dice.of('settings');
  const heartbeatTicks = stream.between(1, 3);
  const electionTicks = heartbeatTicks * 3 + stream.between(0, 6);
  return {
    raft: {
      electionTicks,
      heartbeatTicks,
      silenceTicks: electionTicks * stream.between(3, 12),
      stopPhaseTicks: 20,
      maxUncommittedBytes: stream.pick([2_048, 64 * 1_024]),
      maxAppendBytes: stream.pick([300, 2_048, 16_384]),
      maxInflightBytes: stream.pick([600, 8_192, 65_536]),
      putOffBytes: dice.of('put off').pick([0, 300, 1 << 20]),
      keptLogBytes: dice.of('memory').pick([0, 500, 4_000, 1 << 22]),
      waitingLogBytes: dice.of('backlog').pick([0, 1_000, 1 << 26]),
      reusesMemory: true,
      splitsEntries: true,
      slabBytes: dice.of('slabs').pick([512, 4_096, 65_536]),
      submitter: {
        waitingCommands: stream.pick([8, 64, 1_000]),
        waitingBytes: 1 << 20,
        windowCommands: stream.pick([2, 8, 64]),
        batchCommands: stream.pick([1, 4, 32]),
        batchBytes: stream.pick([256, 4_096]),
      },
      snapshots: drawSnapshots(dice, electionTicks),
    },
    segmentBytes: stream.pick([8_192, 16_384, 65_536]),
    pipe: {
      ...DEFAULT_PIPE_OPTIONS,
      commandTimeoutMs: stream.pick([150, 400]),
      deliveredAfterMs: stream.pick([5, 20, 200]),
      stalledAfterMs: stream.pick([150, 2_000]),
      outputBytesPerConnection: stream.pick([128, 512, 65_536]),
      pipelinedPerConnection: stream.pick([4, 64]),
    },
    client: {
      ...defaultLimits,
      maxInFlight: stream.pick([1, 1, 8]),
      connectTimeoutMs: 200,
      silenceMs: 600,
      pingMs: 400,
      stableMs: 300,
      backoffMinMs: 20,
      backoffMaxMs: 200,
      retryMinMs: 10,
      retryMaxMs: 150,
      ackAfterMs: stream.pick([5, 50]),
      ackAfterMessages: stream.pick([1, 8]),
      helloAfterReplies: stream.pick([1, 8, 64]),
      maxReplaced: 1_000_000,
    },
    chat: {
      mailboxMessages: stream.pick([8, 10_000]),
      storedMessages: 1_000_000,
      accounts: 1_000,
      clientsPerAccount: 4,
      clientsWithoutAccount: 64,
      outstandingPerClient: stream.pick([4, 64]),
      stateBytes: 1_000_000_000_000,
    },
  };
}
