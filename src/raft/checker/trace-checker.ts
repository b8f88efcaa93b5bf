import { ClusterModel } from './cluster-model.ts';
import { NodeModel } from './node-model.ts';
import { checkReceive, type ExpectedLog } from './receives.ts';
import { checkSend } from './sends.ts';
import { TermLog } from './term-log.ts';
import { reject, type TraceLine, type TraceStep } from './trace-file.ts';

/**
 * Checks a trace (a recorded run of Raft) step by step against Figures 2, 3 and 13 of the Raft paper, and
 * against the dissertation for membership, reads, pre-votes and transfers. It shares no code with the core.
 * It does not check timers, flow control or progress.
 *
 * A step is one input of one node (its `cause`) with the `events` that followed. Each is a line of the trace,
 * and carries the node's state after the step. A `NodeModel` holds the state before the step, and is updated
 * as the checks pass. `reject` throws with the broken rule, and "it" in those messages means the node.
 *
 * Short field names: `nid` is the node's name, and `conf` a membership. A line's `log` is the last log index,
 * `durable` the last index on disk, and `base` the last index dropped from the log.
 */
export class TraceChecker {
  readonly #nodes = new Map<string, NodeModel>();
  readonly #cluster = new ClusterModel();
  readonly #isComplete: boolean;

  /**
   * In a `partial` trace, nodes or periods are missing, so a message or a snapshot may come from a step that
   * is not in it.
   */
  constructor(trace: 'complete' | 'partial') {
    this.#isComplete = trace === 'complete';
  }

  /** Checks the next step, and updates the models. Throws `TraceRejected` if Raft does not allow the step. */
  checkStep(step: TraceStep): void {
    const { cause, events, nid } = step;
    for (const event of events)
      if (stateAsText(event) !== stateAsText(cause)) reject(event, 'it has another state than its step');

    // A node takes steps only between its start and its crash.
    if (cause.name === 'InitState') return this.#checkStart(cause);
    const node = this.#nodes.get(nid);
    if (node?.isRunning !== true) return reject(cause, 'it does not run');
    if (cause.name === 'Crash') {
      node.isRunning = false;
      return;
    }

    // `wasLeader` is true if the node led the step's term before the step. `isLeader` is true if it leads at
    // any moment of the step. That includes a leader that steps down, because it may commit and send before
    // that.
    const wasLeader = node.role === 'leader' && node.term === cause.state.term;
    const isLeader = wasLeader || cause.role === 'leader';

    // Update the model part by part, because each check relies on the parts before it: first the term, vote
    // and role, then what the input tells the node.
    this.#checkRoleChange(node, step);
    const expectedLog = checkReceive(node, cause);
    if (cause.msg !== undefined && this.#isComplete && !this.#cluster.wasSent(cause.msg))
      reject(cause, 'nobody has sent that');
    node.reads.recordInput(node, cause);

    // The input may be what a campaign or an election was waiting for. `Ready` is the disk's confirmation of
    // all writes up to the sequence number `ticket`.
    if (startsCampaign(step)) checkCampaign(node, cause);
    if (cause.name === 'Ready') node.confirmWrites(cause.ticket ?? 0);
    if (isLeader && !wasLeader) this.#checkElection(node, cause);

    // Then the log, and what is committed and compacted of it.
    this.#checkLogChange(node, step, expectedLog);
    if (cause.state.commit !== node.commit) this.#checkCommit(node, cause, isLeader);
    if (node.role === 'leader' && node.isConfCommitted && !node.voters.includes(nid))
      reject(cause, 'it still leads after its removal was committed (dissertation §4.2.2)');
    this.#checkCompaction(node, cause);

    this.#checkOutput(node, step, isLeader);
  }

  /** Checks the reads that the step serves and the messages that it sends, against the state after it. */
  #checkOutput(node: NodeModel, { cause, events }: TraceStep, isLeader: boolean): void {
    for (const event of events) {
      node.reads.checkEvent(node, event, cause, isLeader);
      if (event.msg === undefined) continue;
      checkSend(node, event, event.msg, isLeader);
      if (this.#isComplete) this.#cluster.recordSent(event.msg);
    }
  }

  /**
   * Handles `InitState`, the first line of a node's trace. Usually a process has just started, and its state
   * must be one that its disk can have held. If `line.resumes` is set, the trace began while the process was
   * running, and its state is taken as given.
   */
  #checkStart(line: TraceLine): void {
    const node = new NodeModel(line);
    const previousRun = this.#nodes.get(line.nid);
    const { log, term, commit } = node;
    this.#nodes.set(line.nid, node);

    if (line.resumes === undefined) {
      if (previousRun?.isRunning === true) reject(line, 'it runs already');
      const hasSameFolder = previousRun !== undefined && previousRun.server === node.server;
      if (hasSameFolder && !couldRestart(previousRun, node))
        reject(line, 'it comes back with another state than its disk can have had');
      if (commit !== (line.snapshot ?? 0) || line.role !== 'follower')
        reject(line, 'a node starts as a follower, with only its snapshot committed');
      if (line.durable !== line.log) reject(line, 'all entries that it starts with are on its disk');
    }

    if (line.log !== log.lastIndex) reject(line, `its log ends at ${log.lastIndex}`);
    if (typeof line.leader === 'string') this.#cluster.recordLeader(line, term, line.leader);
    this.#cluster.checkLogMatching(node, line);
    // Everything from the first entry to the commit index counts as committed, in a term that is unknown.
    this.#cluster.recordCommit(node, line, 0, null);
  }

