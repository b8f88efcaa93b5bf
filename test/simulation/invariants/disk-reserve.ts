import type { LogBatch } from '../../../src/raft/storage/stores.ts';
import { recordBytes } from '../../../src/raft/storage/records.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/** Ticks that a write may take on a disk that has space for it and is neither slow nor hung. */
const MAX_WAIT_TICKS = 25;
/**
 * After this many ticks with free space, the next segment has been allocated and the reserve is whole again.
 */
const REFILLED_TICKS = 50;
/** The size of a record with term, vote and voting status. Truncation and reset records are no larger. */
const HARD_STATE_BYTES = recordBytes(24);
/** Half of the reserve. Commands are admitted by payload size, so a burst of them takes somewhat more. */
const GUARANTEED_RESERVE = 1 / 8;

interface ReserveUse {
  /** Bytes of votes, no-ops and other records that are not commands, since the disk filled up. */
  bytes: number;
  /** A membership is also written to another file, which may have no space either and blocks later writes. */
  hasMembers: boolean;
  ticksWithRoom: number;
  /** Consecutive ticks in which the disk was full but responsive. */
  ticksFull: number;
}

const reserveUseOf = new WeakMap<NodeRecord, ReserveUse>();

/**
 * On a full disk, a quarter of the last segment is reserved for votes, no-ops and resets. If a node waits for
 * space although it wrote few of those, commands must have used the reserve.
 */
export const diskReserveIsKept: Invariant = {
  name: 'Room Is Kept For Votes',
  issued(_history, record, batch) {
    const reserveUse = reserveUseAt(record);
    if (record.disk.room === 'enough' && reserveUse.bytes === 0) return;
    reserveUse.bytes += bytesBesideCommands(batch);
    if (batch.entries.some(({ kind }) => kind === 'members')) reserveUse.hasMembers = true;
  },
  ticked({ limits }, record) {
    const reserveUse = reserveUseAt(record);
    const { room, pace } = record.disk;
    if (room === 'enough') {
      reserveUse.ticksFull = 0;
      reserveUse.ticksWithRoom += 1;
      if (reserveUse.ticksWithRoom >= REFILLED_TICKS) Object.assign(reserveUse, nothingYet());
      return;
    }

    reserveUse.ticksWithRoom = 0;
    reserveUse.ticksFull = pace === 'usual' ? reserveUse.ticksFull + 1 : 0;

    // If bursts are large compared with a segment, a single admitted burst may exceed the space.
    const burstBytes = Math.max(limits.maxInflightBytes, limits.maxUncommittedBytes);
    if (reserveUse.hasMembers || burstBytes > limits.segmentBytes * GUARANTEED_RESERVE) return;
    // A new or truncated log may have no segment to write to.
    if (record.durableState === null || record.core?.standing !== 'voting') return;

    // How long the oldest unconfirmed batch has waited on a disk that is full but responsive.
    const waits = Math.min(reserveUse.ticksFull, record.ticks - (record.issuedAtTick[0] ?? record.ticks));
    if (waits <= MAX_WAIT_TICKS || reserveUse.bytes > limits.segmentBytes * GUARANTEED_RESERVE) return;
    throw new BrokenInvariant(
      this.name,
      `${record.id} has waited for its full disk for ${waits} ticks, and of what is kept there only ${reserveUse.bytes} bytes were needed for anything but commands`,
    );
  },
};

function reserveUseAt(record: NodeRecord): ReserveUse {
  let reserveUse = reserveUseOf.get(record);
  if (reserveUse === undefined) reserveUseOf.set(record, (reserveUse = nothingYet()));
  return reserveUse;
}

const nothingYet = (): ReserveUse => ({ bytes: 0, hasMembers: false, ticksWithRoom: 0, ticksFull: 0 });

function bytesBesideCommands({ entries, hardState, reset, truncateFrom }: LogBatch): number {
  const beside = entries.filter(({ kind }) => kind !== 'commands');
  const records = [hardState, reset, truncateFrom].filter((part) => part !== null).length;
  return beside.reduce((sum, { bytes }) => sum + recordBytes(bytes.byteLength), records * HARD_STATE_BYTES);
}
