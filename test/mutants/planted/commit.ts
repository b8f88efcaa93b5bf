import { knownFrom, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in committing and applying entries (§5.3, §5.4.2). */
export const commitBugs: readonly Mutant[] = [
  {
    name: 'commit-earlier-term-by-count',
    origin: shippedBy('logcabin', '#44; canonical/raft #336; nats #7955'),
    breaks:
      'A leader commits an entry of an earlier term by counting replicas, so it can still be overwritten (Figure 8).',
    file: 'src/raft/core/commit.ts',
    find: 'if (state.log.termAt(durableOnMajority) === role.term) state.commitTo',
    replace: 'if (role.term > 0) state.commitTo',
  },
  {
    name: 'commit-past-verified-prefix',
    origin: shippedBy('atomix/copycat', '#265; scylladb #9965; ra #508'),
    breaks:
      'A follower commits beyond the entries that it has matched with the leader, so it applies stale entries.',
    file: 'src/raft/core/replication-follower.ts',
    find: 'state.commitTo(leaderCommit < verified ? leaderCommit : verified);',
    replace: 'state.commitTo(leaderCommit < state.log.lastIndex ? leaderCommit : state.log.lastIndex);',
    theme: 'contested',
  },
  {
    name: 'quorum-unsorted',
    origin: shippedBy('openraft', '#1802'),
    breaks:
      'Match indexes are not sorted before the majority value is picked, so an entry can commit on a minority.',
    file: 'src/raft/core/quorum.ts',
    find: 'values.toSorted((a, b) => b - a);',
    replace: '[...values];',
  },
  {
    name: 'commit-not-told-on',
    origin: knownFrom('etcd, test lagging_commit'),
    breaks:
      'A follower ignores the commit index in heartbeats, so it never applies the last entries of an idle cluster.',
    file: 'src/raft/core/replication-follower.ts',
    find: '  if (matchesLeader) state.commitTo(commitIndex);\n',
    replace: '  if (matchesLeader && commitIndex < 0) state.commitTo(commitIndex);\n',
  },
];
