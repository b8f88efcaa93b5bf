import { shippedBy, type Mutant } from '../mutant.ts';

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
    theme: 'members come and go',
  },
  {
    name: 'config-not-rolled-back',
    origin: shippedBy('camunda', '#57393; canonical/raft #250'),
    breaks: 'A membership stays in effect after its entry is truncated.',
    file: 'src/raft/core/state.ts',
    find: '    this.membership.truncated(index);\n',
    replace: '',
    theme: 'members come and go',
  },
  {
    name: 'restart-forgets-uncommitted-config',
    origin: shippedBy('camunda', '#58304'),
    breaks: 'A restarted node scans only the first log entry for memberships, so it forgets later changes.',
    file: 'src/raft/core/membership-tracker.ts',
    find: 'index <= log.lastIndex; index = logIndex(index + 1)) {',
    replace: 'index <= Math.min(log.lastIndex, snapshotIndex + 1); index = logIndex(index + 1)) {',
    theme: 'members come and go',
  },
  {
    name: 'learner-counted',
    origin: shippedBy('rabbitmq/ra', '#427'),
    breaks: 'Learners count as voters, so every majority is computed from the wrong nodes.',
    file: 'src/raft/core/membership.ts',
    find: "members.filter(({ role }) => role === 'voter').map(({ id }) => id);",
    replace: 'members.map(({ id }) => id);',
    theme: 'members come and go',
  },
  {
    name: 'learner-acceptance-counted',
    origin: shippedBy('rabbitmq/ra', '#427'),
    breaks:
      'Acknowledgements from learners count toward a commit, so an entry can commit without a majority of voters.',
    file: 'src/raft/core/commit.ts',
    find: 'const durableIndexes = state.membership.inForce.voters.map((voter) => {',
    replace: 'const durableIndexes = state.membership.inForce.members.map(({ id: voter }) => {',
    theme: 'members come and go',
  },
  {
    name: 'learner-refuses-to-vote',
    origin: shippedBy('raft-rs', '#57'),
    breaks:
      'A learner that has not seen its own promotion refuses pre-votes, which can block every election.',
    file: 'src/raft/core/pre-vote.ts',
    find: '    message.nextTerm > state.term &&\n',
    replace: '    message.nextTerm > state.term &&\n    state.membership.isVoter(state.id) &&\n',
    heldBy: 'test/raft/core/learners.test.ts',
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
];
