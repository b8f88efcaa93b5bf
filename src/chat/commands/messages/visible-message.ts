/* Helpers for commands that refer to a message by its ID, such as `reply`, `react` and `pin`. */

import { isRefusal, refuse, type Decision } from '../../rules/command.ts';
import { refuseDirect, refuseIfSeparatedIn } from '../../rules/guests.ts';
import type { MessageId } from '../../ids.ts';
import { otherSide, type Conversation } from '../../state/conversation.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { isText, type LineHead } from '../../state/messages/message-codec.ts';
import type { Account } from '../../state/records.ts';
import { sees, seesText, viewerIn } from '../../views/visibility.ts';

/** The message that a command refers to, as the caller sees it. */
export interface VisibleMessage {
  /** The message's header: its fields without the text. */
  readonly head: LineHead;
  readonly conversation: Readonly<Conversation>;
  /** Also true for a message whose edited text is hidden from the caller. */
  readonly isDeleted: boolean;
}

/**
 * Looks up a message that the account can see, whoever wrote it, or returns a refusal. Used from version 4 of
 * the rules on.
 */
export function findVisibleMessage(
  state: ChatState,
  caller: Readonly<Account>,
  message: MessageId,
): VisibleMessage | Decision<never> {
  const head = state.messages.lineHead(message);
  if (head === undefined) return refuse('no-message', `${message}`);

  // `viewer` describes what the caller may read in the conversation. It gets no cache of edits (null),
  // because a decision must not depend on a cache.
  const viewer = viewerIn(state, null, caller.index, head.conversation);

  // Events, such as joins, have IDs too.
  const isMessage = isText(head.kind) || head.kind === 'deleted';
  const isVisible = viewer !== null && isMessage && sees(viewer, message, head);
  if (!isVisible) return refuse('no-message', `${message}`);

  return { head, conversation: viewer.conversation, isDeleted: !seesText(viewer, message, head) };
}

/**
 * Looks up a message that the account may react to or pin. Unlike `findVisibleMessage`, it refuses a deleted
 * message, and one whose reader has blocked the account or was separated from it.
 */
export function findReactableMessage(
  state: ChatState,
  caller: Readonly<Account>,
  message: MessageId,
): VisibleMessage | Decision<never> {
  const visible = findVisibleMessage(state, caller, message);
  if (isRefusal(visible)) return visible;
  const { conversation, isDeleted } = visible;
  if (isDeleted) return refuse('deleted-message', `${message}`);

  if (conversation.kind === 'room') return refuseIfSeparatedIn(state, conversation, caller.index) ?? visible;

  const { account, name } = otherSide(conversation, caller.index);
  return refuseDirect(state, caller.index, { index: account, name }) ?? visible;
}

/** Whether `findVisibleMessage` finds the message for this account. */
export const seesMessage = (state: ChatState, caller: Readonly<Account>, message: MessageId): boolean =>
  !isRefusal(findVisibleMessage(state, caller, message));
