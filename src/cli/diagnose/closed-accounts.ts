/* The check of `conclave doctor` for accounts without a password, which a node with a secret refuses. */

import { joinWithAnd } from '../../base/join-with-and.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { sharedSettings, type SettingsReport } from './compare-settings.ts';

interface Accounts {
  readonly settings: readonly SettingsReport[];
  /** The first unbanned accounts that have no password. */
  readonly withoutPassword?: readonly string[] | undefined;
}

/** Pure. */
export function closedAccounts(
  { settings, withoutPassword = [] }: Accounts,
  up: readonly Pick<NodeStatus, 'keys'>[],
): readonly string[] {
  const isTrial = up.every(({ keys }) => keys === null);
  const areOpen = settings.map(sharedSettings).find(Boolean)?.['openAccounts'] === 'everywhere';
  if (isTrial || areOpen || withoutPassword.length === 0) return [];

  return [
    `Accounts without a password cannot log in, such as ${joinWithAnd(withoutPassword)}. ` +
      'Give each one a password, or delete it: npx --no conclave users reset-password NAME',
  ];
}
