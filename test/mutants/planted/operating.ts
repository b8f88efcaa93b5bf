import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const COMMANDS_TEST = 'test/operating/commands.test.ts';
const BACKUP_SOURCE = 'src/cli/admin/backup.ts';
const DRAFT_SOURCE = 'src/cli/admin/backup-draft.ts';
const DOWNLOADS_SOURCE = 'src/cli/admin/backup-downloads.ts';
const RESTORE_SOURCE = 'src/cli/admin/restore.ts';
const JOIN_SOURCE = 'src/cli/setup/join.ts';
const RESTART_SOURCE = 'src/cli/setup/restart.ts';
const PERMIT_SOURCE = 'src/transport/http/admin/restart-routes.ts';

const bugs: readonly Mutant[] = [
  {
    name: 'only-node-replaced-by-an-empty-chat',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks:
      'The successor of the only node starts alone in its configuration, and founds a cluster of its own.',
    file: 'src/cli/setup/new-node.ts',
    find: '  if (others.length <= 1) return undefined;\n',
    replace: '',
  },
  {
    name: 'member-removed-before-its-files-are-copied',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'The leader removes a member without waiting for copies of its files.',
    file: 'src/node/membership-changes.ts',
    find: 'return this.#guard.objection(members, id);',
    replace: 'return null;',
  },
  {
    name: 'backup-skips-files-that-do-not-fit',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A backup takes a file that it cannot write for one that no node has, and succeeds.',
    file: BACKUP_SOURCE,
    find: 'downloads.saveFile(snapshot, file, path));',
    replace: "downloads.saveFile(snapshot, file, path).catch(() => 'lost'));",
  },
  {
    name: 'backup-files-compared-by-size',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A damaged file of the right size passes --verify, and spreads to later backups.',
    file: 'src/node/backups/backup-files.ts',
    find: "return hash.digest('hex') === checksum ? 'intact' : 'damaged';",
    replace: "return 'intact';",
  },
  {
    name: 'backup-recorded-at-download',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks: 'A backup counts as the last one once its snapshot is read, even if the command then fails.',
    file: 'src/transport/http/admin/backup-routes.ts',
    find: 'if (!confirmsLater) source.recordBackup();',
    replace: 'source.recordBackup();',
  },
  {
    name: 'running-snapshot-answers-later-request',
    origin: shippedBy('Conclave', '0.7.0'),
    breaks:
      'A request for a snapshot is answered with one that began before it, and lacks acknowledged messages.',
    file: 'src/raft/driver/snapshots.ts',
    find: 'if (request.index <= coveredIndex) request.done',
    replace: 'if (coveredIndex >= 0) request.done',
  },
  {
    name: 'backup-reuses-damaged-neighbor',
    origin: plantedByUs,
    breaks: 'A backup links the file of another backup without checking it.',
    file: DRAFT_SOURCE,
    find: "if ((await checkFile(path, file)) === 'intact') return true;",
    replace: 'if (existsSync(path)) return true;',
  },
  {
    name: 'backup-writes-through-a-link',
    origin: plantedByUs,
    breaks: 'A backup downloads a file into a link to the copy of another backup, and so changes that one.',
    file: DRAFT_SOURCE,
    find: '      rmSync(path, { force: true });\n    }\n    return false;',
    replace: '    }\n    return false;',
  },
  {
    name: 'backup-gives-up-file-of-dead-node',
    origin: plantedByUs,
    breaks: 'A file counts as lost although a node that is down may have it.',
    file: DOWNLOADS_SOURCE,
    find: "if (mayHaveIt.size === 0) return 'lost';",
    replace: "if (mayHaveIt.size < snapshot.members.length) return 'lost';",
  },
  {
    name: 'backup-never-confirmed',
    origin: plantedByUs,
    breaks: 'A complete backup is not recorded, so monitoring reports a missing one.',
    file: BACKUP_SOURCE,
    find: '  await downloads.confirm(snapshot);\n',
    replace: '',
  },
  {
    name: 'failed-backup-leaves-its-draft',
    origin: plantedByUs,
    breaks: 'A failed backup leaves its temporary files on the disk that it has filled.',
    file: BACKUP_SOURCE,
    find: '    draft.discard();\n',
    replace: '',
  },
  {
    name: 'verify-ignores-missing-files',
    origin: plantedByUs,
    breaks: '--verify calls a backup complete although files are missing.',
    file: 'src/cli/admin/describe-files.ts',
    find: "  ...nameFiles('Missing files', missing),\n",
    replace: '',
  },
  {
    name: 'restore-succeeds-without-files',
    origin: plantedByUs,
    breaks: 'A restore exits with 0 although it could not copy a file.',
    file: 'src/node/backups/restore-files.ts',
    find: '      problem ??= (error as Error).message;\n',
    replace: '',
  },
  {
    name: 'recover-ignores-survivors',
    origin: plantedByUs,
    breaks: 'A recovery goes ahead although a node that may still have data was not abandoned.',
    file: RESTORE_SOURCE,
    find: ' || !areAllAbandoned(survivors, options.without))',
    replace: ')',
  },
  {
    name: 'join-returns-before-removal',
    origin: plantedByUs,
    breaks: 'A replacement reports success while the old node is still a member.',
    file: 'src/cli/admin/membership-progress.ts',
    find: 'return isRemoved ? null : removalStage(replacedId, cluster);',
    replace: 'return null;',
  },
  {
    name: 'restart-stops-a-needed-node',
    origin: plantedByUs,
    breaks: 'A restart stops a node without which there is no majority.',
    file: RESTART_SOURCE,
    find: 'return spare > 0 || judgeCluster(withoutNode).healthy ? null :',
    replace: 'return spare >= 0 || judgeCluster(withoutNode).healthy ? null :',
  },
  {
    name: 'removal-needs-one-copy',
    origin: plantedByUs,
    breaks: 'A member is removed as soon as one remaining voter has its files, instead of a majority.',
    file: 'src/uploads/removal-risk.ts',
    find: 'earlier.has(id) ? majority : 1;',
    replace: '1;',
  },
  {
    name: 'join-forgets-its-rollback',
    origin: plantedByUs,
    breaks: 'A join that fails before its node runs leaves its files on the machine.',
    file: JOIN_SOURCE,
    find: '      rollBack(undo);\n',
    replace: '',
  },
  {
    name: 'backup-keeps-deleted-files',
    origin: plantedByUs,
    breaks: 'A backup keeps the files that only the older one of its name needed.',
    file: DRAFT_SOURCE,
    find: '    this.#removeFiles((name) => isFileId(name) && !savedIds.has(name));\n',
    replace: '',
  },
  {
    name: 'backup-files-not-synced',
    origin: plantedByUs,
    breaks: 'A power cut after a successful backup can lose the names of its files.',
    file: DRAFT_SOURCE,
    find: '    if (this.#added.size > 0) syncFolder(this.#folder);\n',
    replace: '',
  },
  {
    name: 'restore-links-the-backup',
    origin: plantedByUs,
    breaks: 'A restored cluster shares its files with the backup, so damage to one reaches the other.',
    file: RESTORE_SOURCE,
    find: "draft, 'copied');",
    replace: "draft, 'linked');",
  },
  {
    name: 'restore-reuses-message-ids',
    origin: plantedByUs,
    breaks: 'A restored cluster gives new messages the IDs that devices have already seen.',
    file: 'src/node/backups/saved-chat.ts',
    find: '  machine.skipMessageNumbers(maxMessagesSince(atMs, Date.now()));\n',
    replace: '',
  },
  {
    name: 'join-hides-outdated-configuration',
    origin: plantedByUs,
    breaks: 'A join does not report a configuration that it could not update.',
    file: JOIN_SOURCE,
    find: '  if (oldText === null) return false;',
    replace: '  if (oldText === null) return true;',
  },
  {
    name: 'restart-permit-for-everybody',
    origin: plantedByUs,
    breaks: 'The leader lets several nodes restart at once.',
    file: PERMIT_SOURCE,
    find: 'if (holder !== null && holder !== node) return',
    replace: "if (holder === '') return",
  },
  {
    name: 'restart-keeps-its-permit',
    origin: plantedByUs,
    breaks: 'A restart does not return its permit, and so keeps the other machines waiting.',
    file: PERMIT_SOURCE,
    find: '    if (permit?.node === node) permit = null;\n',
    replace: '',
  },
];

/** Planted bugs in the operator's commands for backups and machines. The generated runs catch all of them. */
export const operatingBugs: readonly Mutant[] = bugs.map((bug) => ({ ...bug, heldBy: COMMANDS_TEST }));
