import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Dice, Stream } from './dice.ts';

/** A one-way connection between two nodes, dialed by the sender. */
export interface Link {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly fate: Stream;
  readonly ghosts: Stream;
  state: 'down' | 'dialing' | 'open';
  /** Counts the connections. A frame of one connection arrives on a later one only as a late duplicate. */
  epoch: number;
  /** Counts the dial attempts. Only the latest one takes effect. */
  dials: number;
  /** The folder IDs of both ends, from their greetings. */
  folders: string;
  /** Whether the process at the other end seems to be gone. */
  suspicion: 'none' | 'to-be-proved' | 'confirmed';
  /** The last reason for which the other end refused the connection. */
  refusal: string | null;
  /** A sample of sent frames, which may be replayed on a later connection. */
  readonly remembered: { readonly bytes: Uint8Array; readonly folders: string }[];
  /** The number of active partitions that cut it. */
  cuts: number;
  lastArrivalUs: number;
  /** Until then, frames wait behind a long one. */
  blockedUntilUs: number;
  /** Until then, copies of short frames overtake the others. */
  overtakesUntilUs: number;
}

export function newLink(from: NodeId, to: NodeId, dice: Dice): Link {
  return {
    from,
    to,
    fate: dice.of('frame', from, to),
    ghosts: dice.of('ghost', from, to),
    state: 'down',
    epoch: 0,
    dials: 0,
    folders: '',
    suspicion: 'none',
    refusal: null,
    remembered: [],
    cuts: 0,
    lastArrivalUs: 0,
    blockedUntilUs: 0,
    overtakesUntilUs: 0,
  };
}
