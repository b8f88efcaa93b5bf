import { command, done, refuse, type Decision } from '../rules/command.ts';
import {
  doneInRoom,
  refuseUnprivileged,
  refuseRemoval,
  latestLineMs,
  refuseHookBot,
  removeMember,
  roomLine,
  roomOfMember,
} from '../rules/rooms.ts';
import { text, word } from '../schema/field.ts';
import { fault, isFault, lineReader } from '../schema/line.ts';
import type { Change } from '../state/changes/change.ts';
import { roomEventText } from '../text/room-events.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isOperatorOf, memberOf, type Member, type Room } from '../state/conversation.ts';
import { findAccount } from '../state/people.ts';
import type { Account } from '../state/records.ts';

const RANKS = ['operator', 'member', 'banned', 'none', 'speaker'] as const;
type RequestedRank = (typeof RANKS)[number];

/** When the rank `speaker` was added, and the error that older versions return for it. A speaker may post where only operators can. */
const SPEAKER_EXTENSION = {
  since: 5,
  until: 'a rank is operator, member, banned or none, as in rank|#room|name|operator',
};

const readPerson = lineReader('rank|#room|name');

/** Sets an account's rank in a room: operator, speaker, member, banned or none. */
export const rank = command('rank', {
  code: 53,
  fields: { room: text, name: text, rank: word(...RANKS) },
  by: 'account',
  since: 5,
  decide: (state, by, body) => decideRank(state, by, body, rankRefusal),
  /** In version 4, only the owner changes the rank of members. */
  earlier: {
    4: (state, by, body) =>
      decideRank(state, by, body, (room, account) =>
        room.owner === account ? null : refuse('not-the-owner', room.name),
      ),
  },
  newer: { ...SPEAKER_EXTENSION, isIn: ({ rank: wanted }) => wanted === 'speaker' },

  line: 'rank|#room|name|rank',
  read(rest) {
    const found = readPerson(rest);
    if (isFault(found)) return found;
    const wanted = rest?.split('|')[2]?.trim().toLowerCase();
    const known = RANKS.find((it) => it === wanted);
    return known === undefined
      ? fault(
          'a rank is operator, speaker, member, banned or none, as in rank|#room|name|operator',
          SPEAKER_EXTENSION,
        )
      : { room: String(found['room']), name: String(found['name']), rank: known satisfies RequestedRank };
  },
  help: { besides: 'room|#room|shows|all' },
  terminal: [
    { typed: '/ban NAME', line: 'rank|ROOM|NAME|banned', help: 'ban a user from this room', page: 'rooms' },
    {
      typed: '/unban NAME',
      line: 'rank|ROOM|NAME|none',
      help: 'lift a ban, or withdraw an invitation',
      page: 'rooms',
    },
    {
      typed: '/rank NAME RANK',
      line: 'rank|ROOM|NAME|RANK',
      help: 'make a user an operator, or a member again',
      page: 'rooms',
    },
    {
      typed: '/speaker NAME',
      line: 'rank|ROOM|NAME|speaker',
      help: 'let a member post where only operators can',
      page: 'rooms',
      since: SPEAKER_EXTENSION.since,
    },
  ],
  says: {
    'made-operator': '{name} is an operator of {subject} now',
    'made-member': '{name} is a member of {subject} like others now',
    'made-speaker': '{name} may write in {subject} like its operators now',
    banned: '{name} is banned from {subject}',
    unbanned: '{name} may come to {subject} again',
    'invitation-withdrawn': '{name} is not invited to {subject} any more',
  },
});

type Person = Readonly<Account>;
type MemberRank = Extract<RequestedRank, 'operator' | 'speaker' | 'member'>;

/** Returns the refusal if the account may not give this rank in the room, or null. */
type RankCheck = (
  room: Readonly<Room>,
  account: Person['index'],
  membership: Member | null,
  wanted: MemberRank,
) => Decision<never> | null;

