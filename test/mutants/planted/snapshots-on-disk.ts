import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in snapshot files, and in deleting the log segments that they cover. */
export const snapshotFileBugs: readonly Mutant[] = [
  {
    name: 'previous-snapshot-removed-first',
    origin: shippedBy('skiff', '(read in its source); tikv #12618'),
    breaks:
      'The current snapshot is deleted when a new one starts to arrive, so a crash leaves the node with neither.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: "    this.#receiving = new ReceivedSnapshot(file, this.#newPartFile('snapshot-received'), this.#listener);\n",
    replace:
      "    if (this.#newest !== null) this.#disk.remove(storedFileName(this.#newest));\n    this.#receiving = new ReceivedSnapshot(file, this.#newPartFile('snapshot-received'), this.#listener);\n",
  },
  {
    name: 'own-snapshot-removed-first',
    origin: shippedBy('tikv', '#12618'),
    breaks:
      'The current snapshot is deleted when the node starts to write a new one, so a crash leaves it with neither.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: "    this.#writing = new OwnSnapshot(meta, this.#newPartFile('snapshot-own'), this.#listener);\n",
    replace:
      "    if (this.#newest !== null) this.#disk.remove(storedFileName(this.#newest));\n    this.#writing = new OwnSnapshot(meta, this.#newPartFile('snapshot-own'), this.#listener);\n",
  },
  {
    name: 'snapshot-published-without-sync',
    origin: plantedByUs,
    breaks: 'A snapshot is renamed without a sync, so it can exist without its content after a power cut.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: "    this.#state = 'busy';\n    this.#sync(done, () => {\n",
    replace:
      "    this.#state = 'busy';\n    const withoutSync = (_: DiskDone, next: () => void): void => next();\n    withoutSync(done, () => {\n",
  },
  {
    name: 'snapshot-not-verified',
    origin: plantedByUs,
    breaks: "A snapshot's checksum is read but not recomputed, so a corrupt snapshot is accepted.",
    file: 'src/raft/storage/snapshot-file.ts',
    find: '  const { bytes, checksum, last } = checksumFile(disk, name);\n',
    replace:
      '  const { bytes, last } = checksumFile(disk, name);\n  const checksum = viewOf(last).getUint32(last.byteLength - CHECKSUM_BYTES, true);\n',
  },
  {
    name: 'older-snapshot-counts',
    origin: plantedByUs,
    breaks: 'Startup loads the oldest snapshot in the folder instead of the newest.',
    file: 'src/raft/storage/snapshot-file.ts',
    find: '.filter(isSnapshotFileName).toReversed()) {',
    replace: '.filter(isSnapshotFileName)) {',
  },
  {
    name: 'uncovered-segments-dropped',
    origin: shippedBy('amelie', '#17'),
    breaks: 'Compaction deletes segments that no snapshot covers, so their entries are lost.',
    file: 'src/raft/storage/segments.ts',
    find: '({ neededUpTo }) => neededUpTo > index);',
    replace: '({ neededUpTo }) => neededUpTo > index * 2);',
  },
  {
    name: 'vote-dropped-with-its-segment',
    origin: plantedByUs,
    breaks:
      'A new segment does not repeat the term and vote, so they are lost when older segments are deleted.',
    file: 'src/raft/storage/log-writer.ts',
    find: 'return segment.position === RECORDS_START ? [hardStateBody(this.#hardState)] : [];',
    replace: 'return segment.position < RECORDS_START ? [hardStateBody(this.#hardState)] : [];',
  },
  {
    name: 'reset-replayed-in-part',
    origin: plantedByUs,
    breaks:
      'Recovery keeps the entries from before a log reset, so they reappear in front of the newer ones.',
    file: 'src/raft/storage/log-reader.ts',
    find: '        this.entries.length = 0;\n',
    replace: '',
  },
  {
    name: 'reset-not-written-at-start',
    origin: plantedByUs,
    breaks:
      'A log that does not match its snapshot is reset only in memory, so later appends do not fit the log on disk.',
    file: 'src/raft/storage/log-writer.ts',
    find: '  if (reset !== null || isBehind || repair.isInDoubt)\n',
    replace: '  if (isBehind || repair.isInDoubt)\n',
  },
  {
    name: 'conflicting-tail-kept-at-start',
    origin: shippedBy('hashicorp/raft', '#697'),
    breaks:
      "Startup does not compare the log's term with the snapshot's, so a crash during an install leaves conflicting entries.",
    file: 'src/raft/core/align-log.ts',
    find: 'if (termAtSnapshot === term) return { base, log, reset: null };',
    replace: 'if (termAtSnapshot !== undefined) return { base, log, reset: null };',
  },
  {
    name: 'pieces-gathered-before-they-are-copied',
    origin: plantedByUs,
    breaks:
      'Snapshot pieces that share a buffer are collected before being copied, so some are duplicated and others lost.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: 'for (const piece of pieces) {',
    replace: 'for (const piece of [...pieces]) {',
    heldBy: 'test/raft/storage/snapshot-folder.ci.test.ts',
  },
  {
    name: 'snapshot-deleted-under-last-reader',
    origin: plantedByUs,
    breaks: 'A replaced snapshot with two readers is deleted when the first one closes.',
    file: 'src/raft/storage/snapshot-folder.ts',
    find: 'if (remainingReaders > 0)',
    replace: 'if (remainingReaders > 1)',
    heldBy: 'test/raft/storage/snapshot-folder.ci.test.ts',
  },
];
