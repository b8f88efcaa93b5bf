import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult, Refusal } from '../../../src/chat/state/result.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import { conversationCalled, knowsOf, messageFor, noteReader, otherSide } from './reference-reading.ts';
import { takeBack } from './reference-mail.ts';
import type { RefLine, RefPlace, RefRoom, ReferenceTalk } from './reference-talk.ts';

type Asked = Extract<
  CommandBody,
  {
    readonly kind:
      | 'found'
      | 'join'
      | 'leave'
      | 'topic'
      | 'invite'
      | 'remove'
      | 'hand-on'
      | 'edit'
      | 'erase'
      | 'read'
      | 'block'
      | 'unblock';
  }
>;

const refused = (why: Refusal, subject: string, limit = 0): ChatResult => ({
  kind: 'refused',
  why,
  subject,
  limit,
});

export const done = (deed: string, subject: string, name: string, line: RefLine | null): ChatResult => ({
  kind: 'done',
  deed,
  subject,
  name,
  id: line?.id ?? 0,
  wallTimeMs: line?.wallTimeMs ?? 0,
});

/** What somebody who is logged in asks for in rooms and of history, in the model. */
export function executeTalk(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  body: Asked,
): ChatResult {
  const full = isFull(state, talk);
  switch (body.kind) {
    case 'found':
      return full ?? found(state, talk, by, body);
    case 'join':
      return full ?? join(talk, by, body.room);
    case 'leave': {
      const room = !talk.hasMargins ? undefined : talk.roomCalled(body.room);
      if (room?.places.get(by.index)?.kind === 'invited') {
        room.places.delete(by.index);
        return done('declined', room.name, '', null);
      }
      return inRoom(talk, by, body.room, (room) =>
        done('left', room.name, '', leaveRoom(talk, room, by, null, '')),
      );
    }
    case 'topic':
      return (
        full ??
        inRoom(talk, by, body.room, (room) => {
          const isOperator = isOperatorOf(room, by.index);
          if (room.topics === 'operators' && !isOperator) return refused('not-an-operator', room.name);
          const silence = isOperator ? null : silenced(room, by);
          if (silence !== null) return silence;
          room.topic = body.topic;
          return done(
            body.topic === '' ? 'topic-cleared' : 'topic-set',
            room.name,
            '',
            say(talk, room, by, 'topic', body.topic),
          );
        })
      );
    case 'invite':
      return full ?? inRoom(talk, by, body.room, (room) => invite(state, talk, room, by, body.name));
    case 'remove':
      return (!talk.hasMargins ? ofOwner : ofOperator)(state, talk, by, body, (room, person) => {
        const left = putOut(talk, room, by, person, { kind: 'barred' });
        return done('removed', room.name, person.name, left);
      });
    case 'hand-on':
      return ofOwner(state, talk, by, body, (room, person) => {
        room.owner = person.index;
        return done('handed-on', room.name, person.name, say(talk, room, by, 'owner', person.name));
      });
    case 'edit':
      return full ?? rewrite(state, talk, by, body.message, 'edited', body.text);
    case 'erase':
      return rewrite(state, talk, by, body.message, 'deleted', '');
    case 'read': {
      const there = conversationCalled(state, talk, by.index, body.conversation);
      if (typeof there === 'string') return refused(there, body.conversation);
      const last = talk.linesOf(there).at(-1)?.id ?? 0;
      const mark = there.kind === 'pair' ? there.people.get(by.index) : there.places.get(by.index);
      if (mark === undefined || !('read' in mark)) return refused('not-a-member', body.conversation);
      const upTo = Math.min(body.message, last);
      if (upTo > mark.read || body.seen) mark.unread = 0;
      mark.read = Math.max(mark.read, upTo);
      return { ...done('read', body.conversation, '', null), id: mark.read } as ChatResult;
    }
    case 'block':
    case 'unblock':
      return block(state, talk, by, body);
    default:
      return body satisfies never;
  }
}

/** Why nothing new can be said; null if it can. */
export function isFull({ limits }: ReferenceState, talk: ReferenceTalk): ChatResult | null {
  const limit = limits.storedMessages;
  const most = talk.history > 0 ? (limit * 17) / 16 : limit;
  return talk.stored >= most ? { kind: 'full', what: 'messages', limit } : null;
}

