import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/** By node and candidate, the term for which the node must grant its pre-vote. */
const dueOf = new WeakMap<NodeRecord, Map<NodeId, number>>();

/**
 * A node grants its vote even if its own log does not list it as a voter. An entry that it lacks may have
 * promoted it, and there may be no majority without it (dissertation §4.2.1).
 */
export const votesWhenAsked: Invariant = {
  name: 'Who Is Asked Is A Voter',
  onReceive(_history, record, from, message) {
    if (message.kind !== 'pre-vote') return;
    let due = dueOf.get(record);
    if (due === undefined) dueOf.set(record, (due = new Map()));
    if (record.core !== null && mustGrant(record.core, message)) due.set(from, message.nextTerm);
    else due.delete(from);
  },
  onSendRequested(_history, record, message, to) {
    if (message.kind !== 'pre-vote-response') return;
    const due = dueOf.get(record);
    const isDue = due?.get(to) === message.nextTerm;
    due?.delete(to);
    if (isDue && !message.granted)
      throw new BrokenInvariant(
        this.name,
        `${record.id} refuses ${to} its vote in term ${message.nextTerm}, though it follows nobody and that log is at least as up-to-date`,
      );
  },
};

/**
 * Whether a non-voter must grant the pre-vote: it has no leader, its disk is trusted, and its log is not
 * ahead.
 */
function mustGrant(core: Raft, request: Extract<Message, { kind: 'pre-vote' }>): boolean {
  const { lastTerm, lastIndex } = core.log;
  const isAhead =
    lastTerm > request.lastLogTerm || (lastTerm === request.lastLogTerm && lastIndex > request.lastLogIndex);
  const hasNoLeader = core.leader === null;
  return (
    !core.isVoter && hasNoLeader && core.standing === 'voting' && request.nextTerm > core.term && !isAhead
  );
}
