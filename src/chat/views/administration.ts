/*
 * The lists of the query `administration`, as lines of the pipe protocol. They are for administrators, who
 * are users that manage the team on the chat page. They show no message, topic, credential or account's
 * email address. docs/reference/security.md lists their contents.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import { accountIndex, type AccountIndex, type ConversationIndex } from '../ids.ts';
import { findRoom, refuseAsOwner } from '../rules/rooms.ts';
import { Turn } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { lacksActiveOwner } from '../state/conversation.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import { isOn, isSsoRequiredOfAll } from '../state/login-and-mail.ts';
import type { AuditEntry, Invitation } from '../state/people.ts';
import type { Refusal } from '../state/result.ts';
import { inEachRoom, type Hook } from '../state/settings-and-hooks.ts';
import { emailStatusOf } from '../rules/team-invitations.ts';
import { isNear } from '../text/near-limit.ts';
import { isBookkeeping, shownAuditEntry } from './audit-entries.ts';
import { displayField, fieldIf, hookLine, isoTime, singleLineText } from './format-lines.ts';
import { mapInSteps, sortInSteps } from './in-steps.ts';
import { usageReport, type SenderUsage } from './limit-usage.ts';
import { hookSummary, roomIndexFor } from './room-views.ts';
import { SpaceRefusals } from './space-refusals.ts';
import { isPostingBot } from '../state/posting-bots.ts';

export const ADMINISTRATION_LISTS = [
  'people',
  'invitations',
  'webhooks',
  'rooms',
  'members',
  'audit',
  'limits',
] as const;

export interface AdministrationQuery {
  readonly list: 'administrators' | (typeof ADMINISTRATION_LISTS)[number];
  /** The room whose `members` are listed. */
  readonly room: string;
}

/** Returns the lines of a list. Only `administrators` is public. */
export function* administrationList(
  state: ChatState,
  account: AccountIndex,
  { list, room }: AdministrationQuery,
  refusals = new SpaceRefusals(),
): Pausing<readonly string[] | Refusal> {
  const { people, accounts, conversations } = state;
  if (list !== 'administrators' && !people.personOf(account).isAdministrator) return 'not-an-administrator';

  switch (list) {
    case 'administrators':
      // The index has all administrators under the key 0.
      return yield* sorted(people.administrators.of(0), (it) => accounts.get(it.account)?.name ?? null);
    case 'people':
      return yield* accountLines(state);
    case 'invitations':
      return yield* sorted(
        people.invitations.values(),
        (it) => invitationLine(state, account, it),
        newestFirst,
      );
    case 'webhooks':
      return yield* sorted(hooksByRoom(state), (it) => webhookLine(state, it));
    case 'rooms':
      return yield* sorted(conversations.roomIndexes(), (index) => ownerlessRoomLine(state, index));
    case 'members':
      return yield* ownerCandidates(state, room);
    case 'audit':
      return yield* sorted(
        [...people.auditLog.values()].filter((it) => !isBookkeeping(it)),
        auditLine,
        newestFirst,
      );
    case 'limits':
      return yield* nearLimitLines(state, refusals);
    default:
      return list satisfies never;
  }
}

/** Formats the items, leaves out those whose line is null, and sorts the lines. */
function* sorted<Item>(
  items: Iterable<Item>,
  lineOf: (item: Item) => string | null,
  compare = (a: string, b: string): number => (a < b ? -1 : 1),
): Pausing<readonly string[]> {
  return yield* sortInSteps(yield* mapInSteps(items, lineOf), compare);
}

/** Compares lines that begin with a sequence number. */
const newestFirst = (a: string, b: string): number => parseInt(b) - parseInt(a);

/** The lines of all accounts, the oldest first. */
function* accountLines(state: ChatState): Pausing<readonly string[]> {
  const turn = new Turn();
  const lines: string[] = [];
  for (let index = 1; index < state.nextAccount; index += 1) {
    while (turn.isOver()) yield;
    countEntries(1);
    const line = accountLine(state, accountIndex(index));
    if (line !== null) lines.push(line);
  }
  return lines;
}

/** `ann|bot=no;created=TIME;login=never;address=none|Anna Müller`; null if deleted, or a posting bot. */
function accountLine(state: ChatState, index: AccountIndex): string | null {
  const account = state.accounts.get(index);
  if (account === undefined || isPostingBot(state, index)) return null;
  const person = state.people.personOf(index);

  // An account without `createdMs` is older than the records of logins. Only its own user could create it
  // then, which logged them in.
  const hasRecords = person.createdMs > 0;
  const mayUseLink = person.ssoIdentity === '' && !person.hasLostFactor && !isSsoRequiredOfAll(state);
  const canGetLink = mayUseLink && person.mail !== '' && isOn(state, 'mail');
  const hasUsesLeft = (state.people.invitations.get(person.usedInvitation)?.uses ?? 0) > 0;

  const fields = [
    `bot=${person.isBot ? 'yes' : 'no'}`,
    hasRecords && `created=${isoTime(person.createdMs)}`,
    person.isAdministrator && 'admin=yes',
    person.isGuest && 'guest=yes',
    person.ban !== null && 'deactivated=yes',
    hasRecords && person.loginMs === 0 && 'login=never',
    person.mail === '' && 'address=none',
    canGetLink && 'link=yes',
    hasUsesLeft && `invitation=${person.usedInvitation}`,
  ];
  return `${account.name}|${fields.filter(Boolean).join(';')}|${person.displayName}`;
}

