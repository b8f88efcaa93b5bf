/*
 * When a newer export of another chat is imported, this command takes away the rights in an imported room
 * that the export no longer grants: memberships, ranks, open entry and posting.
 */

import { changeNothing, defineInternalCommand } from '../rules/command.ts';
import { roomLine, withdrawInvitations } from '../rules/rooms.ts';
import { account, flag, list, text, word } from '../schema/field.ts';
import { group } from '../schema/group.ts';
import { accountIndex, type AccountIndex } from '../ids.ts';
import { VERSION_WITH_IMPORT_UPDATES } from '../newest-version.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { inviterOf, isBeingImported, membershipIn, type Member, type Room } from '../state/conversation.ts';
import { roomEventText, type RoomEvent } from '../text/room-events.ts';
import { operatorResult } from '../state/result.ts';
import { auditChange } from '../rules/audit.ts';

/** The maximum number of members in one command. Further ones are ignored. */
export const MAX_REVOKED = 100;

/** The author of the resulting event lines in the room. It has no account. */
const EVENT_AUTHOR = { index: accountIndex(0), name: 'an operator' };

/** It never grants a right, so it is safe to repeat. The result names the accounts that it changed. */
export const revokeImported = defineInternalCommand('revoke-imported', {
  code: 92,
  fields: {
    /** The operator's name, for the audit log. */
    operator: text,
    /** The source chat, and the room's ID there. */
    origin: text,
    /** `rank` is the highest rank that the account may keep. `none` removes it from the room. */
    members: list(group('revoked', { account, rank: word('none', 'member', 'speaker') })),
    /** Makes the room invitation-only. */
    closes: flag,
    /** Makes the room read-only. */
    archives: flag,
  },
  sender: 'node',
  sinceVersion: VERSION_WITH_IMPORT_UPDATES,
  decide(state, _node, { operator, origin, members, closes, archives }) {
    const index = state.conversations.findByOrigin(origin);
    const room = index === undefined ? undefined : state.conversations.table.get(index);
    if (room?.kind !== 'room' || room.groupAccounts !== null || isBeingImported(room)) return UNCHANGED;
    const maxRanks = new Map(members.slice(0, MAX_REVOKED).map((it) => [it.account, it.rank]));
    // Skips webhook bots, and users who were invited in this chat. Invitations to an open room do not count,
    // because people without access can invite each other.
    for (const member of maxRanks.keys())
      if (
        state.hooks.has(member) ||
        (room.entry !== 'open' && inviterOf(membershipIn(state, room, member)) !== undefined)
      )
        maxRanks.delete(member);
    const owner = chooseOwner(state, room, (it) => maxRanks.get(it) !== 'none');
    const changedNames: string[] = [];
    const changes: Change[] = owner === room.owner ? [] : [{ kind: 'setOwner', room: room.index, owner }];
    const removed = new Set<AccountIndex>();
    for (const [member, rank] of maxRanks) {
      const person = state.accounts.get(member);
      const membership = membershipIn(state, room, member);
      if (person === undefined || member === owner) continue;
      const removal = { kind: 'revokeMembership', room: room.index, account: member } as const;
      const changesBefore = changes.length;
      if (membership?.kind === 'invited' && rank === 'none') changes.push(removal);
      else if (membership?.kind === 'member' && rank === 'none')
        changes.push(roomLine(room.index, person, 'left', EVENT_AUTHOR.name), removal);
      else if (membership?.kind === 'member')
        changes.push(...demotionChanges(room, person, membership, rank === 'speaker'));
      if (changes.length > changesBefore) changedNames.push(person.name);
      if (membership?.kind === 'member' && rank === 'none') removed.add(member);
    }
    changes.unshift(...withdrawInvitations(state, room, removed));
    if (closes && room.entry === 'open')
      changes.push(
        { kind: 'setRoom', room: room.index, to: { entry: 'invited' } },
        eventLine(room, { kind: 'closed' }),
      );
    if (archives && room.writes !== 'nobody')
      changes.push(
        { kind: 'setRoom', room: room.index, to: { writes: 'nobody' } },
        eventLine(room, { kind: 'writes-nobody' }),
      );
    if (changes.length === 0) return UNCHANGED;
    const note = `by an import${changedNames.length === 0 ? '' : `: ${changedNames.join(', ')}`}`;
    changes.push(auditChange(state, { by: operator, what: 'revoke', subject: room.name, note }));
    return { result: operatorResult(changedNames.join(','), changedNames.length), changes };
  },
});

const UNCHANGED = changeNothing(operatorResult('', 0));

const eventLine = (room: Readonly<Room>, event: RoomEvent): Change =>
  roomLine(room.index, EVENT_AUTHOR, 'room', roomEventText(event));

/**
 * Returns the owner, or else the room operator or member who has been there longest and stays. If nobody
 * stays, the owner is kept, because a room is deleted when its last member leaves.
 */
function chooseOwner(
  state: ChatState,
  room: Readonly<Room>,
  stays: (account: AccountIndex) => boolean,
): AccountIndex {
  if (stays(room.owner)) return room.owner;
  const candidates = [...room.memberships].flatMap(([index, membership]) =>
    membership.kind === 'member' &&
    stays(index) &&
    state.accounts.get(index) !== undefined &&
    !state.hooks.has(index)
      ? [{ index, priority: membership.rank === 'operator' ? 0 : 1, since: membership.since }]
      : [],
  );
  // The account index breaks ties, because imported members share `since`, and the order of `memberships`
  // differs after a snapshot.
  return (
    candidates.toSorted((a, b) => a.priority - b.priority || a.since - b.since || a.index - b.index)[0]
      ?.index ?? room.owner
  );
}

/**
 * The changes that lower a member's rank to speaker, if `maySpeak`, or to plain member. Empty if the rank is
 * not higher than that.
 */
function demotionChanges(
  room: Readonly<Room>,
  { index, name }: { readonly index: AccountIndex; readonly name: string },
  membership: Member,
  maySpeak: boolean,
): readonly Change[] {
  const speaks = maySpeak && (membership.speaks || membership.rank === 'operator');
  if (membership.rank === 'member' && speaks === membership.speaks) return [];
  return [
    {
      kind: 'setMembership',
      room: room.index,
      account: index,
      membership: { ...membership, rank: 'member', speaks },
    },
    eventLine(room, { kind: membership.rank === 'operator' ? 'made-member' : 'silenced', name }),
  ];
}
