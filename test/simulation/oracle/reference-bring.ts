import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { noteReader } from './reference-reading.ts';
import { newRoom, say } from './reference-rooms.ts';
import type { ReferenceState } from './reference-state.ts';
import type { RefConversation, RefRoom, ReferenceTalk } from './reference-talk.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;
type Bring = Of<'bring'>;

const NEWS: ReadonlySet<string> = new Set(['joined', 'left', 'topic', 'owner', 'room']);

/** The lines of a conversation: those that came from elsewhere, and those that have been added here. */
function partsOf(talk: ReferenceTalk, conversation: RefConversation | undefined) {
  const there = conversation === undefined ? [] : talk.linesOf(conversation);
  const came = there.filter(({ id }) => id < (conversation?.shownFrom ?? 0));
  const added = there.filter((line) => !came.includes(line));
  // That people have joined, left and the like does not count.
  return { there, came, added, isWritten: added.some(({ kind }) => !NEWS.has(kind)) };
}

/** Those that came from elsewhere, and have not ended. */
const broughtFor = (talk: ReferenceTalk, origins: readonly string[]): readonly RefConversation[] =>
  talk.conversations.filter(
    ({ standing, origin }) => standing === 'living' && origin !== undefined && origins.includes(origin),
  );

/** Lines of another chat come into a room or a conversation of two, as far as the simulator brings any: with no files, pins or reactions. Whether there is space, and what a conversation cannot begin as, is for the machine to say. */
export function bring(
  state: ReferenceState,
  talk: ReferenceTalk,
  { origin, beginning, after, authors, lines, opening, isLate }: Bring,
  said: ChatResult,
): ChatResult {
  const brought = (wallTimeMs: number): ChatResult => ({
    kind: 'done',
    deed: 'brought',
    subject: origin,
    name: '',
    id: 0,
    wallTimeMs,
  });
  const [known] = broughtFor(talk, [origin]);
  const { there, came, added, isWritten } = partsOf(talk, known);
  const lineOf = ({ by, kind, text }: Bring['lines'][number]) => {
    const { account = 0, name = '' } = authors[by] ?? {};
    const author = state.accounts.get(account);
    return { kind, sender: author?.index ?? 0, from: author?.name ?? name, about: 0, text: plainText(text) };
  };
  if (isLate === true) {
    if (known === undefined || (known.kind === 'room' && known.owner === 0)) return brought(0);
    const lateMs = Math.max(known.lateMs ?? 0, came.at(-1)?.wallTimeMs ?? 0);
    if (lateMs !== after) return brought(lateMs);
    if (said.kind !== 'done') return said;
    for (const line of lines) talk.add(known, lineOf(line));
    known.lateMs = lines.reduce((ms, { laterMs }) => ms + laterMs, after);
    return brought(known.lateMs);
  }
  const lastMs = (isWritten ? there : came).at(-1)?.wallTimeMs ?? 0;
  if (lastMs !== after || (lines.length > 0 && isWritten)) return brought(lastMs);
  if (said.kind !== 'done') return said;
  const conversation = known ?? begin(talk, origin, beginning);
  const last = there.at(-1)?.id ?? 0;
  for (const { id } of lines.length > 0 ? added : []) talk.remove(id);
  let wallTimeMs = after;
  for (const line of lines) {
    wallTimeMs += line.laterMs;
    talk.add(conversation, lineOf(line), 0, wallTimeMs);
  }
  if (lines.length > 0) showFrom(talk, conversation, last);
  if (opening !== null && conversation.kind === 'room') open(state, talk, conversation, opening);
  return brought(wallTimeMs);
}

function begin(talk: ReferenceTalk, origin: string, beginning: Bring['beginning']): RefConversation {
  if (beginning.kind === 'talk') throw new Error('the simulator brings no talks');
  if (beginning.kind === 'pair')
    return Object.assign(talk.openPair(beginning.one, beginning.other), { origin });
  const { name, topic } = beginning;
  const room = newRoom(talk, { name, entry: 'invited', shows: 'all', owner: 0, of: null });
  return Object.assign(room, { origin, topic, writes: 'nobody' as const });
}

