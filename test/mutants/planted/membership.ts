import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in changes of the cluster membership (dissertation §4). */
export const membershipBugs: readonly Mutant[] = [
  {
    name: 'change-before-own-term-commit',
    origin: shippedBy('etcd', '#7625; braft #182; hydro #3192 (the bug of 2015)'),
    breaks:
      'A leader changes the membership before it commits an entry of its own term, so majorities may not overlap.',
    file: 'src/raft/core/membership-leader.ts',
    find: "  if (state.commitIndex < role.noopIndex) return 'leader-too-new';\n",
    replace: '',
  },
  {
    name: 'config-not-rolled-back',
    origin: shippedBy('camunda', '#57393; canonical/raft #250'),
    breaks: 'A membership stays in effect after its entry is truncated.',
    file: 'src/raft/core/state.ts',
    find: '    this.membership.truncated(index);\n',
    replace: '',
  },
  {
    name: 'config-in-force-when-committed',
    origin: knownFrom('dissertation §4.1'),
    breaks:
      'A node uses the previous membership instead of the latest in its log, as if a change had to commit first.',
    file: 'src/raft/core/membership-tracker.ts',
    find: '    return this.#configurations.at(-1) ?? NO_MEMBERS;',
    replace: '    return this.#configurations.at(this.#configurations.length > 1 ? -2 : -1) ?? NO_MEMBERS;',
  },
  {
    name: 'restart-forgets-uncommitted-config',
    origin: shippedBy('camunda', '#58304'),
    breaks: 'A restarted node scans only the first log entry for memberships, so it forgets later changes.',
    file: 'src/raft/core/membership-tracker.ts',
    find: 'index <= log.lastIndex; index = logIndex(index + 1)) {',
    replace: 'index <= Math.min(log.lastIndex, snapshotIndex + 1); index = logIndex(index + 1)) {',
  },
  {
    name: 'learner-counted',
    origin: shippedBy('rabbitmq/ra', '#427'),
    breaks: 'Learners count as voters, so every majority is computed from the wrong nodes.',
    file: 'src/raft/core/membership.ts',
    find: "members.filter(({ role }) => role === 'voter').map(({ id }) => id);",
    replace: 'members.map(({ id }) => id);',
  },
  {
    name: 'learner-acceptance-counted',
    origin: shippedBy('rabbitmq/ra', '#427'),
    breaks:
      'Acknowledgements from learners count toward a commit, so an entry can commit without a majority of voters.',
    file: 'src/raft/core/commit.ts',
    find: 'const durableIndexes = state.membership.inForce.voters.map((voter) => {',
    replace: 'const durableIndexes = state.membership.inForce.members.map(({ id: voter }) => {',
  },
  {
    name: 'learner-refuses-to-vote',
    origin: shippedBy('raft-rs', '#57'),
    breaks:
      'A learner that has not seen its own promotion refuses pre-votes, which can block every election.',
    file: 'src/raft/core/pre-vote.ts',
    find: '    message.nextTerm > state.term &&\n',
    replace: '    message.nextTerm > state.term &&\n    state.membership.isVoter(state.id) &&\n',
  },
  {
    name: 'learner-campaigns',
    origin: plantedByUs,
    breaks: 'A node that is not a voter starts elections, and can win them.',
    file: 'src/raft/core/voters.ts',
    find: 'if (membership.isVoter(id)) return true;',
    replace: 'if (membership.inForce.members.length > 0) return true;',
  },
  {
    name: 'removed-leader-counts-itself',
    origin: knownFrom('dissertation §4.2.2'),
    breaks: 'A leader that is no longer a voter still counts its own log toward a commit.',
    file: 'src/raft/core/commit.ts',
    find: 'const durableIndexes = state.membership.inForce.voters.map((voter) => {',
    replace:
      'const durableIndexes = [...new Set([...state.membership.inForce.voters, state.id])].map((voter) => {',
  },
  {
    name: 'removed-leader-leads-on',
    origin: knownFrom('dissertation §4.2.2'),
    breaks: 'A leader does not step down after its own removal is committed.',
    file: 'src/raft/core/membership-leader.ts',
    find: 'if (!state.membershipCommitted || state.membership.isVoter(state.id)) return;',
    replace: 'if (!state.membershipCommitted || role.peers.size > 0) return;',
  },
  {
    name: 'new-member-sent-nothing',
    origin: plantedByUs,
    breaks: 'A leader does not track a newly added member, which gets no entries until the leader changes.',
    file: 'src/raft/core/membership-leader.ts',
    find: '} else role.peers.set(id, newPeer(id, logIndex(state.log.lastIndex + 1)));',
    replace:
      '} else if (role.peers.size === 0) role.peers.set(id, newPeer(id, logIndex(state.log.lastIndex + 1)));',
  },
  {
    name: 'all-learners-promoted-at-once',
    origin: knownFrom('dissertation §4.1'),
    breaks:
      'The policy promotes all ready learners in one entry. The core refuses that, so none is ever promoted.',
    file: 'src/raft/driver/membership-policy.ts',
    find: '(member === first ? voter : member)),',
    replace: '(ready.includes(member) ? { ...member, role: voter.role, promote: false } : member)),',
    heldBy: 'test/raft/driver/membership-policy.test.ts',
  },
  {
    name: 'replaced-never-removed',
    origin: plantedByUs,
    breaks: 'A node stays a member after its replacement has become a voter.',
    file: 'src/raft/driver/membership-policy.ts',
    find: "role === 'voter' &&\n      replaces !== null",
    replace: "role === 'learner' &&\n      replaces !== null",
  },
  {
    name: 'replaced-before-its-files-are-copied',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A replaced node is removed although the application still needs it, so its files are lost.',
    file: 'src/raft/driver/membership-policy.ts',
    find: "gate.objectionToRemoval(current.members, replaces, 'replaced') === null",
    replace: "gate.objectionToRemoval(current.members, replaces, 'replaced') !== undefined",
    heldBy: 'test/raft/driver/membership-gate.test.ts',
  },
  {
    name: 'removal-request-skips-the-gate',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: "An operator's request removes a node that the application still needs.",
    file: 'src/raft/driver/membership-policy.ts',
    find: "return why === null ? change : { kind: 'refused', why, notYet: true };",
    replace: "return why !== undefined ? change : { kind: 'refused', why, notYet: true };",
    heldBy: 'test/raft/driver/membership-gate.test.ts',
  },
  {
    name: 'removed-leader-hears-itself',
    origin: shippedBy('Kafka', 'KAFKA-16531'),
    breaks:
      'A leader that is being removed counts itself in check-quorum, so it keeps leading without a majority.',
    file: 'src/raft/core/leader.ts',
    find: 'return countResponsive(state, role, voters) >=',
    replace: 'return countResponsive(state, role, [...new Set([...voters, state.id])]) >=',
    heldBy: 'test/raft/core/member-removal.test.ts',
  },
  {
    name: 'readded-member-still-leaving',
    origin: shippedBy('hashicorp/raft', '#78'),
    breaks:
      'A member that is removed and added again at once stays marked as leaving, so the leader stops replicating to it.',
    file: 'src/raft/core/membership-leader.ts',
    find: '      peer.leavingAt = null;\n',
    replace: '',
    heldBy: 'test/raft/core/member-removal.test.ts',
  },
  {
    name: 'committed-membership-forgotten',
    origin: plantedByUs,
    breaks: 'A commit between two changes drops the committed membership, so a rollback leaves no members.',
    file: 'src/raft/core/membership-tracker.ts',
    find: 'splice(0, lastCommitted)',
    replace: 'splice(0, this.#configurations.length - 1)',
    heldBy: 'test/raft/core/membership-tracker.test.ts',
  },
];
