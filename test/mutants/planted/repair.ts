import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in detecting and repairing a data folder that is damaged or has lost data. */
export const repairBugs: readonly Mutant[] = [
  {
    name: 'folder-id-kept-after-damage',
    origin: plantedByUs,
    breaks:
      'A data folder keeps its ID after losing entries, so the cluster counts its node as still having them.',
    file: 'src/raft/storage/open-folder.ts',
    find: '    folderId: newFolderId(options.randomBytes),\n    pastFolderIds',
    replace: '    folderId,\n    pastFolderIds',
  },
  {
    name: 'forgetting-not-noted',
    origin: plantedByUs,
    breaks:
      'A node that learns that its disk lost entries stops without recording that, so it can vote after a restart.',
    file: 'src/raft/driver/cluster-node.ts',
    find: 'if (error instanceof DiskForgotError) recordDataLoss(error, this.#parts.noteForgotten);',
    replace: 'if (error instanceof DiskForgotError) recordDataLoss(error, undefined);',
    heldBy: 'test/raft/driver/silent-data-loss.test.ts',
  },
  {
    name: 'note-of-forgetting-taken-back',
    origin: plantedByUs,
    breaks: 'Finishing the repair of one data loss also clears the record of a newer one.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'if (this.#identity.doubt === repaired) writeIfPossible(',
    replace: 'if (repaired !== null) writeIfPossible(',
    heldBy: 'test/raft/storage/folder-data-loss.ci.test.ts',
  },
  {
    name: 'repaired-by-configuration',
    origin: plantedByUs,
    breaks:
      'Repair looks for peers only in the configuration, so a node that began alone refuses to start on a damaged log.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'voters.length === 0 ? configured : voters',
    replace: 'voters.length === 0 ? configured : configured',
  },
  {
    name: 'founded-over-a-forgotten-cluster',
    origin: plantedByUs,
    breaks:
      'A reset data folder does not record that it belonged to a cluster, so its node helps to bootstrap a new one.',
    file: 'src/raft/storage/folder-identity.ts',
    find: 'const forgotCluster = found.isOfCluster;',
    replace: 'const forgotCluster = false;',
    heldBy: 'test/raft/storage/folder-without-peers.test.ts',
  },
  {
    name: 'flipped-version-taken-for-later',
    origin: plantedByUs,
    breaks:
      "A bit flip in a segment's format version looks like a newer format, so the node refuses to repair the log.",
    file: 'src/raft/storage/segments.ts',
    find: 'isKnown ? 0 : crc32(bytes.subarray(...VERSION_BYTES))',
    replace: '0',
    heldBy: 'test/raft/storage/folder-random-damage.test.ts',
  },
  {
    name: 'doubt-cleared-too-early',
    origin: plantedByUs,
    breaks:
      'The data loss record is cleared before the log marks the node as recovering, so a crash in between lets it vote.',
    file: 'src/raft/storage/open-folder.ts',
    find: '  const { recovered, store } = startLog(',
    replace:
      '  if (doubt !== null) identityFile.finishRepair(doubt);\n  const { recovered, store } = startLog(',
    heldBy: 'test/raft/storage/folder-data-loss.ci.test.ts',
  },
  {
    name: 'useless-log-kept',
    origin: plantedByUs,
    breaks: "A node keeps a log whose entries differ from the cluster's at the same index and term.",
    file: 'src/raft/storage/open-folder.ts',
    find: "log === 'useless' &&",
    replace: "log !== 'useless' &&",
    heldBy: 'test/raft/storage/folder-data-loss.ci.test.ts',
  },
  {
    name: 'cut-bytes-not-set-aside',
    origin: plantedByUs,
    breaks: 'Repair discards the bytes that it cuts from a damaged log instead of saving a copy.',
    file: 'src/raft/storage/open-folder.ts',
    find: '    copyAside(disk, number, reason, segment.name, lastSegment.file.subarray(0, lastSegment.end));\n',
    replace:
      '    if (lastSegment.end < 0) copyAside(disk, number, reason, segment.name, lastSegment.file.subarray(0, lastSegment.end));\n',
  },
  {
    name: 'segments-behind-damage-deleted',
    origin: plantedByUs,
    breaks: 'Repair deletes the segments after a damaged one instead of moving them aside.',
    file: 'src/raft/storage/open-folder.ts',
    find: '    moveAside(disk, number, reason, segmentFileName(sequence));\n',
    replace:
      '    moveAside(disk, number, reason, segmentFileName(sequence)),\n      disk.remove(asideName(number, reason, segmentFileName(sequence)));\n',
  },
  {
    name: 'cut-not-made',
    origin: shippedBy('amelie', '#17'),
    breaks:
      'Repair does not zero the rest of a damaged segment, so old bytes remain where new records are written.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'for (let at = segment.position; at < lastSegment.end; at += ZERO_BLOCK_BYTES)',
    replace: 'for (let at = lastSegment.end; at < lastSegment.end; at += ZERO_BLOCK_BYTES)',
  },
  {
    name: 'identity-taken-as-it-is',
    origin: plantedByUs,
    breaks:
      "The identity file's checksum is not verified, so a bit flip in the cluster ID locks the node out forever.",
    file: 'src/raft/storage/folder-identity.ts',
    find: 'if (check !== checksumOf(fields))',
    replace: 'if (typeof check !== typeof checksumOf(fields))',
    heldBy: 'test/raft/storage/folder-identity.test.ts',
  },
  {
    name: 'lost-mark-not-noticed',
    origin: plantedByUs,
    breaks:
      'Recovery falls back on an older segment mark if the newest is unreadable, so lost entries can go unnoticed.',
    file: 'src/raft/storage/log-walk.ts',
    find: '    if ((mark?.batch ?? 0) < minMarkedBatch) {',
    replace: '    if ((mark?.batch ?? 0) < 0 * minMarkedBatch) {',
  },
  {
    name: 'damage-taken-for-torn-tail',
    origin: plantedByUs,
    breaks:
      'Damage in the middle of the log is treated as a torn tail, so a single node silently loses all later entries.',
    file: 'src/raft/storage/log-walk.ts',
    find: '    if (reading.laterRecord !== null) {',
    replace: '    if (reading.laterRecord !== null && reading.laterRecord.offset < 0) {',
  },
];