/** `3|#room|text` */
export const sayInRoom = (talk: ReferenceTalk, by: RefAccount, name: string, text: string): ChatResult =>
  inRoom(
    talk,
    by,
    name,
    (room) => silenced(room, by) ?? done('said', room.name, '', say(talk, room, by, 'text', text)),
  );

/** Why a member says nothing in the room; null if he may. */
export function silenced(room: RefRoom, { index }: RefAccount): ChatResult | null {
  const place = room.places.get(index);
  if (room.writes === 'nobody') return refused('nobody-writes', room.name);
  const isHeard = isOperatorOf(room, index) || (place?.kind === 'member' && place.speaks);
  return room.writes === 'operators' && !isHeard ? refused('operators-write', room.name) : null;
}

export const isBlockedBy = (talk: ReferenceTalk, account: number, who: number): boolean =>
  talk.blocks.get(account)?.some((it) => it.who === who && it.upTo === null) === true;

/** The account is deleted: it leaves its rooms, and what it had with others who are gone ends. */
export function leaveAllRooms(talk: ReferenceTalk, who: RefAccount): void {
  const rooms = talk.rooms.filter(({ places }) => places.has(who.index));
  const most = talk.departing === null ? Infinity : Math.min(100, Math.ceil(talk.limits.roomsOfAccount / 5));
  for (const room of rooms.slice(0, most)) {
    if (room.places.get(who.index)?.kind === 'member') leaveRoom(talk, room, who, null, '');
    else room.places.delete(who.index);
  }
  if (rooms.length > most) talk.departing?.set(who.index, who);
  else talk.departing?.delete(who.index);
}

/** The oldest deleted account that is still in rooms leaves some more. */
export function depart(talk: ReferenceTalk): ChatResult {
  const [first] = [...(talk.departing?.values() ?? [])].sort((a, b) => a.index - b.index);
  if (first !== undefined) leaveAllRooms(talk, first);
  return { kind: 'noted' };
}

export function endPairs(state: ReferenceState, talk: ReferenceTalk): void {
  for (const it of talk.conversations)
    if (
      it.kind === 'pair' &&
      it.standing === 'living' &&
      ![...it.people.keys()].some((a) => state.accounts.has(a))
    )
      talk.end(it);
}

/** A webhook ends with the place of its bot, which is told nothing. */
export function putOut(
  talk: ReferenceTalk,
  room: RefRoom,
  by: RefAccount,
  person: RefAccount,
  place: RefPlace,
): RefLine {
  const hook = talk.hooks.hooks.find(({ bot }) => bot === person);
  if (hook !== undefined) {
    const line = say(talk, room, person, 'left', by.name);
    talk.hooks.end(hook);
    return line;
  }
  const left = leaveRoom(talk, room, person, place, by.name);
  tellRemoved(talk, room, by, person);
  return left;
}

function tellRemoved(talk: ReferenceTalk, room: RefRoom, by: RefAccount, person: RefAccount): void {
  const pair = talk.pairOf(by.index, person.index) ?? talk.openPair(by.index, person.index);
  talk.add(pair, { sender: by.index, from: by.name, kind: 'removal', about: 0, text: room.name });
}

const membersOf = (room: RefRoom) =>
  [...room.places].flatMap(([account, place]) => (place.kind === 'member' ? [{ account, ...place }] : []));

export function inRoom(
  talk: ReferenceTalk,
  by: RefAccount,
  name: string,
  then: (room: RefRoom) => ChatResult,
): ChatResult {
  const room = talk.roomCalled(name);
  if (room === undefined) return refused('no-room', name);
  return room.places.get(by.index)?.kind === 'member' ? then(room) : refused('not-a-member', room.name);
}

export const isOperatorOf = (room: RefRoom, account: number): boolean => {
  const place = room.places.get(account);
  return room.owner === account || (place?.kind === 'member' && place.rank === 'operator');
};

