/*
 * When a newer export of another chat is imported, this command takes away the rights in an imported room
 * that the export no longer grants: memberships, ranks, open entry and posting.
 */

import { changeNothing, defineInternalCommand } from '../../rules/command.ts';
import {
  afterInvitation,
  isPassedOver,
  rememberLeaving,
  roomLine,
  withdrawInvitations,
} from '../../rules/rooms.ts';
import { account, flag, list, text, word, type ValueOf } from '../../schema/field.ts';
import { group } from '../../schema/group.ts';
import { accountIndex, type AccountIndex } from '../../ids.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import {
  inviterOf,
  isBeingImported,
  memberOf,
  membershipIn,
  type Member,
  type Room,
  type RoomMembership,
} from '../../state/conversation.ts';
import { isGuest } from '../../state/guests.ts';
import { roomEventText, type RoomEvent } from '../../text/room-events.ts';
import { operatorResult } from '../../state/result.ts';
import { auditChange } from '../../rules/audit.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** The maximum number of members in one command. Further ones are ignored. */
export const MAX_REVOKED = 100;

/** The author of the resulting event lines in the room. It has no account. */
const EVENT_AUTHOR = { index: accountIndex(0), name: 'an operator' };

/** The owner of a room that has only guests. */
const NO_OWNER = accountIndex(0);

/** `rank` is the highest rank that the account may keep. `none` removes it from the room. */
const revokedMember = group('revoked', { account, rank: word('none', 'member', 'speaker') });
type RevokedMember = ValueOf<typeof revokedMember>;
type MaxRank = RevokedMember['rank'];

/** Revokes rights in one room. It grants none, so it is safe to repeat. The result names who lost one. */
export const revokeImported = defineInternalCommand('revoke-imported', {
  code: 92,
  fields: {
    /** The operator's name, for the audit log. */
    operator: text,
    /** The source chat, and the room's ID there. */
    origin: text,
    members: list(revokedMember),
    /** Makes the room invitation-only. */
    closes: flag,
    /** Makes the room read-only. */
    archives: flag,
  },
  sender: 'node',
  sinceVersion: VERSION_WITH.importUpdates,
  decide(state, _node, { operator, origin, members, closes, archives }) {
    const index = state.conversations.findByOrigin(origin);
    const room = index === undefined ? undefined : state.conversations.table.get(index);
    if (room?.kind !== 'room' || room.groupAccounts !== null || isBeingImported(room)) return UNCHANGED;

    // The owner is chosen first, because whoever owns the room afterwards keeps all their rights.
    const maxRanks = maxRanksIn(state, room, members);
    const stays = (it: AccountIndex): boolean => maxRanks.get(it) !== 'none';
    const owner = chooseOwner(state, room, stays);
    maxRanks.delete(owner);

    // A room is deleted when its last member leaves, so one without an owner keeps a guest.
    if (owner === NO_OWNER && !memberIndexes(state, room).some(stays))
      maxRanks.delete(memberIndexes(state, room)[0] ?? NO_OWNER);
    const { memberChanges, changedNames, removed } = lowerRanks(state, room, maxRanks);

    const changes: Change[] = [...withdrawInvitations(state, room, removed)];
    if (owner !== room.owner) changes.push({ kind: 'setOwner', room: room.index, owner });
    changes.push(...memberChanges);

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

    // No line reports a new owner, so the members are notified directly.
    changes.push({ kind: 'notifyMembers', room: room.index });

    const note = `by an import${changedNames.length === 0 ? '' : `: ${changedNames.join(', ')}`}`;
    changes.push(auditChange(state, { by: operator, what: 'revoke', subject: room.name, note }));
    return { result: operatorResult(changedNames.join(','), changedNames.length), changes };
  },
});

const UNCHANGED = changeNothing(operatorResult('', 0));

const eventLine = (room: Readonly<Room>, event: RoomEvent): Change =>
  roomLine(room.index, EVENT_AUTHOR, 'room', roomEventText(event));

