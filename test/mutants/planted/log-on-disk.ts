import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in the write-ahead log and its recovery. */
export const logOnDiskBugs: readonly Mutant[] = [
  {
    name: 'no-sync',
    origin: shippedBy('gaggle', '(it persists nothing)'),
    breaks: 'A batch counts as durable without a sync, so a power cut loses acknowledged entries.',
    file: 'src/raft/storage/log-writer.ts',
    find: '    this.#write(segment.name, mark === null ? [records] : [partOf(mark), records], () => {\n',
    replace:
      '    if (mark !== null) this.#disk.write(segment.name, mark.offset, [mark.bytes], () => undefined);\n    this.#disk.write(segment.name, segment.position, chunks, () => {\n',
  },
  {
    name: 'failed-sync-within-segment-ignored',
    origin: plantedByUs,
    breaks: 'Only the last sync of a new segment must succeed, so its zeros may not be on the disk.',
    file: 'src/disk/node-disk.ts',
    find: 'fs.fdatasync(file, (error) => (error === null ? fill(to) : abort(error)));',
    replace: 'fs.fdatasync(file, () => fill(to));',
    heldBy: 'test/disk/failed-calls/failed-calls.ci.test.ts',
  },
  {
    name: 'failed-sync-ignored',
    origin: shippedBy('PostgreSQL', 'fsyncgate, 2018'),
    breaks: 'A failed sync counts as successful, so entries that are not on disk are acknowledged.',
    file: 'src/raft/storage/log-writer.ts',
    find: '      if (error === null) {\n        this.#setBlockedWrite(null);',
    replace:
      "      if (error === null || (shortageOf(error) === null && this.#state === 'busy')) {\n        this.#setBlockedWrite(null);",
  },
  {
    name: 'log-shorter-than-its-mark',
    origin: shippedBy('etcd', '#10166, #16220'),
    breaks:
      'Recovery accepts a log that ends before its segment mark, so the node silently loses acknowledged entries.',
    file: 'src/raft/storage/log-walk.ts',
    find: '    if (mark !== null && mark.position > reading.end) {\n      throw new LogSuspectError',
    replace: '    if (mark !== null && mark.position < 0) {\n      throw new LogSuspectError',
    theme: 'disks that forget',
  },
  {
    name: 'append-behind-torn-tail',
    origin: shippedBy('amelie', '#17'),
    breaks:
      'New records are written after a torn tail instead of over it, so the next recovery cannot reach them.',
    file: 'src/raft/storage/log-walk.ts',
    find: '    return { segment: { ...segmentEndingAt(reading.end), cutTo }, mark, reading, dataEnd };',
    replace:
      '    return { segment: { ...segmentEndingAt(Math.ceil(dataEnd / 8) * 8), cutTo }, mark, reading, dataEnd };',
    theme: 'power cuts',
  },
  {
    name: 'full-disk-for-ever',
    origin: shippedBy('dqlite', '#589'),
    breaks:
      'The log never retries allocating a segment after the disk was full, even when there is space again.',
    file: 'src/raft/storage/segments.ts',
    find: "if (this.#state === 'refused') this.#preallocate();",
    replace: "if (this.#state === 'refused' && this.#sequence < 0) this.#preallocate();",
    theme: 'no room',
  },
  {
    name: 'lost-log-starts-empty',
    origin: shippedBy('etcd', '#10166, #21178'),
    breaks: 'A member whose log was deleted starts as if it were new, and votes despite its lost entries.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'const hasWrites = recovery.found.end.batch > 0;',
    replace: 'const hasWrites = recovery.found.end.batch >= 0;',
    theme: 'disks that forget',
  },
  {
    name: 'log-measured-in-memory',
    origin: shippedBy('Conclave', '0.4.0'),
    breaks:
      "The log's size counts only entries in memory, so the log is not compacted until the disk is full.",
    file: 'src/raft/driver/snapshots.ts',
    find: 'const bytes = log.bytesBetween(logIndex(middle), index) + (index - middle) * ENTRY_OVERHEAD_BYTES;',
    replace:
      'let bytes = 0;\n    for (let at = middle + 1; at <= index; at += 1) bytes += log.entryAt(logIndex(at)).bytes.byteLength;',
    heldBy: 'test/raft/driver/disk-usage.deep.test.ts',
  },
  {
    name: 'drop-forgotten-while-a-segment-begins',
    origin: shippedBy('Conclave', '0.4.0'),
    breaks:
      'A compaction requested during a segment rollover is skipped, so covered segments stay until the next snapshot.',
    file: 'src/raft/storage/log-writer.ts',
    find: '      this.#dropCovered();\n',
    replace: '',
    heldBy: 'test/raft/storage/log-compaction.test.ts',
  },
  {
    name: 'covered-log-kept-at-a-start',
    origin: shippedBy('Conclave', '0.4.0'),
    breaks:
      'Startup keeps segments that a snapshot covers, so a node with a full disk cannot start or accept commands.',
    file: 'src/raft/storage/open-folder.ts',
    find: '  if (doubt === null) removeAtStart(disk, [...log.covered, ...obsoleteSnapshots(disk.list(), newest)]);\n',
    replace: '',
    heldBy: 'test/releases/full-disk.ci.test.ts',
  },
];