  /** Checks and records the step's changes of term, vote and role (§5.1, §5.2). */
  #checkRoleChange(node: NodeModel, step: TraceStep): void {
    checkTermAndVote(node, step);
    if (startsCampaign(step)) checkCandidacy(node, step.cause);
    checkRoleIsAnnounced(node, step);
    checkTermAndVoteAreWritten(node, step);

    const { cause } = step;
    const { term, vote } = cause.state;
    if (term > node.term) node.enterTerm();
    node.term = term;
    node.vote = vote;
    node.role = cause.role;
    if (typeof cause.leader === 'string') this.#cluster.recordLeader(cause, term, cause.leader);
  }

  #checkElection(node: NodeModel, line: TraceLine): void {
    this.#cluster.recordLeader(line, node.term, node.nid);

    if (node.vote !== node.nid || !node.isVoteDurable) reject(line, 'its own vote is not on its disk');
    const votes = node.voters.filter((voter) => voter === node.nid || node.votes.has(voter)).length;
    if (2 * votes <= node.voters.length)
      reject(line, `it leads with ${votes} votes of ${node.voters.length}`);

    this.#cluster.recordElection(node, line);
  }

  /**
   * Checks and records the step's log changes. `Replicate` is a leader's append to its own log. `expectedLog`
   * is the log that Raft's rules for receivers require.
   */
  #checkLogChange(node: NodeModel, { cause, events }: TraceStep, expectedLog: ExpectedLog): void {
    // Apply the step's changes and its write to the model.
    const changes = events.filter(({ name }) => LOG_CHANGE_EVENTS.has(name));
    for (const change of changes) {
      if (change.name !== 'Replicate' && expectedLog === 'own-appends-only')
        reject(change, "a follower's log changes on its own");
      if (change.name === 'InstallSnapshot') installSnapshot(node, change, cause.voters ?? []);
      else checkAppend(node, change);
      this.#cluster.checkLogMatching(node, change);
    }
    for (const event of events) if (event.name === 'Persist') node.recordWrite(event, changes.length > 0);

    // The model must now agree with Raft's rules, and with the state that the node reports.
    const { log, durable, voters } = node;
    if (expectedLog !== 'own-appends-only' && !expectedLog.isSameAs(log))
      reject(cause, `its log should have ${expectedLog.toString()}, and has ${log.toString()}`);
    if (cause.log !== log.lastIndex) reject(cause, `its log ends at ${cause.log}, not at ${log.lastIndex}`);
    if (cause.durable !== durable)
      reject(cause, `it counts ${cause.durable} entries as durable, not ${durable}`);
    // The first element of `conf` lists the voters, and the second is always empty.
    const [reportedVoters] = cause.conf;
    if (reportedVoters.join() !== voters.join())
      reject(
        cause,
        `its voters are ${reportedVoters.join()}, and the latest in its log are ${voters.join()}`,
      );
  }

  /**
   * Checks a new commit index. A leader needs a majority, and a follower needs a snapshot or the leader's
   * announcement.
   */
  #checkCommit(node: NodeModel, cause: TraceLine, isLeader: boolean): void {
    const { commit } = cause.state;
    const { log, commit: before } = node;
    if (commit < before) reject(cause, 'its commit index falls');
    if (commit > log.lastIndex) reject(cause, `it commits up to ${commit}, past the end of its log`);

    if (isLeader) checkCommitByMajority(node, cause);
    else if (cause.name === 'ReceiveSnapshot') this.#checkCommitBySnapshot(cause);
    else checkCommitByAnnouncement(node, cause);

    node.commit = commit;
    this.#cluster.recordCommit(node, cause, before, node.term);
  }

  /** A snapshot commits exactly up to its last index, which some node must have committed before. */
  #checkCommitBySnapshot(cause: TraceLine): void {
    const { commit } = cause.state;
    if (commit !== cause.index || (this.#isComplete && commit > this.#cluster.commit))
      reject(cause, `it commits up to ${commit} by a snapshot, which no leader has committed`);
  }

  /** Only committed entries go into a snapshot, and only a snapshot replaces entries (§7). */
  #checkCompaction(node: NodeModel, line: TraceLine): void {
    // In a line about a snapshot, `index` is the snapshot's last entry.
    const { name, base, index = 0 } = line;
    if (name === 'SnapshotTaken' && index > node.commit)
      reject(line, `its snapshot has the uncommitted entry ${index}`);

    if (base === node.base) return;
    const hasNewSnapshot = name === 'SnapshotTaken' || name === 'ReceiveSnapshot';
    if (base < node.base || base > node.commit || !hasNewSnapshot)
      reject(line, `its log began after entry ${node.base}, and now begins after ${base}`);
    node.base = base;
  }
}

