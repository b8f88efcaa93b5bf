import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in elections, and in storing the term and vote (§5.2, §5.4.1). */
export const electionBugs: readonly Mutant[] = [
  {
    name: 'vote-ignores-term-of-log',
    origin: shippedBy('skiff', '(read in its source)'),
    breaks: 'A voter compares only the lengths of the logs, so a candidate with a long but stale log wins.',
    file: 'src/raft/core/log.ts',
    find: 'return lastTerm === this.lastTerm ? lastIndex >= this.lastIndex : lastTerm > this.lastTerm;',
    replace: 'return lastTerm > 0 && lastIndex >= this.lastIndex;',
    theme: 'contested',
  },
  {
    name: 'vote-and-for-or',
    origin: shippedBy('liferaft', '#8'),
    breaks:
      'A voter refuses only if both the last term and the last index are behind, so a stale log can win.',
    file: 'src/raft/core/log.ts',
    find: 'return lastTerm === this.lastTerm ? lastIndex >= this.lastIndex : lastTerm > this.lastTerm;',
    replace: 'return lastTerm >= this.lastTerm || lastIndex >= this.lastIndex;',
  },
  {
    name: 'vote-greater-or-equal',
    origin: shippedBy('kanaka/raft.js', '(read in its source)'),
    breaks:
      'A voter ignores the last index when the last terms are equal, so a candidate with a shorter log can win.',
    file: 'src/raft/core/log.ts',
    find: 'return lastTerm === this.lastTerm ? lastIndex >= this.lastIndex : lastTerm > this.lastTerm;',
    replace: 'return lastTerm >= this.lastTerm || lastIndex > Number.MAX_SAFE_INTEGER;',
  },
  {
    name: 'vote-refuses-either',
    origin: shippedBy('MrWolfZ/node-raft', '(read in its source)'),
    breaks:
      'A voter refuses a shorter log even if it ends in a later term, so there may be no electable node.',
    file: 'src/raft/core/log.ts',
    find: 'return lastTerm === this.lastTerm ? lastIndex >= this.lastIndex : lastTerm > this.lastTerm;',
    replace: 'return lastTerm >= this.lastTerm && lastIndex >= this.lastIndex;',
    theme: 'contested',
  },
  {
    name: 'vote-not-persisted',
    origin: shippedBy('nodedb', '#161'),
    breaks: 'A vote is not written to disk, so a node can vote twice in one term after a crash.',
    file: 'src/raft/core/state.ts',
    find: '    this.#votedFor = candidate;\n    this.#stageHardState();\n',
    replace: '    this.#votedFor = candidate;\n',
  },
  {
    name: 'vote-told-before-durable',
    origin: shippedBy('robustmq', '#2039'),
    breaks: 'A vote is sent before it is on disk, so a node can vote twice in one term after a crash.',
    file: 'src/raft/core/gate.ts',
    find: 'return message.granted ? durability.voteTicket : durability.termTicket;',
    replace: 'return durability.termTicket;',
  },
  {
    name: 'candidacy-told-before-durable',
    origin: shippedBy('valkey', '#3887'),
    breaks:
      'A candidate requests votes before its term and vote are on disk, so it can reuse the term after a crash.',
    file: 'src/raft/core/gate.ts',
    find: "    case 'request-vote':\n      return durability.voteTicket;",
    replace: "    case 'request-vote':\n      return 0 as WriteSeq;",
  },
  {
    name: 'vote-forgotten-at-restart',
    origin: shippedBy('gaggle', '(it persists nothing)'),
    breaks: 'A restarted node ignores its stored vote, so it can vote twice in one term.',
    file: 'src/raft/core/state.ts',
    find: 'this.#votedFor = options.hardState.votedFor;',
    replace: 'this.#votedFor = null;',
  },
  {
    name: 'term-forgotten-at-restart',
    origin: shippedBy('gaggle', '(it persists nothing)'),
    breaks:
      'A restarted node uses the term of its last entry instead of the stored term, so its term can decrease.',
    file: 'src/raft/core/state.ts',
    find: 'this.#term = options.hardState.term;',
    replace: 'this.#term = this.log.lastTerm;',
  },
  {
    name: 'term-and-vote-torn',
    origin: shippedBy('hashicorp/raft', '#661'),
    breaks:
      'A candidate writes its new term without its vote for itself, so it can vote again after a crash.',
    file: 'src/raft/core/state.ts',
    find: '    this.gate.clear();\n    this.#stageHardState();\n',
    replace:
      "    this.gate.clear();\n    this.durability.stageHardState({ term, votedFor: null, standing: 'voting' });\n",
  },
  {
    name: 'vote-cleared-by-leader',
    origin: shippedBy('redpanda', '#14'),
    breaks: "AppendEntries in the current term clears a node's vote, so it can vote twice in that term.",
    file: 'src/raft/core/state.ts',
    find: '  get votedFor(): NodeId | null {\n    return this.#votedFor;',
    replace:
      "  get votedFor(): NodeId | null {\n    if (this.role.kind === 'follower' && this.role.leader !== null) return null;\n    return this.#votedFor;",
  },
  {
    name: 'votes-counted-twice',
    origin: shippedBy('akka-raft', '#45'),
    breaks: 'A candidate counts responses instead of voters, so a duplicated vote counts twice.',
    file: 'src/raft/core/election.ts',
    find: '  role.votes.add(voter);\n',
    replace:
      '  const twice = role.votes.has(voter) ? state.membership.otherVoters.find((id) => !role.votes.has(id)) : undefined;\n  role.votes.add(twice ?? voter);\n',
    theme: 'contested',
  },
  {
    name: 'stale-vote-counted',
    origin: shippedBy('eatonphil/raft-rs', '#3'),
    breaks: 'A candidate counts a vote from an earlier term, so it can win without a majority.',
    file: 'src/raft/core/receive.ts',
    find: 'if (message.term < state.term) {',
    replace: "if (message.term < state.term && message.kind !== 'request-vote-response') {",
    theme: 'contested',
  },
  {
    name: 'quorum-too-small',
    origin: shippedBy('async-raft', 'd60f1e85'),
    breaks: 'Half of the members, rounded down, count as a majority, so two majorities need not overlap.',
    file: 'src/raft/core/quorum.ts',
    find: 'Math.floor(members / 2) + 1;',
    replace: 'Math.max(1, Math.floor(members / 2));',
  },
  {
    name: 'quorum-too-large',
    origin: shippedBy('gaggle', '(read in its source)'),
    breaks: 'A majority needs one node too many, so three nodes elect no leader while one is down.',
    file: 'src/raft/core/quorum.ts',
    find: 'Math.floor(members / 2) + 1;',
    replace: 'Math.min(members, Math.ceil(members / 2) + 1);',
  },
  {
    name: 'higher-term-in-answer-ignored',
    origin: knownFrom('Figure 2, rules for all servers'),
    breaks: 'A leader ignores responses that carry a higher term, so it keeps leading after it was deposed.',
    file: 'src/raft/core/receive.ts',
    find: 'if (message.term > state.term) adoptHigherTerm(state, from, message);',
    replace:
      "if (message.term > state.term && 'conflictTerm' in message) return;\n  if (message.term > state.term && message.kind === 'heartbeat-response') return;\n  if (message.term > state.term) adoptHigherTerm(state, from, message);",
  },
  {
    name: 'heartbeat-overslept',
    origin: plantedByUs,
    breaks: "An idle leader's wake-up time ignores the heartbeat interval, so its heartbeats are late.",
    file: 'src/raft/core/timer-view.ts',
    find: 'Math.min(untilHeartbeat, untilTransferFails,',
    replace: 'Math.min(untilTransferFails,',
    heldBy: 'test/raft/core/timer-view.test.ts',
  },
  {
    name: 'timer-reset-by-refused-vote',
    origin: shippedBy('dotNext', '#89'),
    breaks:
      'Any higher term resets the election timer, so an outdated candidate keeps a better one from campaigning.',
    file: 'src/raft/core/role-change.ts',
    find: "state.role.kind === 'leader' ? drawElectionTimer(state.options) : state.role.timer;",
    replace: 'drawElectionTimer(state.options);',
    heldBy: 'test/raft/core/figure-2-rules.test.ts',
  },
];
