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
    name: 'conflict-not-seen',
    origin: knownFrom('Figure 2, AppendEntries rule 3'),
    breaks:
      "A follower does not detect conflicting terms, so it keeps its own entry and acknowledges the leader's.",
    file: 'src/raft/core/log.ts',
    find: 'index > this.#base.index && this.#entries.at(index)?.term !== term;',
    replace: 'index > this.#base.index && (this.#entries.at(index)?.term ?? -term) === -term;',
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
    name: 'match-from-rejection',
    origin: plantedByUs,
    breaks: 'A leader treats a rejection as an acknowledgement, so it can commit unreplicated entries.',
    file: 'src/raft/core/replication-leader.ts',
    find: 'if (backtrack(peer, rejection, state.log)) replicateTo(state, role, peer);',
    replace:
      'acknowledge(peer, rejection.prevLogIndex, state.log.baseIndex);\n  advanceCommitIndex(state, role);',
  },
  {
    name: 'stale-acceptance-counted',
    origin: shippedBy('9 of 17 libraries', 'drmingdrmer, raft-rejoin-bug'),
    breaks: 'A leader counts an acknowledgement from an earlier term, so it can commit unreplicated entries.',
    file: 'src/raft/core/receive.ts',
    find: 'if (message.term < state.term) {',
    replace: "if (message.term < state.term && message.kind !== 'append-entries-accepted') {",
  },
  {
    name: 'stale-append-taken',
    origin: knownFrom('Figure 2, AppendEntries rule 1'),
    breaks: 'A follower accepts AppendEntries from an earlier term, so a deposed leader can change its log.',
    file: 'src/raft/core/receive.ts',
    find: 'if (message.term < state.term) {',
    replace: "if (message.term < state.term && message.kind !== 'append-entries') {",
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
    name: 'optimist-never-doubts',
    origin: plantedByUs,
    breaks:
      'A new leader ignores rejections from a follower that it assumed was up to date, so that follower never catches up.',
    file: 'src/raft/core/progress.ts',
    find: "  if (peer.progress.kind === 'snapshot') return false;",
    replace: "  if (peer.progress.kind === 'snapshot' || peer.progress.kind === 'optimistic') return false;",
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
    name: 'quick-for-ever',
    origin: plantedByUs,
    breaks:
      'A leader never reconsiders which followers are fastest, so commits wait for one whose disk has become slow.',
    file: 'src/raft/core/replication-leader.ts',
    find: '  role.asksAll = true;\n',
    replace: '',
    heldBy: 'test/raft/core/deferred-replication.test.ts',
  },
  {
    name: 'waits-for-who-was-quick',
    origin: plantedByUs,
    breaks:
      'A leader does not send deferred entries early when its fastest follower is late, so the commit is delayed.',
    file: 'src/raft/driver/core-runner.ts',
    find: "    else this.step({ kind: 'hurry', to: null });\n",
    replace: '',
    heldBy: 'test/raft/driver/commit-latency.test.ts',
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
    name: 'commit-told-beyond-what-was-sent',
    origin: plantedByUs,
    breaks:
      'An early commit notice skips the log check, so a follower can commit a different entry at that index.',
    file: 'src/raft/core/replication-leader.ts',
    find: '    sendAppend(state, role, peer, prevLogPosition(state, peer), []);\n}\n\n/** Appends to the leader',
    replace:
      "    state.send(to, { kind: 'heartbeat', term: role.term, commitIndex: state.commitIndex, readSeq: role.reads.newestSeq });\n}\n\n/** Appends to the leader",
  },
  {
    name: 'own-disk-waits-for-nobody',
    origin: plantedByUs,
    breaks:
      'A leader that is the only voter waits for followers after its own write, so it commits only on the next tick.',
    file: 'src/raft/driver/replica.ts',
    find: 'return this.#leadsOtherVoters && peers',
    replace: "return this.#core.role === 'leader' && peers",
    heldBy: 'test/raft/driver/commit-latency.test.ts',
  },
  {
    name: 'people-wait-for-a-tick',
    origin: plantedByUs,
    breaks:
      'A slow follower is not notified when its own commands commit, so its clients wait for the next tick.',
    file: 'src/raft/driver/core-runner.ts',
    find: "        this.step({ kind: 'hurry', to });\n",
    replace: '',
    heldBy: 'test/raft/driver/commit-latency.test.ts',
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
    name: 'stalled-reads-campaign-at-once',
    origin: plantedByUs,
    breaks:
      'A leader that stepped down over stalled reads campaigns at once, and wins again with its longer log.',
    file: 'src/raft/core/leader.ts',
    find: 'const EXTRA_TIMEOUTS_AFTER_STALL = 4;',
    replace: 'const EXTRA_TIMEOUTS_AFTER_STALL = 0;',
    heldBy: 'test/raft/core/stalled-log-reads.test.ts',
  },
  {
    name: 'slow-readers-take-turns',
    origin: plantedByUs,
    breaks:
      'The timeout for log reads never grows, so leaders with slow disks each step down before their first read completes.',
    file: 'src/raft/driver/disk-backed-sends.ts',
    find: ' * 2 ** this.#stepDowns',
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
  {
    name: 'members-in-reused-memory',
    origin: plantedByUs,
    breaks:
      'A leader stores membership entries in recycled command memory, so the membership is overwritten later.',
    file: 'src/raft/codec/entries-and-messages.ts',
    find: "encodeEntry(proposal.kind === 'commands' ? memory : ownEntries, term, index, proposal);",
    replace: 'encodeEntry(memory, term, index, proposal);',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
  },
  {
    name: 'received-members-in-reused-memory',
    origin: plantedByUs,
    breaks:
      'A follower stores membership entries in recycled command memory, so the membership is overwritten later.',
    file: 'src/raft/codec/entries-and-messages.ts',
    find: "const needsNoCopy = entry.kind === 'commands' || memory === receivedEntries;",
    replace: 'const needsNoCopy = entry.index > 0;',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
  },
  {
    name: 'long-frame-taken-for-silence',
    origin: plantedByUs,
    breaks:
      'A partly received frame does not count as contact with the leader, so a slow frame causes an election.',
    file: 'src/raft/driver/replica.ts',
    find: '        this.leadership.recordContact(input.from);\n        this.runner.step(input);\n',
    replace: '',
    heldBy: 'test/raft/driver/long-frames.test.ts',
  },
  {
    name: 'leader-overwrites-entry',
    origin: plantedByUs,
    breaks: 'A leader replaces its last entry with a new one while the old one is not on its disk yet.',
    file: 'src/raft/core/replication-leader.ts',
    find: '  appendToOwnLog(state, role, proposals);\n',
    replace: `
      const last = state.log.lastIndex;
      if (last > state.commitIndex && last > state.durability.durableIndex) state.truncateFrom(last);
      appendToOwnLog(state, role, proposals);
    `,
    heldBy: 'test/raft/core/random-schedules.test.ts',
  },
];
