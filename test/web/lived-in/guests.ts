/* Two guests from a customer, who share one room with the hero and a few colleagues. */

import type { Accounts } from './accounts.ts';
import type { Operator } from './operator.ts';
import { ADMIN, HERO } from './team.ts';

export const GUEST = 'gina.baptiste';
export const GUEST_ROOM = '#fabrikam-rollout';

const GUESTS = {
  [GUEST]: 'Gina Baptiste',
  'j.oyelaran-whitcombe': 'Jean-Baptiste Oyelaran-Whitcombe (Fabrikam Procurement)',
};

/** Closes open sign-up, and adds the guests. The hero has read all that they write. */
export async function addGuests(accounts: Accounts, operator: Operator, password: string): Promise<void> {
  await operator.requireInvitations();
  await accounts.askAll(HERO, [`create|${GUEST_ROOM}|all`, `topic|${GUEST_ROOM}|Go-live on 3 March`]);
  for (const member of [ADMIN, 'alex.kim', 'olena']) await accounts.ask(member, `join|${GUEST_ROOM}`);
  await accounts.ask(HERO, `rank|${GUEST_ROOM}|${ADMIN}|operator`);

  for (const [index, [account, displayName]] of Object.entries(GUESTS).entries()) {
    const code = `livedinguestinvitation${index}`;
    await accounts.ask(ADMIN, `admin|invite-guest|${code}|${GUEST_ROOM}|${displayName}`);
    await accounts.register(account, password, code);
    await accounts.ask(account, `profile|name|${displayName}`);
    await accounts.post(account, GUEST_ROOM, 'Hello from Fabrikam! When can we test the import?');
    await accounts.post(account, HERO, 'Could you send me the schedule?');
    await accounts.post(HERO, account, 'It is on its way.');
    await accounts.disconnect(account);
  }

  await accounts.ask(ADMIN, `admin|invite-guest|livedinguestinvitationunused|${GUEST_ROOM}|Their auditor`);
  await accounts.post('olena', GUEST_ROOM, 'The test system opens on Monday.');
  await accounts.post(HERO, GUEST_ROOM, 'I will send the logins today.');
}
