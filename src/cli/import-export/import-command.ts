/*
 * `conclave import` imports an export of Slack or Mattermost. Its steps are:
 * 1. Open the export (`Archive`), and fetch the cluster's accounts, rooms and limits (`ImportFacts`).
 * 2. Decide which account and room each person and channel becomes (`Plan`).
 * 3. Read all messages once (`Survey`), and compare them with any earlier import (`Differences`).
 * 4. Print a report, or with `--yes` check that nothing would be lost, and run the import.
 * `--restrict` instead removes access that the export does not grant, and `--undo` removes an import. An
 * origin is the ID that a chat or conversation had in its export.
 */

import { countWithNoun } from '../../base/count-with-noun.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { MIB } from '../../base/units.ts';
import { accessReport, type Differences } from '../../import-export/access-report.ts';
import { NO_OWNER, reviewAccess, type AccessReview, type Exposure } from '../../import-export/access.ts';
import type { Archive, ArchiveFile } from '../../import-export/archive.ts';
import { closingLines, leftOutSection, obstacles, type Forecast } from '../../import-export/completeness.ts';
import {
  findFilesLeftOut,
  findGaps,
  type FileLeftOut,
  type Gap,
} from '../../import-export/earlier-import.ts';
import { HistoryFullError, ImportRun, type ImportResult } from '../../import-export/import-run.ts';
import {
  NOTHING_LOST,
  afterRevoking,
  findLostRights,
  revokeLostRights,
  type LostRights,
} from '../../import-export/lost-rights.ts';
import { findNewMembers } from '../../import-export/new-members.ts';
import {
  findExcesses,
  lossSections,
  dryRunReport,
  sameNamePrompt,
  section,
  type CommandFormatter,
} from '../../import-export/report.ts';
import { afterUnlinking } from '../../import-export/same-people.ts';
import { HOW_TO_ACCEPT_LOSS, LOSS_IS_FINAL } from '../../import-export/skipped-files.ts';
import { openArchive, survey, type Survey } from '../../import-export/survey.ts';
import type { ImportFacts } from '../../chat/views/export-views.ts';
import { ConfigError } from '../../config/config-error.ts';
import type { ClusterOptions } from '../api/query-cluster.ts';
import { RequestError } from '../api/query-node.ts';
import { CliError, EXIT, printError, printLines } from '../output.ts';
import { readAsOperator } from '../admin/people.ts';
import { guestObstacles } from './guest-options.ts';
import { ImportCluster, WELCOME_DAYS } from './import-cluster.ts';
import { planImport, splitNames, type NameOptions, type PlannedImport } from './name-options.ts';
import { deleteTemporaryAccounts, restrictRooms } from './restrict-rooms.ts';
import { undoImport } from './undo-import.ts';
import { writeWelcome } from './welcome-file.ts';

/** The command's options. Lists of names are separated by commas. */
export interface ImportOptions extends ClusterOptions, NameOptions {
  /** Carry out the import or the undo. Without it, the command only prints a report. */
  readonly yes?: boolean;
  /** Skip what a remedy could save, instead of stopping. */
  readonly acceptLoss?: boolean;
  /** The rooms from which to remove the access that the export does not grant. */
  readonly restrict?: string;
  /** Do not revoke rights that users have lost since an earlier import. */
  readonly keepAccess?: boolean;
  /** If false, files that the export only links to are not downloaded. */
  readonly files?: boolean;
  readonly undo?: boolean;
  /** The size limit for one JSON file or line of the export, in megabytes. */
  readonly readMb: number;
}

const DEFAULT_READ_MB = 100;

/**
 * `conclave import FILE`: a dry run, or with `--yes` an import.
 * @throws {CliError} or {ArchiveError} if the export cannot be read, or the operator has to decide something
 *   first.
 */
