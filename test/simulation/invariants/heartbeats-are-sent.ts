import type { NodeId } from '../../../src/base/ordered-log.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/**
 * The heartbeats that a node's core requested in the current turn, and the peers to which messages were sent.
 */
interface Turn {
  isTick: boolean;
  readonly heartbeats: { readonly to: NodeId; readonly term: number }[];
  readonly left: NodeId[];
  readonly appended: NodeId[];
}

const turnOf = new WeakMap<NodeRecord, Turn>();

/**
 * A heartbeat caused by a tick is sent in the same turn, because any live follower answers it at once. An
 * append sent instead waits for the follower's disk, and a slow disk would depose a healthy leader
 * (dissertation §6.2).
 */
export const heartbeatsLeave: Invariant = {
  name: 'Heartbeats Wait For No Disk',
  onInput(_history, record, input) {
    const turn = current(record);
    turn.isTick = input.kind === 'tick';
  },
  onSendRequested(_history, record, message, to) {
    const turn = current(record);
    if (turn.isTick && message.kind === 'heartbeat') turn.heartbeats.push({ to, term: message.term });
  },
  sent(_history, record, to, message) {
    const turn = current(record);
    if (message.kind === 'append-entries') turn.appended.push(to);
    if (message.kind === 'heartbeat') turn.left.push(to);
  },
  stepped(_history, record) {
    const { heartbeats, left, appended } = current(record);
    turnOf.delete(record);
    for (const { to, term } of heartbeats)
      if (appended.includes(to) && !left.includes(to))
        throw new BrokenInvariant(
          this.name,
          `${record.id} has a heartbeat of term ${term} for ${to}, and sends it nothing but entries`,
        );
  },
};

function current(record: NodeRecord): Turn {
  let turn = turnOf.get(record);
  if (turn === undefined)
    turnOf.set(record, (turn = { isTick: false, heartbeats: [], left: [], appended: [] }));
  return turn;
}
