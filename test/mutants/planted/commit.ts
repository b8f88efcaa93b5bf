import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Bugs of what counts as committed, and of when it is applied (§5.3, §5.4.2). */
export const commitBugs: readonly Mutant[] = [
  {
    name: 'commit-earlier-term-by-count',
    origin: shippedBy('logcabin', '#44; canonical/raft #336; nats #7955'),
    breaks: 'An entry of an earlier term is committed because a majority has it (Figure 8).',
    file: 'src/raft/core/commit.ts',
    find: 'if (state.log.termAt(durableOnMajority) === role.term) state.commitTo',
    replace: 'if (role.term > 0) state.commitTo',
  },
  {
    name: 'commit-past-verified-prefix',
    origin: shippedBy('atomix/copycat', '#265; scylladb #9965; ra #508'),
    breaks: 'A follower commits up to its own last entry: a stale tail is applied.',
    file: 'src/raft/core/replication-follower.ts',
    find: 'state.commitTo(leaderCommit < verified ? leaderCommit : verified);',
    replace: 'state.commitTo(leaderCommit < state.log.lastIndex ? leaderCommit : state.log.lastIndex);',
  },
  {
    name: 'heartbeat-commits-unverified',
    origin: plantedByUs,
    breaks: 'A heartbeat tells a commit index beyond what the follower is known to have.',
    file: 'src/raft/core/heartbeat.ts',
    find: '  state.commitIndex < peer.matchIndex ? state.commitIndex : peer.matchIndex;',
    replace:
      '  state.commitIndex < peer.nextIndex - 1 ? state.commitIndex : ((peer.nextIndex - 1) as LogIndex);',
  },
  {
    name: 'quorum-unsorted',
    origin: shippedBy('openraft', '#1802'),
    breaks: 'The commit index is taken from progress that is not in order.',
    file: 'src/raft/core/quorum.ts',
    find: 'values.toSorted((a, b) => b - a);',
    replace: '[...values];',
  },
  {
    name: 'quorum-sorted-as-text',
    origin: plantedByUs,
    breaks: 'Numbers are sorted as JavaScript sorts by default, 9 above 10.',
    file: 'src/raft/core/quorum.ts',
    find: 'values.toSorted((a, b) => b - a);',
    replace: 'values.toSorted().toReversed();',
  },
  {
    name: 'commit-not-told-on',
    origin: knownFrom('etcd, test lagging_commit'),
    breaks:
      'Heartbeats do not tell how far the log is committed: a quiet follower never learns of the last entries.',
    file: 'src/raft/core/replication-follower.ts',
    find: '  if (matchesLeader) state.commitTo(commitIndex);\n',
    replace: '  if (matchesLeader && commitIndex < 0) state.commitTo(commitIndex);\n',
  },
  {
    name: 'heartbeat-commits-what-was-not-compared',
    origin: plantedByUs,
    breaks:
      'A heartbeat commits whatever stands at its index: on a disk that went back in time that may be an entry that was cut away.',
    file: 'src/raft/core/replication-follower.ts',
    find: '  if (matchesLeader) state.commitTo(commitIndex);\n',
    replace: '  if (matchesLeader || commitIndex > 0) state.commitTo(commitIndex);\n',
    heldBy: 'test/raft/core/lost-disk-writes.test.ts',
  },
  {
    name: 'applies-uncommitted',
    origin: plantedByUs,
    breaks: 'What is in the log is applied, committed or not.',
    file: 'src/raft/driver/backlog.ts',
    find: 'maxEntries, core.commitIndex);',
    replace: 'maxEntries, core.log.lastIndex);',
  },
];
