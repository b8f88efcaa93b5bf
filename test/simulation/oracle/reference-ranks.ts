import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { refused } from './reference-people.ts';
import { noteReader } from './reference-reading.ts';
import {
  done,
  enter,
  forOthers,
  found,
  inRoom,
  isBlockedBy,
  isOperatorOf,
  newRoom,
  notToBePutOut,
  putOut,
  say,
} from './reference-rooms.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import type { ReferenceTalk, RefRoom } from './reference-talk.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

/** A room by invitation is none to who has no place in it. */
export function discreetly(
  talk: ReferenceTalk,
  account: number | null,
  body: object,
  result: ChatResult,
): ChatResult {
  if (account === null || result.kind !== 'refused' || !/^not-(a-member|invited)$/.test(result.why))
    return result;
  const fields = ('target' in body ? body.target : body) as Record<string, string | undefined>;
  const name = fields['room'] ?? fields['to'] ?? fields['conversation'];
  const room = name === undefined ? undefined : talk.roomCalled(name);
  if (name === undefined || room?.entry === 'open' || room?.places.has(account) === true) return result;
  return refused('no-room', name);
}

/** Who may do what in a room, and what newcomers may read there. */
export function executeRanks(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  body: Of<'room' | 'rank' | 'welcome' | 'talk'>,
  said: ChatResult,
): ChatResult {
  switch (body.kind) {
    case 'room':
      return inRoom(talk, by, body.room, (room) =>
        isOperatorOf(room, by.index) ? change(talk, room, by, body) : forOthers(room, 'not-an-operator'),
      );
    case 'rank':
      return inRoom(talk, by, body.room, (room) => {
        const person = state.accountCalled(body.name);
        return person === undefined
          ? refused('no-person', body.name)
          : rank(talk, room, by, person, body.rank);
      });
    case 'talk':
      return talkTo(state, talk, by, body.names, said);
    case 'welcome':
      return welcome(state, talk, by, said);
    default:
      return body satisfies never;
  }
}

const WRITES = {
  all: 'lets everybody write',
  operators: 'lets only operators write',
  nobody: 'archived the room: nobody writes there any more',
};

function change(talk: ReferenceTalk, room: RefRoom, by: RefAccount, { setting, to }: Of<'room'>): ChatResult {
  const next = talk.nextLine;
  const tell = (deed: string, words: string): ChatResult =>
    done(deed, room.name, '', say(talk, room, by, 'room', words));
  if (setting === 'name') {
    const other = talk.roomCalled(to);
    if (other !== undefined && other !== room) return refused('room-taken', to);
    const before = room.name;
    if (before === to) return done('renamed', to, '', null);
    if (before.toLowerCase() !== to.toLowerCase()) room.formerName = before;
    room.name = to;
    room.displayName = '';
    return tell('renamed', `renamed ${before} to ${to}`);
  }
  if (setting === 'display') {
    const other = to === '' ? undefined : talk.roomCalled(`#${to}`);
    if (other !== undefined && other !== room) return refused('room-taken', `#${to}`);
    const words =
      to === '' ? 'removed the display name of the room' : `set the display name of the room to ${to}`;
    const line = room.displayName === to ? null : say(talk, room, by, 'room', words);
    room.displayName = to;
    return done(to === '' ? 'display-cleared' : 'display-set', room.name, to, line);
  }
  if (setting === 'entry') {
    const isOpen = to === 'open';
    if ((room.entry === 'open') === isOpen) return done(isOpen ? 'opened' : 'closed', room.name, '', null);
    room.entry = isOpen ? 'open' : 'invited';
    if (isOpen) room.opened = next;
    return isOpen
      ? tell('opened', 'opened the room to everybody')
      : tell('closed', 'closed the room: people need an invitation');
  }
  if (setting === 'writes') {
    const writes = to as RefRoom['writes'];
    if (room.writes === writes) return done(`writes-${writes}`, room.name, '', null);
    room.writes = writes;
    return tell(`writes-${writes}`, WRITES[writes]);
  }
  if (setting === 'topics') {
    const topics = to as RefRoom['topics'];
    if (room.topics === topics) return done(`topics-${topics}`, room.name, '', null);
    room.topics = topics;
    return tell(
      `topics-${topics}`,
      `lets ${topics === 'all' ? 'everybody' : 'only operators'} set the topic`,
    );
  }
  const showsAll = to === 'all';
  const deed = showsAll ? 'history-opened' : 'history-closed';
  if ((room.shows === 'all') === showsAll) return done(deed, room.name, '', null);
  room.shows = showsAll ? 'all' : 'joining';
  room.opened = next;
  return tell(
    deed,
    showsAll
      ? 'lets newcomers read what is said from now on'
      : 'lets newcomers read only what is said after they join',
  );
}

