/** Where a planted bug comes from. */
export type Origin =
  /**
   * The real system `by` shipped it. `reference` is an issue, pull request or commit there, or how it was
   * found.
   */
  | { readonly kind: 'shipped'; readonly by: string; readonly reference: string }
  /** A common mistake known from the literature. `where` cites the source. */
  | { readonly kind: 'known'; readonly where: string }
  | { readonly kind: 'planted-by-us' };

/** A bug that is planted in a copy of the source by one text replacement. */
export interface Mutant {
  readonly name: string;
  readonly origin: Origin;
  /** What it breaks, in a sentence. */
  readonly breaks: string;
  /** Path from the root of the project. */
  readonly file: string;
  /** The text to replace. It must occur exactly once in the file. */
  readonly find: string;
  /** The replacement. */
  readonly replace: string;
  /** The simulator's theme (a family of faults) that triggers the bug. Without one, the seed chooses. */
  readonly theme?: string;
  /**
   * For a bug that the simulator rarely or never reaches: a test file that fails with the bug and passes
   * without it. The path starts at the project's root. The simulator is then not run.
   */
  readonly heldBy?: string;
}

export const shippedBy = (by: string, reference: string): Origin => ({ kind: 'shipped', by, reference });
export const knownFrom = (where: string): Origin => ({ kind: 'known', where });
export const plantedByUs: Origin = { kind: 'planted-by-us' };

export function formatOrigin(origin: Origin): string {
  switch (origin.kind) {
    case 'shipped':
      return `${origin.by} ${origin.reference}`;
    case 'known':
      return origin.where;
    case 'planted-by-us':
      return 'planted by us';
    default:
      return origin satisfies never;
  }
}

/** Returns the source with the bug planted. Throws unless `find` occurs exactly once. */
export function plant({ name, file, find, replace }: Mutant, source: string): string {
  const occurrences = source.split(find).length - 1;
  if (occurrences !== 1) {
    throw new Error(
      `The bug "${name}" cannot be planted: the text to change occurs ${occurrences} times in ${file}, and must occur once. The source has changed: look for the place, and change the bug's \`find\`.`,
    );
  }
  // A function, so that `$` in the replacement is taken literally.
  return source.replace(find, () => replace);
}
