import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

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
  },
  {
    name: 'confirms-all-that-was-asked',
    origin: plantedByUs,
    breaks: 'The completion of one disk write marks all pending writes as durable.',
    file: 'src/raft/core/durability.ts',
    find: '    this.#lastConfirmed = seq;\n',
    replace: '    this.#lastConfirmed = this.#lastIssued;\n',
  },
  {
    name: 'gate-outlives-its-term',
    origin: plantedByUs,
    breaks:
      'Messages that wait for a disk write survive a change of term, so they are sent in the later term.',
    file: 'src/raft/core/state.ts',
    find: '    this.gate.clear();\n',
    replace: '',
  },
  {
    name: 'hard-state-of-turn-lost',
    origin: plantedByUs,
    breaks:
      'When the term or vote changes twice in one turn, only the first change is written, so a restart loses the second.',
    file: 'src/raft/driver/persist-batcher.ts',
    find: 'if (effect.hardState !== null) this.#hardState = effect.hardState;',
    replace: 'this.#hardState ??= effect.hardState;',
  },
  {
    name: 'persisted-when-asked',
    origin: plantedByUs,
    breaks: 'The driver reports a write to the core as durable when it starts, not when it completes.',
    file: 'src/raft/driver/core-runner.ts',
    find: '    store.append(batch, () => {\n',
    replace: '    this.#replica.persisted(seq);\n    store.append(batch, () => {\n',
  },
];