/** The highest rank for each listed account, without those whose rights the export does not decide. */
function maxRanksIn(
  state: ChatState,
  room: Readonly<Room>,
  members: readonly RevokedMember[],
): Map<AccountIndex, MaxRank> {
  const maxRanks = new Map(members.slice(0, MAX_REVOKED).map((it) => [it.account, it.rank]));

  // Skips webhook bots, and users who were invited in this chat. Invitations to an open room do not count,
  // because people without access can invite each other.
  const isInvitedHere = (member: AccountIndex): boolean =>
    room.entry !== 'open' && inviterOf(membershipIn(state, room, member)) !== undefined;
  for (const member of maxRanks.keys())
    if (state.hooks.has(member) || isInvitedHere(member)) maxRanks.delete(member);
  return maxRanks;
}

interface LoweredRanks {
  readonly memberChanges: readonly Change[];
  /** The accounts that lose a right. */
  readonly changedNames: readonly string[];
  /** The members who leave the room. The invitations that they sent must be withdrawn. */
  readonly removed: ReadonlySet<AccountIndex>;
}

/** Lowers each account to its highest rank, in the order of the command. */
function lowerRanks(
  state: ChatState,
  room: Readonly<Room>,
  maxRanks: ReadonlyMap<AccountIndex, MaxRank>,
): LoweredRanks {
  const memberChanges: Change[] = [];
  const changedNames: string[] = [];
  const removed = new Set<AccountIndex>();

  for (const [member, maxRank] of maxRanks) {
    const person = state.accounts.get(member);
    const membership = membershipIn(state, room, member);
    if (person === undefined || membership === undefined) continue;

    const changes = revocationChanges(state, room, person, membership, maxRank);
    memberChanges.push(...changes);
    if (changes.length > 0) changedNames.push(person.name);
    if (membership.kind === 'member' && maxRank === 'none') removed.add(member);
  }

  return { memberChanges, changedNames, removed };
}

/** The changes that take from one account what exceeds `maxRank`. Empty if nothing does. */
function revocationChanges(
  state: ChatState,
  room: Readonly<Room>,
  person: { readonly index: AccountIndex; readonly name: string },
  membership: RoomMembership,
  maxRank: MaxRank,
): readonly Change[] {
  const removal = { kind: 'revokeMembership', room: room.index, account: person.index } as const;
  if (membership.kind === 'invited') {
    if (maxRank !== 'none') return [];

    // A user who had been removed before the invitation counts as removed again.
    const remaining = afterInvitation(state, membership);
    if (remaining === null) return [removal];
    return [
      removal,
      { kind: 'setMembership', room: room.index, account: person.index, membership: remaining },
    ];
  }

  // A removed or banned user has no right to lose.
  if (membership.kind !== 'member') return [];

  if (maxRank === 'none')
    return [
      roomLine(room.index, person, 'left', EVENT_AUTHOR.name),
      removal,
      ...rememberLeaving(state, room, person.index),
    ];
  return demotionChanges(room, person, membership, maxRank === 'speaker');
}

/** The room's members, without webhook bots and deleted accounts. */
const memberIndexes = (state: ChatState, room: Readonly<Room>): readonly AccountIndex[] =>
  [...room.memberships.keys()]
    .filter(
      (it) => memberOf(room, it) !== null && state.accounts.get(it) !== undefined && !state.hooks.has(it),
    )
    .sort((a, b) => a - b);

/**
 * Returns the owner, or else the room operator or member who has been there longest and stays.
 * Deactivated members come last. If only guests stay, the room has no owner. If nobody stays, the owner is
 * kept, because a room is deleted when its last member leaves.
 */
function chooseOwner(
  state: ChatState,
  room: Readonly<Room>,
  stays: (account: AccountIndex) => boolean,
): AccountIndex {
  if (stays(room.owner)) return room.owner;

  const staying = memberIndexes(state, room).filter(stays);
  if (staying.length === 0) return room.owner;

  const candidates = staying.flatMap((index) => {
    const membership = memberOf(room, index);
    if (membership === null || isGuest(state, index)) return [];
    return [{ index, priority: membership.rank === 'operator' ? 0 : 1, since: membership.since }];
  });

  // Imported members share `since`, so the account index breaks ties.
  const sorted = candidates.toSorted(
    (a, b) => a.priority - b.priority || a.since - b.since || a.index - b.index,
  );
  const firstActive = sorted.find(({ index }) => !isPassedOver(state, index));
  const best = firstActive ?? sorted[0];
  return best?.index ?? NO_OWNER;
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
  // An operator may post like a speaker, and so keeps that right if `maySpeak`.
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