/** Room operators grant and revoke the speaker rank. Only the owner appoints and demotes operators. */
const rankRefusal: RankCheck = (room, account, membership, wanted) => {
  if (room.owner === account) return null;
  if (wanted === 'operator' || membership?.rank === 'operator')
    return refuseUnprivileged(room, 'not-the-owner');
  return isOperatorOf(room, account) ? null : refuseUnprivileged(room, 'not-an-operator');
};

function decideRank(
  state: ChatState,
  by: Person,
  {
    room: roomName,
    name,
    rank: wanted,
  }: { readonly room: string; readonly name: string; readonly rank: RequestedRank },
  checkRank: RankCheck,
): Decision<
  'made-operator' | 'made-speaker' | 'made-member' | 'banned' | 'unbanned' | 'invitation-withdrawn'
> {
  const room = roomOfMember(state, by, roomName);
  if ('result' in room) return room;
  const person = findAccount(state, name);
  if (person === undefined) return refuse('no-person', name);
  switch (wanted) {
    case 'operator':
    case 'speaker':
    case 'member': {
      const membership = memberOf(room, person.index);
      return (
        checkRank(room, by.index, membership, wanted) ?? setRank(state, by, room, person, membership, wanted)
      );
    }
    case 'banned':
      return ban(state, by, room, person);
    case 'none':
      return clearMembership(by, room, person);
    default:
      return wanted satisfies never;
  }
}

function setRank(
  state: ChatState,
  by: Person,
  room: Readonly<Room>,
  person: Person,
  membership: Member | null,
  wanted: MemberRank,
): Decision<'made-operator' | 'made-speaker' | 'made-member'> {
  if (membership === null) return refuse('no-member', person.name);
  const bot = refuseHookBot(state, person);
  if (bot !== null) return bot;
  if (room.owner === person.index) return refuse('owns-the-room', person.name);
  const { name } = person;
  // An operator may write anyway.
  const speaks = wanted === 'speaker' && membership.rank !== 'operator';
  const rank = wanted === 'speaker' ? membership.rank : wanted;
  const kind = rank !== membership.rank ? (`made-${rank}` as const) : speaks ? 'voiced' : 'silenced';
  const changes: readonly Change[] =
    rank === membership.rank && speaks === membership.speaks
      ? []
      : [
          {
            kind: 'setMembership',
            room: room.index,
            account: person.index,
            membership: { ...membership, rank, speaks },
          },
          roomLine(room.index, by, 'room', roomEventText({ kind, name })),
        ];
  return doneInRoom(state, latestLineMs(state, room), `made-${wanted}`, room.name, name, changes);
}

/** Bans a user from the room, even if they were never in it. */
function ban(state: ChatState, by: Person, room: Readonly<Room>, person: Person): Decision<'banned'> {
  const refusal = refuseRemoval(room, by, person);
  if (refusal !== null) return refusal;
  const membership = room.places.get(person.index)?.kind ?? 'none';
  const { roomMembers } = state.conversations.limits;
  if (membership === 'none' && room.places.size - room.members >= roomMembers)
    return refuse('room-full', room.name, roomMembers);
  const banned = { kind: 'banned' as const };
  const changes: readonly Change[] =
    membership === 'member'
      ? removeMember(state, room, by, person, banned)
      : [{ kind: 'setMembership', room: room.index, account: person.index, membership: banned }];
  return doneInRoom(state, latestLineMs(state, room), 'banned', room.name, person.name, changes);
}

/** Withdraws an invitation, which any member may do. Or lifts a ban or a removal, which only a room operator may do. */
function clearMembership(
  by: Person,
  room: Readonly<Room>,
  person: Person,
): Decision<'unbanned' | 'invitation-withdrawn'> {
  const membership = room.places.get(person.index);
  if (membership === undefined) return refuse('no-place', person.name);
  if (membership.kind === 'member') return refuse('member-already', person.name);
  if (membership.kind !== 'invited' && !isOperatorOf(room, by.index))
    return refuse('not-an-operator', room.name);
  return done(
    membership.kind === 'invited' ? 'invitation-withdrawn' : 'unbanned',
    { subject: room.name, name: person.name },
    [{ kind: 'setMembership', room: room.index, account: person.index, membership: null }],
  );
}
