import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in the write-ahead log and its recovery. */
export const logOnDiskBugs: readonly Mutant[] = [
  {
    name: 'segment-never-sealed',
    origin: plantedByUs,
    breaks:
      'Recovery does not seal the previous segment after an interrupted rollover, so losing the new one goes unnoticed.',
    file: 'src/raft/storage/log-writer.ts',
    find: '  if (unsealed !== null) {',
    replace: '  if (unsealed !== null && end.batch < 0) {',
    heldBy: 'test/raft/storage/log-damage.ci.test.ts',
  },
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
    name: 'failed-sync-ignored',
    origin: shippedBy('PostgreSQL', 'fsyncgate, 2018'),
    breaks: 'A failed sync counts as successful, so entries that are not on disk are acknowledged.',
    file: 'src/raft/storage/log-writer.ts',
    find: '      if (error === null) {\n        this.#setBlockedWrite(null);',
    replace:
      "      if (error === null || (shortageOf(error) === null && this.#state === 'busy')) {\n        this.#setBlockedWrite(null);",
  },
  {
    name: 'truncation-not-written',
    origin: plantedByUs,
    breaks: 'A truncation is not written to disk, so the truncated entries return after a restart.',
    file: 'src/raft/storage/records.ts',
    find: "  if (batch.truncateFrom !== null) records.push({ kind: 'truncate', from: batch.truncateFrom, previousTerm });\n",
    replace: '',
  },
  {
    name: 'replay-ignores-truncation',
    origin: plantedByUs,
    breaks: 'Recovery ignores truncation records, so the truncated entries return after a restart.',
    file: 'src/raft/storage/log-reader.ts',
    find: '    this.entries.length = Math.max(0, from - 1 - this.terms.base.index);\n',
    replace: '',
  },
  {
    name: 'replay-keeps-first-vote',
    origin: plantedByUs,
    breaks: 'Recovery uses the first term and vote in the log instead of the last, so a node can vote twice.',
    file: 'src/raft/storage/log-reader.ts',
    find: 'this.#hardState = checkHardStateChange(this.#hardState ?? NO_HARD_STATE, record.hardState);',
    replace: 'this.#hardState ??= record.hardState;',
  },
  {
    name: 'log-shorter-than-its-mark',
    origin: shippedBy('etcd', '#10166, #16220'),
    breaks:
      'Recovery accepts a log that ends before its segment mark, so the node silently loses acknowledged entries.',
    file: 'src/raft/storage/log-walk.ts',
    find: '    if (mark !== null && mark.position > reading.end) {\n      throw new LogSuspectError',
    replace: '    if (mark !== null && mark.position < 0) {\n      throw new LogSuspectError',
  },
  {
    name: 'mark-ahead-of-the-sync',
    origin: plantedByUs,
    breaks:
      'The segment mark covers unsynced records, so after a power cut an intact node suspects data loss and stops voting.',
    file: 'src/raft/storage/log-writer.ts',
    find: "    const mark = this.#isMarked ? null : nextMark(segment, this.#end, 'open');\n    const records",
    replace:
      "    const ahead = nextMark(withAdvancedPosition(segment, bytes), { ...last.end, batch }, 'open');\n    const mark = { ...ahead, segment: { ...ahead.segment, position: segment.position } };\n    const records",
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
  },
  {
    name: 'half-a-batch-taken',
    origin: plantedByUs,
    breaks: 'Recovery treats every record as the end of a batch, so it accepts part of a torn batch.',
    file: 'src/raft/storage/log-reader.ts',
    find: '    if (header.last) {',
    replace: '    if (header.last || records.length > 0) {',
  },
  {
    name: 'recovered-but-not-synced',
    origin: plantedByUs,
    breaks:
      'Recovery does not rewrite data from a failed sync, so bytes that are only in the page cache count as durable.',
    file: 'src/raft/storage/log-writer.ts',
    find: '    disk.writeDurably(name, at, bytes);\n',
    replace: '    if (bytes.byteLength < 0) disk.writeDurably(name, at, bytes);\n',
    heldBy: 'test/raft/storage/log-recovery.test.ts',
  },
  {
    name: 'segment-header-not-synced',
    origin: plantedByUs,
    breaks: 'A new segment is used before its header is synced, so a power cut can leave it unreadable.',
    file: 'src/raft/storage/log-writer.ts',
    find: 'this.#write(name, [{ offset: 0, chunks: [header] }], () => {',
    replace: 'this.#disk.write(name, 0, [header], () => {',
  },
  {
    name: 'refused-batch-dropped',
    origin: plantedByUs,
    breaks: 'A batch that failed on a full disk is not retried, so no later write is ever acknowledged.',
    file: 'src/raft/storage/log-writer.ts',
    find: '      retry?.();\n',
    replace: '      if (lack !== lack) retry?.();\n',
    heldBy: 'test/raft/storage/log-writer.test.ts',
  },
  {
    name: 'full-disk-for-ever',
    origin: shippedBy('dqlite', '#589'),
    breaks:
      'The log never retries allocating a segment after the disk was full, even when there is space again.',
    file: 'src/raft/storage/segments.ts',
    find: "if (this.#state === 'refused') this.#preallocate();",
    replace: "if (this.#state === 'refused' && this.#sequence < 0) this.#preallocate();",
  },
  {
    name: 'lost-log-starts-empty',
    origin: shippedBy('etcd', '#10166, #21178'),
    breaks: 'A member whose log was deleted starts as if it were new, and votes despite its lost entries.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'const hasWrites = recovery.found.end.batch > 0;',
    replace: 'const hasWrites = recovery.found.end.batch >= 0;',
  },
  {
    name: 'folder-of-another-node',
    origin: plantedByUs,
    breaks: "A node starts on another node's data folder, and then waits forever to be admitted.",
    file: 'src/raft/storage/folder-identity.ts',
    find: "  if (identity?.nodeId === nodeId) return { kind: 'own', identity };",
    replace: "  if (identity !== null) return { kind: 'own', identity };",
  },
  {
    name: 'log-of-another-folder',
    origin: plantedByUs,
    breaks:
      "Recovery accepts segments from another data folder, so a node adopts another node's entries and votes.",
    file: 'src/raft/storage/log-walk.ts',
    find: '    if (!this.#folderIds.includes(folderId))\n',
    replace: '    if (this.#folderIds.length === 0)\n',
  },
  {
    name: 'stored-entry-by-index-alone',
    origin: plantedByUs,
    breaks:
      'Entries are read from disk by index without checking the term, so a lagging follower can get a truncated entry.',
    file: 'src/raft/storage/log-reader.ts',
    find: 'getU64(view, start + TERM_OFFSET) === term;',
    replace: 'term > 0;',
    heldBy: 'test/raft/storage/log-reader.test.ts',
  },
  {
    name: 'stored-commands-sent-without-bytes',
    origin: plantedByUs,
    breaks: 'Commands evicted from memory are not read back from disk, so followers receive them empty.',
    file: 'src/raft/driver/disk-backed-sends.ts',
    find: 'entries.some(isOnlyOnDisk);',
    replace: 'entries.some(isOnlyOnDisk) && entries.length < 0;',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
  },
  {
    name: 'freed-while-others-are-read',
    origin: plantedByUs,
    breaks:
      'A message is not rechecked after a disk read, so a command evicted during that read is sent empty.',
    file: 'src/raft/driver/disk-backed-sends.ts',
    find: '      queue[0] = { ...message, entries: message.entries.map((entry) => byIndex.get(entry.index) ?? entry) };\n',
    replace:
      '      queue.shift();\n      this.#send(to, { ...message, entries: message.entries.map((entry) => byIndex.get(entry.index) ?? entry) });\n',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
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
  {
    name: 'no-room-made-for-the-lock',
    origin: plantedByUs,
    breaks:
      'A node does not delete obsolete segments to make space for its lock, so it cannot start on a full disk.',
    file: 'src/raft/runtime/raft-folder.ts',
    find: '    dropCoveredLog(unlocked, options.nodeId);\n',
    replace: '',
    heldBy: 'test/raft/storage/folder-lock-full-disk.test.ts',
  },
  {
    name: 'truncated-entries-sought-in-old-segment',
    origin: plantedByUs,
    breaks:
      'A truncation does not update the index of older segments, so new entries are looked up in the wrong segment.',
    file: 'src/raft/storage/log-writer.ts',
    find: '      for (const { drops } of appends) for (const record of drops) this.#olderSegments.apply(record);\n',
    replace: '',
    heldBy: 'test/raft/storage/log-reader.test.ts',
  },
  {
    name: 'stored-sends-outlive-their-connection',
    origin: plantedByUs,
    breaks:
      'Pending sends from disk survive a disconnect, so they go to the next server with the same node name.',
    file: 'src/raft/driver/core-runner.ts',
    find: '    this.#diskBackedSends.forget(peer);\n',
    replace: '',
    heldBy: 'test/raft/driver/stored-commands.ci.test.ts',
  },
  {
    name: 'released-before-durable',
    origin: plantedByUs,
    breaks: 'Committed entries leave memory before they are on the disk, so a read for them finds nothing.',
    file: 'src/raft/core/raft.ts',
    find: 'Math.min(upTo, commitIndex, durability.durableIndex)',
    replace: 'Math.min(upTo, commitIndex)',
  },
  {
    name: 'freed-while-being-written',
    origin: plantedByUs,
    breaks: 'Memory is reused while a log write is pending, so that write loses the bytes of its entries.',
    file: 'src/raft/driver/core-runner.ts',
    find: 'this.#pendingFree !== null && this.#pendingFree.afterSeq <= this.#confirmedWriteSeq',
    replace: 'this.#pendingFree !== null',
  },
  {
    name: 'members-in-the-reused-file-buffer',
    origin: plantedByUs,
    breaks:
      'A start on a long log leaves membership entries in the buffer into which it reads the next segment.',
    file: 'src/raft/storage/log-reader.ts',
    find: 'withoutContent(entry) : detach(entry);',
    replace: 'withoutContent(entry) : entry;',
  },
];
