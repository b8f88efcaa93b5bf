import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import type { History } from './history.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/** The term and index of a log's last entry. */
interface LogEnd {
  readonly lastLogTerm: number;
  readonly lastLogIndex: number;
}

/** Vote requests of one candidate to one voter: the candidate's newest log end, and the voter's oldest. */
interface VoteRequests {
  theirs: LogEnd;
  ours: LogEnd;
  /** The candidate's oldest log end among the unanswered requests, since one of them may be stale. */
  unanswered: LogEnd | null;
}

const requestsByRun = new WeakMap<History, Map<string, VoteRequests>>();

/**
 * A vote or pre-vote goes only to a candidate whose log is at least as up-to-date as the voter's (§5.4.1).
 * The voter's log at the time of the request counts, because it may grow while the response waits for the
 * disk.
 */
export const electionRestriction: Invariant = {
  name: 'Election Restriction',
  onReceive(history, record, from, message) {
    if (message.kind !== 'request-vote' && message.kind !== 'pre-vote') return;
    let asked = requestsByRun.get(history);
    if (asked === undefined) requestsByRun.set(history, (asked = new Map()));

    const { log } = record.core ?? {};
    const ours: LogEnd = { lastLogTerm: log?.lastTerm ?? 0, lastLogIndex: log?.lastIndex ?? 0 };
    const key = keyOf(record, from, message);
    const known = asked.get(key);
    if (known === undefined) {
      asked.set(key, { theirs: message, ours, unanswered: message });
      return;
    }

    // Among repeated requests, keep the log ends that excuse the voter most.
    if (isBehind(known.theirs, message)) known.theirs = message;
    if (isBehind(ours, known.ours)) known.ours = ours;
    if (known.unanswered === null || isBehind(message, known.unanswered)) known.unanswered = message;
  },
  onSendRequested(history, record, message, to) {
    if (message.kind !== 'pre-vote-response') return;
    const requests = requestsByRun.get(history)?.get(keyOf(record, to, message));
    const theirs = requests?.unanswered ?? null;
    if (requests === undefined || theirs === null) return;
    requests.unanswered = null;
    if (mustGrant(record, message, theirs))
      throw new BrokenInvariant(
        this.name,
        `${record.id} refuses ${to} a vote in term ${message.nextTerm}, though it follows nobody and that log is at least as up-to-date`,
      );
  },
  sent(history, record, to, message) {
    if (message.kind !== 'request-vote-response' && message.kind !== 'pre-vote-response') return;
    const requests = requestsByRun.get(history)?.get(keyOf(record, to, message));
    if (requests === undefined) return;
    const { theirs, ours } = requests;
    if (message.granted && isBehind(theirs, ours))
      throw new BrokenInvariant(
        this.name,
        `${record.id} grants a ${message.kind} in term ${message.term} to ${to}, whose log ends at ${theirs.lastLogIndex} in term ${theirs.lastLogTerm}, and its own ends at ${ours.lastLogIndex} in term ${ours.lastLogTerm}`,
      );
  },
};

/**
 * A node without a leader whose log is not ahead must not refuse, or two such nodes could block each other
 * forever.
 */
function mustGrant(
  { core, role, term }: NodeRecord,
  { granted, nextTerm }: Extract<Message, { kind: 'pre-vote-response' }>,
  theirs: LogEnd,
): boolean {
  if (granted || core === null || core.term !== term || nextTerm <= term) return false;
  const wasCampaigning = role === 'pre-candidate' || role === 'candidate';
  const isCampaigning = core.role === 'pre-candidate' || core.role === 'candidate';
  return (
    // A node with a suspect disk may refuse.
    core.standing === 'voting' &&
    wasCampaigning &&
    isCampaigning &&
    !isBehind(theirs, { lastLogTerm: core.log.lastTerm, lastLogIndex: core.log.lastIndex })
  );
}

function keyOf(voter: NodeRecord, candidate: NodeId, message: Message): string {
  const isPre = message.kind === 'pre-vote' || message.kind === 'pre-vote-response';
  return isPre
    ? `${voter.id}<${candidate}@pre-${message.nextTerm}`
    : `${voter.id}<${candidate}@${message.term}`;
}

const isBehind = (a: LogEnd, b: LogEnd): boolean =>
  a.lastLogTerm < b.lastLogTerm || (a.lastLogTerm === b.lastLogTerm && a.lastLogIndex < b.lastLogIndex);
