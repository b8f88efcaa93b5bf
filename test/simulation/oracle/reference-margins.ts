import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult, Refusal } from '../../../src/chat/state/result.ts';
import { messageFor, nameFor, otherSide } from './reference-reading.ts';
import { isBlockedBy, isFull, sayInRoom, silenced } from './reference-rooms.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import type { RefLine, ReferenceTalk } from './reference-talk.ts';
import { tell } from './reference-tell.ts';

const refused = (why: Refusal, subject: string, limit = 0): ChatResult => ({
  kind: 'refused',
  why,
  subject,
  limit,
});

const done = (deed: string, subject: string, id: number, wallTimeMs = 0): ChatResult =>
  ({ kind: 'done', deed, subject, name: '', id, wallTimeMs }) as ChatResult;

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

/** What somebody who is logged in does with messages from version 4 of the rules on, in the model. */
export function executeMargins(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  body: Of<'reply' | 'comment' | 'notice' | 'file' | 'files' | 'pin' | 'unpin' | 'unread' | 'answer'>,
  said: ChatResult,
): ChatResult {
  switch (body.kind) {
    // Of pins it matters that they keep a line: who may pin is for the machine to say.
    case 'pin':
      if (said.kind === 'done' && !talk.pins.includes(body.message)) talk.pins.push(body.message);
      return said;
    case 'unpin':
      if (said.kind === 'done') talk.unpin(body.message);
      return said;
    case 'notice':
      return isFull(state, talk) ?? notice(state, talk, by, body.to, plainText(body.text));
    case 'file':
      return isFull(state, talk) ?? sendFile(state, talk, by, body, said);
    case 'files':
      return isFull(state, talk) ?? sendFiles(state, talk, by, body, said);
    case 'answer':
    case 'comment':
    case 'reply': {
      if (body.kind === 'answer' && said.kind === 'refused' && said.why.startsWith('file')) return said;
      const full = isFull(state, talk);
      if (full !== null) return full;
      const line = messageFor(talk, by.index, body.message);
      if (line === null) return refused('no-message', `${body.message}`);
      return reply(state, talk, by, line, plainText(body.text));
    }
    case 'unread': {
      const line = messageFor(talk, by.index, body.message);
      if (line === null) return refused('no-message', `${body.message}`);
      const { conversation } = line;
      const mark =
        conversation.kind === 'pair' ? conversation.people.get(by.index) : conversation.places.get(by.index);
      if (mark !== undefined && 'unread' in mark) mark.unread = line.id;
      return done('unread', nameFor(state, by.index, conversation), line.id);
    }
    default:
      return body satisfies never;
  }
}

function reply(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  { id: about, conversation }: RefLine,
  text: string,
  more: readonly string[] = [],
): ChatResult {
  if (conversation.kind === 'pair') {
    const [other, { name }] = otherSide(conversation, by.index);
    const recipient = state.accounts.get(other);
    return recipient === undefined
      ? { kind: 'no-recipient', to: name }
      : tell(state, talk, by, recipient, about, text, more);
  }
  const silence = silenced(conversation, by);
  if (silence !== null) return silence;
  const line = talk.add(conversation, { sender: by.index, from: by.name, kind: 'text', about, text });
  for (const it of more)
    talk.add(conversation, { sender: by.index, from: by.name, kind: 'text', about, text: it });
  return done('replied', conversation.name, line.id, line.wallTimeMs);
}

function notice(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  to: string,
  text: string,
): ChatResult {
  const line = { sender: by.index, from: by.name, kind: 'notice', about: 0, text };
  if (to.startsWith('#')) {
    const room = talk.roomCalled(to);
    if (room === undefined) return refused('no-room', to);
    if (room.places.get(by.index)?.kind !== 'member') return refused('not-a-member', room.name);
    const silence = silenced(room, by);
    if (silence !== null) return silence;
    const { id, wallTimeMs } = talk.add(room, line);
    return done('noticed', room.name, id, wallTimeMs);
  }
  const person = state.accountCalled(to);
  if (person === undefined) return refused('no-person', to);
  if (talk.hooks.has(person.index)) return refused('only-posts', person.name);
  if (isBlockedBy(talk, person.index, by.index)) return refused('blocked-by', person.name);
  const pair = talk.pairOf(by.index, person.index) ?? talk.openPair(by.index, person.index);
  const { id, wallTimeMs } = talk.add(pair, line);
  return done('noticed', person.name, id, wallTimeMs);
}

/** The text that brings a file. Whether there is room for the file is for the machine to say. */
function sendFile(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  { to, text }: Of<'file'>,
  said: ChatResult,
): ChatResult {
  if (said.kind === 'refused' && said.why.startsWith('file')) return said;
  if (to.startsWith('#')) return sayInRoom(talk, by, to, plainText(text));
  const recipient = state.accountCalled(to);
  return recipient === undefined
    ? { kind: 'no-recipient', to }
    : tell(state, talk, by, recipient, 0, plainText(text));
}

/** One line for each file, or none at all. The machine decides whether there is space for the files. */
function sendFiles(
  state: ReferenceState,
  talk: ReferenceTalk,
  by: RefAccount,
  { target, parts }: Of<'files'>,
  said: ChatResult,
): ChatResult {
  if (said.kind === 'refused' && said.why.includes('file')) return said;
  const [text = '', ...more] = parts.map((it) => plainText(it.text));
  if (target.kind !== 'conversation') {
    const line = messageFor(talk, by.index, target.message);
    return line === null
      ? refused('no-message', `${target.message}`)
      : reply(state, talk, by, line, text, more);
  }
  const { to } = target;
  if (to.startsWith('#')) {
    const result = sayInRoom(talk, by, to, text);
    if (result.kind === 'done') for (const it of more) sayInRoom(talk, by, to, it);
    return result;
  }
  const recipient = state.accountCalled(to);
  return recipient === undefined
    ? { kind: 'no-recipient', to }
    : tell(state, talk, by, recipient, 0, text, more);
}
