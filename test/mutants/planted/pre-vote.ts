import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in pre-vote, stickiness, check-quorum and suspicion (dissertation §9.6, §4.2.3, §6.2). */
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
    name: 'pre-vote-silent-when-behind',
    origin: shippedBy('etcd', '#8243; openraft #1796'),
    breaks:
      'A refused pre-vote gets no response, so a node with a higher term and one with a longer log block each other forever.',
    file: 'src/raft/core/pre-vote.ts',
    find: "  state.send(from, {\n    kind: 'pre-vote-response',",
    replace: "  if (!granted) return;\n  state.send(from, {\n    kind: 'pre-vote-response',",
  },
  {
    name: 'pre-vote-promised-before-the-leader',
    origin: plantedByUs,
    breaks:
      'A pre-vote response that waited for a slow disk is still granted, although the leader has made contact since.',
    file: 'src/raft/core/state.ts',
    find: '    return { ...message, granted: false };\n',
    replace: '    return message;\n',
    theme: 'late disks',
  },
  {
    name: 'stickiness-not-against-transfer',
    origin: shippedBy('RedisLabs/raft', '#88'),
    breaks:
      'Nodes with a live leader also refuse to vote for its chosen successor, so every leadership transfer fails.',
    file: 'src/raft/core/election.ts',
    find: "return reason === 'timeout' && hasLiveLeader(state, from);",
    replace: 'return reason !== undefined && hasLiveLeader(state, from);',
    theme: 'refused proposals',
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
    theme: 'late disks',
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
    name: 'hint-never-cleared',
    origin: plantedByUs,
    breaks:
      'Messages from the leader do not clear a suspicion, so the node keeps granting pre-votes against a healthy leader.',
    file: 'src/raft/core/replication-follower.ts',
    find: '  state.suspectedLeader = null;\n',
    replace: '',
    theme: 'suspected',
  },
];