export async function importCommand(file: string, options: ImportOptions): Promise<number> {
  if (options.undo === true && options.restrict !== undefined)
    throw new CliError('--undo and --restrict cannot be combined. Pass one of them.');
  if (options.undo === true)
    return undoImport(file, options, options.readMb * MIB, followUpCommands(file, options));

  // If no cluster responds, `fetched` is a string that says why. A dry run works without a cluster.
  const fetched = await fetchImportFacts(options);
  const facts = typeof fetched === 'string' ? null : fetched;

  const whyImpossible = typeof fetched === 'string' ? fetched.replace(/^nothing was done: /, '') : '';
  const changesCluster = options.yes === true || options.restrict !== undefined;
  if (changesCluster && facts === null) throw new CliError(`nothing was imported: ${whyImpossible}`);

  const opened = await openArchive(file, options.readMb * MIB);
  let cluster: ImportCluster | null = null;
  try {
    const job = { ...planImport(opened, facts, options), options, commands: followUpCommands(file, options) };
    if (facts === null) {
      await withSurvey(job, async (surveyed) =>
        printLines(...reportLines(job, surveyed, null, null), '', 'This was a dry run.'),
      );
      printError(`warning: names, limits and access were not compared with a cluster: ${whyImpossible}`);
      return EXIT.ok;
    }

    cluster = await ImportCluster.connect(job.archive, options);
    if (options.restrict !== undefined) return await restrict(job, cluster);
    return await importOrDryRun(job, cluster, afterUnlinking(facts, job.duplicates));
  } finally {
    cluster?.close();
    await opened.close();
  }
}

/** One run of the command. */
interface Job extends PlannedImport {
  readonly options: ImportOptions;
  readonly commands: CommandFormatter;
}

/** Builds the follow-up commands that reports suggest, with this run's options. */
function followUpCommands(file: string, options: ImportOptions): CommandFormatter {
  // Every command needs the options that select the cluster. Only another import needs the choices too.
  const target = { config: options.config, data: options.data, ask: options.ask };
  const choices = {
    same: options.same,
    guests: options.guests,
    open: options.open,
    'as-guests': options.asGuests,
    'take-names': options.takeNames,
    'keep-access': options.keepAccess,
    'no-files': options.files === false,
    'read-mb': options.readMb === DEFAULT_READ_MB ? undefined : options.readMb,
  };

  return {
    cluster: (subcommand, ...names) => conclaveCommand(subcommand, names, target),
    importAgain: (extra) => conclaveCommand('import', [file], { ...target, ...choices, ...extra }),
  };
}

/** Reads all messages of the export, passes the resulting survey to `use`, and releases it afterwards. */
async function withSurvey<Result>(
  { archive, plan, options }: Job,
  use: (surveyed: Survey) => Promise<Result>,
): Promise<Result> {
  const progress = new Progress();
  const onProgress = (lines: number): void => progress.show(`${countWithNoun(lines, 'message')} read`);
  const wantsFile = ({ from }: ArchiveFile): boolean => options.files !== false || from !== 'web';
  const surveyed = await survey(archive, plan, onProgress, wantsFile).finally(() => progress.end());

  try {
    return await use(surveyed);
  } finally {
    surveyed.lines.close();
  }
}

const reportLines = (
  { archive, plan, commands }: Job,
  surveyed: Survey,
  facts: ImportFacts | null,
  differences: Differences | null,
): readonly string[] => [
  ...dryRunReport(archive, surveyed, plan, facts, Date.now(), commands),
  ...accessReport(archive, plan, differences, commands),
];

