import { knownFrom, shippedBy, type Unobservable } from './mutant.ts';

/**
 * Bugs that have no visible effect in Conclave, because another mechanism compensates for them. No test can
 * catch them, so each has a `proof` that explains why it is harmless.
 */
export const UNOBSERVABLE: readonly Unobservable[] = [
  {
    name: 'own-vote-counted-before-durable',
    origin: shippedBy('valkey', '#3887'),
    breaks: 'A candidate counts its own vote before that vote is on its disk.',
    file: 'src/raft/core/election.ts',
    find: '    votes: new Set(),',
    replace: '    votes: new Set([state.id]),',
    proof:
      'A candidate sends its vote requests only after its own vote is durable (gate.ts), and every other vote of this term responds to one of them. So its own vote is on disk when a second vote arrives, and one vote is not a majority of two or more members. A single-node cluster counts votes only after the disk write has completed.',
  },
  {
    name: 'entry-stamped-with-current-term',
    origin: shippedBy('hashicorp/raft', '#695'),
    breaks: "A new entry gets the node's current term instead of the term in which the leader was elected.",
    file: 'src/raft/core/replication-leader.ts',
    find: 'state.options.seal(role.term, index,',
    replace: 'state.options.seal(state.term, index,',
    proof:
      'The two terms are equal whenever an entry is created, and the code asserts that. In hashicorp/raft, another thread raised the term between the check and the append. Here each step is one synchronous call, and every change of term ends the leader role in the same step (role-change.ts).',
  },
  {
    name: 'pre-vote-kept-between-rounds',
    origin: shippedBy('etcd', '#8346'),
    breaks: 'Pre-votes from an earlier round count in the next round.',
    file: 'src/raft/core/pre-vote.ts',
    find: '    votes: new Set(),',
    replace: "    votes: state.role.kind === 'pre-candidate' ? state.role.votes : new Set(),",
    proof:
      'The term cannot change between two consecutive pre-vote rounds, because entering a term makes a node a follower or candidate. So both rounds are for the same term. A late pre-vote from the earlier round already counts in the later one, which is correct: its sender would vote in that term.',
  },
  {
    name: 'sessions-at-the-leader-only',
    origin: shippedBy('redisraft', '#568'),
    breaks: 'Replicas apply commands from the log without checking for duplicates.',
    file: 'src/raft/driver/applier.ts',
    find: "    if (position.kind !== 'next' && position.kind !== 'overlaps') return;\n",
    replace: '',
    proof:
      "A leader computes the sessions from its whole log, applied or not, and accepts only the next commands of each node. Its log is a prefix of an earlier leader's log plus the commands that it accepted itself. By induction over leaders, no log holds a command twice, or a command of an incarnation that an earlier entry ended. The check during apply is a second safeguard.",
  },
  {
    name: 'two-voters-at-once',
    origin: knownFrom('dissertation §4.1'),
    breaks: 'The core appends a membership change that adds or removes more than one voter.',
    file: 'src/raft/core/membership-leader.ts',
    find: "if (changedVoters.length > 1) return 'too-many-at-once';",
    replace: "if (changedVoters.length > before.length + after.length) return 'too-many-at-once';",
    proof:
      'No caller requests such a change. The policy (membership-policy.ts) derives every proposal from the current, committed membership. An addition adds a learner, a removal removes one member, and a promotion turns one learner into a voter. A replaced node is removed in a separate entry, and a readmission changes no role. Nothing runs between creating and proposing a change (leader-duties.ts). The check in the core is a second safeguard.',
  },
  {
    name: 'change-while-another-is-open',
    origin: knownFrom('dissertation §4.1'),
    breaks: 'The core appends a membership change while the previous one is uncommitted.',
    file: 'src/raft/core/membership-leader.ts',
    find: "  if (!state.membershipCommitted) return 'another-change-under-way';\n",
    replace: '',
    proof:
      'The policy proposes a change only if the current membership is committed (tick in membership-policy.ts). It reads that from the core and proposes in the same synchronous call. The check in the core is a second safeguard.',
  },
  {
    name: 'chunks-of-two-snapshots-mixed',
    origin: shippedBy('async-raft', '2eccb9e1; logcabin #174'),
    breaks: 'Chunks of a different snapshot file with the same index are added to the file being received.',
    file: 'src/raft/driver/frames.ts',
    find: 'a.index === b.index && a.term === b.term && a.bytes === b.bytes && a.checksum === b.checksum;',
    replace: 'a.index === b.index && a.term === b.term;',
    proof:
      "A snapshot is announced with its length and checksum, and the received file counts only if both match (snapshot-transfer.ts). A mixed file does not match, so it is discarded, or abandoned when no more chunks arrive. The sender then learns that nothing was received, or times out, and starts again. Only the follower's core can acknowledge a snapshot, and it never sees the mixed file. The only cost is time, as with any broken connection.",
  },
];
