import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import { deliver } from './reference-mail.ts';
import { isOnline } from './reference-reading.ts';
import { isBlockedBy, isFull, sayInRoom } from './reference-rooms.ts';
import type { ReferenceTalk } from './reference-talk.ts';

/** `3|…` by version 2 of the rules, in the model: into a room, or into the conversation of the two and on its way. */
export function say(
  state: ReferenceState,
  talk: ReferenceTalk,
  node: string,
  login: number | null,
  { to, text, wallTimeMs }: Extract<CommandBody, { readonly kind: 'send' }>,
): ChatResult {
  const sender = login === null ? undefined : state.accounts.get(login);
  if (sender === undefined) return { kind: 'not-logged-in' };
  const takeBack = talk.hearClockOf(node, wallTimeMs);
  const result = to.startsWith('#')
    ? (isFull(state, talk) ?? sayInRoom(talk, sender, to, plainText(text)))
    : tellCalled(state, talk, sender, to, plainText(text));
  if (result.kind !== 'sent' && result.kind !== 'done') takeBack();
  return result;
}

function tellCalled(
  state: ReferenceState,
  talk: ReferenceTalk,
  sender: RefAccount,
  to: string,
  text: string,
): ChatResult {
  const recipient = state.accountCalled(to);
  return recipient === undefined
    ? { kind: 'no-recipient', to }
    : tell(state, talk, sender, recipient, 0, text);
}

/** `about`: the message that it answers. `more`: further lines of the same message. */
export function tell(
  state: ReferenceState,
  talk: ReferenceTalk,
  sender: RefAccount,
  recipient: RefAccount,
  about: number,
  text: string,
  more: readonly string[] = [],
): ChatResult {
  const { name, index } = recipient;
  if (talk.hooks.has(index)) return { kind: 'refused', why: 'only-posts', subject: name, limit: 0 };
  if (isBlockedBy(talk, index, sender.index))
    return { kind: 'refused', why: 'blocked-by', subject: name, limit: 0 };
  const limit = state.limits.mailboxMessages;
  if (recipient.mailbox.length + recipient.outstanding >= limit)
    return { kind: 'mailbox-full', recipient: name, limit };
  const full = isFull(state, talk);
  if (full !== null) return full;
  const refusal = state.people?.overShare(sender, recipient) ?? null;
  if (refusal !== null) return refusal;
  if (recipient.mailbox.length + recipient.outstanding + more.length >= limit)
    return { kind: 'mailbox-full', recipient: name, limit };
  const pair = talk.pairOf(sender.index, index) ?? talk.openPair(sender.index, index);
  const said = { sender: sender.index, from: sender.name, kind: 'text', about, text };
  const { id, wallTimeMs } = talk.add(pair, said, index);
  deliver(state, recipient, id);
  for (const it of more) deliver(state, recipient, talk.add(pair, { ...said, text: it }, index).id);
  const reached = isOnline(state, index) ? 'pushed' : 'kept';
  return { kind: 'sent', id, sender: sender.name, recipient: name, wallTimeMs, state: reached };
}

/** What a node says by itself. Nobody on a connection can. */
export function takeOwn(
  talk: ReferenceTalk,
  node: string,
  connection: number,
  body: CommandBody,
): ChatResult {
  if (connection !== 0) return { kind: 'unreadable' };
  if (body.kind === 'clock') talk.heardClock(node, body.wallTimeMs);
  if (body.kind === 'configure') talk.configure(body.limits);
  if (body.kind === 'trim' && talk.hasTooMuch) talk.trim();
  return { kind: 'noted' };
}
