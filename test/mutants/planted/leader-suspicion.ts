import { plantedByUs, type Mutant } from '../mutant.ts';

/**
 * Planted bugs in leader suspicion, the hint that the leader's process has died. The hint may start an
 * election sooner, but must have no other effect.
 */
export const leaderSuspicionBugs: readonly Mutant[] = [
  {
    name: 'hint-votes-again',
    origin: plantedByUs,
    breaks: 'A node that suspects its leader votes again in the same term, so the term can have two leaders.',
    file: 'src/raft/core/election.ts',
    find: '  const isVoteAvailable = state.votedFor === null && state.leader === null;\n',
    replace:
      '  const isVoteAvailable = (state.votedFor === null && state.leader === null) || state.suspectedLeader !== null;\n',
  },
  {
    name: 'hint-forgets-the-log',
    origin: plantedByUs,
    breaks:
      'A node that suspects its leader votes without comparing logs, so a candidate with a stale log can win.',
    file: 'src/raft/core/election.ts',
    find: '    (isVoteAvailable || state.votedFor === from) &&\n    state.log.isOutdatedOrEqualTo(message.lastLogTerm, message.lastLogIndex);',
    replace:
      '    (isVoteAvailable || state.votedFor === from) &&\n    (state.suspectedLeader !== null || state.log.isOutdatedOrEqualTo(message.lastLogTerm, message.lastLogIndex));',
  },
  {
    name: 'hint-raises-the-term',
    origin: plantedByUs,
    breaks:
      'A node that suspects its leader campaigns without a pre-vote, so a false suspicion deposes a healthy leader.',
    file: 'src/raft/core/pre-vote.ts',
    find: '  if (mayCampaign(state) && isDiskResponsive(state)) startPreVote(state);',
    replace: "  if (mayCampaign(state) && isDiskResponsive(state)) campaign(state, 'timeout');",
  },
  {
    name: 'hint-never-cleared',
    origin: plantedByUs,
    breaks:
      'Messages from the leader do not clear a suspicion, so the node keeps granting pre-votes against a healthy leader.',
    file: 'src/raft/core/replication-follower.ts',
    find: '  state.suspectedLeader = null;\n',
    replace: '',
  },
  {
    name: 'hint-of-any-disconnection',
    origin: plantedByUs,
    breaks:
      'Any closed connection raises a suspicion, so a mere connection reset is treated as a dead leader.',
    file: 'src/raft/driver/cluster-node.ts',
    find: '    this.#peers.disconnected(peer);\n',
    replace:
      "    this.#peers.disconnected(peer);\n    this.#enqueue({ kind: 'leader-suspected', leader: peer });\n",
  },
];
