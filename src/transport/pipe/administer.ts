import { oneLine } from '../../chat/protocol/replies.ts';
import type { Request } from '../../chat/protocol/requests.ts';
import { asciiAddress, isMailAddress } from '../../chat/text/mail-addresses.ts';
import { refused } from '../../chat/state/result.ts';
import { refusalText } from '../../chat/text/refusals.ts';
import type { Connection, PendingRequest, Steps } from './connection.ts';
import type { PipeContext } from './pipe-context.ts';
import type { PipeService } from './pipe-service.ts';
import { invitationKeyOf } from './secret-hashes.ts';

/**
 * Submits an administrator's action, and then sends its email, if it has one. An invitation is emailed if its
 * note is an email address. A retry sends the email again, because the first node may have died before that.
 */
export function* administer(
  { context, runner }: PipeService,
  pending: PendingRequest,
  { action: typed }: Extract<Request, { readonly kind: 'administer' }>,
): Steps {
  // An invitation's secret code enters the log only as a hash. The zeros are placeholders, because the state
  // machine decides how often and how long an administrator's invitation can be used.
  const action =
    typed.kind === 'invite'
      ? { kind: typed.kind, key: invitationKeyOf(typed.code), uses: 0, forMs: 0, note: typed.note }
      : typed;
  const result = yield* runner.submitAndWait(pending, { kind: 'administer', action });

  // The retry of a command gets the stored result even if the account is no administrator any more. So the
  // result alone does not show that an email may be sent now.
  if (result.kind !== 'done' || !isAdministrator(context, pending.connection)) return result;

  const { accountMail, views } = context;
  const { addressKey, listener } = pending.connection;
  if (typed.kind === 'password-link') {
    // The result's `subject` is the name of the account that needs a new password.
    const mail = views.people()?.byName(result.subject)?.mail ?? '';
    const outcome = accountMail?.requestPasswordReset(mail, addressKey, listener.languages) ?? 'off';
    if (outcome === 'off') return refused('no-mail-server', '');
    // Not `busy`, which clients would retry.
    if (outcome === 'too-many') return oneLine('full', `[${refusalText('too-many-links')}]`);
  }

  if (typed.kind === 'invite' && isMailAddress(asciiAddress(typed.note))) {
    const outcome = accountMail?.invite(asciiAddress(typed.note), typed.code, listener.languages);
    // The result's `action` selects the text of the reply.
    if (outcome === 'sent') return { ...result, action: 'admin-invite-emailed' };
  }

  return result;
}

/** Whether the connection is logged in as an administrator. A login by app password never has that role. */
function isAdministrator({ views, node }: PipeContext, { number }: Connection): boolean {
  const login = views.connection(node, number);
  if (login === undefined || login.account === null) return false;

  const usesAppPassword = login.app !== '';
  return !usesAppPassword && views.people()?.at(login.account.index)?.isAdministrator === true;
}
