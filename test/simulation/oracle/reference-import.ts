/*
 * The reference model's import commands. In the log, `bring` imports a batch and `unbring` undoes an import.
 */

import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { noteReader } from './reference-reading.ts';
import { newRoom, addRoomLine, endInvitation, noteLeaver, withdrawInvitations } from './reference-rooms.ts';
import type { ReferenceState } from './reference-state.ts';
import type { RefConversation, RefRoom, ReferenceConversations } from './reference-conversations.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;
type ImportCommand = Of<'bring'>;

const EVENT_KINDS: ReadonlySet<string> = new Set(['joined', 'left', 'topic', 'owner', 'room']);

/** Splits the lines of a conversation into imported ones and those added here. */
function partsOf(conversations: ReferenceConversations, conversation: RefConversation | undefined) {
  const there = conversation === undefined ? [] : conversations.linesOf(conversation);
  const came = there.filter(({ id }) => id < (conversation?.shownFrom ?? 0));
  const added = there.filter((line) => !came.includes(line));
  // Events such as joining and leaving do not count as writing.
  return { there, came, added, isWritten: added.some(({ kind }) => !EVENT_KINDS.has(kind)) };
}

/** The active conversations that were imported from these origins. */
const importedFrom = (
  conversations: ReferenceConversations,
  origins: readonly string[],
): readonly RefConversation[] =>
  conversations.all.filter(
    ({ status, origin }) => status === 'living' && origin !== undefined && origins.includes(origin),
  );

/**
 * Imports lines into a room or a direct conversation. The simulator imports no files, pins or reactions. The
 * real machine decides whether there is space, and whether the conversation can be created.
 */
export function importLines(
  state: ReferenceState,
  conversations: ReferenceConversations,
  { origin, beginning, after, authors, lines, opening, isLate }: ImportCommand,
  machineResult: ChatResult,
): ChatResult {
  const importedResult = (wallTimeMs: number): ChatResult => ({
    kind: 'done',
    action: 'brought',
    subject: origin,
    name: '',
    id: 0,
    wallTimeMs,
  });
  const [known] = importedFrom(conversations, [origin]);
  const { there, came, added, isWritten } = partsOf(conversations, known);
  const lineOf = ({ by, kind, text }: ImportCommand['lines'][number]) => {
    const { account = 0, name = '' } = authors[by] ?? {};
    const author = state.accounts.get(account);
    const line = { kind, sender: author?.index ?? 0, from: author?.name ?? name, about: 0 };
    return { ...line, text: plainText(text), isImported: true };
  };

  // Lines of a newer export are appended at the end, after whatever was written here.
  if (isLate === true) {
    if (known === undefined || (known.kind === 'room' && known.owner === 0)) return importedResult(0);
    const lateMs = Math.max(known.lateMs ?? 0, came.at(-1)?.wallTimeMs ?? 0);
    if (lateMs !== after) return importedResult(lateMs);
    if (machineResult.kind !== 'done') return machineResult;
    for (const line of lines) conversations.add(known, lineOf(line));
    known.lateMs = lines.reduce((ms, { laterMs }) => ms + laterMs, after);
    return importedResult(known.lateMs);
  }

  // A batch takes effect only if it continues from the last line, so a repeated one changes nothing.
  const lastMs = (isWritten ? there : came).at(-1)?.wallTimeMs ?? 0;
  if (lastMs !== after || (lines.length > 0 && isWritten)) return importedResult(lastMs);
  if (machineResult.kind !== 'done') return machineResult;

  const conversation = known ?? begin(conversations, origin, beginning);
  const last = there.at(-1)?.id ?? 0;
  for (const { id } of lines.length > 0 ? added : []) conversations.remove(id);
  let wallTimeMs = after;
  for (const line of lines) {
    wallTimeMs += line.laterMs;
    conversations.add(conversation, lineOf(line), 0, wallTimeMs);
  }
  if (lines.length > 0) showFrom(conversations, conversation, last);
  if (opening !== null && conversation.kind === 'room') open(state, conversations, conversation, opening);
  return importedResult(wallTimeMs);
}

function begin(
  conversations: ReferenceConversations,
  origin: string,
  beginning: ImportCommand['beginning'],
): RefConversation {
  if (beginning.kind === 'talk') throw new Error('the simulator brings no talks');
  if (beginning.kind === 'pair')
    return Object.assign(conversations.openPair(beginning.one, beginning.other), { origin });
  const { name, topic } = beginning;
  const room = newRoom(conversations, { name, entry: 'invited', shows: 'all', owner: 0, of: null });
  return Object.assign(room, { origin, topic, writes: 'nobody' as const });
}

