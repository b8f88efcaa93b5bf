/*
 * The node's part in inviting a list of addresses, for administrators and operators. It derives a code for
 * each address. After the cluster has created the invitations, it queues their emails, and reports what
 * became of each address. All of this can be repeated on any node, because `SendingRecord` claims each email
 * in the log before it leaves (`chat/commands/accounts/invitation-email.ts`).
 */

import { createHmac, randomUUID } from 'node:crypto';
import { addressOf } from '../../chat/rules/team-invitations.ts';
import { addressedTo } from '../../chat/state/invited-addresses.ts';
import type { PeopleViews } from '../../chat/views/people-views.ts';
import { outcomeWithin } from '../callback-timeouts.ts';
import { invitationKeyOf } from '../pipe/secret-hashes.ts';
import type { ExternalCommand, TaskDone } from '../pipe/submissions.ts';
import type { InvitationFacts } from './invitation-email.ts';
import type { AccountMail, SendingRecord } from './mail.ts';

/** A code has 96 bits. */
const CODE_HEX_DIGITS = 24;
/** The mail server waits for the email's text meanwhile, and servers wait for at least a few minutes. */
const CLAIM_TIMEOUT_MS = 30_000;

/** The same seed gives the same codes, so a repeated command gets the same reply. */
const codeFor = (seed: string, mail: string): string =>
  createHmac('sha256', seed).update(addressOf({ mail })).digest('hex').slice(0, CODE_HEX_DIGITS);

/** The list for the log, which has only the digests of the codes. */
export const inviteesOf = (seed: string, addresses: readonly string[]) =>
  addresses.map((mail) => ({ mail, key: invitationKeyOf(codeFor(seed, mail)) }));

export interface InviteeReport {
  readonly mail: string;
  /**
   * - `emailed`: it has a new invitation, whose email is queued or sent.
   * - `not-emailed`: it has a new invitation, whose link the caller must pass on.
   * - `member`: an account has the address.
   * - `already-invited`: it has another open invitation.
   * - `gone`: its new invitation was used or revoked before the command was repeated.
   */
  readonly outcome: 'emailed' | 'not-emailed' | 'member' | 'already-invited' | 'gone';
  /** The code of the new invitation; empty if there is none. */
  readonly code: string;
}

/** What a node needs to email invitations. */
export interface InvitationServices {
  readonly accountMail: Pick<AccountMail, 'invite'> | undefined;
  readonly submit: (body: ExternalCommand, done: TaskDone) => void;
}

interface InvitedList extends InvitationFacts {
  readonly seed: string;
  readonly addresses: readonly string[];
  /** The `accept-language` of the sender's browser. */
  readonly languages?: string | undefined;
}

/** Queues the emails that no node has sent yet. Call it after the list's command has succeeded. */
export function emailInvitees(
  people: PeopleViews,
  { accountMail, submit }: InvitationServices,
  { seed, addresses, languages, sender, days }: InvitedList,
): readonly InviteeReport[] {
  const { invitations } = people;
  const byAddress = new Map(invitations.map((it) => [addressOf(it), it]));

  return addresses.map((mail): InviteeReport => {
    const code = codeFor(seed, mail);
    const invitation = byAddress.get(addressOf({ mail }));

    // The address has no open invitation with this list's code.
    if (invitation?.key !== invitationKeyOf(code)) {
      const hasAccount = people.withMail(mail) !== null || people.access.isBannedInvitee(mail);
      if (hasAccount) return { mail, outcome: 'member', code: '' };
      const isInvited = addressedTo(invitations, mail).length > 0;
      return { mail, outcome: isInvited ? 'already-invited' : 'gone', code: '' };
    }

    // A node has sent the email already, or is sending it.
    if (invitation.emailClaim !== undefined) return { mail, outcome: 'emailed', code };

    const record = recordInLog(invitation.number, submit);
    const isQueued = accountMail?.invite(mail, code, languages, { sender, days, record }) === 'sent';
    return { mail, outcome: isQueued ? 'emailed' : 'not-emailed', code };
  });
}

/** Records one sending of an invitation's email in the log. @param invitation its number. */
function recordInLog(invitation: number, submit: InvitationServices['submit']): SendingRecord {
  const command = { kind: 'invitation-email', invitation, sending: randomUUID() } as const;
  let mayHoldClaim = false;

  return {
    name: `invitation ${invitation}`,
    async claim() {
      // A claim that times out may still take effect, so `finish` must release it.
      mayHoldClaim = true;
      const [outcome, result] = await outcomeWithin(CLAIM_TIMEOUT_MS, (done) =>
        submit({ ...command, step: 'claim' }, done),
      );
      if (outcome !== 'done' || result === undefined) return 'unknown';

      // The result `ordered` means that the cluster has accepted the claim.
      mayHoldClaim = result.kind === 'ordered';
      return mayHoldClaim ? 'claimed' : 'not-needed';
    },
    // If this step is lost, the claim stays, and administrators see that the email's fate is unsure.
    finish(step) {
      if (mayHoldClaim) submit({ ...command, step }, () => undefined);
      mayHoldClaim = false;
    },
  };
}
