import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const REPLICATION_TEST = 'test/simulation/file-replication.ci.test.ts';
const REPLACEMENT_TEST = 'test/simulation/replacement-restarts.ci.test.ts';
const FILE_KEEPER_SOURCE = 'src/uploads/file-keeper.ts';
const TICKET_RULE_SOURCE = 'src/chat/rules/upload-tickets.ts';
const SPENT_SOURCE = 'src/chat/state/spent-uploads.ts';
const TICKET_TEST = 'test/chat/conversations/upload-tickets.test.ts';
const FILE_STORE_TEST = 'test/uploads/file-store.ci.test.ts';

/** Planted bugs in storing and replicating uploaded files. */
export const uploadBugs: readonly Mutant[] = [
  {
    name: 'replacement-drops-restarting-node',
    origin: shippedBy('Conclave', '0.8.0'),
    breaks: 'A replaced node is removed while it restarts, although it has the last copy of a file.',
    file: 'src/node/removal-guard.ts',
    find: 'lastCopies === 0 ||',
    replace: 'lastCopies >= 0 ||',
    heldBy: REPLACEMENT_TEST,
  },
  {
    name: 'replacement-trusts-damaged-copies',
    origin: shippedBy('Conclave', '0.8.0'),
    breaks: 'A damaged copy of the right size counts as good during a removal.',
    file: 'src/uploads/removal-risk.ts',
    find: 'copies - unverified.length < neededCopies',
    replace: 'copies < neededCopies',
    heldBy: REPLACEMENT_TEST,
  },
  {
    name: 'replacement-waits-for-lost-file',
    origin: plantedByUs,
    breaks: 'A file that was lost before keeps a dead node in the cluster.',
    file: 'src/uploads/removal-risk.ts',
    find: 'if (!lost.has(id)) risk.lastCopies',
    replace: 'risk.lastCopies',
    heldBy: REPLACEMENT_TEST,
  },
  {
    name: 'replacement-takes-silence-for-loss',
    origin: plantedByUs,
    breaks: 'A file counts as lost although the node with its last copy has not answered.',
    file: FILE_KEEPER_SOURCE,
    find: "(reason === 'absent' || reason === 'damaged')",
    replace: "reason !== 'interrupted'",
    heldBy: REPLACEMENT_TEST,
  },
  {
    name: 'file-safe-on-half',
    origin: plantedByUs,
    breaks:
      'An upload is confirmed before a majority stores the file, so the failure of one node can lose it.',
    file: FILE_KEEPER_SOURCE,
    find: 'if (storedCount * 2 > voters.length)',
    replace: 'if (storedCount * 3 >= voters.length)',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'file-counted-that-was-not-copied',
    origin: plantedByUs,
    breaks: 'A failed copy counts as stored, so an upload is confirmed without a majority.',
    file: FILE_KEEPER_SOURCE,
    find: 'replication.failed.set(to, {',
    replace:
      'replication.stored.add(to);\n    this.#settleIfOnMajority(id);\n    replication.failed.set(to, {',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'files-sent-to-a-full-disk',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks:
      'A node fetches missing files without checking its free space, so peers send files that it cannot store.',
    file: 'src/uploads/file-copier.ts',
    find: '      await folder.checkFreeSpace(this.#findReferenced(id)?.bytes ?? 0);\n',
    replace: '',
    heldBy: FILE_STORE_TEST,
  },
  {
    name: 'no-rest-for-a-full-disk',
    origin: shippedBy('Conclave', '0.4.1'),
    breaks: 'A node with a full disk does not pause fetching, so it retries thousands of files endlessly.',
    file: FILE_KEEPER_SOURCE,
    find: ' || nowMs < this.#pausedUntilMs',
    replace: '',
    heldBy: FILE_STORE_TEST,
  },
  {
    name: 'file-swept-that-a-message-has',
    origin: plantedByUs,
    breaks:
      'The sweep ignores references from messages, so it deletes files that are still in use after a day.',
    file: FILE_KEEPER_SOURCE,
    find: 'if (this.#referenced.has(id) || this.#replications.has(id) ||',
    replace: 'if (this.#replications.has(id) ||',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'file-missing-after-its-end',
    origin: plantedByUs,
    breaks:
      'A file stays marked as missing after its message is deleted, so the node tries to fetch it forever.',
    file: FILE_KEEPER_SOURCE,
    find: '    this.#forgetMissing(id);\n    if (this.#held.delete(id))',
    replace: '    if (this.#held.delete(id))',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'file-not-fetched-after-a-lost-disk',
    origin: plantedByUs,
    breaks:
      'A node that restarts with an empty disk does not mark existing files as missing, so it never fetches them.',
    file: FILE_KEEPER_SOURCE,
    find: 'for (const id of this.#referenced) this.#markMissing(id);',
    replace: '',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'file-copied-with-other-bytes',
    origin: plantedByUs,
    breaks:
      'The checksum of a copy is not verified, so a copy damaged in transit counts toward the majority.',
    file: 'src/uploads/file-folder.ts',
    find: 'if (checksum !== upload.checksum || this.#bytes !== upload.bytes)',
    replace: 'if (this.#bytes !== upload.bytes)',
    heldBy: FILE_STORE_TEST,
  },
  {
    name: 'file-sent-before-a-majority-has-it',
    origin: plantedByUs,
    breaks:
      'An upload returns without waiting for replication, so an acknowledged message can lose its file with one node.',
    file: 'src/uploads/file-store.ts',
    find: "return (await replicated) === 'safe' ? upload : 'unavailable';",
    replace: 'void replicated;\n    return upload;',
    heldBy: FILE_STORE_TEST,
  },
  {
    name: 'file-renamed-without-a-sync',
    origin: plantedByUs,
    breaks: 'A file is renamed without a sync, so it can exist without its content after a power cut.',
    file: 'src/uploads/file-folder.ts',
    find: '        await this.#handle.sync();\n        await this.#handle.close();',
    replace: '        await this.#handle.close();',
    heldBy: FILE_STORE_TEST,
  },
  {
    name: 'file-name-not-durable',
    origin: plantedByUs,
    breaks: 'The folder is not synced after a rename, so an acknowledged file can disappear in a power cut.',
    file: 'src/uploads/file-folder.ts',
    find: '        await syncFolder(folder);\n',
    replace: '',
    heldBy: FILE_STORE_TEST,
  },
  {
    name: 'upload-sent-twice',
    origin: plantedByUs,
    breaks: 'The rules ignore spent IDs, so a majority that missed a deletion restores the file.',
    file: TICKET_RULE_SOURCE,
    find: "  if (spent !== undefined) return refuse('file-sent', spent.name);\n",
    replace: '',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'upload-sent-by-another-account',
    origin: plantedByUs,
    breaks: 'The rules ignore the uploader, so another user can take over a file.',
    file: TICKET_RULE_SOURCE,
    find: 'ticket?.account === sender',
    replace: 'ticket !== undefined',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'upload-ticket-never-expires',
    origin: plantedByUs,
    breaks: 'The rules accept a ticket of any age, so it works again once its ID has expired.',
    file: SPENT_SOURCE,
    find: 'Math.max(atMs - SPENT_FOR_MS, oldestOfFullList?.sentMs ?? -1)',
    replace: '(oldestOfFullList?.sentMs ?? -1)',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'spent-upload-expires-early',
    origin: plantedByUs,
    breaks: 'An ID expires before its ticket, so the file can be sent again.',
    file: SPENT_SOURCE,
    find: '?? 0) + SPENT_FOR_MS)',
    replace: '?? 0) + SPENT_FOR_MS / 2)',
    heldBy: REPLICATION_TEST,
  },
  {
    name: 'spent-upload-flushed-by-a-flood',
    origin: plantedByUs,
    breaks: "A full list drops IDs whose tickets stay valid, so a flood restores its sender's deleted files.",
    file: SPENT_SOURCE,
    find: 'oldestOfFullList?.sentMs ?? -1',
    replace: '-1',
    heldBy: TICKET_TEST,
  },
  {
    name: 'upload-ticket-ignored-by-the-node',
    origin: plantedByUs,
    breaks: 'A node checks only its own list of deletions, so it accepts an upload with a used ticket.',
    file: 'src/uploads/file-store.ts',
    find: '?.isSpent(id, account, clusterMs) === true',
    replace: '?.isSpent(id, account, clusterMs) === undefined',
    heldBy: 'test/uploads/upload-ticket-reuse.ci.test.ts',
  },
  {
    name: 'upload-counts-a-learner',
    origin: plantedByUs,
    breaks: "A learner's copy of a file counts towards the majority of the voters.",
    file: FILE_KEEPER_SOURCE,
    find: 'voters.filter((voter) => replication.stored.has(voter.id)).length',
    replace: 'this.#members.filter((member) => replication.stored.has(member.id)).length',
    heldBy: REPLICATION_TEST,
  },
];
