/* The advice about settings under which a guest can get a member's account, or meets every new member. */

import { describeOtherGuests, otherGuestsOf } from '../chat/text/other-guests.ts';
import type { WaysIn } from './ways-in.ts';

/** Returns one sentence for each such setting, if the chat has guests. */
export function guestWarnings(
  shared: Readonly<Record<string, unknown>>,
  { guests, withoutPassword = [] }: WaysIn,
): readonly string[] {
  if (guests === undefined) return [];

  // With any other value, only a trial lets anybody use an account without a password.
  const areAccountsOpen = shared['openAccounts'] === 'everywhere';

  const warnings: string[] = [];
  if (areAccountsOpen)
    warnings.push(
      'openAccounts allows new accounts without a password, and a guest could log in to one. To require a password: npx --no conclave settings openAccounts=nowhere',
    );
  if (areAccountsOpen && withoutPassword.length > 0)
    warnings.push(
      `A guest can log in to an account that has no password, such as ${withoutPassword.join(', ')}. To give it one: npx --no conclave users reset-password NAME`,
    );
  if (guests.providerAdmits === 'everyone')
    warnings.push(
      "A guest with an account at the provider of single sign-on gets a member's account by signing in there. To admit only your team: npx --no conclave sso only CLAIM=VALUE",
    );
  else if (guests.providerAdmits !== undefined)
    warnings.push(
      `A guest gets a member's account by single sign-on if the provider gives them the claim ${guests.providerAdmits}. Check there that no guest has it`,
    );
  if (guests.needProvider === true)
    warnings.push(
      'Under "sso require all", guests cannot sign up, or log in with a password. To allow that: npx --no conclave sso require on',
    );

  for (const room of guests.welcomeRooms ?? []) {
    const names = describeOtherGuests(otherGuestsOf(room, []));
    if (names === '') continue;
    warnings.push(
      `Every new member joins ${room.name}, and meets its guests: ${names}. Have a moderator remove them, or choose other rooms: npx --no conclave rooms welcome ROOMS`,
    );
  }
  return warnings;
}
