import { DAY_MS } from '../../base/units.ts';
import type { AccountIndex } from '../ids.ts';
import { isRefusal, refuse, type Decision } from '../rules/command.ts';
import { mayInviteGuest, refuseIfSignUpIsOpen, refuseIfWelcomeRoom } from '../rules/guests.ts';
import { findRoom, refuseUnprivileged } from '../rules/rooms.ts';
import type { Room } from '../state/conversation.ts';
import { isRoomVisible } from '../state/conversation-tables.ts';
import { withRoomPrefix } from './hook.ts';
import { added, type ValuesOf } from '../schema/group.ts';
import { account, digest, text, whole } from '../schema/field.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { invitationUrl } from '../text/invitation-link.ts';
import { addressesIn } from '../text/mail-addresses.ts';
import { MAX_RECIPIENT_CHARACTERS, toRecipients } from '../state/invited-addresses.ts';
import { isOn } from '../state/login-and-mail.ts';
import { MAX_INVITATIONS, type Invitation } from '../state/people.ts';
import {
  optionalText,
  number,
  defineOperatorCommand,
  type OperatorOutcome,
  type Parameter,
} from './operator-command.ts';
import { clampTime } from '../state/clamp-time.ts';

/**
 * `key` is the digest of the invitation's secret code, `uses` how many accounts it can create, and `forMs`
 * how long it is valid. `inviter` is set only if a user, and not an operator, creates it. `to` has
 * the addresses to which the node emails the code, separated by commas. With `guestRoom`, the invitation
 * creates guests of the room with that name.
 */
const fields = {
  key: digest,
  uses: whole,
  forMs: whole,
  note: text,
  inviter: added(account),
  to: added(text),
  guestRoom: added(text),
};

/**
 * Creates an invitation, and drops those that are used up or expired. The outcome's `subject` and `count`
 * both carry the new invitation's number.
 */
export function createInvitation(
  state: ChatState,
  { key, uses, forMs, note, inviter, to, guestRoom }: ValuesOf<typeof fields>,
): OperatorOutcome | Decision<never> {
  const room = guestRoom === undefined ? null : findGuestRoom(state, guestRoom, inviter ?? 0);
  if (room !== null && isRefusal(room)) return room;

  const { invitations, invitationsEver } = state.people;
  const stale = [...invitations.values()].filter(({ uses, untilMs }) => uses === 0 || untilMs < state.atMs);
  if (invitations.size - stale.length >= MAX_INVITATIONS)
    return refuse('too-many-invitations', '', MAX_INVITATIONS);

  const addressFields = to === undefined ? {} : recipientFields(state, to.split(','), uses);
  const keptCharacters = recipientCharacters([...invitations.values()]) - recipientCharacters(stale);
  if (keptCharacters + recipientCharacters([addressFields]) > MAX_RECIPIENT_CHARACTERS)
    return refuse('too-many-invitations', '', invitations.size - stale.length);

  const number = invitationsEver + 1;
  return {
    subject: `${number}`,
    note,
    count: number,
    guestRoom: room?.name,
    changes: [
      ...stale.map((it): Change => ({ kind: 'dropInvitation', number: it.number })),
      {
        kind: 'setInvitation',
        invitation: {
          number,
          key,
          uses,
          untilMs: clampTime(state, state.atMs + forMs),
          note,
          inviter: inviter ?? 0,
          ...addressFields,
          ...(room !== null && { guestRoom: room.index }),
        },
      },
    ],
  };
}

/** Returns the room if this user may invite a guest to it, and otherwise a refusal. */
function findGuestRoom(
  state: ChatState,
  name: string,
  inviter: AccountIndex | 0,
): Readonly<Room> | Decision<never> {
  const refusal = refuseIfSignUpIsOpen(state);
  if (refusal !== null) return refusal;

  const room = findRoom(state, name);
  if (room !== null && mayInviteGuest(room, inviter)) return refuseIfWelcomeRoom(state, room) ?? room;

  // An administrator must not learn that a private room exists.
  const isKnown = room !== null && inviter !== 0 && isRoomVisible(state, inviter, name);
  return isKnown ? refuseUnprivileged({ ...room, name }, 'not-an-operator') : refuse('no-room', name);
}

const recipientFields = (
  state: ChatState,
  addresses: readonly string[],
  uses: number,
): Partial<Invitation> => ({
  recipients: toRecipients(addresses),
  ...(uses > addresses.length && { hasSpareUses: true }),
  ...(isOn(state, 'mail') && { wasEmailOn: true }),
});

const recipientCharacters = (invitations: readonly Partial<Invitation>[]): number =>
  invitations.reduce((sum, { recipients = '' }) => sum + recipients.length, 0);

/** The changes that revoke a user's invitations to sign up. */
export const revokeInvitationsBy = ({ people }: ChatState, inviter: AccountIndex): readonly Change[] =>
  people.invitationsBy.of(inviter).map(({ number }) => ({ kind: 'dropInvitation', number }));

const guestParameter: Parameter<string | undefined> = {
  type: 'room',
  description: 'create guests, who see only this room',
};

/**
 * The operator command that creates an invitation to sign up. In `formatReply`, `count` is the invitation's
 * number.
 */
export const invite = defineOperatorCommand('invite', {
  fields,
  decide: createInvitation,

  method: 'POST',
  path: '/invitations',
  usage: 'invitations create',
  help: 'create an invitation to sign up',
  parameters: {
    uses: number(10_000, 1, 'how many accounts it can create'),
    days: number(3_650, 14, 'how many days it is valid'),
    note: optionalText('a note for the list of invitations'),
    to: {
      ...optionalText('email addresses to send it to; all get the same code, with one use for each address'),
      type: 'addresses' as const,
    },
    guest: guestParameter,
  },
  secret: 'code',
  returnsCount: true,
  toFields: ({ uses, days, note, to, guest }, key) => ({
    key,
    uses: maxAccounts(uses, to),
    forMs: days * DAY_MS,
    note,
    ...(to !== '' && { to }),
    ...(guest !== undefined && { guestRoom: withRoomPrefix(guest) }),
  }),
  formatReply: ({ count, secret, page }, { uses, days, to, guest }) => {
    const accounts = maxAccounts(uses, to);
    const link = page === null ? null : invitationUrl(page, { code: secret, guestRoom: guest });
    return (
      `Created invitation ${count} for ${accounts === 1 ? 'one account' : `${accounts} accounts`}, valid for ${days} days. With nc: ` +
      `register|${secret}|NAME|PASSWORD${link === null ? '' : `\nIn a browser: ${link}`}`
    );
  },
});

/** How many accounts an invitation can create: at least as many as `to` has email addresses. */
const maxAccounts = (uses: number, to = ''): number => Math.max(uses, addressesIn(to).length);
