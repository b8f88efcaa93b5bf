import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in snapshot files, and in deleting the log segments that they cover. */
export const snapshotFileBugs: readonly Mutant[] = [
  {
    name: 'own-snapshot-removed-first',
    origin: shippedBy('tikv', '#12618'),
    breaks:
      'The current snapshot is deleted when the node starts to write a new one, so a crash leaves it with neither.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: "    this.#writing = new OwnSnapshot(meta, this.#newPartFile('snapshot-own'), this.#listener);\n",
    replace:
      "    if (this.#newest !== null) this.#disk.remove(storedFileName(this.#newest));\n    this.#writing = new OwnSnapshot(meta, this.#newPartFile('snapshot-own'), this.#listener);\n",
    theme: 'dies over snapshots',
  },
  {
    name: 'uncovered-segments-dropped',
    origin: shippedBy('amelie', '#17'),
    breaks: 'Compaction deletes segments that no snapshot covers, so their entries are lost.',
    file: 'src/raft/storage/segments.ts',
    find: '({ neededUpTo }) => neededUpTo > index);',
    replace: '({ neededUpTo }) => neededUpTo > index * 2);',
    theme: 'dies over snapshots',
  },
  {
    name: 'previous-snapshot-removed-first',
    origin: shippedBy('skiff', '(read in its source); tikv #12618'),
    breaks:
      'The current snapshot is deleted when a new one starts to arrive, so a crash leaves the node with neither.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: "    this.#receiving = new ReceivedSnapshot(file, this.#newPartFile('snapshot-received'), this.#listener);\n",
    replace:
      "    if (this.#newest !== null) this.#disk.remove(storedFileName(this.#newest));\n    this.#receiving = new ReceivedSnapshot(file, this.#newPartFile('snapshot-received'), this.#listener);\n",
    theme: 'dies over snapshots',
  },
  {
    name: 'failed-sync-within-snapshot-ignored',
    origin: plantedByUs,
    breaks: 'Only the last sync of a snapshot must succeed, so a damaged snapshot counts as stored.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: 'else this.#sync(done, finish);',
    replace: 'else this.#disk.sync(this.#name, finish);',
    heldBy: 'test/raft/storage/failed-calls/failed-calls.ci.test.ts',
  },
  {
    name: 'snapshot-read-into-lent-buffer',
    origin: plantedByUs,
    breaks: 'The next block of a snapshot is read over the pieces that are still being loaded.',
    file: 'src/raft/storage/snapshot-file.ts',
    find: '    [this.#readBuffer, this.#callerBuffer] = [this.#callerBuffer, this.#readBuffer];\n',
    replace: '',
    heldBy: 'test/raft/storage/snapshot-reads.ci.test.ts',
  },
  {
    name: 'conflicting-tail-kept-at-start',
    origin: shippedBy('hashicorp/raft', '#697'),
    breaks:
      "Startup does not compare the log's term with the snapshot's, so a crash during an install leaves conflicting entries.",
    file: 'src/raft/core/align-log.ts',
    find: 'if (termAtSnapshot === term) return { base, log, reset: null };',
    replace: 'if (termAtSnapshot !== undefined) return { base, log, reset: null };',
    theme: 'overtaken',
  },
];
