import { oneLine } from '../../chat/protocol/replies.ts';
import type { Request } from '../../chat/protocol/requests.ts';
import { asciiAddress, isMailAddress } from '../../chat/state/login-and-mail.ts';
import { refused } from '../../chat/state/result.ts';
import { refusalText } from '../../chat/text/refusals.ts';
import type { PendingRequest, Steps } from './connection.ts';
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
  // The rule sets an invitation's uses and lifetime.
  const action =
    typed.kind === 'invite'
      ? { kind: typed.kind, key: invitationKeyOf(typed.code), uses: 0, forMs: 0, note: typed.note }
      : typed;
  const result = yield* runner.submitAndWait(pending, { kind: 'administer', action });

  const { accountMail, views, node } = context;
  const { addressKey, listener, number } = pending.connection;
  // A retry gets the stored result even after the role has ended.
  const { account = null, app } = views.connection(node, number) ?? {};
  const hasRole =
    account !== null && app === '' && views.people()?.at(account.index)?.isAdministrator === true;
  if (result.kind !== 'done' || !hasRole) return result;

  if (typed.kind === 'password-link') {
    const mail = views.people()?.byName(result.subject)?.mail ?? '';
    const outcome = accountMail?.requestPasswordReset(mail, addressKey, listener.languages) ?? 'off';
    if (outcome === 'off') return refused('no-mail-server', '');
    // Not `busy`, which clients would retry.
    if (outcome === 'too-many') return oneLine('full', `[${refusalText('too-many-links')}]`);
  }

  if (typed.kind === 'invite' && isMailAddress(asciiAddress(typed.note))) {
    const outcome = accountMail?.invite(asciiAddress(typed.note), typed.code, listener.languages);
    if (outcome === 'sent') return { ...result, action: 'admin-invite-emailed' };
  }
  return result;
}
