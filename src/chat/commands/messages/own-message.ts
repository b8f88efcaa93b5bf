/*
 * What editing and deleting one's own message share. Both change the stored message in place. Both also
 * append an event to its conversation, which announces the change to the devices that already have the old
 * text.
 */

import type { AccountIndex, MessageId } from '../../ids.ts';
import { refuse, done, type Decision } from '../../rules/command.ts';
import type { Change } from '../../state/changes/change.ts';
import { timeOfLine } from '../../state/changes/lines.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { memberOf, otherSide, sideOf, type Conversation } from '../../state/conversation.ts';
import { isText } from '../../state/messages/message-codec.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { seesMessage } from './visible-message.ts';

/** A message that the caller wrote, and that still has its text. */
export interface OwnMessage {
  readonly id: MessageId;
  readonly conversation: Readonly<Conversation>;
  readonly isNotice: boolean;
}

/**
 * Looks up a message that the caller wants to change, or returns a refusal. `canSee` only selects the refusal
 * for another user's message.
 */
export function findOwnMessage(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
  canSee = seesMessage,
): OwnMessage | Decision<never> {
  const noMessage = refuse('no-message', `${id}`);
  const original = state.messages.line(id);
  if (original === undefined) return noMessage;

  // A room ends with its last member, but its lines are only removed later.
  const conversation = state.conversations.table.get(original.conversation);
  const isRoomGone = conversation?.kind === 'room' && conversation.members === 0;
  if (conversation === undefined || isRoomGone) return noMessage;

  // An import can put the caller's message into the direct conversation of two others. That conversation ends
  // in the same way, once both of them are deleted.
  const isThird = isThirdAuthor(state, conversation, caller.index);
  if (isThird && state.conversations.ended.includes(conversation.index)) return noMessage;

  // To an account that may not read it, the message does not exist.
  if (original.sender !== caller.index)
    return canSee(state, caller, id) ? refuse('not-your-message', `${id}`) : noMessage;

  // Events, such as a join, and deleted messages have no text to change.
  if (!isText(original.kind)) return noMessage;
  if (conversation.kind === 'room' && memberOf(conversation, caller.index) === null)
    return refuse('not-a-member', conversation.name);

  return { id, conversation, isNotice: original.kind === 'notice' };
}

/** The change that appends the event for an edit or a deletion. */
export function announce(
  state: ChatState,
  caller: Readonly<Account>,
  { id, conversation }: OwnMessage,
  kind: 'edit' | 'deletion',
): Change {
  const line = { kind, sender: caller.index, from: caller.name, about: id, text: '' };

  if (conversation.kind === 'room') return { kind: 'addRoomLine', room: conversation.index, line };
  if (isThirdAuthor(state, conversation, caller.index))
    return { kind: 'sendToBothSides', conversation: conversation.index, line };
  return { kind: 'sendToDevices', to: otherSide(conversation, caller.index).account, line };
}

/** Builds the decision for a changed message. Its result has the ID and time of the announcing event. */
export function doneWithMessage<const Action extends string>(
  state: ChatState,
  action: Action,
  { id, conversation }: Pick<OwnMessage, 'id' | 'conversation'>,
  changes: readonly Change[],
): Decision<Action> {
  const wallTimeMs = timeOfLine(state, conversation.index);
  return done(action, { subject: `${id}`, id: state.nextMessage, wallTimeMs }, changes);
}

/**
 * Whether this is a direct conversation of two other accounts. An import can put a third account's lines
 * there. Always false before version 8, because older rules mistake that author for the second side.
 */
export const isThirdAuthor = (
  { rules }: ChatState,
  conversation: Readonly<Conversation>,
  author: AccountIndex,
): boolean =>
  rules >= VERSION_WITH.editsInPlace && conversation.kind === 'pair' && sideOf(conversation, author) === null;