/** In a talk, nobody has more rights than others. */
export const forOthers = (room: RefRoom, why: 'not-an-operator' | 'not-the-owner'): ChatResult =>
  refused(room.of === null ? why : 'talk-stays', room.name);

/** Operators put out members, and the owner operators, too. */
export function notToBePutOut(room: RefRoom, by: RefAccount, person: RefAccount): ChatResult | null {
  if (!isOperatorOf(room, by.index)) return forOthers(room, 'not-an-operator');
  if (room.owner === person.index) return refused('owns-the-room', person.name);
  return isOperatorOf(room, person.index) && room.owner !== by.index
    ? refused('not-the-owner', room.name)
    : null;
}

/** From version 4 on, operators remove members, too. */
const ofOperator: typeof ofOwner = (state, talk, by, { room: called, name }, then) =>
  inRoom(talk, by, called, (room) => {
    if (!isOperatorOf(room, by.index)) return forOthers(room, 'not-an-operator');
    const person = state.accountCalled(name);
    if (person === undefined) return refused('no-person', name);
    if (room.places.get(person.index)?.kind !== 'member') return refused('no-member', person.name);
    return notToBePutOut(room, by, person) ?? then(room, person);
  });

function ofOwner(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  { room: called, name }: { readonly room: string; readonly name: string },
  then: (room: RefRoom, person: RefAccount) => ChatResult,
): ChatResult {
  return inRoom(talk, by, called, (room) => {
    if (room.owner !== by.index) return forOthers(room, 'not-the-owner');
    const person = state.accountCalled(name);
    if (person === undefined) return refused('no-person', name);
    if (room.places.get(person.index)?.kind !== 'member') return refused('no-member', person.name);
    if (talk.hooks.has(person.index)) return refused('only-posts', person.name);
    return then(room, person);
  });
}

export const say = (
  talk: ReferenceTalk,
  room: RefRoom,
  by: RefAccount,
  kind: string,
  text: string,
): RefLine => talk.add(room, { sender: by.index, from: by.name, kind, about: 0, text });

function tooManyRooms(talk: ReferenceTalk, by: RefAccount, name: string): ChatResult | null {
  const limit = talk.limits.roomsOfAccount;
  const his = talk.rooms.filter((it) => it.of === null && it.places.get(by.index)?.kind === 'member');
  return his.length >= limit ? refused('too-many-rooms-of-yours', name, limit) : null;
}

export function found(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  { room: wanted, entry, shows, displayName = '' }: Extract<Asked, { readonly kind: 'found' }>,
): ChatResult {
  const isShown = displayName !== '';
  if (isShown && talk.roomCalled(`#${displayName}`) !== undefined)
    return refused('room-taken', `#${displayName}`);
  const isNumbered = isShown && talk.roomCalled(wanted) !== undefined;
  const name = isNumbered ? `${wanted}-${talk.conversations.length + 1}` : wanted;
  if (talk.roomCalled(name) !== undefined) return refused('room-taken', name);
  const limit = talk.limits.rooms;
  if (talk.rooms.filter((it) => it.of === null).length >= limit)
    return refused('too-many-rooms', name, limit);
  const crowded = tooManyRooms(talk, by, name);
  if (crowded !== null) return crowded;
  const owned = state.people?.tooManyRooms(by.index, name) ?? null;
  if (owned !== null) return owned;
  const room = newRoom(talk, { name, entry, shows, owner: by.index, of: null });
  room.displayName = displayName;
  return done(isShown ? 'founded-as' : 'founded', name, displayName, enter(talk, room, by));
}

export function newRoom(
  talk: ReferenceTalk,
  it: Pick<RefRoom, 'name' | 'entry' | 'shows' | 'owner' | 'of'>,
): RefRoom {
  const common = { kind: 'room', number: talk.conversations.length + 1, standing: 'living' } as const;
  const rights = { opened: 0, topic: '', writes: 'all', topics: 'all' } as const;
  const room: RefRoom = { ...common, ...rights, ...it, formerName: '', displayName: '', places: new Map() };
  talk.conversations.push(room);
  return room;
}