/** `#tea|members=3;owner=ann`; null unless the room's owner is banned or deleted. */
function ownerlessRoomLine(state: ChatState, index: ConversationIndex): string | null {
  const room = state.conversations.table.get(index);
  if (room?.kind !== 'room' || !lacksActiveOwner(state, room)) return null;

  const owner = fieldIf('owner', state.accounts.get(room.owner)?.name);
  const display = room.displayName === '' ? '' : displayField(room);
  return `${room.name}|members=${room.members}${owner}${display}`;
}

/** The members of a room without an active owner whom an administrator can choose as its owner. */
function* ownerCandidates(state: ChatState, name: string): Pausing<readonly string[] | Refusal> {
  const room = findRoom(state, name);
  if (room === null || !lacksActiveOwner(state, room)) return 'no-ownerless-room';

  return yield* sorted(room.memberships.keys(), (index) => {
    const member = state.accounts.get(index);
    if (member === undefined || state.people.personOf(index).isAdministrator) return null;
    return refuseAsOwner(state, room, member) === null ? member.name : null;
  });
}

/** `7|left=1;until=2026-01-31T12:00:00.000Z;by=ann|note`; null if the invitation is used up or expired. */
function invitationLine(state: ChatState, viewer: AccountIndex, invitation: Invitation): string | null {
  const { number, uses, untilMs, inviter, note } = invitation;
  if (uses === 0 || untilMs < state.atMs) return null;

  // `untilMs` is in cluster time, so the time that is left is added to the wall clock.
  const until = isoTime(wallTimeNow(state) + untilMs - state.atMs);
  // An operator's invitation has the inviter 0.
  const by = inviter === 0 ? undefined : state.accounts.get(inviter)?.name;
  const optional =
    fieldIf('by', by) + fieldIf('email', emailStatusOf(invitation)) + guestFields(state, viewer, invitation);
  return `${number}|left=${uses};until=${until}${optional}|${singleLineText(note)}`;
}

/** `;guest=yes;room=#acme` for a guest's invitation. The room is left out if it is hidden from the viewer. */
function guestFields(state: ChatState, viewer: AccountIndex, { guestRoom }: Invitation): string {
  if (guestRoom === undefined) return '';

  const room = state.conversations.table.get(guestRoom);
  const isVisible = room?.kind === 'room' && roomIndexFor(state, viewer, room.name) === guestRoom;
  return isVisible ? `;guest=yes;room=${room.name}` : ';guest=yes';
}

/** Yields each webhook once for each of its rooms. */
function* hooksByRoom(state: ChatState): Generator<Hook> {
  for (const hook of state.hooks.values()) yield* inEachRoom(state, hook);
}

/** The room, and then the webhook's line of the query `hooks`. */
function webhookLine(state: ChatState, hook: Hook): string | null {
  const room = state.conversations.table.get(hook.room);
  if (room?.kind !== 'room') return null;

  // A webhook is disabled by a ban of its bot.
  const disabled = state.people.personOf(hook.account).ban === null ? undefined : 'yes';
  return `${room.name}|${hookLine(hookSummary(state, hook), 'program')}${fieldIf('disabled', disabled)}`;
}

/**
 * `filesMB|limit=10240;percent=85;whenFull=refuse;refused=yes;bots=alerts-bot` for each limit, or sender,
 * that is nearly full or refuses.
 */
function* nearLimitLines(state: ChatState, refusals: SpaceRefusals): Pausing<readonly string[]> {
  const { limits, senders, floodingBots } = yield* usageReport(state, refusals.unresolved(state));

  return limits.filter(isNear).flatMap((usage) => {
    const { name, limit } = usage;
    const whenFull = name === 'accounts' || name === 'rooms' ? 'refuse' : state.conversations.whenFull;
    const lineOf = (it: Pick<SenderUsage, 'percent' | 'refusedAt' | 'bots'>, senderField = ''): string =>
      `${name}|limit=${limit};percent=${it.percent};whenFull=${whenFull}${senderField}` +
      fieldIf('refused', it.refusedAt && 'yes') +
      fieldIf('bots', it.bots?.join(',') || undefined);
    if (name !== 'filesOfSenderMB') return lineOf({ ...usage, bots: floodingBots[name] ?? [] });

    return senders
      .filter(isNear)
      .map((it) => lineOf(it, `;${it.isWebhooks ? 'webhooksOf' : 'account'}=${it.account}`))
      .sort();
  });
}

/** The notes of other actions can hold email addresses and settings. */
const ACTIONS_WITH_SHOWN_NOTES: ReadonlySet<string> = new Set([
  'invite',
  'invite-guest',
  'ban',
  'hook',
  'unhook',
  'owner',
  'add-bot',
]);

/** `12|at=…;role=operator;by=ann;action=ban;subject=eve|note`. `by` and `subject` are percent-encoded. */
function auditLine(entry: AuditEntry): string {
  const { number, atMs, by, what, subject, note, administrator } = shownAuditEntry(entry);
  const officialRole = administrator === undefined ? 'operator' : 'administrator';
  const role = what === 'sign-up' ? 'user' : officialRole;

  const actor = `role=${role};by=${encodeURIComponent(by)}`;
  const action = `action=${what};subject=${encodeURIComponent(subject)}`;
  const shownNote = ACTIONS_WITH_SHOWN_NOTES.has(what) ? singleLineText(note) : '';
  return `${number}|at=${isoTime(atMs)};${actor};${action}|${shownNote}`;
}
