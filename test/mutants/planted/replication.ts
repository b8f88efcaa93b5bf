import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in AppendEntries, on the leader and on followers (§5.3). */
export const replicationBugs: readonly Mutant[] = [
  {
    name: 'previous-term-not-checked',
    origin: shippedBy('liferaft', '(read in its source)'),
    breaks:
      "A follower does not compare the term at prevLogIndex, so it appends to a log that differs from the leader's.",
    file: 'src/raft/core/replication-follower.ts',
    find: 'state.log.termAt(prevLogIndex) !== prevLogTerm) {',
    replace: 'state.log.termAt(prevLogIndex) === undefined) {',
    theme: 'returning leaders',
  },
  {
    name: 'truncate-without-conflict',
    origin: shippedBy('async-raft', '9540c904'),
    breaks:
      'A follower truncates its log without a conflict, so a delayed AppendEntries removes matching entries.',
    file: 'src/raft/core/replication-follower.ts',
    find: 'const conflict = state.log.findConflict(entries);',
    replace: 'const conflict = entries[0]?.index ?? null;',
  },
  {
    name: 'overwrite-without-truncate',
    origin: shippedBy('mofa', '#1150'),
    breaks: 'A follower removes only the conflicting entry, and keeps the stale entries after it.',
    file: 'src/raft/core/log.ts',
    find: '    this.#entries.dropAbove(from - 1);\n',
    replace:
      '    const stale = this.slice(from, this.lastIndex, Number.MAX_SAFE_INTEGER).slice(1);\n    this.#entries.dropAbove(from - 1);\n    for (const entry of stale) this.#entries.push({ ...entry, index: logIndex(entry.index - 1) });\n',
  },
  {
    name: 'match-from-what-was-sent',
    origin: shippedBy('PySyncObj', '#166'),
    breaks:
      'A leader treats any acknowledgement as covering all entries sent, so it can commit unreplicated ones.',
    file: 'src/raft/core/replication-leader.ts',
    find: '  acknowledge(peer, matchIndex, state.log.baseIndex);',
    replace: '  acknowledge(peer, logIndex(Math.max(matchIndex, peer.nextIndex - 1)), state.log.baseIndex);',
  },
  {
    name: 'match-may-fall',
    origin: shippedBy('PySyncObj', '#167; raftos #25; raft.tla #18'),
    breaks: "A delayed acknowledgement lowers the follower's match index.",
    file: 'src/raft/core/progress.ts',
    find: '  if (advanced) {\n    peer.matchIndex = matchIndex;\n',
    replace: '  peer.matchIndex = matchIndex;\n  if (advanced) {\n',
  },
  {
    name: 'stale-acceptance-counted',
    origin: shippedBy('9 of 17 libraries', 'drmingdrmer, raft-rejoin-bug'),
    breaks: 'A leader counts an acknowledgement from an earlier term, so it can commit unreplicated entries.',
    file: 'src/raft/core/receive.ts',
    find: 'if (message.term < state.term) {',
    replace: "if (message.term < state.term && message.kind !== 'append-entries-accepted') {",
    theme: 'contested',
  },
  {
    name: 'next-index-stuck',
    origin: shippedBy('openraft', '#1501'),
    breaks: 'A leader does not lower nextIndex after a rejection, so the follower never catches up.',
    file: 'src/raft/core/progress.ts',
    find: 'const guess = Math.min(guessNextIndex(rejection, log), prevLogIndex);',
    replace: 'const guess = Math.max(guessNextIndex(rejection, log), peer.nextIndex);',
  },
  {
    name: 'lost-probe-not-repeated',
    origin: knownFrom('etcd, test heartbeat_resp_recovers_from_probing'),
    breaks: 'A lost probe is never resent, so the follower gets no more entries.',
    file: 'src/raft/core/leader.ts',
    find: 'if (awaitsFirstResponse(peer)) probeAgain(state, role, peer);\n  else replicateTo',
    replace: "if (peer.progress.kind === 'replicate') replicateTo",
  },
  {
    name: 'inflight-never-freed',
    origin: knownFrom('etcd, test replicate_pause'),
    breaks: 'Lost appends never time out, so the in-flight window stays full and replication stalls.',
    file: 'src/raft/core/leader.ts',
    find: '    if (progress.ticksWithoutAck >= ackTimeoutTicks) probeAgain(state, role, peer);\n',
    replace: '    if (progress.ticksWithoutAck >= ackTimeoutTicks * 1e9) probeAgain(state, role, peer);\n',
    theme: 'full disks',
  },
  {
    name: 'uncommitted-unbounded',
    origin: shippedBy('etcd', '#10167; raft-rs #131'),
    breaks:
      'The core ignores the limit on uncommitted bytes, so a leader without a majority runs out of memory.',
    file: 'src/raft/core/replication-leader.ts',
    find: 'uncommittedBytes(state) > state.options.maxUncommittedBytes',
    replace: 'uncommittedBytes(state) > state.options.maxUncommittedBytes * 1e9',
    // The simulator cannot reach this, because the driver's own limit applies first (see intake-unbounded).
    heldBy: 'test/raft/core/replication.test.ts',
  },
  {
    name: 'put-off-for-good',
    origin: plantedByUs,
    breaks: 'Entries deferred for a follower are not sent on the next tick, so it stays behind.',
    file: 'src/raft/core/replication-leader.ts',
    find: '  for (const peer of role.peers.values()) if (hasDeferred(state, peer)) replicateTo(state, role, peer);\n',
    replace: '',
    heldBy: 'test/raft/core/deferred-replication.test.ts',
  },
  {
    name: 'needed-and-put-off',
    origin: plantedByUs,
    breaks:
      'A leader with a slow disk defers entries for a follower that the majority needs, so commits are delayed.',
    file: 'src/raft/core/commit.ts',
    find: '    (_, position) => (durableIndexes[position] ?? NO_INDEX) >= durableOnMajority,\n',
    replace:
      '    (_, position) => (durableIndexes[position] ?? NO_INDEX) >= durableOnMajority && position < 2,\n',
    heldBy: 'test/raft/core/deferred-replication.test.ts',
  },
  {
    name: 'cluster-time-falls',
    origin: shippedBy('atomix/copycat', '#40'),
    breaks:
      'A leader stamps entries with its own clock even if that is behind, so cluster time can go backward.',
    file: 'src/raft/core/replication-leader.ts',
    find: 'clusterTimeMs = Math.max(clusterTimeMs, proposedMs);',
    replace: 'clusterTimeMs = proposedMs;',
  },
  {
    name: 'deposed-leader-sends-on',
    origin: shippedBy('Conclave', '0.4.0'),
    breaks:
      'A deposed leader does not cancel pending disk reads, so it sends entries after its term has ended.',
    file: 'src/raft/driver/core-runner.ts',
    find: '        this.#diskBackedSends.forgetAll();\n',
    replace: '',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
  },
  {
    name: 'unreadable-entry-not-told',
    origin: shippedBy('Conclave', '0.4.0'),
    breaks: 'A leader never reports an unreadable entry, so a follower that needs it stays behind forever.',
    file: 'src/raft/driver/disk-backed-sends.ts',
    find: '    if (failureCount >= MAX_READ_ATTEMPTS) this.#onUnreadable(last.index);\n',
    replace: '',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
  },
  {
    name: 'unreadable-entry-counted-by-first-index',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks:
      'Read failures are counted by first index, so a damaged entry is found slowly and nothing commits for minutes.',
    file: 'src/raft/driver/disk-backed-sends.ts',
    find: '[...this.#failures.keys()].find((at) => at >= first.index && at <= last.index) ?? last.index;',
    replace: 'first.index;',
    heldBy: 'test/raft/driver/unreadable-entries.ci.test.ts',
  },
  {
    name: 'stalled-reads-keep-leading',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks:
      'A leader that cannot read its log does not step down, so the healthy majority cannot elect another.',
    file: 'src/raft/driver/disk-backed-sends.ts',
    find: '    stepDown();\n',
    replace: '',
    heldBy: 'test/raft/driver/unreadable-entries.ci.test.ts',
  },
  {
    name: 'used-read-position-kept',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks:
      'Used read positions stay cached, so one follower evicts those of all others, which must rescan their segments.',
    file: 'src/raft/storage/log-reader.ts',
    find: '    if (previous !== -1) this.#positions.splice(previous, 1);\n',
    replace: '',
    heldBy: 'test/raft/storage/log-reader.test.ts',
  },
];
