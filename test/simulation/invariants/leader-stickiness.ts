import type { NodeId } from '../../../src/base/ordered-log.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/** When a node last received a message from a leader, counted in the ticks of its core. */
interface LeaderContact {
  readonly core: object | null;
  ticks: number;
  heardAt: number;
  /** The leader whose process the network has reported as gone. */
  hinted: NodeId | null;
}

const contactOf = new WeakMap<NodeRecord, LeaderContact>();

/**
 * Within an election timeout of the leader's last message (§5.2), a node neither campaigns nor grants a
 * pre-vote (dissertation §4.2.3), unless the leader's process was reported as gone. A mere connection reset
 * must not depose a leader.
 */
export const heardLeaderIsKept: Invariant = {
  name: 'A Leader That Is Heard Is Kept',
  onInput(_history, record, input) {
    const contact = current(record);
    if (input.kind === 'tick') contact.ticks += 1;
    if (input.kind === 'leader-suspected') {
      if (!record.reportedGone.delete(input.leader))
        throw new BrokenInvariant(
          this.name,
          `${record.id} takes the process of ${input.leader} for gone, and nobody has told it so`,
        );
      contact.hinted = input.leader;
    }
    if (input.kind !== 'receive') return;
    const { kind, term } = input.message;
    // Use the core's current term too, because it may have risen in this turn.
    const now = Math.max(record.term, record.core?.term ?? 0);
    if ((kind !== 'append-entries' && kind !== 'heartbeat') || term < now) return;
    contact.heardAt = contact.ticks;
    contact.hinted = null;
  },
  onSendRequested({ limits }, record, message, to) {
    const { ticks, heardAt, hinted } = current(record);
    if (hinted !== null || ticks - heardAt >= limits.electionTicks) return;
    if (message.kind === 'pre-vote')
      throw new BrokenInvariant(
        this.name,
        `${record.id} asks for pre-votes ${ticks - heardAt} ticks after it heard a leader`,
      );
    const leader = record.core?.leader ?? null;
    const isPromise = message.kind === 'pre-vote-response' && message.granted;
    if (isPromise && leader !== null && leader !== to)
      throw new BrokenInvariant(
        this.name,
        `${record.id} promises ${to} its vote ${ticks - heardAt} ticks after it heard ${leader}, which it follows`,
      );
  },
};

function current(record: NodeRecord): LeaderContact {
  const known = contactOf.get(record);
  if (known !== undefined && known.core === record.core) return known;
  // A new process has not heard from any leader.
  const isSame = known !== undefined && known.core === null && record.core !== null;
  const contact: LeaderContact = isSame
    ? { ...known, core: record.core }
    : { core: record.core, ticks: 0, heardAt: -Infinity, hinted: null };
  contactOf.set(record, contact);
  return contact;
}
