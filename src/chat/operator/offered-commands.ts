import { hasFeature } from '../version-table.ts';
import type { DeclaredOperatorCommand } from './operator-command.ts';

/** The commands, and those of their parameters, that a release with rules up to `newestRules` offers. */
export const offeredCommands = (
  declarations: readonly DeclaredOperatorCommand[],
  newestRules: number,
): readonly DeclaredOperatorCommand[] =>
  declarations
    .filter(({ sinceVersion }) => sinceVersion <= newestRules)
    .map((declaration) => {
      const all = Object.entries(declaration.parameters ?? {});
      const offered = all.filter(
        ([, { feature }]) => feature === undefined || hasFeature(newestRules, feature),
      );
      return offered.length === all.length
        ? declaration
        : { ...declaration, parameters: Object.fromEntries(offered) };
    });
