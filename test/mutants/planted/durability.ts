import { knownFrom, shippedBy, type Mutant } from '../mutant.ts';

/**
 * Planted bugs in how the Raft core and its driver track which writes are on disk (dissertation §3.8,
 * §10.2.1).
 */
export const durabilityBugs: readonly Mutant[] = [
  {
    name: 'accept-before-durable',
    origin: knownFrom('dissertation §3.8'),
    breaks:
      'A follower acknowledges entries before they are on its disk, so a crash can lose committed entries.',
    file: 'src/raft/core/gate.ts',
    find: 'return entriesSeq > durability.termTicket ? entriesSeq : durability.termTicket;',
    replace: 'return entriesSeq < durability.termTicket ? entriesSeq : durability.termTicket;',
  },
  {
    name: 'leader-counts-itself-early',
    origin: shippedBy('etcd', '#14370'),
    breaks:
      'A leader counts its own entries toward a commit before they are on its disk, so a crash can lose them.',
    file: 'src/raft/core/commit.ts',
    find: 'if (voter === state.id) return state.durability.durableIndex;',
    replace: 'if (voter === state.id) return state.log.lastIndex;',
  },
  {
    name: 'durable-mark-not-lowered',
    origin: shippedBy('rabbitmq/ra', '3.1.8'),
    breaks:
      'A truncation does not lower the durable index, so the replacement entries count as durable before they are written.',
    file: 'src/raft/core/durability.ts',
    find: '    if (this.#durableIndex > maxIndex) this.#durableIndex = maxIndex;\n',
    replace: '',
  },
  {
    name: 'storage-ack-aba',
    origin: shippedBy('etcd', '#1690; cockroach #124440'),
    breaks: 'The completion of a write from before a truncation marks the replacement entries as durable.',
    file: 'src/raft/core/durability.ts',
    find: '    for (const write of this.#pending) if (write.upTo > maxIndex) write.upTo = maxIndex;\n',
    replace: '',
    theme: 'late disks',
  },
];