const startsCampaign = ({ events }: TraceStep): boolean =>
  events.some(({ name }) => name === 'BecomeCandidate');

/** A term never falls, and has only one vote (§5.1, §5.2). */
function checkTermAndVote(node: NodeModel, step: TraceStep): void {
  const { cause } = step;
  const { term, vote } = cause.state;
  if (term < node.term) reject(cause, 'its term falls');
  if (term === node.term && node.vote !== null && vote !== node.vote)
    reject(cause, 'it votes again in one term');

  // A new term must have a source. It is the term of a received message, that of a snapshot's sender
  // (`ofTerm`), or the next term, for a campaign. A TimeoutNow can raise the term twice in one step: the node
  // adopts the message's term, and then campaigns in the following one.
  const receivedTerm = cause.msg?.term ?? cause.ofTerm ?? 0;
  const isOwnNextTerm = startsCampaign(step) && term === Math.max(node.term, receivedTerm) + 1;
  if (term > node.term && term !== receivedTerm && !isOwnNextTerm)
    reject(cause, `it goes from term ${node.term} to ${term}`);
}

/** A candidate votes for itself, and must be a voter. */
function checkCandidacy(node: NodeModel, cause: TraceLine): void {
  if (cause.state.vote !== node.nid) reject(cause, 'a candidate votes for itself');

  // Until its removal is committed, a node may be needed to commit it (dissertation §4.2.2). So the previous
  // membership counts too while the latest is uncommitted.
  const confs = node.confs.slice(node.isConfCommitted ? -1 : -2);
  if (!confs.some(({ voters }) => voters.includes(node.nid)))
    reject(cause, 'it campaigns and is not a voter');
}

/** The step's last `Become…` event must name the node's new role. Without one, the role must not change. */
function checkRoleIsAnnounced(node: NodeModel, { cause, events }: TraceStep): void {
  const roleEvent = events.findLast(({ name }) => name.startsWith('Become'));
  if (roleEvent === undefined && cause.role === node.role) return;
  if (roleEvent?.name !== EVENT_FOR_ROLE.get(cause.role))
    reject(cause, `it was ${node.role} and is ${cause.role}`);
}

/** A step that changes the term or the vote must also request their write. */
function checkTermAndVoteAreWritten(node: NodeModel, { cause, events }: TraceStep): void {
  const { term, vote } = cause.state;
  if (term === node.term && vote === node.vote) return;
  const isWritten = events.some(({ hardState }) => hardState?.term === term && hardState.vote === vote);
  if (!isWritten) reject(cause, `it does not write term ${term} and the vote for ${vote} to its disk`);
}

/** A leader commits an entry of its own term that a majority has on disk (§5.3, §5.4.2). */
function checkCommitByMajority(node: NodeModel, cause: TraceLine): void {
  const { commit } = cause.state;
  const { log, voters } = node;

  const matchIndexOf = (voter: string): number =>
    voter === node.nid ? node.durable : (node.match.get(voter) ?? 0);
  const votersWithEntry = voters.filter((voter) => matchIndexOf(voter) >= commit).length;
  if (2 * votersWithEntry <= voters.length)
    reject(cause, `it commits entry ${commit}, which ${votersWithEntry} of ${voters.length} voters hold`);

  if (log.termAt(commit) !== node.term)
    reject(cause, `it commits entry ${commit} of term ${log.termAt(commit)} by counting (§5.4.2)`);
}

