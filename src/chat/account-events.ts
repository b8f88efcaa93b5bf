/*
 * Finds the logins and changes of accounts in a decided command, for the node's security log. They follow
 * from the command's changes, so a new command needs no code here, and a refusal or a retry has no events.
 */

import type { CommandBody } from './commands/index.ts';
import type { Decision } from './rules/command.ts';
import type { Change } from './state/changes/change.ts';
import type { ChatState } from './state/chat-state.ts';
import { NO_PASSWORD } from './state/settings-and-hooks.ts';
import type { AccountEvent } from './views/chat-views.ts';

/** What authorizes each command. Any other one relies on the user's existing login, its `session`. */
const VIA: Partial<Record<CommandBody['kind'], string>> = {
  create: 'sign-up',
  register: 'sign-up',
  login: 'password',
  attach: 'password',
  'change-password': 'password',
  'choose-password': 'one-time-password',
  'log-in-app': 'app-password',
  enter: 'login-code',
  vouch: 'sso',
  'renew-password': 'email-link',
  'set-mail': 'email-link',
  'bring-people': 'import',
};

/** A login has one of these changes. `setPerson` records its time, also if the caller was logged in. */
const LOGIN_CHANGES: ReadonlySet<Change['kind']> = new Set(['beginSession', 'beginDeviceLogin', 'setPerson']);

/** Lists the events of a decision. Call it before the changes are applied. */
export function accountEventsOf(
  state: ChatState,
  body: CommandBody,
  { result, changes }: Decision,
): readonly AccountEvent[] {
  const events: AccountEvent[] = [];
  for (const change of changes) {
    const event = eventOfChange(state, change);
    if (event !== null) events.push({ ...event, ...authorityOf(body) });
  }

  // A retry gets the stored result of a login, without its changes.
  const logsIn = result.kind === 'logged-in' || result.kind === 'created';
  if (logsIn && changes.some(({ kind }) => LOGIN_CHANGES.has(kind)))
    events.push({ kind: 'login', name: result.name, ...authorityOf(body) });
  return events;
}

function eventOfChange(state: ChatState, change: Change): Pick<AccountEvent, 'kind' | 'name'> | null {
  if (change.kind !== 'deleteAccount' && change.kind !== 'setPassword' && change.kind !== 'setPerson')
    return null;

  // The first values of a new account do not count as changes.
  const account = state.accounts.get(change.kind === 'setPerson' ? change.person.account : change.account);
  if (account === undefined) return null;
  const { index, name } = account;

  if (change.kind === 'deleteAccount') return { kind: 'account-deleted', name };
  if (change.kind === 'setPassword')
    return { kind: change.passwordHash === NO_PASSWORD ? 'password-removed' : 'password-changed', name };

  const { mail } = change.person;
  if (mail === state.people.personOf(index).mail) return null;
  return { kind: mail === '' ? 'email-removed' : 'email-changed', name };
}

function authorityOf(body: CommandBody): Pick<AccountEvent, 'via' | 'operator'> {
  if (body.kind === 'operate') return { via: 'operator', operator: body.operator };
  if ('proof' in body && body.proof.kind === 'none') return { via: 'open-account' };
  return { via: VIA[body.kind] ?? 'session' };
}