async function importOrDryRun(job: Job, cluster: ImportCluster, facts: ImportFacts): Promise<number> {
  const { archive, plan, options } = job;
  if (options.yes === true && needsSameOption(job))
    throw new CliError(`nothing was imported. ${sameNamePrompt(plan)}`);

  const guestProblems = guestObstacles(plan, facts, job.commands);
  if (options.yes === true && guestProblems.length > 0)
    throw new CliError(
      ['nothing was imported, because --as-guests cannot be applied.', ...guestProblems].join('\n'),
    );

  return withSurvey(job, async (surveyed) => {
    const lost =
      options.keepAccess === true
        ? NOTHING_LOST
        : await findLostRights(archive, surveyed, plan, facts, (origin) => cluster.linesOf(origin));

    // Compare with the state that the cluster will have once those rights are revoked.
    const differences = await compare(job, surveyed, cluster, afterRevoking(facts, lost), lost);
    const forecast: Forecast = {
      archive,
      survey: surveyed,
      excesses: findExcesses(archive, surveyed, plan, facts, Date.now()),
      gaps: differences.gaps,
      filesLeftOut: await findFilesLeftOut(archive, surveyed, facts, (origin) => cluster.linesOf(origin)),
    };
    if (options.yes === true) return importAndReport(job, cluster, forecast, differences);

    const next = howToImport(job, forecast, guestProblems);
    printLines(
      ...reportLines(job, surveyed, facts, differences),
      ...duplicatesSection(job),
      ...leftOutSection(forecast.filesLeftOut),
      ...section('cannot admit', guestProblems),
      '',
      `Nothing was changed. ${next}`,
    );
    return EXIT.ok;
  });
}

/** Runs the import, and prints its result. @returns the exit code. */
async function importAndReport(
  job: Job,
  cluster: ImportCluster,
  forecast: Forecast,
  expected: Differences,
): Promise<number> {
  const { archive, plan, options, commands } = job;
  const { survey: surveyed } = forecast;
  if (options.acceptLoss !== true) await refuseIfIncomplete(job, cluster, forecast);

  // Find out whether the passwords can be saved, before anything changes.
  if (plan.people.some(({ status }) => status === 'new')) writeWelcome([], '.');
  for (const { account } of job.duplicates) await cluster.unlink(account);

  // This comes before the import, so that users who lose access cannot read the new messages.
  const { lost = NOTHING_LOST } = expected;
  const mustRevoke = lost.rooms.length + lost.banned.length > 0;
  if (mustRevoke) await revokeLostRights(lost, archive.format, cluster);
  const differences = mustRevoke
    ? await compare(job, surveyed, cluster, await cluster.readFacts(), lost)
    : expected;
  const { gaps } = differences;

  const result = await runImport(job, surveyed, cluster);
  printLines(...summaryLines(result, gaps, cluster));

  const notes = [
    ...lossSections(archive, surveyed, plan),
    ...accessReport(archive, plan, differences, commands),
    ...duplicatesSection(job),
  ];
  if (notes.length > 0) printLines('', ...notes, '');
  printLines(...closingLines({ ...forecast, gaps }, result, commands));
  printLines(
    `To email the imported people a link to set their password, begin with this dry run: ${commands.cluster('users email-imported')}`,
  );

  // A `written` gap is permanent. Any other room that missed messages takes them in a later run.
  const permanentGaps = gaps.filter(({ reason }) => reason === 'written');
  if (options.acceptLoss === true || result.changedRooms.length <= permanentGaps.length) return EXIT.ok;
  printError(
    "conclave: some messages were not added. Check the nodes' clocks, and run the command again to add them.",
  );
  return EXIT.failed;
}

/** A duplicate is not deleted, because somebody may have used it. */
const duplicatesSection = ({ duplicates, commands }: Job): readonly string[] =>
  section(
    'duplicates',
    duplicates.flatMap(({ account: { name }, replacedBy }) => [
      `${replacedBy} replaces ${name}, which keeps its email address and its messages in rooms that --undo kept. To delete it:`,
      `  ${commands.cluster('users delete', name)}`,
    ]),
  );

/** @throws {CliError} if the import would lose something that a remedy could save. */
async function refuseIfIncomplete(
  { commands }: Job,
  cluster: ImportCluster,
  forecast: Forecast,
): Promise<void> {
  // An interrupted run may itself have left out files that are gone or unwanted.
  const wanted = forecast.filesLeftOut.filter(({ file }) => forecast.survey.wantsFile(file));
  const filesLeftOut = (await areAllGone(wanted, cluster)) ? [] : wanted;

  const found = obstacles({ ...forecast, filesLeftOut }, commands);
  if (found.length === 0) return;

  const advice = `Fix this, and run the command again. ${HOW_TO_ACCEPT_LOSS}`;
  throw new CliError(
    ['nothing was imported, because the import would be incomplete.', ...found, advice].join('\n'),
  );
}