/** A follower commits what its leader announces, as far as its log is known to match (Figure 2, rule 5). */
function checkCommitByAnnouncement(node: NodeModel, cause: TraceLine): void {
  const { commit } = cause.state;
  const announced = cause.msg?.commit;
  if (commit > Math.min(announced ?? 0, node.verified))
    reject(
      cause,
      `it commits up to ${commit}; the leader announced ${announced}, and ${node.verified} are verified`,
    );
}

/** An election needs a majority of pre-votes, or the leader's request (dissertation §9.6, §3.10). */
function checkCampaign({ nid, voters, preVotes, term }: NodeModel, cause: TraceLine): void {
  const granted = voters.filter((voter) => voter === nid || preVotes.has(`${voter}@${term}`)).length;
  if (cause.name !== 'ReceiveTimeoutNow' && 2 * granted <= voters.length)
    reject(cause, `it campaigns with ${granted} pre-votes of ${voters.length}`);
}

/** A snapshot replaces the whole log and its memberships (Figure 13, rules 7 and 8). */
function installSnapshot(
  node: NodeModel,
  { index = 0, logTerm = 0 }: TraceLine,
  voters: readonly string[],
): void {
  node.truncate(0);
  node.log = TermLog.after(index, logTerm);
  node.confs = [{ index, voters }];
}

/** Checks and records a log change that truncates the log after index `keep`, and then appends `entries`. */
function checkAppend(node: NodeModel, change: TraceLine): void {
  const { keep = 0, entries = [] } = change;
  const isLeaderAppend = change.name === 'Replicate';
  if (keep > node.log.lastIndex || keep < node.commit) reject(change, `it keeps ${keep} entries of its log`);
  if (isLeaderAppend && keep !== node.log.lastIndex) reject(change, 'a leader overwrites entries');

  node.truncate(keep);
  node.confs = node.confs.filter(({ index }) => index <= keep);

  for (const [position, { index, term, voters }] of entries.entries()) {
    if (index !== keep + position + 1) reject(change, `entry ${index} is at ${keep + position + 1}`);
    if (isLeaderAppend && term !== node.term)
      reject(change, `a leader of term ${node.term} appends an entry of term ${term}`);

    if (voters === undefined) continue;
    if (isLeaderAppend) checkVoterChange(node, change, voters);
    node.confs = [...node.confs, { index, voters }];
  }

  const terms = entries.map(({ term }) => term);
  node.log = node.log.truncatedAndAppended(keep, terms);
}

/**
 * One voter at a time, one change at a time, and none before an entry of the leader's term is committed
 * (dissertation §4.1).
 */
function checkVoterChange(node: NodeModel, line: TraceLine, voters: readonly string[]): void {
  if (!node.isConfCommitted) reject(line, 'it changes the membership before the last change is committed');
  if (node.log.termAt(node.commit) !== node.term)
    reject(line, 'it changes the membership before an entry of its term is committed');

  // A voter that is in only one of the two lists was added or removed.
  const changed = [...voters, ...node.voters].filter(
    (id) => voters.includes(id) !== node.voters.includes(id),
  );
  if (changed.length > 1) reject(line, `it adds or removes ${changed.length} voters at once`);
}

/**
 * Whether the state with which a node restarts (the second argument) matches one of the disks that its
 * previous process (the first argument) can have left behind. A null disk is unknown, and matches anything.
 *
 * A received snapshot may become durable before the writes that follow from it. At the restart it then
 * replaces the log, and may raise the term.
 */
function couldRestart({ possibleDisks }: NodeModel, { log, term, vote, commit }: NodeModel): boolean {
  return possibleDisks.some((disk) => {
    if (disk === null) return true;

    // A node starts with only its snapshot committed, so `commit` is the snapshot's index.
    const snapshotTerm = log.termAt(commit) ?? 0;
    const hardState = snapshotTerm > disk.term ? { term: snapshotTerm, vote: null } : disk;
    if (hardState.term !== term || hardState.vote !== vote) return false;

    // A log that lacks the snapshot's last entry is discarded, so that nothing follows the snapshot.
    const isReplaced = commit > 0 && log.lastIndex === commit && disk.log.termAt(commit) !== snapshotTerm;
    return isReplaced || disk.log.isSameAs(log);
  });
}

const LOG_CHANGE_EVENTS = new Set(['Replicate', 'Append', 'InstallSnapshot']);

const EVENT_FOR_ROLE = new Map([
  ['follower', 'BecomeFollower'],
  ['pre-candidate', 'BecomePreCandidate'],
  ['candidate', 'BecomeCandidate'],
  ['leader', 'BecomeLeader'],
]);

const stateAsText = ({ state, role, log, durable }: TraceLine): string =>
  `${state.term} ${state.vote} ${state.commit} ${role} ${log} ${durable}`;
