import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const WORLD = 'test/simulation/file-replication.test.ts';
const KEEPER = 'src/uploads/file-keeper.ts';
const STORE = 'test/uploads/file-store.test.ts';

/** Bugs of the files that people send. */
export const fileBugs: readonly Mutant[] = [
  {
    name: 'file-safe-on-half',
    origin: plantedByUs,
    breaks: 'Whoever uploads a file is told that it is safe before another node has it.',
    file: KEEPER,
    find: 'if (stored * 2 > voters.length)',
    replace: 'if (stored * 3 >= voters.length)',
    heldBy: WORLD,
  },
  {
    name: 'file-counted-that-was-not-copied',
    origin: plantedByUs,
    breaks: 'A node that did not take a copy counts as one that has it.',
    file: KEEPER,
    find: 'replication.failed.set(to, {',
    replace:
      'replication.stored.add(to);\n    this.#settleIfOnMajority(id);\n    replication.failed.set(to, {',
    heldBy: WORLD,
  },
  {
    name: 'files-sent-to-a-full-disk',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks: 'A node without room for files has the others send those that it lacks all the same.',
    file: 'src/uploads/file-copier.ts',
    find: '      await folder.checkFreeSpace(this.#findReferenced(id)?.bytes ?? 0);\n',
    replace: '',
    heldBy: STORE,
  },
  {
    name: 'no-rest-for-a-full-disk',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks: 'A node without room for files tries thousands of them without end.',
    file: KEEPER,
    find: ' || nowMs < this.#pausedUntilMs',
    replace: '',
    heldBy: STORE,
  },
  {
    name: 'file-swept-that-a-message-has',
    origin: plantedByUs,
    breaks: 'After a day, files are removed that can still be seen in a conversation.',
    file: KEEPER,
    find: 'if (this.#referenced.has(id) || this.#replications.has(id) ||',
    replace: 'if (this.#replications.has(id) ||',
    heldBy: WORLD,
  },
  {
    name: 'file-missing-after-its-end',
    origin: plantedByUs,
    breaks: 'A file whose message was deleted while it was being fetched is looked for ever after.',
    file: KEEPER,
    find: '    this.#forgetMissing(id);\n    if (this.#held.delete(id))',
    replace: '    if (this.#held.delete(id))',
    heldBy: WORLD,
  },
  {
    name: 'file-not-fetched-after-a-lost-disk',
    origin: plantedByUs,
    breaks: 'A node that comes back with an empty disk fetches only what is sent from then on.',
    file: KEEPER,
    find: 'for (const id of this.#referenced) this.#markMissing(id);',
    replace: '',
    heldBy: WORLD,
  },
  {
    name: 'file-copied-with-other-bytes',
    origin: plantedByUs,
    breaks: 'A copy that was damaged on its way counts as one of a majority.',
    file: 'src/uploads/file-folder.ts',
    find: 'if (checksum !== upload.checksum || this.#bytes !== upload.bytes)',
    replace: 'if (this.#bytes !== upload.bytes)',
    heldBy: STORE,
  },
  {
    name: 'file-sent-before-a-majority-has-it',
    origin: plantedByUs,
    breaks: 'A message is acknowledged, and its picture dies with one node.',
    file: 'src/uploads/file-store.ts',
    find: "return (await settled) === 'safe' ? upload : null;",
    replace: 'void settled;\n    return upload;',
    heldBy: STORE,
  },
  {
    name: 'file-renamed-without-a-sync',
    origin: plantedByUs,
    breaks: 'After a power cut, a file has its name and none of its bytes.',
    file: 'src/uploads/file-folder.ts',
    find: '        await this.#handle.sync();\n        await this.#handle.close();',
    replace: '        await this.#handle.close();',
    heldBy: STORE,
  },
  {
    name: 'file-name-not-durable',
    origin: plantedByUs,
    breaks: 'After a power cut, a file that was acknowledged has no name.',
    file: 'src/uploads/file-folder.ts',
    find: '        await syncFolder(folder);\n',
    replace: '',
    heldBy: STORE,
  },
];
