/*
 * Deleting a message: `delete|17`. The message keeps its place in the history, but loses its text, reactions,
 * file and pin. A `deletion` event announces that to the devices that already have it.
 */

import { causedBy } from '../../rules/caused-lines.ts';
import { defineCommand, refuse, isRefusal, type Decision } from '../../rules/command.ts';
import { message } from '../../schema/field.ts';
import type { MessageId } from '../../ids.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { isOperatorOf, otherSide, type Room } from '../../state/conversation.ts';
import { isPinned } from '../../state/message-metadata.ts';
import type { Account } from '../../state/records.ts';
import { sees, viewerIn } from '../../views/visibility.ts';
import { isText, type StoredLine } from '../../state/messages/message-codec.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { announce, doneWithMessage, findOwnMessage, isThirdAuthor, type OwnMessage } from './own-message.ts';

export interface DeleteMessage {
  readonly message: MessageId;
}

/** Deletes a message. Users delete their own, and room operators also those of others. */
function decideDeleteMessage(
  state: ChatState,
  caller: Readonly<Account>,
  { message: id }: DeleteMessage,
): Decision<'deleted'> {
  const moderated = findModeratedMessage(state, caller, id);
  if (moderated !== null) return deleteAsRoomOperator(state, caller, moderated);

  const own = findOwnMessage(state, caller, id);
  if (isRefusal(own)) return own;

  return doneWithMessage(state, 'deleted', own, [
    eraseText(id),
    announce(state, caller, own, 'deletion'),
    ...cancelDelivery(state, caller, own),
    ...unpinIfPinned(state, own),
  ]);
}

/** Another user's message, in a room of which the caller is an operator. */
interface ModeratedMessage {
  readonly id: MessageId;
  readonly conversation: Readonly<Room>;
  readonly line: StoredLine;
}

function findModeratedMessage(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
): ModeratedMessage | null {
  const line = state.messages.line(id);
  if (line === undefined || line.sender === caller.index) return null;
  const isEvent = !isText(line.kind) && line.kind !== 'deleted';
  if (isEvent) return null;

  // `viewer` describes what the caller may read in the message's conversation; null if nothing.
  const viewer = viewerIn(state, null, caller.index, line.conversation);
  if (viewer === null) return null;
  const { conversation } = viewer;
  if (conversation.kind !== 'room' || !isOperatorOf(conversation, caller.index)) return null;

  // The room operator must be allowed to read that part of the history, but may have blocked the author.
  return sees({ ...viewer, blocks: [] }, id, line) ? { id, conversation, line } : null;
}

function deleteAsRoomOperator(
  state: ChatState,
  caller: Readonly<Account>,
  moderated: ModeratedMessage,
): Decision<'deleted'> {
  const { id, conversation: room, line } = moderated;
  if (line.kind === 'deleted') return refuse('deleted-message', `${id}`);

  // Only the owner may delete the message of another room operator. A missing owner and an author without an
  // account both have the index 0, and the rules before version 12 take that author for the owner.
  const isTakenForOwner = state.rules < VERSION_WITH.guests && line.sender === room.owner;
  if ((isTakenForOwner || isOperatorOf(room, line.sender)) && room.owner !== caller.index)
    return refuse('not-the-owner', room.name);

  // The event has the message's author as its sender, and its text names the room operator. `causedBy` keeps
  // it from counting against the author's share of the history.
  const event = {
    kind: 'deletion',
    sender: line.sender,
    from: line.from,
    about: id,
    text: caller.name,
  } as const;
  return doneWithMessage(state, 'deleted', moderated, [
    eraseText(id),
    ...causedBy(state, caller.index, [{ kind: 'addRoomLine', room: room.index, line: event }]),
    ...unpinIfPinned(state, moderated),
  ]);
}

export const eraseText = (id: MessageId): Change => ({
  kind: 'rewrite',
  message: id,
  newKind: 'deleted',
  text: '',
});

/** Takes a direct message out of its recipient's mailbox, in case it still waits there. */
export function cancelDelivery(
  state: ChatState,
  caller: Readonly<Account>,
  { id, conversation }: OwnMessage,
): readonly Change[] {
  // Messages in rooms are in no mailbox. Nor are those that an import put between two other users.
  if (conversation.kind === 'room' || isThirdAuthor(state, conversation, caller.index)) return [];

  const recipient = otherSide(conversation, caller.index);
  return [{ kind: 'removeFromMailbox', from: recipient.account, message: id }];
}

export function unpinIfPinned(
  state: ChatState,
  { id, conversation }: OwnMessage | ModeratedMessage,
): readonly Change[] {
  if (!isPinned(state, conversation.index, id)) return [];
  return [{ kind: 'unpin', conversation: conversation.index, message: id }];
}

/** The log calls this command `erase`, because `delete` is the one that deletes an account. */
export const deleteMessage = defineCommand('erase', {
  code: 18,
  fields: { message },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.edits,
  decide: decideDeleteMessage,

  syntax: 'delete|17',
  help: { coveredBy: 'edit|17|text' },
  slashCommand: {
    usage: '/undo',
    line: 'delete|MINE',
    action: 'rewrite',
    help: 'delete your last message',
    helpPage: 'talk',
  },
  replies: { deleted: 'you deleted message {subject}' },
});
