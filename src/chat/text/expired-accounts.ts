/*
 * Tells an operator whom to ban. An account whose single sign-on has expired is only suspended, so a change
 * of the settings, or a restore, can reopen it for a user who has left.
 */

import { conclaveCommand } from '../../base/shell-command.ts';

/** An account that is not banned, and whose last single sign-on is too long ago. */
export interface ExpiredAccount {
  readonly name: string;
  readonly isAdministrator: boolean;
  /** Wall-clock time. */
  readonly lastSignOnMs: number;
}

/** How many such accounts there are, and the first of them. Administrators come first. */
export interface ExpiredAccounts {
  readonly count: number;
  readonly first: readonly ExpiredAccount[];
}

/** Returns `heading`, and below it the command that bans each account. Empty if there is none. */
export function banAdvice(heading: string, { count, first }: ExpiredAccounts): readonly string[] {
  if (count === 0) return [];

  const lines = [`${heading} Ban those whose users have left:`];
  for (const { name, isAdministrator, lastSignOnMs } of first) {
    const role = isAdministrator ? 'administrator, ' : '';
    const day = new Date(lastSignOnMs).toISOString().slice(0, 10);
    lines.push(
      `  ${name} (${role}last single sign-on ${day}):`,
      `    ${conclaveCommand('users ban', [name])}`,
    );
  }

  if (count > first.length)
    lines.push(`  and ${count - first.length} more: see companyLogin in npx --no conclave users list --json`);
  return lines;
}
