/*
 * Records in the log how far the email of an invitation has got, so that it is sent only once. Two nodes may
 * have it in their queues, because a client repeats its command at another node if it got no reply.
 *
 * A "sending" is one queued email with its retries, and has a random ID. It takes these steps:
 * 1. `claim`, when the mail server waits for the text. Only one sending can hold the claim.
 * 2. `sent` if the server accepts the text, or `release` if it certainly has not.
 *
 * The claim stays if the node dies between the steps, because the email may have gone out.
 */

import { changeNothing, defineInternalCommand } from '../../rules/command.ts';
import { text, whole, word } from '../../schema/field.ts';
import { operatorResult } from '../../state/result.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Takes one step. The result is `noted` if this sending may not take it, and otherwise a count of 1. */
export const invitationEmail = defineInternalCommand('invitation-email', {
  code: 101,
  /** `invitation` is the invitation's number. */
  fields: { invitation: whole, sending: text, step: word('claim', 'sent', 'release') },
  sender: 'node',
  sinceVersion: VERSION_WITH.teamInvitations,
  decide({ people, atMs }, _node, { invitation: number, sending, step }) {
    // An invitation that is used, revoked, replaced or expired needs no email.
    const before = people.invitations.get(number);
    if (before?.mail === undefined || before.untilMs < atMs) return changeNothing({ kind: 'noted' });

    // A sending may repeat its claim, because it may not have learned the result of the first one.
    const mayClaim = step === 'claim' && before.emailClaim === undefined;
    const holdsClaim = before.emailClaim === sending && before.isEmailed !== true;
    if (!mayClaim && !holdsClaim) return changeNothing({ kind: 'noted' });

    const invitation = {
      ...before,
      emailClaim: step === 'release' ? undefined : sending,
      isEmailed: step === 'sent' ? true : undefined,
    };
    return { result: operatorResult('', 1), changes: [{ kind: 'setInvitation', invitation }] };
  },
});