async function areAllGone(files: readonly FileLeftOut[], cluster: ImportCluster): Promise<boolean> {
  for (const { file } of files) if (!(await cluster.isGone(file))) return false;
  return true;
}

/** Where a name exists both here and in the export, `--same` must say whether it is the same person. */
const needsSameOption = ({ plan, options }: Job): boolean =>
  plan.ambiguousNames.length > 0 && options.same === undefined;

function howToImport(job: Job, forecast: Forecast, guestProblems: readonly string[]): string {
  const { commands, options } = job;
  const acceptsLoss = options.acceptLoss === true;
  const wouldLose = obstacles(forecast, commands).length > 0;

  let warning = wouldLose && acceptsLoss ? `${LOSS_IS_FINAL} ` : '';
  if (guestProblems.length > 0 || (wouldLose && !acceptsLoss)) warning += 'Fix the problems above first. ';

  const flags = { yes: true, 'accept-loss': acceptsLoss };
  return needsSameOption(job)
    ? `${warning}To import them as different people: ${commands.importAgain({ same: 'nobody', ...flags })}`
    : `${warning}To import: ${commands.importAgain(flags)}`;
}

/** Compares the export with the cluster, as it is after the `lost` rights are revoked. */
async function compare(
  { archive, plan }: Job,
  surveyed: Survey,
  cluster: ImportCluster,
  currentFacts: ImportFacts,
  lost: LostRights,
): Promise<Differences> {
  // Compare three things: who has access, which messages cannot be added (gaps), and which members are new.
  const review = reviewAccess(archive, plan, currentFacts);
  const gaps = await findGaps(archive, surveyed, currentFacts, review, (origin) => cluster.linesOf(origin));
  const newMembers = findNewMembers(archive, surveyed, plan, currentFacts, review);
  return { review, gaps, lost, newMembers, joined: await membersJoinedSinceImport(cluster, review) };
}

/** Lists who has joined since the import, for each room that allows more access than the export does. */
async function membersJoinedSinceImport(
  cluster: ImportCluster,
  { exposures }: AccessReview,
): Promise<Differences['joined']> {
  const joined = new Map<string, readonly string[]>();
  for (const { room } of exposures)
    joined.set(room.origin, [...new Set((await cluster.linesOf(room.origin)).joined)]);
  return joined;
}

async function runImport(
  { archive, plan, options, commands }: Job,
  surveyed: Survey,
  cluster: ImportCluster,
): Promise<ImportResult> {
  const progress = new Progress();
  const run = new ImportRun(archive, surveyed, plan, cluster, (step) =>
    progress.show(
      'people' in step
        ? countWithNoun(step.people, 'account')
        : `${step.lines.toLocaleString('en')} of ${countWithNoun(surveyed.lines.size, 'message')}`,
    ),
  );

  try {
    return await run.run(options.acceptLoss === true ? 'what-fits' : 'complete');
  } catch (error) {
    // The run that resumes finds the accounts in place, and so does not mention their passwords.
    progress.end();
    if (cluster.welcomeFile !== '')
      printLines(
        `${cluster.welcomeFile} has the new accounts' one-time passwords. Keep it until the import is complete.`,
      );

    if (!(error instanceof HistoryFullError)) throw error;
    const detail = error.message === '' ? '' : ` ${error.message}`;
    throw new CliError(
      `the cluster has no space for more history.${detail} Nothing imported so far is lost. Raise the limits that "${commands.cluster('limits')}" shows, then run the same command to resume.`,
      { cause: error },
    );
  } finally {
    progress.end();
  }
}

/**
 * Returns the lines that report the result of an import. A gap is a group of one room's messages that cannot
 * be added in their original order.
 */
