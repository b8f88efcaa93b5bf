import { formatOrigin, type Mutant, type Unobservable } from './mutant.ts';
import { themeOf } from './bug-themes.ts';

/** The output of `--list`, with each bug's effect, its origin and the check that should catch it. */
export function listOf(mutants: readonly Mutant[], unobservable: readonly Unobservable[]): string {
  const planted = mutants.map((mutant) => entry(mutant, `looked for in: ${describeCheck(mutant)}`));
  const unobservableEntries = unobservable.map((bug) => entry(bug, `why nobody can notice it: ${bug.proof}`));
  if (unobservableEntries.length > 0)
    unobservableEntries.unshift(
      'Known bugs that nobody can notice here, because something else makes up for them:',
    );
  return [`Planted bugs: ${mutants.length}`, ...planted, ...unobservableEntries].join('\n\n');
}

function entry(bug: Mutant, lastLine: string): string {
  return [
    bug.name,
    bug.breaks,
    `origin: ${formatOrigin(bug.origin)}`,
    `planted in: ${bug.file}`,
    lastLine,
  ].join('\n    ');
}

function describeCheck(mutant: Mutant): string {
  if (mutant.heldBy !== undefined) return mutant.heldBy;
  const theme = themeOf(mutant);
  return theme === null ? 'any run of the simulator' : `runs of the simulator with the theme "${theme}"`;
}
