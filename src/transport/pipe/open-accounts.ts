/*
 * The rules let anybody log in to an account without a password, read its mailbox and delete it. A trial may
 * have left some behind. On a node with a secret they are "closed" to those requests, unless `openAccounts`
 * is `everywhere`. Existing logins, app passwords and emailed password links stay valid.
 */

import { oneLine, type Reply } from '../../chat/protocol/replies.ts';
import { inBrackets } from '../../chat/text/read-replies.ts';
import { refusalText } from '../../chat/text/refusals.ts';
import type { PendingRequest } from './connection.ts';
import { factorFieldOf } from './passwords/factor-field.ts';
import type { PipeOptions } from './pipe-context.ts';
import type { PipeService } from './pipe-service.ts';

export const closesOpenAccounts = ({ isStrict, openAccounts }: PipeOptions): boolean =>
  isStrict && openAccounts !== 'everywhere';

/**
 * Whether the request may be for a closed account. That includes an unknown one, because this replica may be
 * behind. The caller must then wait for a linearizable read before it calls `refuseClosedAccount`.
 */
export function mayUseClosedAccount(service: PipeService, pending: PendingRequest): boolean {
  const id = unprovenAccountId(service, pending);
  if (id === null) return false;

  const account = service.context.views.credentialById(id);
  return account === undefined || account.passwordHash === null;
}

export function refuseClosedAccount(service: PipeService, pending: PendingRequest): Reply | null {
  const id = unprovenAccountId(service, pending);
  return id === null ? null : refuseIfClosed(service, pending, id);
}

/** The refusal if this account is closed to the request's connection, whatever the request proves. */
export function refuseIfClosed({ context }: PipeService, pending: PendingRequest, id: string): Reply | null {
  if (!isRestricted(context.options, pending)) return null;

  const account = context.views.credentialById(id);
  if (account === undefined || account.passwordHash !== null) return null;
  return oneLine('denied', inBrackets(refusalText('account-closed')));
}

/** The node's own connection is exempt, because it deletes the temporary accounts of IRC clients. */
const isRestricted = (options: PipeOptions, { connection }: PendingRequest): boolean =>
  closesOpenAccounts(options) && connection.listener.isInternal !== true;

/** The ID of the account that the request would use without a login, app password or link; else null. */
function unprovenAccountId({ context, passwords }: PipeService, pending: PendingRequest): string | null {
  const { request, connection } = pending;
  if (!isRestricted(context.options, pending)) return null;

  switch (request.kind) {
    // `attach` is the login of an IRC client.
    case 'login':
    case 'attach': {
      const { id, password } = request;
      const usesEmailedLink = request.kind === 'login' && passwords.resetFor(id, password) !== null;
      if (usesEmailedLink) return null;

      // A login with a second factor never tries an app password.
      const hasFactor = 'factor' in factorFieldOf(context, pending);
      const usesAppPassword = !hasFactor && passwords.appKeyFor(id, password) !== null;
      return usesAppPassword ? null : id;
    }

    case 'collect':
    case 'delete': {
      const own = context.views.connection(context.node, connection.number)?.account?.index;
      const isOwn = own !== undefined && own === context.views.credentialById(request.id)?.account;
      return isOwn ? null : request.id;
    }

    default:
      return null;
  }
}