function summaryLines(
  result: ImportResult,
  allGaps: readonly Gap[],
  { accountsCreated: accounts, welcomeFile }: ImportCluster,
): readonly string[] {
  // `late` messages were imported after all, only out of order. `uncertain` ones are present.
  const gaps = allGaps.filter(({ reason }) => reason !== 'late' && reason !== 'uncertain');
  const sum = (group: readonly Gap[]): number => group.reduce((total, { count }) => total + count, 0);

  // The run counts every message up to a room's last imported one as already imported. Those in `older` gaps
  // are among them, but the cluster lacks them, so they are subtracted.
  const present = result.alreadyImported - sum(gaps.filter(({ reason }) => reason === 'older'));

  // The rooms whose skipped messages are counted as gaps, so that they are not reported again below. Only
  // rooms are named. Direct messages have no `#`, and the name of a group conversation contains `~`.
  const gapRooms = new Set(gaps.map(({ room }) => (/^#[^~]+$/.test(room) ? room : 'a private conversation')));

  // Each sentence is printed only if its count is above zero.
  const lines: readonly (readonly [count: number, text: string])[] = [
    [1, `Imported ${countWithNoun(result.lines, 'message')}.`],
    [present, `${countWithNoun(present, 'message was', 'messages were')} already here.`],
    [sum(gaps), `${countWithNoun(sum(gaps), 'message')} could not be added.`],
    [
      result.skippedForSpace,
      `Skipped the oldest ${countWithNoun(result.skippedForSpace, 'message')}, because of the cluster's limits.`,
    ],
    [
      result.missingFiles,
      `${countWithNoun(result.missingFiles, 'file was', 'files were')} not imported. Messages show their names instead.`,
    ],
    [
      result.desertedRooms,
      `Skipped ${countWithNoun(result.desertedRooms, 'private conversation')} in which nobody has an account.`,
    ],
    [
      accounts,
      `Created ${countWithNoun(accounts, 'account')}. ${welcomeFile} has their one-time passwords, valid for ${WELCOME_DAYS} days. Delete the file once everybody has a way in.`,
    ],
  ];

  return [
    ...lines.filter(([count]) => count > 0).map(([, text]) => text),
    ...result.changedRooms
      .filter((room) => !gapRooms.has(room))
      .map(
        (room) =>
          `Some messages were not added to ${room}: somebody posted there during the import, or their times are in the future.`,
      ),
    ...result.unaddedMembers.map(
      ({ room, names }) =>
        `Could not add ${names.join(', ')} to ${room}. They were removed here, or the room is full (roomMembers) or was too busy. Its owner can invite them.`,
    ),
  ];
}

/** `conclave import FILE --restrict ROOMS`: takes away the access that the export does not grant. */
async function restrict({ archive, plan, options, commands }: Job, cluster: ImportCluster): Promise<number> {
  // An account whose email address differs or is missing may be another person's, which decides its access.
  if (plan.mailChanges.length > 0 && options.same === undefined)
    throw new CliError(`nothing was changed. ${sameNamePrompt(plan)}`);

  // A killed run may have left its temporary account in a room.
  await deleteTemporaryAccounts(cluster);

  const facts = await cluster.readFacts();
  const names = roomsToRestrict(options.restrict ?? '', archive, facts);

  // `exposures` allow more than the export does. `vanished` rooms are open here, and missing from the export.
  const roomsWithExcessAccess = (currentFacts: ImportFacts): readonly Exposure[] => {
    const { exposures, vanished } = reviewAccess(archive, plan, currentFacts);
    return [...exposures, ...vanished].filter(({ room }) => names.includes(room.name.toLowerCase()));
  };

  const before = roomsWithExcessAccess(facts);
  if (before.length === 0) printLines('These rooms already allow no more than the export does.');
  else await restrictRooms(cluster, before, options);

  // Check again, to report what has changed and warn about what is left.
  const after = new Map(roomsWithExcessAccess(await cluster.readFacts()).map((it) => [it.room.origin, it]));
  for (const exposure of before) printRestrictions(exposure, after.get(exposure.room.origin));
  for (const exposure of after.values()) warnOfExcessAccess(exposure, commands);
  return after.size === 0 ? EXIT.ok : EXIT.unusable;
}

/**
 * Returns the rooms that `--restrict` lists, in lower case and with `#`.
 * @throws {CliError} unless it lists at least one, and all were imported from this export.
 */
function roomsToRestrict(list: string, archive: Archive, facts: ImportFacts): readonly string[] {
  const names = splitNames(list).map((name) => `#${name.replace(/^#/, '')}`.toLowerCase());
  const imported = facts.rooms.filter(({ origin }) => origin.startsWith(`${archive.origin} `));
  const unknown = names.filter((name) => !imported.some((room) => room.name.toLowerCase() === name));
  if (names.length > 0 && unknown.length === 0) return names;

  const detail = unknown.length > 0 ? `, which ${unknown.join(', ')} was not` : '';
  throw new CliError(`--restrict takes rooms that were imported from this export${detail}.`);
}

/**
 * Prints what has changed in one room. The first argument is its excess access before: it was open to all,
 * was not archived (`isWritable`), or had members whom the export lacks. `remaining` is what is left of that.
 */
function printRestrictions(
  { room, isOpen, isWritable, outsiders }: Exposure,
  remaining: Exposure | undefined,
): void {
  if (isOpen && remaining?.isOpen !== true) printLines(`${room.name} is by invitation now.`);

  const stillThere = new Set(remaining?.outsiders.map(({ name }) => name));
  const removed = outsiders.map(({ name }) => name).filter((name) => !stillThere.has(name));
  if (removed.length > 0) printLines(`Removed ${removed.join(', ')} from ${room.name}.`);

  if (isWritable && remaining?.isWritable !== true) printLines(`Archived ${room.name}.`);
}

function warnOfExcessAccess(
  { room, access, isOpen, isWritable, outsiders }: Exposure,
  commands: CommandFormatter,
): void {
  if (isOpen || isWritable)
    printError(`warning: ${room.name} could not be changed. Its owner can change it in the room's menu.`);

  if (access.owner === NO_OWNER && outsiders.length > 0)
    printError(
      `warning: ${room.name} has no owner. Give it one with: ${commands.cluster('rooms owner ROOM NAME')}`,
    );

  for (const { name, account } of outsiders) {
    const fix = account === access.owner ? `${name} owns it and must leave it` : 'Its owner can remove them';
    printError(
      `warning: ${name} is still in ${room.name}. ${fix}. To lock the account instead: ${commands.cluster('users ban', name)}`,
    );
  }
}

/**
 * Fetches the cluster's limits, accounts and rooms. On failure, returns the reason as the end of a sentence.
 */
async function fetchImportFacts(options: ClusterOptions): Promise<ImportFacts | string> {
  try {
    const facts = await readAsOperator<ImportFacts>(options, '/import', 'exact');
    // Earlier releases serve a cluster below the floor, which has no guests.
    return Object.hasOwn(facts, 'takesGuests')
      ? facts
      : 'the cluster uses an older data format. Upgrade it first, as docs/guides/upgrading.md describes.';
  } catch (error) {
    if (error instanceof CliError || error instanceof ConfigError) return error.message;
    if (error instanceof RequestError) return `${error.at} ${error.message}.`;
    throw error;
  }
}

/** A progress line that updates in place on a terminal. It prints nothing otherwise. */
class Progress {
  #shownLength = 0;

  show(text: string): void {
    if (!process.stderr.isTTY) return;
    process.stderr.write(`\r${text.padEnd(this.#shownLength)}`);
    this.#shownLength = text.length;
  }

  end(): void {
    if (this.#shownLength > 0) process.stderr.write(`\r${' '.repeat(this.#shownLength)}\r`);
    this.#shownLength = 0;
  }
}
