import { knownFrom, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in handling a data folder that was replaced, is damaged, or has lost data. */
export const dataFolderBugs: readonly Mutant[] = [
  {
    name: 'any-folder-counts',
    origin: shippedBy('9 of 17 libraries', 'drmingdrmer, raft-rejoin-bug'),
    breaks:
      'Server IDs omit the folder ID, so a node that returns with a wiped disk still votes and counts toward commits.',
    file: 'src/raft/driver/node-core.ts',
    find: 'nodeId(`${node}@${folderId}`)',
    replace: 'nodeId(`${node}@${folderId.slice(0, 0)}`)',
    theme: 'disks that forget',
  },
  {
    name: 'word-of-any-folder',
    origin: knownFrom('a wiped disk that votes: etcd #10166; raft-rejoin-bug'),
    breaks:
      'Messages are attributed by node name alone, so a node with a different data folder is treated as the member.',
    file: 'src/raft/driver/node-core.ts',
    find: 'folder === undefined ? this.#memberServer(node) : serverOf(node, folder)',
    replace: "folder === '' ? serverOf(node, folder) : this.#memberServer(node)",
    heldBy: 'test/raft/driver/remounted-volume.ci.test.ts',
  },
  {
    name: 'cut-not-made',
    origin: shippedBy('amelie', '#17'),
    breaks:
      'Repair does not zero the rest of a damaged segment, so old bytes remain where new records are written.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'for (let at = segment.position; at < lastSegment.end; at += zeroBlockBytes())',
    replace: 'for (let at = lastSegment.end; at < lastSegment.end; at += zeroBlockBytes())',
    theme: 'disks that forget',
  },
];
