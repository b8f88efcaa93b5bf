import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in Raft's driver. */
export const driverBugs: readonly Mutant[] = [
  {
    name: 'driver-request-answered-too-early',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'Any finished snapshot completes all requests, so a backup lacks acknowledged commands.',
    file: 'src/raft/driver/snapshots.ts',
    find: 'this.#completeRequests(meta.index, `took',
    replace: 'this.#completeRequests(Infinity, `took',
    heldBy: 'test/simulation/driver.ci.test.ts',
  },
  {
    name: 'driver-postponed-without-delay',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'The end of a heavy load starts the postponed snapshots of all nodes at once.',
    file: 'src/raft/driver/snapshots.ts',
    find: 'return this.#drawJitter() * Math.max(SPREAD_MS, SPREAD_SNAPSHOTS * this.#lastTookMs);',
    replace: 'return 0;',
    heldBy: 'test/simulation/driver.ci.test.ts',
  },
  {
    name: 'driver-learner-drops-its-replacement',
    origin: shippedBy('Conclave', '0.8.0'),
    breaks: 'A member stays for good if its successor is replaced before it votes.',
    file: 'src/raft/driver/membership-policy.ts',
    find: 'const inherited = removed.replaces;',
    replace: "const inherited = removed.role === 'voter' ? removed.replaces : null;",
    heldBy: 'test/simulation/replacement-chain.ci.test.ts',
  },
  {
    name: 'driver-replaced-machine-returns',
    origin: shippedBy('Conclave', '0.8.0'),
    breaks: 'A replaced machine takes the place of its successor while that restarts.',
    file: 'src/raft/driver/leader-duties.ts',
    find: 'withRetiredFolders(members, nextMembers)',
    replace: 'nextMembers',
    heldBy: 'test/raft/driver/retired-folders.test.ts',
  },
  {
    name: 'driver-caught-up-as-earlier-member',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A member that is removed and added again votes at once, even with an empty log.',
    file: 'src/raft/driver/membership-policy.ts',
    find: 'this.#catchUp.forget(first.request.member.id);',
    replace: 'void first.request.member.id;',
    heldBy: 'test/raft/driver/membership-policy.test.ts',
  },
  {
    name: 'driver-deposed-leader-reports-done',
    origin: plantedByUs,
    breaks: 'A deposed leader reports an uncommitted change as done.',
    file: 'src/raft/driver/leader-duties.ts',
    find: "if (reason === 'removed') this.#policy?.committed();",
    replace: 'this.#policy?.committed();',
    heldBy: 'test/raft/driver/disturbed-exchanges.ci.test.ts',
  },
];