function rank(
  talk: ReferenceTalk,
  room: RefRoom,
  by: RefAccount,
  person: RefAccount,
  wanted: Of<'rank'>['rank'],
): ChatResult {
  const place = room.places.get(person.index);
  const isOwner = room.owner === by.index;
  if (wanted === 'operator' || wanted === 'member' || wanted === 'speaker') {
    const isOperator = place?.kind === 'member' && place.rank === 'operator';
    if (!isOwner && (!talk.hasOrder || wanted === 'operator' || isOperator))
      return forOthers(room, 'not-the-owner');
    if (!isOperatorOf(room, by.index)) return forOthers(room, 'not-an-operator');
    if (place?.kind !== 'member') return refused('no-member', person.name);
    if (talk.hooks.has(person.index)) return refused('only-posts', person.name);
    if (room.owner === person.index) return refused('owns-the-room', person.name);
    const deed = `made-${wanted}`;
    const told = (words: string): ChatResult =>
      done(deed, room.name, person.name, say(talk, room, by, 'room', words));
    if (wanted === 'speaker' || (wanted === 'member' && place.speaks)) {
      const speaks = wanted === 'speaker';
      if (isOperator || place.speaks === speaks) return done(deed, room.name, person.name, null);
      place.speaks = speaks;
      return told(`${speaks ? 'lets' : 'no longer lets'} ${person.name} speak`);
    }
    if (place.rank === wanted) return done(deed, room.name, person.name, null);
    place.rank = wanted;
    place.speaks = false;
    const words = wanted === 'operator' ? 'an operator' : 'a member like others';
    return told(`made ${person.name} ${words}`);
  }
  if (wanted === 'none') {
    if (place === undefined) return refused('no-place', person.name);
    if (place.kind === 'member') return refused('member-already', person.name);
    const isInvited = place.kind === 'invited';
    if (!isInvited && !isOperatorOf(room, by.index)) return refused('not-an-operator', room.name);
    room.places.delete(person.index);
    return done(isInvited ? 'invitation-withdrawn' : 'unbanned', room.name, person.name, null);
  }
  const refusal = notToBePutOut(room, by, person);
  if (refusal !== null) return refusal;
  if (place?.kind === 'member') {
    const left = putOut(talk, room, by, person, { kind: 'banned' });
    return done('banned', room.name, person.name, left);
  }
  const others = [...room.places.values()].filter(({ kind }) => kind !== 'member').length;
  const limit = talk.limits.roomMembers;
  if (place === undefined && others >= limit) return refused('room-full', room.name, limit);
  room.places.set(person.index, { kind: 'banned' });
  return done('banned', room.name, person.name, null);
}

/** Who is in a talk: those whom it names, unless they block who asks. How many talks there may be is for the machine to say. */
function talkTo(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  names: readonly string[],
  said: ChatResult,
): ChatResult {
  const others = new Set<RefAccount>();
  for (const name of names) {
    const person = state.accountCalled(name);
    if (person === undefined) return refused('no-person', name);
    if (talk.hooks.has(person.index)) return refused('only-posts', person.name);
    if (person !== by) others.add(person);
  }
  if (others.size < 2) return refused('talk-of-two', [...others][0]?.name ?? '');
  const people = [by, ...others];
  const of = people.map(({ index }) => index).sort((a, b) => a - b);
  const known = talk.rooms.find((it) => it.of?.join() === of.join());
  const missing = people.filter(
    (it) => known?.places.get(it.index)?.kind !== 'member' && !isBlockedBy(talk, it.index, by.index),
  );
  const [first] = others;
  if (known === undefined && missing.length === 1) return refused('blocked-by', first!.name);
  if (said.kind === 'refused') return said;
  const number = talk.conversations.length + 1;
  const called = people.map(({ name }) => name).sort();
  const name = `#${called.join('-')}~${number}`;
  const room = known ?? newRoom(talk, { name, entry: 'invited', shows: 'all', owner: 0, of });
  const lines = missing.map((person) => enter(talk, room, person));
  // All of them are there from the first line on.
  for (const { index } of missing) {
    const place = room.places.get(index);
    const since = lines[0]!.id;
    if (place?.kind === 'member') room.places.set(index, { ...place, since, read: since });
    noteReader(talk, index);
  }
  return done('talking', room.name, '', lines[0] ?? null);
}

/** Which rooms there are for newcomers is for the machine to say. */
function welcome(state: ReferenceState, talk: ReferenceTalk, by: RefAccount, said: ChatResult): ChatResult {
  if (said.kind !== 'done' || said.deed !== 'welcomed') return said;
  for (const name of said.subject.split(', ')) {
    const room = talk.roomCalled(name);
    if (room === undefined)
      found(state, talk, by, { kind: 'found', room: name, entry: 'open', shows: 'all' });
    else enter(talk, room, by);
  }
  noteReader(talk, by.index);
  return said;
}
