/*
 * The files that an import leaves out. Stored messages never change, so a message that is imported without
 * its file never gets it. It shows the file's name instead.
 */

import { safeLine } from '../chat/text/visible-text.ts';
import { ArchiveError, type ArchiveFile } from './archive.ts';

/** Why a file is left out. */
export interface Skip {
  /** A clause about the file, such as `it exceeds fileMB`. */
  readonly cause: string;
  /** A sentence without its full stop. Null if the file is gone, or the operator does not want it. */
  readonly remedy: string | null;
}

export const isSkip = (outcome: object): outcome is Skip => 'remedy' in outcome;

export const overLimit = (limit: 'fileMB' | 'filesMB'): Skip => ({
  cause: `it does not fit the limit ${limit}`,
  remedy: `Raise ${limit} with "npx --no conclave limits"`,
});

export const NOT_IN_EXPORT: Skip = {
  cause: 'the export does not contain it',
  remedy: 'Export again with attachments, or add --no-files to import only the names',
};

export const UNWANTED: Skip = { cause: '--no-files excludes it', remedy: null };

export const LOSS_IS_FINAL =
  'A later import cannot add a skipped file or message, even with higher limits. You would have to undo the import first, which works only for rooms in which nobody has posted.';

export const HOW_TO_ACCEPT_LOSS = `To import only the rest, add --accept-loss. ${LOSS_IS_FINAL}`;

/** Stops an import before the message of this file, where the next run continues. */
export function stopAtFile(
  { name }: ArchiveFile,
  cause: string,
  remedy: string,
  alternative = '',
): ArchiveError {
  const what = safeLine(`the import stopped at the file ${name}, because ${cause}`);
  return new ArchiveError(
    `${what}. Nothing imported so far is lost. ${remedy}. Then run the command again to resume. ${alternative}`.trimEnd(),
  );
}

/** The files that were left out for one cause. `names` has only the first few. */
export interface SkippedGroup extends Skip {
  readonly count: number;
  readonly names: readonly string[];
}

/** How many names one sentence of a report lists. A group stores only that many. */
export const MAX_NAMES = 12;

/** Counts skipped files by their cause. */
export class SkippedFiles {
  readonly #byCause = new Map<string, SkippedGroup>();

  add({ name }: ArchiveFile, skip: Skip): void {
    const { count = 0, names = [] } = this.#byCause.get(skip.cause) ?? {};
    this.#byCause.set(skip.cause, { ...skip, count: count + 1, names: [...names, name].slice(0, MAX_NAMES) });
  }

  get groups(): readonly SkippedGroup[] {
    return [...this.#byCause.values()];
  }

  get count(): number {
    return this.groups.reduce((sum, { count }) => sum + count, 0);
  }
}