export function enter(talk: ReferenceTalk, room: RefRoom, who: RefAccount): RefLine {
  const line = say(talk, room, who, 'joined', '');
  const from = room.shows === 'all' ? room.opened : line.id;
  const place = { since: line.id, read: line.id, unread: 0, from, rank: 'member', speaks: false } as const;
  room.places.set(who.index, { kind: 'member', ...place });
  noteReader(talk, who.index);
  return line;
}

function join(talk: ReferenceTalk, by: RefAccount, name: string): ChatResult {
  const room = talk.roomCalled(name);
  if (room === undefined) return refused('no-room', name);
  const place = room.places.get(by.index)?.kind;
  if (place === 'member') return done('joined', room.name, '', null);
  if (place === 'banned') return refused('banned-from', room.name);
  const isTalker = room.of?.includes(by.index) === true;
  const isWelcome = place === 'invited' || (place === undefined && (room.entry === 'open' || isTalker));
  if (!isWelcome) return refused('not-invited', room.name);
  const limit = talk.limits.roomMembers;
  if (room.of === null && membersOf(room).length >= limit) return refused('room-full', room.name, limit);
  return (
    (room.of === null ? tooManyRooms(talk, by, room.name) : null) ??
    done('joined', room.name, '', enter(talk, room, by))
  );
}

/** His room goes to the operator who is there longest, or else the member, and ends with its last one. */
export function leaveRoom(
  talk: ReferenceTalk,
  room: RefRoom,
  who: RefAccount,
  place: RefPlace | null,
  by: string,
): RefLine {
  const line = say(talk, room, who, 'left', by);
  if (place === null) room.places.delete(who.index);
  else room.places.set(who.index, place);
  const bots = talk.hooks.in(room);
  const byAge = membersOf(room)
    .filter(({ account }) => !bots.some(({ bot }) => bot.index === account))
    .sort((a, b) => a.since - b.since);
  const users = byAge.filter(({ account }) => talk.departing?.has(account) !== true);
  const heir = users.find(({ rank }) => rank === 'operator') ?? users[0] ?? byAge[0];
  if (heir === undefined) {
    for (const hook of bots) if (hook.bot !== who) talk.hooks.end(hook);
    talk.end(room);
  } else if (room.owner === who.index) room.owner = heir.account;
  return line;
}

function invite(
  state: ReferenceState,
  talk: ReferenceTalk,
  room: RefRoom,
  by: RefAccount,
  name: string,
): ChatResult {
  if (room.of !== null) return refused('talk-stays', room.name);
  const person = state.accountCalled(name);
  if (person === undefined) return refused('no-person', name);
  const place = room.places.get(person.index)?.kind;
  if (place === 'member') return refused('member-already', person.name);
  if (talk.hooks.has(person.index)) return refused('only-posts', person.name);
  if (place === 'banned') return refused('banned-there', person.name);
  if (isBlockedBy(talk, person.index, by.index)) return refused('blocked-by', person.name);
  const limit = talk.limits.roomMembers;
  if (place === undefined && room.places.size - membersOf(room).length >= limit)
    return refused('room-full', room.name, limit);
  room.places.set(person.index, { kind: 'invited', ...(talk.departing !== null && { by: by.index }) });
  if (place === 'invited') return done('invited', room.name, person.name, null);
  const pair = talk.pairOf(by.index, person.index) ?? talk.openPair(by.index, person.index);
  const line = { sender: by.index, from: by.name, kind: 'invitation', about: 0, text: room.name };
  return done('invited', room.name, person.name, talk.add(pair, line));
}

