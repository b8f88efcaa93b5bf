import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/**
 * Planted bugs in server identity. To Raft, a node that returns with a different data folder is a different
 * server.
 */
export const serverIdentityBugs: readonly Mutant[] = [
  {
    name: 'any-folder-counts',
    origin: shippedBy('9 of 17 libraries', 'drmingdrmer, raft-rejoin-bug'),
    breaks:
      'Server IDs omit the folder ID, so a node that returns with a wiped disk still votes and counts toward commits.',
    file: 'src/raft/driver/node-core.ts',
    find: 'nodeId(`${node}@${folderId}`)',
    replace: 'nodeId(`${node}@${folderId.slice(0, 0)}`)',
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
    name: 'told-to-another-folder',
    origin: plantedByUs,
    breaks: 'Messages for a server that is gone are sent to the server that now has its node name.',
    file: 'src/raft/driver/node-core.ts',
    find: 'return connected === null || connected === server;',
    replace: 'return connected === null || connected !== nodeOf(server);',
    heldBy: 'test/raft/driver/node-core.test.ts',
  },
  {
    name: 'returned-in-one-step',
    origin: plantedByUs,
    breaks:
      'A node that returns with a new data folder is readmitted as a voter, which would change two voters in one step.',
    file: 'src/raft/driver/membership-policy.ts',
    find: "      role: 'learner',\n      promote: demoted.promote || demoted.role === 'voter',",
    replace: "      role: demoted.role,\n      promote: demoted.promote || demoted.role === 'learner',",
  },
  {
    name: 'returned-never-votes',
    origin: plantedByUs,
    breaks:
      'A voter that returns with a new data folder is not marked for promotion, so it stays a learner forever.',
    file: 'src/raft/driver/membership-policy.ts',
    find: "promote: demoted.promote || demoted.role === 'voter',",
    replace: 'promote: demoted.promote,',
  },
  {
    name: 'second-process-let-in',
    origin: plantedByUs,
    breaks:
      "A second process with a member's name is admitted, so the two keep replacing each other in the cluster.",
    file: 'src/raft/driver/cluster-node.ts',
    find: 'isMemberConnected = this.#peers.outgoingFolder(from) === memberFolderId',
    replace: 'isMemberConnected = this.#peers.outgoingFolder(from) !== memberFolderId',
    heldBy: 'test/raft/driver/duplicate-node.test.ts',
  },
  {
    name: 'twins-take-turns',
    origin: plantedByUs,
    breaks:
      "Two processes on copies of one data folder are not detected, so they silently keep taking each other's connections.",
    file: 'src/raft/driver/bootstrap.ts',
    find: 'return known.earlier.includes(process);',
    replace: 'return known.earlier.includes(folderId);',
    heldBy: 'test/raft/driver/duplicate-node.test.ts',
  },
  {
    name: 'snapshot-of-whoever-speaks',
    origin: plantedByUs,
    breaks:
      'A snapshot whose sender was wiped meanwhile is attributed to the new data folder, so the receiver crashes.',
    file: 'src/raft/driver/node-core.ts',
    find: 'from: isFromThatLeader ? leader : this.#incomingServer(input.from)',
    replace: 'from: isFromThatLeader ? this.#incomingServer(input.from) : input.from',
    heldBy: 'test/raft/driver/snapshot-sender-wiped.test.ts',
  },
  {
    name: 'term-led-twice',
    origin: plantedByUs,
    breaks:
      'A node accepts a second leader in one term, so the logs diverge for good after a disk loses its vote.',
    file: 'src/raft/driver/node-core.ts',
    find: "if (\n      coreInput.kind === 'receive' &&\n      !this.#leaders.accepts(coreInput.from, coreInput.message, this.#termView)\n    )\n      return [];",
    replace:
      "if (coreInput.kind !== 'receive' && coreInput.kind === 'tick') this.#leaders.leaderOf(this.#termView.term);",
    heldBy: 'test/raft/driver/two-leaders-in-one-term.test.ts',
  },
  {
    name: 'leader-of-a-term-forgotten',
    origin: plantedByUs,
    breaks:
      'The no-op entry does not record its leader, so a restarted node cannot detect a second leader in that term.',
    file: 'src/raft/driver/node-core.ts',
    find: "if (proposal.kind !== 'noop' || this.#log === null)",
    replace: "if (proposal.kind !== 'noop' || this.#log !== null)",
    heldBy: 'test/raft/driver/two-leaders-in-one-term.test.ts',
  },
  {
    name: 'learner-noted-as-voter',
    origin: plantedByUs,
    breaks:
      'Learners are recorded as voters, so the only voter gives up its identity for a repair and no node can lead.',
    file: 'src/raft/driver/replica.ts',
    find: 'const voters = votersOf(membership);',
    replace: 'const voters = [...votersOf(membership), ...membership.members.map(({ id }) => id)];',
    heldBy: 'test/raft/driver/only-voter.test.ts',
  },
  {
    name: 'vote-given-up-for-nothing',
    origin: plantedByUs,
    breaks:
      'A voter is demoted as soon as its volume is missing once, so no node can lead if it returns and another fails.',
    file: 'src/raft/driver/membership-policy.ts',
    find: 'voters.length % 2 === 0 ? [] : withNewFolder',
    replace: 'voters.length > 0 ? [] : withNewFolder',
    heldBy: 'test/raft/driver/unmounted-volume.test.ts',
  },
  {
    name: 'vote-kept-for-ever',
    origin: plantedByUs,
    breaks:
      'With an even number of voters, a lost data folder keeps its vote, so the cluster tolerates one failure less.',
    file: 'src/raft/driver/membership-policy.ts',
    find: 'voters.length % 2 === 0 ? [] : withNewFolder',
    replace: 'voters.length === 0 ? [] : withNewFolder',
    heldBy: 'test/raft/driver/unmounted-volume.test.ts',
  },
  {
    name: 'slow-learner-never-votes',
    origin: plantedByUs,
    breaks:
      'A learner that copies slowly is promoted hours late, although promoting it would not enlarge the majority.',
    file: 'src/raft/driver/membership-policy.ts',
    find: 'return replaces === null && this.#catchUp.hasWaitedOneTimeout(id);',
    replace: 'return false;',
    heldBy: 'test/raft/driver/unmounted-volume.test.ts',
  },
  {
    name: 'lost-term-comes-again',
    origin: plantedByUs,
    breaks:
      'A lone node that lost the end of its log reuses a term, although other nodes may have entries of that term.',
    file: 'src/raft/storage/open-folder.ts',
    find: 'termAbove: term(doubt?.lostTerm ?? 0),',
    replace: 'termAbove: term(0),',
    heldBy: 'test/raft/storage/folder-without-peers.test.ts',
  },
  {
    name: 'heartbeat-repeated-to-a-new-folder',
    origin: plantedByUs,
    breaks:
      'A leader repeats its last heartbeat to a node with a new folder, which lacks the entries that it commits.',
    file: 'src/raft/driver/frames.ts',
    find: '    this.#lastHeartbeats.delete(peer);\n',
    replace: '',
  },
];
