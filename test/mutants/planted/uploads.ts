import { shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in storing and replicating uploaded files. */
export const uploadBugs: readonly Mutant[] = [
  {
    name: 'replacement-drops-restarting-node',
    origin: shippedBy('Conclave', '0.8.0'),
    breaks: 'A replaced node is removed while it restarts, although it has the last copy of a file.',
    file: 'src/node/removal-guard.ts',
    find: 'lastCopies === 0 ||',
    replace: 'lastCopies >= 0 ||',
    heldBy: 'test/simulation/replacement-restarts.ci.test.ts',
  },
  {
    name: 'replacement-trusts-damaged-copies',
    origin: shippedBy('Conclave', '0.8.0'),
    breaks: 'A damaged copy of the right size counts as good during a removal.',
    file: 'src/uploads/removal-risk.ts',
    find: 'copies - unverified.length < neededCopies',
    replace: 'copies < neededCopies',
    heldBy: 'test/simulation/replacement-restarts.ci.test.ts',
  },
  {
    name: 'files-sent-to-a-full-disk',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      'A node fetches missing files without checking its free space, so peers send files that it cannot store.',
    file: 'src/uploads/file-copier.ts',
    find: '      await folder.checkFreeSpace(this.#findReferenced(id)?.bytes ?? 0);\n',
    replace: '',
    heldBy: 'test/uploads/file-store.ci.test.ts',
  },
  {
    name: 'no-rest-for-a-full-disk',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks: 'A node with a full disk does not pause fetching, so it retries thousands of files endlessly.',
    file: 'src/uploads/file-keeper.ts',
    find: ' || nowMs < this.#pausedUntilMs',
    replace: '',
    heldBy: 'test/uploads/file-store.ci.test.ts',
  },
];
