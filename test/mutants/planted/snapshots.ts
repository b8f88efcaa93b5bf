import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in taking, sending and installing snapshots, and in log compaction (§7, Figure 13). */
export const snapshotBugs: readonly Mutant[] = [
  {
    name: 'install-keeps-conflicting-tail',
    origin: shippedBy('hashicorp/raft', '#697; openraft #559, #753'),
    breaks: 'Installing a snapshot keeps the entries after it, although they conflict with it.',
    file: 'src/raft/core/state.ts',
    find: '    this.log.reset({ index, term }, clusterTimeMs);\n    this.membership.reset(snapshot);\n    this.durability.stageReset({ index, term });\n',
    replace:
      '    const { lastIndex } = this.log;\n    const tail = lastIndex > index ? this.log.slice((index + 1) as LogIndex, lastIndex, Infinity) : [];\n    this.log.reset({ index, term }, clusterTimeMs);\n    this.membership.reset(snapshot);\n    this.durability.stageReset({ index, term });\n    this.append(tail);\n',
    theme: 'overtaken',
  },
  {
    name: 'install-older-snapshot-rewinds',
    origin: shippedBy('etcd', '#1763, test TestRestoreIgnoreSnapshot'),
    breaks: 'A follower installs a snapshot that is older than its commit index, so its state goes backward.',
    file: 'src/raft/core/install-snapshot.ts',
    find: '  if (meta.index <= state.commitIndex) return;\n',
    replace: '',
    heldBy: 'test/raft/core/figure-13-install-snapshot.test.ts',
  },
  {
    name: 'snapshot-labelled-wrong',
    origin: shippedBy('d-engine', '#418'),
    breaks:
      'The state is captured only when the disk is ready, so the snapshot is newer than the index that it is labeled with.',
    file: 'src/raft/driver/applier.ts',
    find: 'pieces: headFirst(head, this.#machine.takeSnapshot()) };',
    replace:
      'pieces: (function* (machine): Generator<Uint8Array, undefined> {\n      yield* head;\n      yield* { [Symbol.iterator]: () => machine.takeSnapshot() };\n    })(this.#machine),\n    };',
  },
  {
    name: 'snapshot-omits-sessions',
    origin: shippedBy('redisraft', '#568; atomix #1101'),
    breaks: 'Snapshots omit the sessions, so a restored replica forgets which commands were applied.',
    file: 'src/raft/driver/applier.ts',
    find: 'encodeSnapshotHead({ versions: this.#versions, sessions: this.#sessions });',
    replace: 'encodeSnapshotHead({ versions: this.#versions, sessions: new Sessions() });',
  },
  {
    name: 'snapshot-omits-members',
    origin: shippedBy('atomix', '#1101'),
    breaks: 'Snapshots store the initial membership, so a restored node forgets all later changes.',
    file: 'src/raft/driver/applier.ts',
    find: '        members = entry.payload;\n',
    replace: '        if (entry.index === 1) members = entry.payload;\n',
  },
  {
    name: 'installed-members-not-taken',
    origin: shippedBy('openraft', '#1808'),
    breaks: 'A node that installs a snapshot keeps the membership of its old log.',
    file: 'src/raft/core/state.ts',
    find: '    this.membership.reset(snapshot);\n',
    replace: '',
  },
  {
    name: 'previous-inside-snapshot-is-conflict',
    origin: shippedBy('openraft', '#511'),
    breaks: 'A follower treats a compacted previous entry as a conflict, so it rejects a valid append.',
    file: 'src/raft/core/replication-follower.ts',
    find: 'const isInSnapshot = prevLogIndex < state.log.baseIndex;',
    replace: 'const isInSnapshot = false;',
  },
  {
    name: 'entry-inside-snapshot-is-conflict',
    origin: shippedBy('openraft', '#511'),
    breaks: 'A follower treats compacted entries as conflicts, so it truncates committed entries after them.',
    file: 'src/raft/core/log.ts',
    find: 'index > this.#base.index && this.#entries.at(index)?.term !== term;',
    replace: 'this.#entries.at(index)?.term !== term;',
  },
  {
    name: 'term-of-the-base-unknown',
    origin: shippedBy('camunda', '#9820'),
    breaks: 'The log forgets the term of its last compacted entry, so no append can follow that entry.',
    file: 'src/raft/core/log.ts',
    find: 'return index === this.#base.index ? this.#base.term : this.#entries.at(index)?.term;',
    replace: 'return index === 0 ? this.#base.term : this.#entries.at(index)?.term;',
  },
  {
    name: 'cluster-time-dropped-with-the-log',
    origin: plantedByUs,
    breaks:
      'The log forgets the time of its last compacted entry, so a new leader can set cluster time back.',
    file: 'src/raft/core/log.ts',
    find: '    this.#baseTimeMs = clusterTimeMs;\n  }',
    replace: '    this.#baseTimeMs = Math.min(clusterTimeMs, 0);\n  }',
    theme: 'quiet',
  },
  {
    name: 'compact-past-the-snapshot',
    origin: shippedBy('camunda', '#9820'),
    breaks:
      'The log is compacted up to the applied index, so it loses entries that the snapshot does not cover.',
    file: 'src/raft/driver/snapshots.ts',
    find: 'const dropUpTo = Math.max(log.baseIndex,',
    replace: 'const dropUpTo = Math.max(this.#parts.applier.appliedIndex,',
  },
  {
    name: 'request-answered-by-running-snapshot',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks:
      'A snapshot that was already running completes a request, so a backup lacks acknowledged commands.',
    file: 'src/raft/driver/snapshots.ts',
    find: 'if (request.index <= coveredIndex) request.done(',
    replace: 'if (coveredIndex >= 0) request.done(',
    theme: 'quiet',
  },
  {
    name: 'postponed-snapshots-start-together',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'The end of a heavy load starts the postponed snapshots of all nodes at once.',
    file: 'src/raft/driver/snapshots.ts',
    find: 'endedMs + this.#drawDelayMs()',
    replace: 'endedMs',
    heldBy: 'test/raft/driver/snapshot-jitter.ci.test.ts',
  },
  {
    name: 'trailing-log-forgotten',
    origin: shippedBy('openraft', '#1706; braft #528'),
    breaks:
      'A leader compacts entries that follow a snapshot in transit, so the follower needs another snapshot afterward.',
    file: 'src/raft/driver/snapshot-transfer.ts',
    find: 'return Math.min(limit, ...snapshotIndexes, ...matchIndexes);',
    replace: 'return Math.min(limit);',
  },
  {
    name: 'snapshot-progress-never-left',
    origin: shippedBy('etcd', '#10225, #3778'),
    breaks:
      'A leader ignores the acknowledgement of a snapshot, so it resends the snapshot forever and sends no entries.',
    file: 'src/raft/core/progress.ts',
    find: '  const advanced = matchIndex > peer.matchIndex;\n',
    replace:
      "  if (progress.kind === 'snapshot') return;\n  const advanced = matchIndex > peer.matchIndex;\n",
  },
  {
    name: 'snapshot-given-up-for-ever',
    origin: shippedBy('logcabin', '#174'),
    breaks: 'A leader ignores a failed snapshot transfer, so it waits for that follower forever.',
    file: 'src/raft/core/replication-leader.ts',
    find: "if (peer?.progress.kind === 'snapshot') peer.progress = { kind: 'probe', awaitsAnswer: true };",
    replace: "if (peer?.progress.kind === 'probe') peer.progress = { kind: 'probe', awaitsAnswer: true };",
    theme: 'dies over snapshots',
  },
  {
    name: 'snapshot-that-nobody-sends',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      "A leader does not notice that a change of the follower's data folder ended a snapshot transfer, and waits forever.",
    file: 'src/raft/driver/snapshots.ts',
    find: "if (progress === 'snapshot' && !this.#outbox.isSendingTo(id))",
    replace: "if (progress === 'snapshot' && id === '')",
    heldBy: 'test/raft/driver/unmounted-volume.test.ts',
  },
  {
    name: 'full-disk-filled-again',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      'A follower does not pause after failing to store a snapshot, so it refills its disk as fast as chunks arrive.',
    file: 'src/raft/driver/snapshot-transfer.ts',
    find: 'if (this.#ticksSinceFailure !== null || this.#refuseIfDiskFull(chunk)) return;',
    replace: 'if (this.#refuseIfDiskFull(chunk)) return;',
    heldBy: 'test/raft/driver/snapshot-receiver.test.ts',
  },
  {
    name: 'snapshot-offset-not-reset',
    origin: shippedBy('logcabin', '#174'),
    breaks:
      'A leader does not rewind when a follower loses the start of a snapshot, so the transfer never completes.',
    file: 'src/raft/driver/snapshot-transfer.ts',
    find: '    if (received < this.#ackedBytes) this.#sentBytes = received;\n    this.#ackedBytes = received;\n',
    replace:
      '    if (received < this.#ackedBytes) this.#ticksStalled = 0;\n    this.#ackedBytes = Math.max(this.#ackedBytes, received);\n',
    theme: 'dies over snapshots',
  },
  {
    name: 'frozen-mailbox-grows',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      "A snapshot shares a long mailbox's array, so new messages leak into it and the node cannot load it at startup.",
    file: 'src/chat/state/containers/message-lists.ts',
    find: 'return ids !== this.#tail && start === 0 ? ids',
    replace: 'return start === 0 && end === ids.length ? ids',
    heldBy: 'test/chat/state/containers.test.ts',
  },
  {
    name: 'snapshot-promotes-learner',
    origin: shippedBy('dragonboat', '#94'),
    breaks: 'A learner that restores a snapshot treats itself as a voter.',
    file: 'src/raft/core/membership-tracker.ts',
    find: 'this.#add(snapshot.index, this.#readMembership(snapshot.members));',
    replace:
      "this.#add(snapshot.index, { members: this.#readMembership(snapshot.members).members.map((one) => (one.id === this.#self ? { ...one, role: 'voter' as const } : one)) });",
    heldBy: 'test/raft/core/learners.test.ts',
  },
  {
    name: 'snapshot-receiver-called-silent',
    origin: plantedByUs,
    breaks: 'A follower loses its clients because its snapshot arrives slowly.',
    file: 'src/raft/driver/replica.ts',
    find: 'this.leadership.recordSnapshotProgress(from);',
    replace: '',
    heldBy: 'test/raft/driver/disturbed-exchanges.ci.test.ts',
  },
];
