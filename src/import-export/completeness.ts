/*
 * Decides whether an import is complete. History can only be appended to, so what one run skips, no later
 * run adds. `obstacles` lists beforehand what would be lost although a remedy exists, and the import stops
 * there. `closingLines` reports afterwards what is missing.
 *
 * Content that Conclave has no place for, such as canvases, does not count as lost.
 */

import { countWithNoun } from '../base/count-with-noun.ts';
import { safeLine, visibleText } from '../chat/text/visible-text.ts';
import { skippedMessageLines } from './access-report.ts';
import type { Archive } from './archive.ts';
import type { FileLeftOut, Gap } from './earlier-import.ts';
import type { ImportResult } from './import-run.ts';
import {
  describeExcesses,
  malformedRecords,
  section,
  truncatedList,
  type CommandFormatter,
  type Excess,
} from './report.ts';
import { NOT_IN_EXPORT, type SkippedGroup } from './skipped-files.ts';
import type { Survey } from './survey.ts';

/** What is known before an import writes anything. */
export interface Forecast {
  readonly archive: Archive;
  readonly survey: Survey;
  readonly excesses: readonly Excess[];
  readonly gaps: readonly Gap[];
  readonly filesLeftOut: readonly FileLeftOut[];
}

/** Returns the report's sections on what the import would lose needlessly; none if it can begin. */
export function obstacles(forecast: Forecast, commands: CommandFormatter): readonly string[] {
  const { archive, survey, gaps, filesLeftOut } = forecast;

  // A `written` gap has a remedy only if `historyLines` causes it, and that is among the limits.
  const curableGaps = gaps.filter(
    ({ reason, isRemovable }) => reason === 'exposed' || (reason === 'older' && isRemovable),
  );
  const curableFiles = filesLeftOut.filter(({ isRemovable }) => isRemovable);
  const absentFiles = `The export lacks ${countWithNoun(survey.absentFiles, 'file')}. ${NOT_IN_EXPORT.remedy}.`;

  return [
    ...limitsSection(forecast, commands),
    ...section('unreadable', archive.notes.hasLostContent ? [...malformedRecords(archive), REPAIR] : []),
    ...section('missing files', survey.absentFiles > 0 ? [absentFiles] : []),
    ...section('cannot add', skippedMessageLines(curableGaps, commands)),
    ...leftOutSection(curableFiles),
    ...(curableFiles.length > 0 ? startOver(commands) : []),
  ];
}

const REPAIR = 'If the export is damaged, download it again. Otherwise unpack it, and correct these.';

function limitsSection({ excesses }: Forecast, { cluster }: CommandFormatter): readonly string[] {
  const exceeded = excesses.filter(({ isOnlyWarning }) => isOnlyWarning !== true);
  return section('over the limit', describeExcesses(exceeded, cluster));
}

/** Reports the files that an earlier import has left out. */
export function leftOutSection(files: readonly FileLeftOut[]): readonly string[] {
  if (files.length === 0) return [];

  const names = truncatedList(files.map(({ file }) => visibleText(file.name)));
  const problem = `An earlier import left out ${countWithNoun(files.length, 'file')}: ${names}.`;
  return section('missing files', [problem, 'A message that is already here cannot get its file.']);
}

const startOver = ({ importAgain }: CommandFormatter): readonly string[] => [
  'To get the rest, fix the causes, remove the import, and repeat it. That works only for rooms in which nobody has posted:',
  `  ${importAgain({ undo: true, yes: true })}`,
  `  ${importAgain({ yes: true })}`,
];

function skippedFileLines({ count, names, cause, remedy }: SkippedGroup): readonly string[] {
  const subject = count === 1 ? '1 file' : `Each of ${countWithNoun(count, 'file')}`;
  const problem = safeLine(`${subject} was skipped, because ${cause}: ${truncatedList(names, count)}.`);
  return remedy === null ? [problem] : [problem, `${remedy}.`];
}

/** Returns the last lines of an import. They advise deleting the export only if the cluster has all of it. */
export function closingLines(
  forecast: Forecast,
  result: ImportResult,
  commands: CommandFormatter,
): readonly string[] {
  const { archive, gaps, filesLeftOut } = forecast;
  const needsUndo =
    result.skippedForSpace + result.missingFiles + filesLeftOut.length > 0 || archive.notes.hasLostContent;

  // The lines before these have explained the gaps and the skipped rooms.
  const hasGaps = gaps.some(({ reason }) => reason !== 'late' && reason !== 'uncertain');
  const isIncomplete = needsUndo || hasGaps || result.changedRooms.length + result.desertedRooms > 0;

  // A limit may delete what was imported, even if nothing was skipped.
  const limits = limitsSection(forecast, commands);
  if (!isIncomplete && limits.length === 0)
    return ['The export may include private messages. Delete it when you no longer need it.'];

  return [
    ...limits,
    ...section('missing files', result.skippedFiles.flatMap(skippedFileLines)),
    ...leftOutSection(filesLeftOut),
    `The import ${isIncomplete ? 'is incomplete' : 'exceeds a limit'}, so keep the export. Protect it, because it may include private messages.`,
    ...(needsUndo ? startOver(commands) : []),
  ];
}
