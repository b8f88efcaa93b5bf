/*
 * Undoes an import. An origin is the ID that something had in the export. A conversation's origin starts with
 * that of its source chat, followed by a space, which is how an import's conversations are found.
 */

import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { countWithNoun } from '../../base/count-with-noun.ts';
import { workspaceOf } from '../../chat/state/origins.ts';
import { withEarlierOrigin } from '../../import-export/earlier-import.ts';
import { section, truncatedList, type CommandFormatter } from '../../import-export/report.ts';
import { openArchive } from '../../import-export/survey.ts';
import type { ImportFacts, KnownRoom } from '../../chat/views/export-views.ts';
import type { ClusterOptions } from '../api/query-cluster.ts';
import { CliError, EXIT, printLines } from '../output.ts';
import { ImportCluster } from './import-cluster.ts';

/** The maximum number of conversations that one request removes. */
const BATCH_SIZE = 100;

/**
 * `conclave import FILE --undo`: lists the rooms of an import, and with `--yes` removes them. Rooms with
 * posts since the import are kept.
 * @param file the export, or its origin (the ID of the source chat) as the audit log shows it.
 * @throws {CliError} if nothing was imported from it.
 */
export async function undoImport(
  file: string,
  options: ClusterOptions & { readonly yes?: boolean },
  maxReadBytes: number,
  commands: CommandFormatter,
): Promise<number> {
  // Only the export's origin and its list of rooms are needed, so it is closed at once.
  const archive = existsSync(file) ? await openArchive(file, maxReadBytes) : null;
  await archive?.close();

  const cluster = await ImportCluster.connect(archive?.origin ?? file, options);
  try {
    const facts = await cluster.readFacts();
    const chatOrigin = archive === null ? file : withEarlierOrigin(archive, facts).origin;
    const { toRemove, toKeep } = importedRooms(chatOrigin, facts);
    if (toRemove.length + toKeep.length === 0) throw notImportedError(file, facts);

    if (options.yes !== true) {
      printPreview(chatOrigin, { toRemove, toKeep }, commands);
      return EXIT.ok;
    }

    const count = await removeAll(cluster, chatOrigin, toRemove);
    await untilSpaceIsFree(cluster);
    printLines(
      `Removed ${countWithNoun(count, 'imported conversation')}.`,
      ...describeKept(toKeep).map((text) => `Kept ${text}`),
    );
    return EXIT.ok;
  } finally {
    cluster.close();
  }
}

/** Prints what `--yes` would remove and keep. */
function printPreview(
  chatOrigin: string,
  { toRemove, toKeep }: ImportedRooms,
  commands: CommandFormatter,
): void {
  const removesAny = toRemove.length > 0;
  const messageCount = toRemove.reduce((sum, room) => sum + room.lines, 0);
  const removed = removesAny
    ? `${describeRooms(toRemove)}, with ${countWithNoun(messageCount, 'message')}`
    : 'nothing';
  const howToRemove = removesAny ? ` To remove them: ${commands.importAgain({ undo: true, yes: true })}` : '';

  printLines(
    `${chatOrigin} was imported here.`,
    '',
    ...section('removes', [removed]),
    ...section('keeps', [
      ...describeKept(toKeep),
      `All accounts. To delete one: ${commands.cluster('users delete NAME --dry-run')}`,
    ]),
    '',
    `Nothing was changed.${howToRemove}`,
  );
}

/** One sentence about the conversations that stay, or none. */
const describeKept = (rooms: readonly KnownRoom[]): readonly string[] =>
  rooms.length === 0 ? [] : [`${describeRooms(rooms)}, because somebody has posted there since the import.`];

/**
 * Removes the conversations, repeating because long ones are removed in parts. One that gets a new message
 * meanwhile is kept.
 * @returns how many were removed.
 */
async function removeAll(
  cluster: ImportCluster,
  chatOrigin: string,
  toRemove: readonly KnownRoom[],
): Promise<number> {
  let count = 0;
  let remaining = toRemove;
  let previousLines = Infinity;
  while (remaining.length > 0) {
    for (let start = 0; start < remaining.length; start += BATCH_SIZE)
      count += await cluster.undo(
        chatOrigin,
        remaining.slice(start, start + BATCH_SIZE).map(({ origin }) => origin),
      );

    remaining = importedRooms(chatOrigin, await cluster.readFacts()).toRemove;
    const remainingLines = remaining.reduce((sum, room) => sum + room.lines, 0);
    // Stop if a round removed nothing.
    if (remainingLines >= previousLines) break;
    previousLines = remainingLines;
  }
  return count;
}

const POLL_EVERY_MS = 250;
const MAX_POLLS_WITHOUT_PROGRESS = 40;

/**
 * Waits while the cluster deletes the last lines and files in the background. An import that followed at once
 * would count them against the limits, and skip what then seems not to fit.
 */
async function untilSpaceIsFree(cluster: ImportCluster): Promise<void> {
  let fewestLines = Infinity;
  for (let idlePolls = 0; idlePolls < MAX_POLLS_WITHOUT_PROGRESS;) {
    const { isDeleting, history } = await cluster.readFacts();
    if (isDeleting !== true) return;

    idlePolls = history < fewestLines ? 0 : idlePolls + 1;
    fewestLines = Math.min(fewestLines, history);
    await sleep(POLL_EVERY_MS);
  }
}

interface ImportedRooms {
  /** Conversations without posts since the import. An undo removes only these. */
  readonly toRemove: readonly KnownRoom[];
  readonly toKeep: readonly KnownRoom[];
}

function importedRooms(chatOrigin: string, { rooms }: ImportFacts): ImportedRooms {
  const imported = rooms.filter(({ origin }) => origin.startsWith(`${chatOrigin} `));
  const endsWithImportedMessage = ({
    lastMs: lastMessageMs,
    broughtMs: lastImportedMs,
  }: KnownRoom): boolean => lastMessageMs === lastImportedMs;
  return {
    toRemove: imported.filter(endsWithImportedMessage),
    toKeep: imported.filter((room) => !endsWithImportedMessage(room)),
  };
}

function notImportedError(file: string, { rooms }: ImportFacts): CliError {
  const chatOrigins = new Set(rooms.flatMap(({ origin }) => (origin === '' ? [] : [workspaceOf(origin)])));
  const quoted = Array.from(chatOrigins, (origin) => `"${origin}"`).join(' and ');
  const hint = ` Earlier imports: ${quoted}. If the export is gone, pass one of these instead of the file.`;
  return new CliError(`nothing was imported from ${file}.${chatOrigins.size === 0 ? '' : hint}`);
}

function describeRooms(rooms: readonly KnownRoom[]): string {
  // Direct messages have no name, and the name of a group conversation contains `~`.
  const roomNames = rooms.flatMap(({ name }) => (name === '' || name.includes('~') ? [] : [name]));
  const unnamedCount = rooms.length - roomNames.length;
  return [
    ...(roomNames.length > 0 ? [truncatedList(roomNames)] : []),
    ...(unnamedCount > 0 ? [countWithNoun(unnamedCount, 'private conversation')] : []),
  ].join(', and ');
}
