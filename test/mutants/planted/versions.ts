import { plantedByUs, type Mutant } from '../mutant.ts';

/** Planted bugs in rolling upgrades. */
export const versionBugs: readonly Mutant[] = [
  {
    name: 'version-raised-without-all',
    origin: plantedByUs,
    breaks: 'The cluster version is raised although a member runs a release that cannot read it.',
    file: 'src/raft/driver/version-upgrade.ts',
    find: '  if (outdated.length > 0)\n',
    replace: '  if (outdated.length === others.length + 1)\n',
  },
  {
    name: 'version-raised-without-the-absent',
    origin: plantedByUs,
    breaks:
      'The upgrade check skips unreachable members, so the cluster version is raised although they may not support it.',
    file: 'src/raft/driver/version-upgrade.ts',
    find: 'const others = members.map(({ id }) => id).filter((id) => id !== self);',
    replace: 'const others = members.map(({ id }) => id).filter((id) => id !== self && greetings.has(id));',
  },
  {
    name: 'next-version-written-too-early',
    origin: plantedByUs,
    breaks:
      'A node writes in its newest format before the cluster version is raised, so older nodes cannot read it.',
    file: 'src/raft/driver/sessions.ts',
    find: 'writtenIn(applier.versions.writes);',
    replace: 'writtenIn(program.reads.highest);',
  },
  {
    name: 'versions-not-in-snapshot',
    origin: plantedByUs,
    breaks: 'Snapshots omit the cluster version, so a restored replica returns to the initial version.',
    file: 'src/raft/driver/applier.ts',
    find: 'encodeSnapshotHead({ versions: this.#versions, sessions: this.#sessions });',
    replace: 'encodeSnapshotHead({ versions: FIRST_VERSIONS, sessions: this.#sessions });',
  },
  {
    name: 'behaviour-not-in-snapshot',
    origin: plantedByUs,
    breaks:
      'Restoring a snapshot ignores the version of the rules, so the replica uses the first rules and diverges.',
    file: 'src/chat/snapshot/snapshot-restore.ts',
    find: '    state.rules = rules;\n',
    replace: '',
  },
  {
    name: 'old-entries-by-new-rules',
    origin: plantedByUs,
    breaks:
      'A node applies every entry with its newest rules instead of the version set in the log, so replicas diverge.',
    file: 'src/chat/chat-machine.ts',
    find: 'const decide = this.#rulesOf(state.rules);',
    replace: 'const decide = this.#rulesOf(this.#rules.length);',
  },
];
