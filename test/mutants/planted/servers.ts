import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Bugs of who is who: a node that comes back with another data folder is another server. */
export const serverBugs: readonly Mutant[] = [
  {
    name: 'any-folder-counts',
    origin: shippedBy('9 of 17 libraries', 'drmingdrmer, raft-rejoin-bug'),
    breaks: 'A node votes and counts by its name, whatever folder it comes back with.',
    file: 'src/raft/driver/node-core.ts',
    find: 'nodeId(`${node}@${folderId}`)',
    replace: 'nodeId(`${node}@${folderId.slice(0, 0)}`)',
  },
  {
    name: 'word-of-any-folder',
    origin: knownFrom('a wiped disk that votes: etcd #10166; raft-rejoin-bug'),
    breaks:
      'What a node says is taken for the word of the member of its name, with whichever folder it speaks.',
    file: 'src/raft/driver/node-core.ts',
    find: 'folder === undefined ? this.#memberServer(node) : serverOf(node, folder)',
    replace: "folder === '' ? serverOf(node, folder) : this.#memberServer(node)",
    heldBy: 'test/raft/driver/remounted-volume.test.ts',
  },
  {
    name: 'told-to-another-folder',
    origin: plantedByUs,
    breaks: 'What is for a server that is gone is told to the one that has its name now.',
    file: 'src/raft/driver/node-core.ts',
    find: 'return connected === null || connected === server;',
    replace: 'return connected === null || connected !== nodeOf(server);',
    heldBy: 'test/raft/driver/node-core.test.ts',
  },
  {
    name: 'returned-in-one-step',
    origin: plantedByUs,
    breaks:
      'A node that came back with another folder is to vote at once: two voters would change in one step.',
    file: 'src/raft/driver/membership-policy.ts',
    find: "      role: 'learner',\n      promote: demoted.promote || demoted.role === 'voter',",
    replace: "      role: demoted.role,\n      promote: demoted.promote || demoted.role === 'learner',",
  },
  {
    name: 'returned-never-votes',
    origin: plantedByUs,
    breaks: 'A node that came back with another folder stays a learner for ever.',
    file: 'src/raft/driver/membership-policy.ts',
    find: "promote: demoted.promote || demoted.role === 'voter',",
    replace: 'promote: demoted.promote,',
  },
  {
    name: 'second-process-let-in',
    origin: plantedByUs,
    breaks: 'Two processes under one name take each other’s place in the cluster for ever.',
    file: 'src/raft/driver/cluster-node.ts',
    find: 'memberFolderId === undefined || this.#peers.outgoingFolder(from) !== memberFolderId',
    replace: 'memberFolderId === undefined || this.#peers.outgoingFolder(from) === memberFolderId',
    heldBy: 'test/raft/driver/duplicate-node.test.ts',
  },
  {
    name: 'twins-take-turns',
    origin: plantedByUs,
    breaks:
      'Two processes on copies of one folder take each other’s connections for ever, and nobody says so.',
    file: 'src/raft/driver/bootstrap.ts',
    find: 'return known.earlier.includes(process);',
    replace: 'return known.earlier.includes(folderId);',
    heldBy: 'test/raft/driver/duplicate-node.test.ts',
  },
  {
    name: 'snapshot-of-whoever-speaks',
    origin: plantedByUs,
    breaks:
      'A snapshot that becomes durable after its sender was emptied counts as one of the new folder: its receiver stops.',
    file: 'src/raft/driver/node-core.ts',
    find: 'from: isFromThatLeader ? leader : this.#incomingServer(input.from)',
    replace: 'from: isFromThatLeader ? this.#incomingServer(input.from) : input.from',
    heldBy: 'test/raft/driver/snapshot-sender-wiped.test.ts',
  },
  {
    name: 'term-led-twice',
    origin: plantedByUs,
    breaks: 'A disk forgets its vote, two nodes lead one term, and their logs differ for ever.',
    file: 'src/raft/driver/node-core.ts',
    find: "if (\n      coreInput.kind === 'receive' &&\n      !this.#leaders.accepts(coreInput.from, coreInput.message, this.#termView)\n    )\n      return [];",
    replace:
      "if (coreInput.kind !== 'receive' && coreInput.kind === 'tick') this.#leaders.leaderOf(this.#termView.term);",
    heldBy: 'test/raft/driver/two-leaders-in-one-term.test.ts',
  },
  {
    name: 'leader-of-a-term-forgotten',
    origin: plantedByUs,
    breaks: 'No log says who led a term: after a restart nobody knows that it was led twice.',
    file: 'src/raft/driver/node-core.ts',
    find: "if (proposal.kind !== 'noop' || this.#log === null)",
    replace: "if (proposal.kind !== 'noop' || this.#log !== null)",
    heldBy: 'test/raft/driver/two-leaders-in-one-term.test.ts',
  },
  {
    name: 'learner-noted-as-voter',
    origin: plantedByUs,
    breaks:
      'The only voter takes its learners for a majority that can replace it: it gives up its identity, and nobody leads any more.',
    file: 'src/raft/driver/replica.ts',
    find: 'const voters = votersOf(membership);',
    replace: 'const voters = [...votersOf(membership), ...membership.members.map(({ id }) => id)];',
    heldBy: 'test/raft/driver/only-voter.test.ts',
  },
  {
    name: 'vote-given-up-for-nothing',
    origin: plantedByUs,
    breaks:
      'A volume is missing at one start, and its vote is gone at once: when it is back and another node has died, nobody can lead.',
    file: 'src/raft/driver/membership-policy.ts',
    find: 'voters.length % 2 === 0 ? [] : withNewFolder',
    replace: 'voters.length > 0 ? [] : withNewFolder',
    heldBy: 'test/raft/driver/unmounted-volume.test.ts',
  },
  {
    name: 'vote-kept-for-ever',
    origin: plantedByUs,
    breaks: 'An even number of voters waits for a folder that is gone: one node less can be lost meanwhile.',
    file: 'src/raft/driver/membership-policy.ts',
    find: 'voters.length % 2 === 0 ? [] : withNewFolder',
    replace: 'voters.length === 0 ? [] : withNewFolder',
    heldBy: 'test/raft/driver/unmounted-volume.test.ts',
  },
  {
    name: 'slow-learner-never-votes',
    origin: plantedByUs,
    breaks:
      'A learner that copies more slowly than the leader writes votes hours later, though no majority would grow.',
    file: 'src/raft/driver/membership-policy.ts',
    find: "(hasEvenVoters &&\n        (status === 'lagging' || (replaces === null && this.#catchUp.hasWaitedOneTimeout(id))))",
    replace: "(hasEvenVoters && status === 'lagging' && id !== replaces)",
    heldBy: 'test/raft/driver/unmounted-volume.test.ts',
  },
  {
    name: 'lost-term-comes-again',
    origin: plantedByUs,
    breaks:
      'A node that is alone, and has lost the end of its log, leads a term again whose entries others may have.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'termAbove: term(doubt?.lostTerm ?? 0),',
    replace: 'termAbove: term(0),',
    heldBy: 'test/raft/storage/folder-without-peers.test.ts',
  },
];