function rewrite(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  id: MessageId,
  as: 'edited' | 'deleted',
  text: string,
): ChatResult {
  const old = talk.lines.get(id);
  if (old === undefined || old.conversation.standing !== 'living') return refused('no-message', `${id}`);
  const { conversation } = old;
  if (talk.hasOrder && as === 'deleted' && conversation.kind === 'room' && old.sender !== by.index) {
    const refusal = deletedByOperator(talk, by, old);
    if (refusal !== null) return refusal;
  }
  const isKnown = talk.hasMargins ? messageFor(talk, by.index, id) !== null : knowsOf(talk, by.index, old);
  if (old.sender !== by.index) return refused(isKnown ? 'not-your-message' : 'no-message', `${id}`);
  if (!['text', 'edited', 'notice'].includes(old.kind)) return refused('no-message', `${id}`);
  if (conversation.kind === 'room' && conversation.places.get(by.index)?.kind !== 'member')
    return refused('not-a-member', conversation.name);
  const silence = conversation.kind === 'room' && as === 'edited' ? silenced(conversation, by) : null;
  if (silence !== null) return silence;
  if (conversation.kind === 'pair' && as === 'edited') {
    const [other, { name }] = otherSide(conversation, by.index);
    if (isBlockedBy(talk, other, by.index)) return refused('blocked-by', name);
  }
  // A notice stays one.
  talk.rewrite(old, as === 'edited' && old.kind === 'notice' ? 'notice' : as, text);
  if (as === 'deleted') talk.lastEdits.delete(id);
  else if (talk.hasMargins) talk.lastEdits.set(id, state.messages.length + 1);
  const kind = as === 'edited' ? 'edit' : 'deletion';
  const line = talk.add(conversation, { sender: by.index, from: by.name, kind, about: id, text: '' });
  if (conversation.kind === 'pair' && as === 'deleted')
    takeBack(state, otherSide(conversation, by.index)[0], id);
  if (as === 'deleted') talk.unpin(id);
  return done(as, `${id}`, '', line);
}

/** Operators of a room delete what others wrote there, whomever they block. Null: it is as for everybody else. */
function deletedByOperator(talk: ReferenceTalk, by: RefAccount, old: RefLine): ChatResult | null {
  const { conversation: room, id, sender, from } = old;
  const place = room.kind === 'room' ? room.places.get(by.index) : undefined;
  if (room.kind !== 'room' || place?.kind !== 'member' || id < place.from) return null;
  if (!isOperatorOf(room, by.index) || !['text', 'edited', 'notice', 'deleted'].includes(old.kind))
    return null;
  if (old.kind === 'deleted') return refused('deleted-message', `${id}`);
  if (isOperatorOf(room, sender) && room.owner !== by.index) return refused('not-the-owner', room.name);
  talk.rewrite(old, 'deleted', '');
  talk.lastEdits.delete(id);
  const line = talk.add(room, { sender, from, kind: 'deletion', about: id, text: by.name });
  talk.unpin(id);
  return done('deleted', `${id}`, '', line);
}

function block(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  { kind, name }: Extract<Asked, { readonly kind: 'block' | 'unblock' }>,
): ChatResult {
  const person = state.accountCalled(name);
  if (person === undefined) return refused('no-person', name);
  if (person === by) return refused('not-yourself', person.name);
  const now = state.messages.length;
  // Who is gone counts no longer: nobody could name him to let him in again.
  const before = (talk.blocks.get(by.index) ?? []).map((it) =>
    it.upTo === null && !state.accounts.has(it.who) ? { ...it, upTo: now } : it,
  );
  const lasting = before.filter(({ upTo }) => upTo === null);
  const known = lasting.find(({ who }) => who === person.index);
  const limit = talk.limits.blocked;
  if (kind === 'block' && known === undefined && lasting.length >= limit)
    return refused('too-many-blocked', person.name, limit);
  const ended = before.map((it) => (kind === 'unblock' && it === known ? { ...it, upTo: now } : it));
  const all =
    kind === 'block' && known === undefined
      ? [...ended, { who: person.index, after: now, upTo: null }]
      : ended;
  const hiding = all.filter(
    ({ after, upTo }) =>
      upTo !== null &&
      (upTo > Math.max(after, talk.forgottenTo) || talk.pins.some((id) => id > after && id <= upTo)),
  );
  const keepsAll = talk.departing !== null;
  const kept = all.filter(
    (it) => it.upTo === null || (keepsAll ? hiding : hiding.slice(-limit)).includes(it),
  );
  if (keepsAll && all.length > before.length && kept.length > 10 * limit)
    return refused('too-many-blocks', '', 10 * limit);
  talk.blocks.set(by.index, kept);
  return done(kind === 'block' ? 'blocked' : 'unblocked', person.name, '', null);
}