/** People of another chat get accounts, each once, unless somebody has their name here. `account`: the one that they have already. */
export function bringPeople(state: ReferenceState, { people }: Of<'bring-people'>): ChatResult {
  let count = 0;
  for (const { origin, account, name, passwordHash } of people) {
    const all = [...state.accounts.values()];
    if (all.some((it) => it.origin === origin)) continue;
    const isNew = account === 0 && state.noAccount(name) === null;
    const person = isNew ? state.addAccount(name, passwordHash) : state.accounts.get(account);
    if (person === undefined) continue;
    person.origin = origin;
    count += 1;
  }
  return { kind: 'ordered', subject: `${count} ${count === 1 ? 'person' : 'people'}`, count };
}

/** What came from elsewhere ends, with its webhooks, unless somebody has written there since. */
export function unbring(talk: ReferenceTalk, { origins }: Of<'unbring'>): ChatResult {
  const ending = broughtFor(talk, origins).filter((it) => !partsOf(talk, it).isWritten);
  for (const it of ending) {
    if (it.kind === 'pair') for (const { id } of talk.linesOf(it)) talk.remove(id);
    else {
      for (const hook of talk.hooks.in(it)) talk.hooks.end(hook);
      talk.end(it);
    }
  }
  const count = ending.length;
  return { kind: 'ordered', subject: `${count} ${count === 1 ? 'conversation' : 'conversations'}`, count };
}

/** Members go, and the room may close. The simulator demotes nobody. The machine says who goes, and `Promises` checks its choice. */
export function revokeImported(
  state: ReferenceState,
  talk: ReferenceTalk,
  { origin, closes }: Of<'revoke-imported'>,
  said: ChatResult,
): ChatResult {
  const [room] = broughtFor(talk, [origin]);
  if (room?.kind !== 'room' || room.owner === 0 || said.kind !== 'ordered') return said;
  for (const person of said.subject.split(',').flatMap((name) => state.accountCalled(name) ?? [])) {
    if (room.places.get(person.index)?.kind === 'member') say(talk, room, person, 'left', OPERATOR);
    room.places.delete(person.index);
  }
  if (!room.places.has(room.owner)) {
    const people = [...room.places].flatMap(([account, place]) =>
      place.kind === 'member' && !talk.hooks.has(account) && state.accounts.has(account)
        ? [{ account, ...place }]
        : [],
    );
    const byAge = people.sort((a, b) => a.since - b.since || a.account - b.account);
    room.owner = (byAge.find(({ rank }) => rank === 'operator') ?? byAge[0])?.account ?? 0;
  }
  if (closes && room.entry === 'open') {
    room.entry = 'invited';
    const text = 'closed the room: people need an invitation';
    talk.add(room, { kind: 'room', sender: 0, from: OPERATOR, about: 0, text });
  }
  return said;
}

const OPERATOR = 'an operator';

/** Whoever had read everything still has. */
function showFrom(talk: ReferenceTalk, conversation: RefConversation, before: number): void {
  conversation.shownFrom = talk.nextLine;
  const marks = conversation.kind === 'pair' ? conversation.people : conversation.places;
  for (const mark of marks.values()) if ('read' in mark && mark.read >= before) mark.read = talk.nextLine - 1;
}

function open(
  state: ReferenceState,
  talk: ReferenceTalk,
  room: RefRoom,
  { members, entry, writes }: NonNullable<Bring['opening']>,
): void {
  const isOpen = room.owner !== 0;
  const coming = members.filter(({ account }) => state.accounts.has(account) && !room.places.has(account));
  if (coming.length === 0) return;
  const last = Math.max(1, talk.nextLine - 1);
  for (const { account } of coming) {
    const marks = { since: last, read: last, unread: 0, from: 0 };
    room.places.set(account, { kind: 'member', ...marks, rank: 'member', speaks: false });
    noteReader(talk, account);
  }
  if (!isOpen) Object.assign(room, { owner: coming[0]?.account, entry, writes });
}
