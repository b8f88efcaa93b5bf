import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Bugs of a folder that is found damaged, cut, emptied or another's, and is made usable. */
export const repairBugs: readonly Mutant[] = [
  {
    name: 'folder-id-kept-after-damage',
    origin: plantedByUs,
    breaks: 'A folder that has lost entries keeps its identity: its node counts as if it had them.',
    file: 'src/raft/storage/open-folder.ts',
    find: '    folderId: newFolderId(options.randomBytes),\n    pastFolderIds',
    replace: '    folderId,\n    pastFolderIds',
  },
  {
    name: 'forgetting-not-noted',
    origin: plantedByUs,
    breaks:
      'A node that is told by its leader that its disk has lost entries stops without a note, and votes when that leader is gone.',
    file: 'src/raft/driver/cluster-node.ts',
    find: 'if (error instanceof DiskForgotError) recordDataLoss(error, this.#parts.noteForgotten);',
    replace: 'if (error instanceof DiskForgotError) recordDataLoss(error, undefined);',
    heldBy: 'test/raft/driver/silent-data-loss.test.ts',
  },
  {
    name: 'note-of-forgetting-taken-back',
    origin: plantedByUs,
    breaks: 'An earlier doubt that ends takes a new one with it.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'if (identity.doubt === doubt && doubt !== null)',
    replace: 'if (doubt !== null)',
    heldBy: 'test/raft/storage/folder-data-loss.test.ts',
  },
  {
    name: 'repaired-by-configuration',
    origin: plantedByUs,
    breaks:
      'Whether others can repair a folder is asked of the configuration alone: the founder of a cluster that has grown since refuses to start on a damaged log.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'voters.length === 0 ? configured : voters',
    replace: 'voters.length === 0 ? configured : configured',
  },
  {
    name: 'founded-over-a-forgotten-cluster',
    origin: plantedByUs,
    breaks: 'A node whose folder held a cluster that was set aside helps to found another one in its place.',
    file: 'src/raft/storage/folder-identity.ts',
    find: 'const forgotCluster = found.isOfCluster;',
    replace: 'const forgotCluster = false;',
    heldBy: 'test/raft/storage/folder-without-peers.test.ts',
  },
  {
    name: 'flipped-version-taken-for-later',
    origin: plantedByUs,
    breaks:
      "A bit that flips in a segment's format version makes it a later program's: its node refuses to be repaired.",
    file: 'src/raft/storage/segments.ts',
    find: 'isKnown ? 0 : crc32(bytes.subarray(...VERSION_RANGE))',
    replace: '0',
    heldBy: 'test/raft/storage/folder-random-damage.test.ts',
  },
  {
    name: 'doubt-cleared-too-early',
    origin: plantedByUs,
    breaks:
      'The doubt is forgotten before the log says that its node recovers: a crash in between, and it votes.',
    file: 'src/raft/storage/open-folder.ts',
    find: '  const { recovered, store } = startLog(',
    replace: '  if (doubt !== null) persist({ doubt: null });\n  const { recovered, store } = startLog(',
    heldBy: 'test/raft/storage/folder-data-loss.test.ts',
  },
  {
    name: 'useless-log-kept',
    origin: plantedByUs,
    breaks: 'A log that has other entries than the cluster under the same index and term is gone on with.',
    file: 'src/raft/storage/open-folder.ts',
    find: "log === 'useless' &&",
    replace: "log !== 'useless' &&",
    heldBy: 'test/raft/storage/folder-data-loss.test.ts',
  },
  {
    name: 'cut-bytes-not-set-aside',
    origin: plantedByUs,
    breaks: 'What is cut off a damaged log is deleted.',
    file: 'src/raft/storage/open-folder.ts',
    find: '    copyAside(disk, number, why, segment.name, rest.file.subarray(0, rest.end));\n',
    replace:
      '    if (rest.end < 0) copyAside(disk, number, why, segment.name, rest.file.subarray(0, rest.end));\n',
  },
  {
    name: 'segments-behind-damage-deleted',
    origin: plantedByUs,
    breaks: 'Segments behind a damaged one are deleted.',
    file: 'src/raft/storage/open-folder.ts',
    find: '    moveAside(disk, number, why, segmentFileName(sequence));\n',
    replace:
      '    moveAside(disk, number, why, segmentFileName(sequence)),\n      disk.remove(asideName(number, why, segmentFileName(sequence)));\n',
  },
  {
    name: 'cut-not-made',
    origin: shippedBy('amelie', '#17'),
    breaks: 'The rest of a damaged segment stays where the log goes on.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'for (let at = segment.position; at < rest.end; at += ZEROS_BYTES)',
    replace: 'for (let at = rest.end; at < rest.end; at += ZEROS_BYTES)',
  },
  {
    name: 'identity-taken-as-it-is',
    origin: plantedByUs,
    breaks:
      'A bit that has flipped in the note of whose folder this is changes its cluster, and keeps its node out for ever.',
    file: 'src/raft/storage/folder-identity.ts',
    find: 'if (check !== checksumOf(fields))',
    replace: 'if (typeof check !== typeof checksumOf(fields))',
    heldBy: 'test/raft/storage/folder-identity.test.ts',
  },
  {
    name: 'lost-mark-not-noticed',
    origin: plantedByUs,
    breaks: 'A segment whose newest mark cannot be read is held against the one before.',
    file: 'src/raft/storage/recover-log.ts',
    find: '    if ((mark?.batch ?? 0) < mustBeMarked) {',
    replace: '    if ((mark?.batch ?? 0) < 0 * mustBeMarked) {',
  },
  {
    name: 'damage-taken-for-torn-tail',
    origin: plantedByUs,
    breaks:
      'A damaged record in the middle passes for a torn end: a cluster of one forgets all behind it, and goes on.',
    file: 'src/raft/storage/recover-log.ts',
    find: '    if (reading.laterRecord !== null) {',
    replace: '    if (reading.laterRecord !== null && reading.laterRecord.offset < 0) {',
  },
];
