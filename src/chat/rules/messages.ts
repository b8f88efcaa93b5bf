/*
 * Rules that several message commands share: adding a line (a message or event) to a conversation, editing or
 * deleting a message ("rewriting" it), and blocking users. A conversation is a room or a `pair`, the direct
 * messages of two users. A device is a client that receives all its account's conversations.
 */

import { isBlocked, memberOf, otherSide, sideOf, type Conversation } from '../state/conversation.ts';
import { timeOfLine, type NewLine } from '../state/changes/lines.ts';
import type { ChatState } from '../state/chat-state.ts';
import { findAccount } from '../state/people.ts';
import type { Account } from '../state/records.ts';
import { done, isRefusal, refuse, type Decision } from './command.ts';
import {
  latestDirectLineMs,
  latestLineMs,
  refuseHookBot,
  roomLine,
  roomToWriteIn,
  refusePosting,
} from './rooms.ts';
import { NO_MESSAGE, messageId, type AccountIndex, type MessageId } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import { VERSION_WITH } from '../version-table.ts';
import { mayReadBeforeVersion4 } from './older-rules.ts';

/**
 * Adds a line to a room or a direct conversation. `to` is `#room`, or the name or ID of an account. In a
 * direct conversation, the line goes only to devices, and not to the mailbox. `action` selects the reply
 * text. Every client shows a line of the kind `room` as the sender's name followed by the text.
 */
export function addLineTo<const Action extends string>(
  state: ChatState,
  caller: Readonly<Account>,
  to: string,
  { kind, text }: Pick<NewLine, 'kind' | 'text'>,
  action: Action,
): Decision<Action> {
  const id = state.nextMessage;

  if (to.startsWith('#')) {
    const room = roomToWriteIn(state, caller, to);
    if (isRefusal(room)) return room;
    const wallTimeMs = timeOfLine(state, latestLineMs(state, room));
    return done(action, { subject: room.name, id, wallTimeMs }, [roomLine(room.index, caller, kind, text)]);
  }

  const person = findAccount(state, to);
  if (person === undefined) return refuse('no-person', to);
  const botRefusal = refuseHookBot(state, person);
  if (botRefusal !== null) return botRefusal;
  if (isBlocked(state, person.index, caller.index)) return refuse('blocked-by', person.name);

  const wallTimeMs = timeOfLine(state, latestDirectLineMs(state, caller.index, person.index));
  return done(action, { subject: person.name, id, wallTimeMs }, [
    {
      kind: 'sendToDevices',
      to: person.index,
      line: { kind, sender: caller.index, from: caller.name, about: NO_MESSAGE, text },
    },
  ]);
}

/** Whether the account can see a message of another account. */
type VisibilityCheck = (state: ChatState, account: Readonly<Account>, id: MessageId) => boolean;

const seesByEarlierRules: VisibilityCheck = (state, { index }, id) => mayReadBeforeVersion4(state, index, id);

/** An edit or a deletion of a message. */
interface Rewrite<Action extends string> {
  /** Selects the reply text. */
  readonly action: Action;
  /** The kind that the message has afterwards. */
  readonly newKind: 'edited' | 'deleted';
  /** The kind of the new line that announces the change. */
  readonly announcement: 'edit' | 'deletion';
  readonly text: string;
}

/**
 * Edits or deletes the text of one of the caller's own messages. The stored message changes in place, and a
 * new line announces that to the devices that already have the old text.
 */
export function rewrite<const Action extends string>(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
  { action, newKind, announcement, text }: Rewrite<Action>,
  canSee = seesByEarlierRules,
): Decision<Action> {
  const found = findOwnMessage(state, caller, id, canSee);
  if (isRefusal(found)) return found;
  const { conversation, isNotice } = found;
  const refusal = refuseRewrite(state, caller, conversation, newKind);
  if (refusal !== null) return refusal;

  // An edited notice keeps its kind, which tells bots not to answer it.
  const storedKind = isNotice && newKind === 'edited' ? 'notice' : newKind;
  const changes: Change[] = [{ kind: 'rewrite', message: id, newKind: storedKind, text }];

  // Announce the change. A deleted direct message that still waits in a mailbox is not delivered any more.
  const line = { kind: announcement, sender: caller.index, from: caller.name, about: id, text: '' };
  if (isThirdAuthor(state, conversation, caller.index)) {
    changes.push({ kind: 'sendToBothSides', conversation: conversation.index, line });
  } else if (conversation.kind === 'pair') {
    const other = otherSide(conversation, caller.index);
    changes.push({ kind: 'sendToDevices', to: other.account, line });
    if (newKind === 'deleted') changes.push({ kind: 'removeFromMailbox', from: other.account, message: id });
  } else {
    changes.push({ kind: 'addRoomLine', room: conversation.index, line });
  }

  const wallTimeMs = timeOfLine(state, state.conversations.lines.latestMs(conversation.index));
  return done(action, { subject: `${id}`, id: messageId(state.nextMessage), wallTimeMs }, changes);
}

/**
 * Whether this is a direct conversation of two other accounts. An import can put a third account's lines
 * there. Before version 8, that author is mistaken for the second side.
 */
const isThirdAuthor = (
  { rules }: ChatState,
  conversation: Readonly<Conversation>,
  author: AccountIndex,
): boolean =>
  rules >= VERSION_WITH.editsInPlace && conversation.kind === 'pair' && sideOf(conversation, author) === null;

/** Looks up a message that the caller wrote and that still has its text, or returns a refusal. */
function findOwnMessage(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
  canSee: VisibilityCheck,
): { readonly conversation: Readonly<Conversation>; readonly isNotice: boolean } | Decision<never> {
  const noMessage = refuse('no-message', `${id}`);
  const original = state.messages.line(id);
  if (original === undefined) return noMessage;

  // A room ends with its last member, but its lines are only removed later.
  const conversation = state.conversations.table.get(original.conversation);
  const isRoomGone = conversation?.kind === 'room' && conversation.members === 0;
  if (conversation === undefined || isRoomGone) return noMessage;

  // A direct conversation ends in the same way, when both sides are deleted.
  const isThird = isThirdAuthor(state, conversation, caller.index);
  if (isThird && state.conversations.ended.includes(conversation.index)) return noMessage;

  // To an account that may not read it, the message does not exist.
  if (original.sender !== caller.index)
    return canSee(state, caller, id) ? refuse('not-your-message', `${id}`) : noMessage;

  // The other kinds are events, such as a join, and messages that are deleted already.
  const isNotice = original.kind === 'notice';
  const hasText = original.kind === 'text' || original.kind === 'edited' || isNotice;
  return hasText ? { conversation, isNotice } : noMessage;
}

/**
 * The refusal if the caller may not change their message in this conversation; null if they may. An edit
 * shows others a new text, so it needs the right to write there. A deletion does not.
 */
function refuseRewrite(
  state: ChatState,
  caller: Readonly<Account>,
  conversation: Readonly<Conversation>,
  newKind: 'edited' | 'deleted',
): Decision<never> | null {
  const isEdit = newKind === 'edited';
  if (conversation.kind === 'pair') {
    const readers = isThirdAuthor(state, conversation, caller.index)
      ? [conversation.first, conversation.second]
      : [otherSide(conversation, caller.index)];
    const blocker = readers.find(({ account }) => isBlocked(state, account, caller.index));
    return isEdit && blocker !== undefined ? refuse('blocked-by', blocker.name) : null;
  }

  if (memberOf(conversation, caller.index) === null) return refuse('not-a-member', conversation.name);
  return isEdit ? refusePosting(conversation, caller) : null;
}
