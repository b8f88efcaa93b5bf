import { shippedBy, type Mutant } from '../mutant.ts';

const heldBy = 'test/operating/commands.deep.test.ts';

/** Planted bugs in the operator's commands for backups and machines. */
export const operatingBugs: readonly Mutant[] = [
  {
    name: 'only-node-replaced-by-an-empty-chat',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks:
      'The successor of the only node starts alone in its configuration, and founds a cluster of its own.',
    file: 'src/cli/setup/new-node.ts',
    find: '  if (others.length <= 1) return undefined;\n',
    replace: '',
    heldBy,
  },
  {
    name: 'member-removed-before-its-files-are-copied',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'The leader removes a member without waiting for copies of its files.',
    file: 'src/node/membership-changes.ts',
    find: 'return this.#guard.objection(members, id, cause);',
    replace: 'return null;',
    heldBy,
  },
  {
    name: 'backup-skips-files-that-do-not-fit',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A backup takes a file that it cannot write for one that no node has, and succeeds.',
    file: 'src/cli/admin/backup.ts',
    find: 'downloads.saveFile(snapshot, file, path))',
    replace: "downloads.saveFile(snapshot, file, path).catch(() => 'lost'))",
    heldBy,
  },
  {
    name: 'backup-files-compared-by-size',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A damaged file of the right size passes --verify, and spreads to later backups.',
    file: 'src/node/backups/backup-files.ts',
    find: "return hash.digest('hex') === checksum ? 'intact' : 'damaged';",
    replace: "return 'intact';",
    heldBy,
  },
  {
    name: 'backup-recorded-at-download',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A backup counts as the last one once its snapshot is read, even if the command then fails.',
    file: 'src/transport/http/admin/backup-routes.ts',
    find: 'if (!confirmsLater) source.recordBackup();',
    replace: 'source.recordBackup();',
    heldBy,
  },
  {
    name: 'running-snapshot-answers-later-request',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks:
      'A request for a snapshot is answered with one that began before it, and lacks acknowledged messages.',
    file: 'src/raft/driver/snapshots.ts',
    find: 'if (request.index <= coveredIndex) request.done',
    replace: 'if (coveredIndex >= 0) request.done',
    heldBy,
  },
  {
    name: 'recover-hides-newer-folder',
    origin: shippedBy('Conclave', '0.8.0'),
    breaks: 'A recovery from a named node calls a newer folder on the same machine just as recent.',
    file: 'src/cli/admin/recover.ts',
    find: "isBefore(chosen, other) ? 'newer' : 'just as recent'",
    replace: "'just as recent'",
    heldBy,
  },
  {
    name: 'recover-ignores-files-of-neighbors',
    origin: shippedBy('Conclave', '0.8.0'),
    breaks: 'A recovery leaves out a file that another node on the same machine has.',
    file: 'src/cli/admin/recover.ts',
    find: 'otherFolders.map(filesFolder)',
    replace: '[]',
    heldBy,
  },
  {
    name: 'export-copies-a-damaged-file',
    origin: shippedBy('Conclave', '0.8.1'),
    breaks: 'An export includes a file that does not match its checksum.',
    file: 'src/cli/import-export/export-command.ts',
    find: 'checked.intact.map(',
    replace: '[...checked.intact, ...checked.damaged].map(',
    heldBy,
  },
];
