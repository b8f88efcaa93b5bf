/* The check of `conclave doctor` for accounts without a password. A node with a secret refuses them. */

import { joinWithAnd } from '../../base/join-with-and.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { sharedSettingsIn, type SettingsReport } from './compare-settings.ts';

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
  // A node refuses these logins as soon as its file names a secret, even before it restarts with the keys.
  const hasSecret = up.some(
    ({ keys, waitingSettings }) => keys !== null || waitingSettings.some(({ key }) => key === 'secretFile'),
  );
  const areOpen = sharedSettingsIn(settings)?.['openAccounts'] === 'everywhere';
  if (!hasSecret || areOpen || withoutPassword.length === 0) return [];

  return [
    `Accounts without a password cannot log in, such as ${joinWithAnd(withoutPassword)}. ` +
      'Delete them, or give each one a password: npx --no conclave users reset-password NAME',
  ];
}
