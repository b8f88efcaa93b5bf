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
  up: readonly Pick<NodeStatus, 'keys' | 'waitingSettings'>[],
): readonly string[] {
  // A node closes these accounts as soon as its file names a secret.
  const isTrial = up.every(
    ({ keys, waitingSettings }) => keys === null && !waitingSettings.some(({ key }) => key === 'secretFile'),
  );
  const areOpen = settings.map(sharedSettings).find(Boolean)?.['openAccounts'] === 'everywhere';
  if (isTrial || areOpen || withoutPassword.length === 0) return [];

  return [
    `Accounts without a password cannot log in, such as ${joinWithAnd(withoutPassword)}. ` +
      'Delete them, or give each one a password: npx --no conclave users reset-password NAME',
  ];
}
