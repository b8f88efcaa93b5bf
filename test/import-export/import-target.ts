/* Runs imports and dry runs against an in-memory chat instead of a cluster. */

import { createHash } from 'node:crypto';
import { shellCommand, type CommandOptions } from '../../src/base/shell-command.ts';
import type { Archive } from '../../src/import-export/archive.ts';
import {
  ImportRun,
  type Batch,
  type ImportResult,
  type ImportTarget,
} from '../../src/import-export/import-run.ts';
import { accessReport } from '../../src/import-export/access-report.ts';
import { reviewAccess } from '../../src/import-export/access.ts';
import {
  NOTHING_LOST,
  afterRevoking,
  findLostRights,
  revokeLostRights,
} from '../../src/import-export/lost-rights.ts';
import { findGaps, withEarlierOrigin, withReusedNames } from '../../src/import-export/earlier-import.ts';
import { findNewMembers } from '../../src/import-export/new-members.ts';
import { originOf, planFor } from '../../src/import-export/plan.ts';
import { openArchive, survey } from '../../src/import-export/survey.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { accountIndex } from '../../src/chat/ids.ts';
import { n1, type Chat, type TestConnection } from '../chat/harness.ts';
import { READ_BYTES } from './export-fixtures.ts';

const NODE: TestConnection = { node: n1, number: 0 };

export interface ImportChoices {
  readonly same?: readonly string[] | null;
  readonly guests?: readonly string[];
  readonly asGuests?: readonly string[];
  /** Like `--keep-access`, which revokes nothing. */
  readonly keepAccess?: true;
  /** Simulates a lost connection after this many batches. */
  readonly maxBatches?: number;
  /** Simulates an earlier release whose first batch ended after this many lines, and was its last. */
  readonly maxLines?: number;
  /** Simulates an earlier release whose batches lacked this field. */
  readonly without?: 'comments' | 'oldName';
  /** Called before each batch is applied. */
  readonly beforeBatch?: () => void;
  /** Simulates a full disk once `uploaded` has this many files. */
  readonly maxFiles?: number;
  /** Collects the IDs of uploaded files. */
  readonly uploaded?: string[];
}

/**
 * An `ImportTarget` that applies commands directly to `chat`. `bring` and `bring-people` are the stored kinds
 * of the commands that import messages and accounts.
 */
const importTargetFor = (
  chat: Chat,
  archive: Archive,
  {
    maxBatches = Infinity,
    maxFiles = Infinity,
    maxLines,
    without,
    uploaded = [],
    beforeBatch,
  }: ImportChoices,
): ImportTarget => {
  let batches = 0;
  return {
    readFacts: async () => chat.machine.exportViews().facts(),
    linesOf: linesOf(chat),
    async createAccounts(people, from, role) {
      const accounts = people.map(({ source, name, status, hasSharedMail }) => ({
        origin: originOf(archive, source),
        account: accountIndex(
          status === 'same'
            ? (chat.machine
                .exportViews()
                .facts()
                .people.find((it) => it.name === name)?.account ?? 0)
            : 0,
        ),
        name,
        displayName: source.displayName,
        mail: hasSharedMail === true ? '' : source.mail,
        passwordHash: 'x',
        forMs: 1,
      }));
      chat.do(NODE, {
        kind: 'bring-people',
        operator: 'root',
        from,
        people: accounts,
        ...(role === 'guest' && { asGuests: true }),
      });
    },
    async importBatch(batch: Batch) {
      batches += 1;
      if (batches > maxBatches) throw new Error('the cable is out');
      beforeBatch?.();
      const lines = batch.lines.slice(0, maxLines);
      const body = { kind: 'bring', ...batch, lines, ...(without && { [without]: undefined }) };
      const result = chat.do(NODE, body as unknown as CommandBody);
      if (maxLines !== undefined) throw new Error('the cable is out');
      if (result.kind === 'done') return { kind: 'done', lastMs: result.wallTimeMs };
      return { kind: result.kind === 'full' ? 'full' : 'taken' };
    },
    upload: async ({ id, name, bytes }) => {
      if (uploaded.length >= maxFiles) throw new Error('the disk is full');
      uploaded.push(id);
      const fileId = createHash('sha256').update(id).digest('hex').slice(0, 32);
      return { id: fileId, name, bytes, type: 'image/png', checksum: 'c', width: null, height: null };
    },
  };
};

const linesOf = (chat: Chat) => async (origin: string) => chat.machine.exportViews().importedLines(origin, 0);

/** The report on access and earlier imports that a dry run prints. */
export async function dryRunIn(chat: Chat, path: string, choices: ImportChoices = {}): Promise<string> {
  const view = chat.machine.exportViews();
  const facts = view.facts();
  const archive = withEarlierOrigin(await openArchive(path, READ_BYTES), facts);
  const plan = planFor(archive, facts, {
    ...choices,
    samePersonNames: choices.same ?? null,
    takeNames: false,
  });
  const found = await survey(archive, plan, () => undefined);
  const lost = choices.keepAccess
    ? NOTHING_LOST
    : await findLostRights(archive, found, plan, facts, linesOf(chat));
  const after = afterRevoking(facts, lost);
  const review = reviewAccess(archive, plan, after);
  const gaps = await findGaps(archive, found, after, review, linesOf(chat));
  found.lines.close();
  const joined = new Map(facts.rooms.map(({ origin }) => [origin, view.importedLines(origin, 0).joined]));
  const commands = {
    cluster: (words: string, name = '') => `$ ${words} ${name}`,
    importAgain: (more: CommandOptions) => shellCommand('$ import', [], more),
  };
  const newMembers = findNewMembers(archive, found, plan, after, review);
  return accessReport(archive, plan, { review, gaps, lost, newMembers, joined }, commands).join('\n');
}

/** Imports the export at `path` into `chat`, with the same steps as `conclave import`. */
export async function importInto(
  chat: Chat,
  path: string,
  choices: ImportChoices = {},
): Promise<ImportResult> {
  const facts = chat.machine.exportViews().facts();
  const { same: samePersonNames = null, guests = [], asGuests = [] } = choices;
  const archive = withReusedNames(
    withEarlierOrigin(await openArchive(path, READ_BYTES), facts),
    facts,
    samePersonNames ?? [],
  );
  const plan = planFor(archive, facts, { samePersonNames, guests, asGuests, takeNames: false });
  const found = await survey(archive, plan, () => undefined);
  try {
    const lost = choices.keepAccess
      ? NOTHING_LOST
      : await findLostRights(archive, found, plan, facts, linesOf(chat));
    await revokeLostRights(lost, archive.format, {
      revoke: async (it) =>
        void chat.do(NODE, { kind: 'revoke-imported', operator: 'root', ...it } as CommandBody),
      ban: async (name, note) =>
        void chat.do(NODE, { kind: 'operate', operator: 'root', command: { kind: 'ban', name, note } }),
    });
    return await new ImportRun(
      archive,
      found,
      plan,
      importTargetFor(chat, archive, choices),
      () => undefined,
    ).run('what-fits');
  } finally {
    found.lines.close();
    await archive.close();
  }
}
