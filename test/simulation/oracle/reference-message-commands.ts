import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult, Refusal } from '../../../src/chat/state/result.ts';
import { knownAccountCalled } from './reference-guests.ts';
import { messageFor, nameFor, otherSide } from './reference-reading.ts';
import { isBlockedBy, storeFullRefusal, sendToRoom, writeRefusal } from './reference-rooms.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import type { RefLine, ReferenceConversations } from './reference-conversations.ts';
import { sendDirect } from './reference-send.ts';

const TICKET_LIFETIME_MS = 86_400_000;

const refused = (why: Refusal, subject: string, limit = 0): ChatResult => ({
  kind: 'refused',
  why,
  subject,
  limit,
});

const done = (action: string, subject: string, id: number, wallTimeMs = 0): ChatResult =>
  ({ kind: 'done', action, subject, name: '', id, wallTimeMs }) as ChatResult;

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

/**
 * The model's message commands from version 4 of the rules on: replies, notices, files, pins and unread
 * marks.
 */
export function executeMessageCommand(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  body: Of<'reply' | 'comment' | 'notice' | 'file' | 'files' | 'pin' | 'unpin' | 'unread' | 'answer'>,
  machineResult: ChatResult,
): ChatResult {
  // A node adds no upload ticket before version 7. If the upgrade overtakes its command, that is refused.
  // So is a ticket that has expired.
  const sendsUploads = body.kind === 'file' || body.kind === 'files' || body.kind === 'answer';
  const isRefusedUpload = machineResult.kind === 'refused' && machineResult.why === 'no-upload';
  if (sendsUploads && isRefusedUpload) {
    const { ticket } = body;
    if (ticket === undefined || ticket.clusterMs + TICKET_LIFETIME_MS <= conversations.atMs)
      return machineResult;
  }

  switch (body.kind) {
    // Pins matter here only because they keep a line from being trimmed. The real machine decides who may
    // pin.
    case 'pin':
      if (machineResult.kind === 'done' && !conversations.pins.includes(body.message))
        conversations.pins.push(body.message);
      return machineResult;
    case 'unpin':
      if (machineResult.kind === 'done') conversations.unpin(body.message);
      return machineResult;
    case 'notice':
      return (
        storeFullRefusal(state, conversations) ??
        notice(state, conversations, sender, body.to, plainText(body.text))
      );
    case 'file':
      return (
        storeFullRefusal(state, conversations) ?? sendFile(state, conversations, sender, body, machineResult)
      );
    case 'files': {
      const first = conversations.nextLine;
      const result =
        storeFullRefusal(state, conversations) ??
        sendFiles(state, conversations, sender, body, machineResult);
      for (let id = first + 1; id < conversations.nextLine; id += 1) conversations.continued.add(id);
      return result;
    }
    case 'answer':
    case 'comment':
    case 'reply': {
      if (body.kind === 'answer' && machineResult.kind === 'refused' && machineResult.why.startsWith('file'))
        return machineResult;
      const full = storeFullRefusal(state, conversations);
      if (full !== null) return full;
      const line = messageFor(conversations, sender.index, body.message);
      if (line === null) return refused('no-message', `${body.message}`);
      return reply(state, conversations, sender, line, plainText(body.text));
    }
    case 'unread': {
      const line = messageFor(conversations, sender.index, body.message);
      if (line === null) return refused('no-message', `${body.message}`);
      const { conversation } = line;
      const mark =
        conversation.kind === 'pair'
          ? conversation.people.get(sender.index)
          : conversation.memberships.get(sender.index);
      if (mark !== undefined && 'unread' in mark) mark.unread = line.id;
      return done('unread', nameFor(state, sender.index, conversation), line.id);
    }
    default:
      return body satisfies never;
  }
}

function reply(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  { id: about, conversation }: RefLine,
  text: string,
  more: readonly string[] = [],
): ChatResult {
  if (conversation.kind === 'pair') {
    const [other, { name }] = otherSide(conversation, sender.index);
    const recipient = state.accounts.get(other);
    return recipient === undefined
      ? { kind: 'no-recipient', to: name }
      : sendDirect(state, conversations, sender, recipient, about, text, more);
  }
  const silence = writeRefusal(conversation, sender);
  if (silence !== null) return silence;
  const line = conversations.add(conversation, {
    sender: sender.index,
    from: sender.name,
    kind: 'text',
    about,
    text,
  });
  for (const it of more)
    conversations.add(conversation, {
      sender: sender.index,
      from: sender.name,
      kind: 'text',
      about,
      text: it,
    });
  return done('replied', conversation.name, line.id, line.wallTimeMs);
}

function notice(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  to: string,
  text: string,
): ChatResult {
  const line = { sender: sender.index, from: sender.name, kind: 'notice', about: 0, text };
  if (to.startsWith('#')) {
    const room = conversations.roomCalled(to);
    if (room === undefined) return refused('no-room', to);
    if (room.memberships.get(sender.index)?.kind !== 'member') return refused('not-a-member', room.name);
    const silence = writeRefusal(room, sender);
    if (silence !== null) return silence;
    const { id, wallTimeMs } = conversations.add(room, line);
    return done('noticed', room.name, id, wallTimeMs);
  }
  const person = knownAccountCalled(state, conversations, sender.index, to);
  if (person === undefined) return refused('no-person', to);
  if (conversations.hooks.has(person.index)) return refused('only-posts', person.name);
  if (isBlockedBy(conversations, person.index, sender.index)) return refused('blocked-by', person.name);
  const pair =
    conversations.pairOf(sender.index, person.index) ?? conversations.openPair(sender.index, person.index);
  const { id, wallTimeMs } = conversations.add(pair, line);
  return done('noticed', person.name, id, wallTimeMs);
}

/** Sends a message with a file. The real machine decides whether there is space for it. */
function sendFile(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  { to, text }: Of<'file'>,
  machineResult: ChatResult,
): ChatResult {
  if (machineResult.kind === 'refused' && machineResult.why.startsWith('file')) return machineResult;
  if (to.startsWith('#')) return sendToRoom(conversations, sender, to, plainText(text));
  const recipient = knownAccountCalled(state, conversations, sender.index, to);
  return recipient === undefined
    ? { kind: 'no-recipient', to }
    : sendDirect(state, conversations, sender, recipient, 0, plainText(text));
}

/** One line for each file, or none at all. The machine decides whether there is space for the files. */
function sendFiles(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  { target, parts }: Of<'files'>,
  machineResult: ChatResult,
): ChatResult {
  if (machineResult.kind === 'refused' && machineResult.why.includes('file')) return machineResult;
  const [text = '', ...more] = parts.map((it) => plainText(it.text));
  if (target.kind !== 'conversation') {
    const line = messageFor(conversations, sender.index, target.message);
    return line === null
      ? refused('no-message', `${target.message}`)
      : reply(state, conversations, sender, line, text, more);
  }
  const { to } = target;
  if (to.startsWith('#')) {
    const result = sendToRoom(conversations, sender, to, text);
    if (result.kind === 'done') for (const it of more) sendToRoom(conversations, sender, to, it);
    return result;
  }
  const recipient = knownAccountCalled(state, conversations, sender.index, to);
  return recipient === undefined
    ? { kind: 'no-recipient', to }
    : sendDirect(state, conversations, sender, recipient, 0, text, more);
}
