/*
 * Runs `conclave import` with a small Slack export of one user and one channel. The round ends with `--undo`,
 * so that the model of the chat need not know the imported room.
 */

import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import yazl from 'yazl';
import { check, checkNone, hasContent } from '../claims.ts';
import { namesOf } from '../ledger.ts';
import type { Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';
import { recordsIn } from './exports.ts';

const DELETE_ADVICE = 'Delete it when';
const TEXTS = ['first words', 'second words', 'third words'];

interface Workspace {
  /** The name of its user, and of its channel. */
  readonly name: string;
  /** The files of the first messages. */
  readonly files: readonly { readonly id: string; readonly name: string; readonly content: Buffer }[];
  readonly path: string;
}

/** Imports a copy with the `damage`, and then the intact export. `isComplete` omits `--accept-loss`. */
export async function importChat(operator: Operator, choices: Choices<'import'>): Promise<void> {
  const { world, subject } = operator;
  const { site } = world;
  const workspace: Workspace = {
    name: `team${randomBytes(3).toString('hex')}`,
    files: [300, 70_000].map((bytes, at) => ({
      id: `F012AB${at}`,
      name: `old-${at}.bin`,
      content: randomBytes(bytes),
    })),
    path: join(site.desk, 'slack.zip'),
  };
  const zip = await zipOf(workspace);
  const args = ['import', workspace.path, '--yes', ...(choices.isComplete ? [] : ['--accept-loss'])];

  if (choices.damage !== 'none') {
    world.note(`(the ${choices.damage} of the export is damaged)`);
    writeFileSync(workspace.path, damaged(zip, workspace, choices.damage));
    await importDamaged(operator, workspace, args);
    world.reached.add(`import finds a damaged ${choices.damage}`);
  }

  writeFileSync(workspace.path, zip);
  await operator.beginTroubles();
  const prepare: Task['prepare'] =
    async () =>
    ({ code, stdout }) => {
      check(code !== 0 || stdout.includes(DELETE_ADVICE), 'the import of an intact export is incomplete');
      return code === 0 ? 'done' : 'not-done';
    };
  await operator.persist({ node: subject, args, disk: site.desk, prepare }, () => site.startMembers());

  await operator.endTroubles();
  await site.startMembers();
  await checkImported(operator, workspace);
  await undo(operator, workspace);
}

/** Nothing is compressed, so that a changed byte is noticed only by its checksum. */
function zipOf({ name, files }: Workspace): Promise<Buffer> {
  const zip = new yazl.ZipFile();
  const add = (path: string, content: Buffer): void => zip.addBuffer(content, path, { compress: false });
  const addList = (path: string, record: object): void => add(path, Buffer.from(JSON.stringify([record])));

  addList('users.json', { id: 'U1', team_id: `T${name}`, name });
  addList('channels.json', { id: `C${name}`, name, members: ['U1'] });
  for (const [day, text] of TEXTS.entries()) {
    const attached = files.slice(day, day + 1).map((file) => ({ id: file.id, name: file.name }));
    addList(`${name}/2020-09-1${day}.json`, { user: 'U1', ts: `160000000${day}.1`, text, files: attached });
  }
  for (const file of files) add(`__uploads/${file.id}/${file.name}`, file.content);

  zip.end();
  return buffer(zip.outputStream);
}

function damaged(zip: Buffer, { files }: Workspace, part: 'text' | 'file' | 'end'): Buffer {
  if (part === 'end') return zip.subarray(0, -30);

  const at = zip.indexOf(part === 'text' ? TEXTS[1]! : files[1]!.content);
  return Buffer.from(zip).fill(zip[at]! ^ 1, at, at + 1);
}

/** The command must name the damage. It either stops, or advises `--undo`, which the operator then runs. */
async function importDamaged(
  operator: Operator,
  workspace: Workspace,
  args: readonly string[],
): Promise<void> {
  const { code, stdout, stderr } = await operator.world.conclave(operator.subject, args);
  check(/checksum|is damaged/.test(stdout + stderr), 'the command does not name the damage');
  check(!stdout.includes(DELETE_ADVICE), 'the command advises deleting an export that it could not read');
  if (code !== 0) return;

  check(args.includes('--accept-loss'), 'the import has skipped something without --accept-loss');
  check(stdout.includes('--undo'), 'the command does not say how to get the rest');
  await undo(operator, workspace);
}

/** However often the import was interrupted, the chat has each message once, and each file intact. */
async function checkImported({ world, subject }: Operator, { name, files }: Workspace): Promise<void> {
  const folder = mkdtempSync(join(world.site.desk, 'imported-'));
  const { stdout } = await world.conclave(subject, ['users', 'export', name, '--files', folder]);
  const records = recordsIn(stdout);

  const texts = records.flatMap(({ text = '' }) => /\w+ words/.exec(text) ?? []);
  check(texts.join() === TEXTS.join(), `the chat has the imported messages: ${texts.join(', ')}`);

  const lacking = files.filter(
    ({ content }) => !records.some(({ savedAs }) => savedAs && hasContent(join(folder, savedAs), content)),
  );
  checkNone(namesOf(lacking), 'the chat has no intact copy of');
  check(
    records.some(({ kind }) => kind === 'room'),
    'the imported room lacks its member',
  );

  const passwords = readFileSync(join(world.site.desk, 'welcome.csv'), 'utf8');
  check(passwords.includes(`,${name},`), 'the one-time password is lost');
}

async function undo({ world, subject }: Operator, { name, path }: Workspace): Promise<void> {
  const { code } = await world.conclave(subject, ['import', path, '--undo', '--yes']);
  check(code === 0, '--undo fails');

  const { stdout } = await world.conclave(subject, ['users', 'export', name]);
  check(!stdout.includes('"kind":"message"'), 'the imported messages still take space after --undo');
}
