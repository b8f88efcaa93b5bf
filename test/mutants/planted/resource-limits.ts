import { knownFrom, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in the limits on queued and in-flight bytes, and in the handling of full disks. */
export const resourceLimitBugs: readonly Mutant[] = [
  {
    name: 'intake-unbounded',
    origin: shippedBy('etcd', '#10167'),
    breaks:
      'A leader accepts all commands that arrive in one turn, so its uncommitted bytes exceed the limit.',
    file: 'src/raft/driver/leader-duties.ts',
    find: 'return uncommittedBytes > 0 && uncommittedBytes + payload.length > settings.maxUncommittedBytes;',
    replace: 'return uncommittedBytes > settings.maxUncommittedBytes * 1e9 && payload.length > 0;',
    theme: 'full queues',
  },
  {
    name: 'inflight-unbounded',
    origin: shippedBy('etcd', '#12548, #11929'),
    breaks:
      'A leader ignores the in-flight limit, so it sends its whole log to a follower that does not respond.',
    file: 'src/raft/core/replication-leader.ts',
    find: ' && !isWindowFull(state, peer)) {\n    const freeBytes = state.options.maxInflightBytes - inflightBytes(peer, state.log);\n',
    replace: ') {\n    const freeBytes = state.options.maxInflightBytes;\n',
  },
  {
    name: 'awake-for-who-is-away',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks: 'A leader counts entries for a node that is down as pending work, so it never goes idle.',
    file: 'src/raft/core/replication-leader.ts',
    find: 'return needsSnapshot(state, peer) || !isWindowFull(state, peer);',
    replace: 'return true;',
    heldBy: 'test/raft/core/deferred-replication.test.ts',
  },
  {
    name: 'all-for-who-takes-nothing',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      'A leader never backs off from a follower with a full disk, and resends all missing entries many times a second.',
    file: 'src/raft/core/progress.ts',
    find: 'vainRounds >= MAX_VAIN_ROUNDS;',
    replace: 'vainRounds < 0;',
    heldBy: 'test/raft/driver/overload-and-full-disks.ci.test.ts',
  },
  {
    name: 'memory-for-what-was-not-taken',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks: 'A follower does not free entries that its full disk could not store, so it runs out of memory.',
    file: 'src/raft/driver/replica.ts',
    find: '!this.#hasAppended(message)) this.#parts.memory?.undoLast();',
    replace: 'message === received && this.#hasAppended(message)) return;',
    heldBy: 'test/raft/driver/overload-and-full-disks.ci.test.ts',
  },
  {
    name: 'memory-kept-for-who-lags',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      'A leader evicts no commands from memory while any follower lags, so its memory use keeps growing.',
    file: 'src/raft/driver/core-runner.ts',
    find: '    if (this.#pendingFree !== null) return;\n',
    replace:
      '    if (this.#pendingFree !== null || core.peers.some(({ matchIndex }) => matchIndex < core.commitIndex)) return;\n',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
  },
  {
    name: 'backlog-stays-in-memory',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      'A node keeps all unapplied entries in memory, so its memory grows without limit if it applies slowly.',
    file: 'src/raft/driver/backlog.ts',
    find: '<= waitingLogBytes) return appliedIndex;',
    replace: '<= Number.MAX_SAFE_INTEGER) return appliedIndex;',
    theme: 'falls behind',
  },
  {
    name: 'disk-filled-for-a-snapshot',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks: 'A node writes a snapshot without enough free space, so it fills the disk on every attempt.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: 'if (bytes <= freeBytes) return true;',
    replace: 'if (bytes <= freeBytes || bytes > 0) return true;',
    heldBy: 'test/raft/driver/snapshot-receiver.test.ts',
  },
  {
    name: 'snapshot-ahead-of-its-leader',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      'A leader with an unreadable entry falls back on a snapshot that is ahead of its commit index, and crashes.',
    file: 'src/raft/driver/snapshots.ts',
    find: '    if (newest !== null && newest.meta.index > core.commitIndex) return;\n',
    replace: '',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
  },
  {
    name: 'heartbeat-given-up-for-an-append',
    origin: shippedBy('etcd', '#7617, #7312, #5870'),
    breaks:
      "An append replaces a queued heartbeat. Its response waits for the follower's disk, so slow disks depose the leader.",
    file: 'src/raft/driver/frames.ts',
    find: 'return this.#isHeldBack(to, frames) && carriesCommit(frame.message, last.message);',
    replace: 'return carriesCommit(frame.message, last.message);',
  },
  {
    name: 'full-disk-takes-commands',
    origin: shippedBy('dqlite', '#589'),
    breaks:
      'A node with a full disk still accepts commands, which use up the space reserved for votes and no-ops.',
    file: 'src/raft/driver/disk-space.ts',
    find: "    if (this.#reservedBytes + bytes > this.#parts.store.roomBytes) return 'no-room';\n",
    replace: '',
    theme: 'no room',
  },
  {
    name: 'room-never-found-again',
    origin: shippedBy('dqlite', '#589'),
    breaks: 'A node keeps reporting a full disk after space has been freed.',
    file: 'src/raft/driver/disk-space.ts',
    find: "this.#ticksFull = store.lacks === 'nothing' ? 0 : this.#ticksFull + 1;",
    replace:
      "this.#ticksFull += store.lacks === 'nothing' && this.#ticksFull < settings.electionTicks ? 0 : 1;",
    theme: 'no room',
  },
  {
    name: 'nothing-kept-for-votes',
    origin: knownFrom('dqlite #589; a segment kept for votes and no-ops'),
    breaks:
      'The last segment reserves no space for votes and no-ops, so nodes with full disks cannot elect a leader.',
    file: 'src/raft/storage/log-writer.ts',
    find: 'Math.min(MIB, segmentBytes / 4);',
    replace: 'Math.min(MIB, segmentBytes * 0);',
    theme: 'no room',
  },
];
