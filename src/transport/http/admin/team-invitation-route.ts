/* The route behind `conclave invitations create --each`, which gives each address its own invitation. */

import { randomBytes } from 'node:crypto';
import type { FastifyInstance } from 'fastify';
import type { z } from 'zod';
import { DAY_MS } from '../../../base/units.ts';
import { inviteTeam } from '../../../chat/operator/invite-team.ts';
import { invite } from '../../../chat/operator/invite.ts';
import { invitationUrl } from '../../../chat/text/invitation-link.ts';
import { MAX_INVITEES, addressesIn } from '../../../chat/text/mail-addresses.ts';
import { emailInvitees, inviteesOf, type InviteeReport } from '../../mail/team-invitations.ts';
import { ADDRESS_LIST_BODY_BYTES } from './address-list.ts';
import { admits } from './admin-guard.ts';
import type { PeopleSource } from './admin-source.ts';
import { bodySchema } from './operator-command-routes.ts';
import { done, type PeopleRequests } from './people-requests.ts';

interface Body {
  /** Valid addresses, separated by commas. */
  readonly to: string;
  readonly days: number;
  readonly note: string;
}

// The parameters are those of a single invitation, except that each of these creates one member.
const { uses: _, guest: __, ...parameters } = invite.parameters ?? {};
const BodySchema = (bodySchema(parameters) as z.ZodType<Body>).refine(
  ({ to }) => to !== '' && addressesIn(to).length <= MAX_INVITEES,
  { path: ['to'], error: `must have 1 to ${MAX_INVITEES} addresses. Split a longer list` },
);

/** Adds `POST /invitations/each`. In its response, `invitees` has the outcome of each address. */
export function addTeamInvitationRoute(
  app: FastifyInstance,
  requests: PeopleRequests,
  source: PeopleSource,
): void {
  app.post(
    inviteTeam.path,
    { ...admits('operators'), bodyLimit: ADDRESS_LIST_BODY_BYTES },
    (request, reply) => {
      // Each invitation's code is derived from this seed and its address. The command gets only the codes'
      // hashes, and `emailInvitees` derives the codes again once it has succeeded.
      const seed = randomBytes(32).toString('hex');
      const buildCommand = ({ to, days, note }: Body) =>
        ({
          kind: 'invite-team',
          invitees: inviteesOf(seed, addressesIn(to)),
          forMs: days * DAY_MS,
          note,
        }) as const;

      return requests.handleCommand(request, reply, BodySchema, buildCommand, ({ count }, { to, days }) => {
        const list = { seed, addresses: addressesIn(to), sender: null, days };
        const invitees = emailInvitees(source.views(), source.invitationServices ?? NO_SERVICES, list);

        const page = source.page?.() ?? null;
        const lines = invitees.map((it) => `${it.mail}: ${outcomeText(it, page)}`);
        const summary = `New invitations: ${count}. Each is for one account, and valid for ${days === 1 ? 'a day' : `${days} days`}.`;
        const advice = invitees.some(({ outcome }) => outcome === 'emailed') ? [HOW_TO_CHECK] : [];
        return { ...done([...lines, summary, ...advice].join('\n'), { count }), invitees };
      });
    },
  );
}

/** Stands in on a node that sends no email. */
const NO_SERVICES = { accountMail: undefined, submit: () => undefined };

const HOW_TO_CHECK =
  'To see which emails have left: npx --no conclave invitations list. Running this command again sends only the others.';

/** @param page the URL of the chat page; null if browsers cannot reach it. */
function outcomeText({ mail, outcome, code }: InviteeReport, page: string | null): string {
  // Without a page, the invitee gets a command to type into a chat client.
  const link = page === null ? `register|${code}|NAME|PASSWORD` : invitationUrl(page, { code, mail, by: '' });
  return {
    emailed: `the email is on its way, with ${link}`,
    'not-emailed': `not emailed, so pass this on yourself: ${link}`,
    member: 'not invited, because an account has this address',
    'already-invited': 'not invited again, because an invitation was already emailed',
    gone: 'its invitation has just been used or revoked',
  }[outcome];
}
