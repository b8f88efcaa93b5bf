import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in pre-vote, leader stickiness and check-quorum (dissertation §9.6, §4.2.3, §6.2). */
export const preVoteBugs: readonly Mutant[] = [
  {
    name: 'pre-vote-counts-as-vote',
    origin: shippedBy('canonical/raft', '#196'),
    breaks: 'A candidate counts a late pre-vote as a real vote, so it can win without a majority.',
    file: 'src/raft/core/receive.ts',
    find: '  if (message.term < state.term) {\n',
    replace:
      "  if (message.kind === 'pre-vote-response' && state.role.kind === 'candidate') {\n    const { granted, standing, term } = message;\n    onRequestVoteResponse(state, state.role, from, { kind: 'request-vote-response', term, granted, standing });\n    return;\n  }\n  if (message.term < state.term) {\n",
  },
  {
    name: 'pre-vote-raises-term',
    origin: knownFrom('dissertation §9.6'),
    breaks:
      'Starting a pre-vote raises the term, so a partitioned node returns with a high term and deposes the leader.',
    file: 'src/raft/core/pre-vote.ts',
    find: 'function startPreVote(state: RaftState): void {\n',
    replace:
      'function startPreVote(state: RaftState): void {\n  state.enterTerm(term(state.term + 1), null);\n',
  },
  {
    name: 'pre-vote-silent-when-behind',
    origin: shippedBy('etcd', '#8243; openraft #1796'),
    breaks:
      'A refused pre-vote gets no response, so a node with a higher term and one with a longer log block each other forever.',
    file: 'src/raft/core/pre-vote.ts',
    find: "  state.send(from, {\n    kind: 'pre-vote-response',",
    replace: "  if (!granted) return;\n  state.send(from, {\n    kind: 'pre-vote-response',",
  },
  {
    name: 'pre-vote-without-log-check',
    origin: plantedByUs,
    breaks: 'A pre-vote is granted without comparing logs, so a node that cannot win disrupts leaders.',
    file: 'src/raft/core/pre-vote.ts',
    find: '    !hasLiveLeader(state, from) &&\n    state.log.isOutdatedOrEqualTo(message.lastLogTerm, message.lastLogIndex);',
    replace: '    !hasLiveLeader(state, from);',
  },
  {
    name: 'pre-vote-won-by-one',
    origin: plantedByUs,
    breaks: 'A single pre-vote starts an election, so a node without a majority raises the term.',
    file: 'src/raft/core/pre-vote.ts',
    find: 'if (isElectedBy(state, role.votes)) campaign',
    replace: 'if (role.votes.size >= 1) campaign',
  },
  {
    name: 'pre-vote-promised-before-the-leader',
    origin: plantedByUs,
    breaks:
      'A pre-vote response that waited for a slow disk is still granted, although the leader has made contact since.',
    file: 'src/raft/core/state.ts',
    find: '    return { ...message, granted: false };\n',
    replace: '    return message;\n',
  },
  {
    name: 'stickiness-not-against-transfer',
    origin: shippedBy('RedisLabs/raft', '#88'),
    breaks:
      'Nodes with a live leader also refuse to vote for its chosen successor, so every leadership transfer fails.',
    file: 'src/raft/core/election.ts',
    find: "return reason === 'timeout' && hasLiveLeader(state, from);",
    replace: 'return reason !== undefined && hasLiveLeader(state, from);',
  },
  {
    name: 'check-quorum-missing',
    origin: knownFrom('dissertation §6.2'),
    breaks: 'A leader never notices that its followers are silent, so it keeps leading without a majority.',
    file: 'src/raft/core/progress.ts',
    find: '  peer.ticksSinceHeard += 1;\n',
    replace: '',
  },
  {
    name: 'stalled-disk-keeps-leading',
    origin: shippedBy('hashicorp/raft', '#503, #612, #666'),
    breaks: 'A leader with a stalled disk does not step down, so its heartbeats prevent an election forever.',
    file: 'src/raft/core/leader.ts',
    find: '  if (isDiskStalled(state)) {',
    replace: '  if (isDiskStalled(state) && state.membership.others.length === 0) {',
  },
  {
    name: 'pre-vote-of-earlier-term-ignored',
    origin: shippedBy('canonical/raft', '#279'),
    breaks: 'A pre-vote granted by a node in an earlier term is ignored, which can block an election.',
    file: 'src/raft/core/stale-term.ts',
    find: "      if (state.role.kind === 'pre-candidate') onPreVoteResponse(state, state.role, from, message);\n",
    replace: '',
    heldBy: 'test/raft/core/slow-disk.test.ts',
  },
  {
    name: 'pre-vote-of-another-round',
    origin: plantedByUs,
    breaks: 'A granted pre-vote counts without checking that it is for the requested term.',
    file: 'src/raft/core/pre-vote.ts',
    find: 'if (granted && nextTerm === role.nextTerm) countPreVote',
    replace: 'if (granted && nextTerm > 0) countPreVote',
    heldBy: 'test/raft/core/election.test.ts',
  },
];
