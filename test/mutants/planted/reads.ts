import { shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in linearizable reads with ReadIndex (dissertation §6.4). */
export const readBugs: readonly Mutant[] = [
  {
    name: 'read-before-own-term-commits',
    origin: shippedBy('etcd', '#7331; redisraft #22'),
    breaks:
      "The read index is the lower of the commit index and the leader's no-op index, so reads can be stale.",
    file: 'src/raft/core/reads.ts',
    find: '  state.commitIndex > role.noopIndex ? state.commitIndex : role.noopIndex;',
    replace: '  state.commitIndex > role.noopIndex ? role.noopIndex : state.commitIndex;',
  },
  {
    name: 'read-waits-for-removed-voter',
    origin: shippedBy('raft-rs', '#345; etcd #4246'),
    breaks: 'Pending reads are not rechecked after the last other voter is removed, so they never complete.',
    file: 'src/raft/core/membership-leader.ts',
    find: '  confirmReads(state, role);\n',
    replace: '',
    heldBy: 'test/raft/driver/dead-member.test.ts',
  },
  {
    name: 'read-without-quorum',
    origin: shippedBy('d-engine', '#381'),
    breaks:
      'A leader serves reads without confirming its leadership, so a deposed leader returns stale data.',
    file: 'src/raft/core/reads.ts',
    find: '  role.reads.add(reader, readIndexOf(state, role));\n',
    replace:
      '  if (state.commitIndex >= role.noopIndex) {\n    serve(state, { reader, readIndex: state.commitIndex, seq: 0 });\n    return;\n  }\n  role.reads.add(reader, readIndexOf(state, role));\n',
  },
  {
    name: 'read-confirmed-by-older-round',
    origin: shippedBy('etcd', '#20418'),
    breaks: 'A read joins the heartbeat round in progress, so responses sent before the read can confirm it.',
    file: 'src/raft/core/read-rounds.ts',
    find: 'seq: this.#newestSeq + 1 });',
    replace: 'seq: this.isUnderWay ? this.#newestSeq : this.#newestSeq + 1 });',
  },
  {
    name: 'read-confirmed-by-earlier-term',
    origin: shippedBy('etcd', '#20418'),
    breaks:
      'A heartbeat response from an earlier term confirms a read in the current term, so the read can be stale.',
    file: 'src/raft/core/receive.ts',
    find: 'if (message.term < state.term) {',
    replace: "if (message.term < state.term && message.kind !== 'heartbeat-response') {",
    theme: 'contested',
  },
  {
    name: 'read-of-learner-unanswered',
    origin: shippedBy('etcd', '#10589; raft-rs #220'),
    breaks: "A leader that is the only voter never responds to a learner's read.",
    file: 'src/raft/core/reads.ts',
    find: '  else respondToFollower(state, reader, readIndex);\n',
    replace:
      '  else if (state.membership.otherVoters.length > 0) respondToFollower(state, reader, readIndex);\n',
    heldBy: 'test/raft/core/read-index.test.ts',
  },
  {
    name: 'read-responses-overwritten',
    origin: shippedBy('tikv', '#4071'),
    breaks: 'When one round confirms several reads from followers, only the last gets a response.',
    file: 'src/raft/core/reads.ts',
    find: 'for (const pending of confirmed) serve(state, pending);',
    replace:
      "for (const pending of confirmed) if (pending.reader.kind === 'local' || pending === confirmed.findLast(({ reader }) => reader.kind === 'remote')) serve(state, pending);",
    heldBy: 'test/raft/core/read-index.test.ts',
  },
];