/**
 * Creates an account for each imported user, once, unless the name is taken. A nonzero `account` links an
 * existing one.
 */
export function importPeople(state: ReferenceState, { people }: Of<'bring-people'>): ChatResult {
  let count = 0;
  for (const { origin, account, name, passwordHash } of people) {
    const all = [...state.accounts.values()];
    if (all.some((it) => it.origin === origin)) continue;
    const isNew = account === 0 && state.creationRefusal(name) === null;
    const person = isNew ? state.addAccount(name, passwordHash) : state.accounts.get(account);
    if (person === undefined) continue;
    person.origin = origin;
    count += 1;
  }
  return { kind: 'ordered', subject: `${count} ${count === 1 ? 'person' : 'people'}`, count };
}

/** Removes imported conversations and their webhooks, except those in which a user has written since. */
export function undoImport(conversations: ReferenceConversations, { origins }: Of<'unbring'>): ChatResult {
  const ending = importedFrom(conversations, origins).filter((it) => !partsOf(conversations, it).isWritten);
  for (const it of ending) {
    if (it.kind === 'pair') for (const { id } of conversations.linesOf(it)) conversations.remove(id);
    else {
      for (const hook of conversations.hooks.in(it)) conversations.hooks.leave(hook, it);
      conversations.end(it);
    }
  }
  const count = ending.length;
  return { kind: 'ordered', subject: `${count} ${count === 1 ? 'conversation' : 'conversations'}`, count };
}

/**
 * Removes members and may make the room private; the simulator demotes no one. The real machine chooses the
 * members, and `ImportAndEmailChecks` checks its choice.
 */
export function revokeImported(
  state: ReferenceState,
  conversations: ReferenceConversations,
  { origin, closes }: Of<'revoke-imported'>,
  machineResult: ChatResult,
): ChatResult {
  const [room] = importedFrom(conversations, [origin]);
  if (room?.kind !== 'room' || room.owner === 0 || machineResult.kind !== 'ordered') return machineResult;
  for (const person of machineResult.subject.split(',').flatMap((name) => state.accountCalled(name) ?? [])) {
    if (room.memberships.get(person.index)?.kind === 'member') {
      addRoomLine(conversations, room, person, 'left', OPERATOR);
      withdrawInvitations(conversations, room, person.index);
      noteLeaver(conversations, room, person.index);
      room.memberships.delete(person.index);
    } else endInvitation(conversations, room, person.index);
  }

  // If the owner was removed, the longest-serving room operator takes over, or else a member.
  if (!room.memberships.has(room.owner)) {
    const people = [...room.memberships].flatMap(([account, membership]) =>
      membership.kind === 'member' && !conversations.hooks.has(account) && state.accounts.has(account)
        ? [{ account, ...membership }]
        : [],
    );
    const byAge = people.sort((a, b) => a.since - b.since || a.account - b.account);
    const active = byAge.filter(({ account }) => !conversations.isPassedOver(account));
    const heirs = active.length > 0 ? active : byAge;
    room.owner = (heirs.find(({ rank }) => rank === 'operator') ?? heirs[0])?.account ?? 0;
  }

  if (closes && room.entry === 'open') {
    room.entry = 'invited';
    const text = 'closed the room: people need an invitation';
    conversations.add(room, { kind: 'room', sender: 0, from: OPERATOR, about: 0, text });
  }
  return machineResult;
}

const OPERATOR = 'an operator';

/** Hides the imported lines from pushes. Users who had read everything stay up to date. */
function showFrom(
  conversations: ReferenceConversations,
  conversation: RefConversation,
  before: number,
): void {
  conversation.shownFrom = conversations.nextLine;
  const marks = conversation.kind === 'pair' ? conversation.people : conversation.memberships;
  for (const mark of marks.values())
    if ('read' in mark && mark.read >= before) mark.read = conversations.nextLine - 1;
}

function open(
  state: ReferenceState,
  conversations: ReferenceConversations,
  room: RefRoom,
  { members, entry, writes }: NonNullable<ImportCommand['opening']>,
): void {
  const isOpen = room.owner !== 0;
  const coming = members.filter(
    ({ account }) => state.accounts.has(account) && !room.memberships.has(account),
  );
  if (coming.length === 0) return;
  const last = Math.max(1, conversations.nextLine - 1);
  for (const { account } of coming) {
    const marks = { since: last, read: last, unread: 0, from: 0 };
    room.memberships.set(account, { kind: 'member', ...marks, rank: 'member', speaks: false });
    noteReader(conversations, account);
  }
  const owner = coming.find(({ account }) => !conversations.isPassedOver(account)) ?? coming[0];
  if (!isOpen) Object.assign(room, { owner: owner?.account, entry, writes });
}
