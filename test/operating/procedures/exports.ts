/* Runs `conclave export` and `users export`. Each has everything, or names what it lacks. */

import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { openFiles } from '../../../src/import-export/archive-files.ts';
import { check, checkNone, hasContent, isPrivate } from '../claims.ts';
import { POST_NAME, namesOf } from '../ledger.ts';
import type { Attempt, Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';
import type { World } from '../world.ts';
import { BAD_SNAPSHOT, ensureBackup } from './backups.ts';

/** Converts the backup `name`, after `damages` have struck it. */
export async function exportChat(operator: Operator, { name, damages }: Choices<'export'>): Promise<void> {
  const { world, subject } = operator;
  const { shelf, site } = world;
  await operator.beginTroubles();
  await ensureBackup(operator, name);

  for (const damage of damages) {
    world.note(`(the ${damage.part} of ${name} is ${damage.damage})`);
    shelf.damage(name, damage);
  }

  const folder = mkdtempSync(join(site.desk, 'export-'));
  const zip = join(folder, 'chat.zip');
  const args = ['export', shelf.pathOf(name), zip];
  if (!shelf.inspect(name).isSnapshotIntact) {
    await operator.expectRefusal(subject, args, BAD_SNAPSHOT, folder);
    await ensureBackup(operator, name);
  }

  const prepare: Task['prepare'] = async () => {
    rmSync(zip, { force: true });
    return async (attempt) => {
      check(!hasFinished(attempt) || existsSync(zip), 'there is no export');
      if (existsSync(zip)) await checkZip(world, name, zip, attempt);
      if (hasFinished(attempt))
        checkNone(
          readdirSync(folder).filter((it) => it !== 'chat.zip'),
          'the command has left',
        );
      return hasFinished(attempt) ? 'again' : 'not-done';
    };
  };
  const ownCause = (): RegExp | null => (hasFaultyFile(world, name) ? FAULTY_FILES : null);
  await operator.persist({ node: subject, args, disk: folder, prepare, ownCause }, () => site.startMembers());
}

const FAULTY_FILES = /(?:Damaged|Missing) files: /;

const hasFaultyFile = ({ shelf }: World, backup: string): boolean => shelf.inspect(backup).faulty.length > 0;

const hasDamagedFile = ({ shelf }: World, backup: string): boolean =>
  shelf.inspect(backup).faulty.some(({ id }) => existsSync(join(`${shelf.pathOf(backup)}.files`, id)));

/** Whether `export` has written all that it could, and has printed its report. */
const hasFinished = ({ code, stderr, interruption }: Attempt): boolean =>
  code === 0 || (code === 1 && FAULTY_FILES.test(stderr) && interruption !== 'output-fills');

/** A zip file with its final name must have the backup's posts, and exactly its intact files. */
async function checkZip(world: World, backup: string, zip: string, attempt: Attempt): Promise<void> {
  const { posts, intact, excused, faulty } = world.shelf.inspect(backup);
  const entries = new Map<string, Buffer>();
  const archive = await openFiles(zip);
  for (const path of archive.names) entries.set(basename(path), await buffer(await archive.open(path)));
  archive.close();

  const leftOut = namesOf([...excused, ...faulty]);
  const lacking = intact.filter(({ name, content }) => entries.get(name)?.equals(content) !== true);
  checkNone(
    posts.filter((name) => !entries.get('import.jsonl')!.includes(name)),
    'the export lacks the posts',
  );
  checkNone(namesOf(lacking), 'the export has no intact copy of');
  checkNone(
    leftOut.filter((name) => entries.has(name)),
    'the export has damaged copies of',
  );
  check(isPrivate(zip), 'other users of the machine can read the export');
  if (!hasFinished(attempt)) return;

  check(attempt.stdout.includes(`, ${intact.length} file`), `the export has ${intact.length} files`);
  checkNone(
    leftOut.filter((name) => !attempt.stderr.includes(name)),
    'the command does not name the missing files',
  );
  check(attempt.code !== 0 || faulty.length === 0, 'the command succeeds although a file is faulty');
  if (hasDamagedFile(world, backup)) world.reached.add('export finds a damaged file');
}

/** The fields of a user's export that the checks read. */
interface UserRecord {
  readonly kind: string;
  readonly text?: string;
  readonly name?: string;
  readonly savedAs?: string | null;
}

export const recordsIn = (output: string): readonly UserRecord[] =>
  output
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as UserRecord);

/** Exports the chat's user. With `savesFiles`, the command gets a folder for the files. */
export async function exportUser(operator: Operator, { savesFiles }: Choices<'users export'>): Promise<void> {
  const { world, subject } = operator;
  const { ledger, site } = world;
  const disk = mkdtempSync(join(site.desk, 'user-'));
  const folder = join(disk, 'files');
  await operator.beginTroubles();

  const prepare: Task['prepare'] = async () => {
    const { promises } = ledger;
    return (attempt) => {
      const lacksFiles = attempt.code !== null && attempt.stderr.includes('the export lacks');
      const hasAllRecords = attempt.code === 0 || (lacksFiles && attempt.interruption !== 'output-fills');
      if (!hasAllRecords) return 'not-done';

      const posts = recordsIn(attempt.stdout).flatMap(({ text = '' }) => POST_NAME.exec(text) ?? []);
      ledger.checkCopy('the export', posts, promises);
      return !savesFiles || hasAllObtainableFiles(world, folder, posts, attempt) ? 'again' : 'not-done';
    };
  };

  // A file can be lost, or be deleted while the command runs. A restarted node must first apply its log.
  const ownCause = (): RegExp | null => {
    const gone = namesOf(ledger.allFiles.filter((file) => !ledger.files.includes(file)));
    const causes = [...gone, ...(operator.isDisturbed ? ['has just started'] : [])];
    return causes.length === 0 ? null : new RegExp(causes.join('|'));
  };
  const args = ['users', 'export', 'ann', ...(savesFiles ? ['--files', folder] : [])];
  await operator.persist({ node: subject, args, disk, prepare, ownCause }, () => site.startMembers());
}

/** Checks that the file of each post is saved intact, or is named in a failure. */
function hasAllObtainableFiles(
  world: World,
  folder: string,
  posts: readonly string[],
  attempt: Attempt,
): boolean {
  const savedNames = new Map(recordsIn(attempt.stdout).map(({ name, savedAs }) => [name, savedAs]));
  check(isPrivate(folder), 'other users of the machine can list the files');

  let hasAll = true;
  for (const file of world.ledger.filesAmong(posts)) {
    const savedAs = savedNames.get(file.name);
    if (typeof savedAs === 'string') {
      check(hasContent(join(folder, savedAs), file.content), `the export has no intact copy of ${file.name}`);
      check(isPrivate(join(folder, savedAs)), `other users of the machine can read ${file.name}`);
      continue;
    }

    check(attempt.code !== 0 && attempt.stderr.includes(file.name), `${file.name} is silently missing`);
    if (world.ledger.files.includes(file)) hasAll = false;
    if (attempt.stderr.includes('damaged copy')) world.reached.add('users export finds a damaged file');
  }
  return hasAll;
}
