/*
 * Deleting a message. The log calls the command `erase`, because `delete` is the command that deletes an
 * account. A deletion is a `rewrite`: the message keeps its place in the history with an empty text, and a
 * `deletion` event is appended for the devices that already have it.
 */

import { causedBy } from '../../rules/caused-lines.ts';
import { defineCommand, done, refuse, type Decision } from '../../rules/command.ts';
import { rewrite } from '../../rules/messages.ts';
import { latestLineMs } from '../../rules/rooms.ts';
import { message } from '../../schema/field.ts';
import type { MessageId } from '../../ids.ts';
import { timeOfLine } from '../../state/changes/lines.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { isOperatorOf } from '../../state/conversation.ts';
import { isPinned } from '../../state/message-metadata.ts';
import type { Account } from '../../state/records.ts';
import { sees, viewerIn } from '../../views/visibility.ts';
import { seesMessage } from './visible-message.ts';
import { isText } from '../../state/messages/message-codec.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Deletes a message's text, reactions, file and pin. Users delete their own messages, and room operators also
 * those of others.
 */
export const erase = defineCommand('erase', {
  code: 18,
  fields: { message },
  sender: 'account',
  sinceVersion: VERSION_WITH.deletionByOperators,
  decide: (state, caller, { message: id }) =>
    withUnpin(state, id, deleteAsOperator(state, caller, id) ?? deleteOwn(state, caller, id, seesMessage)),
  olderRules: {
    [VERSION_WITH.edits]: (state, caller, { message: id }) => deleteOwn(state, caller, id),
    [VERSION_WITH.pins]: (state, caller, { message: id }) =>
      withUnpin(state, id, deleteOwn(state, caller, id, seesMessage)),
  },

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

/** Deletes the caller's own message. `canSee` only selects the refusal for another user's message. */
const deleteOwn = (
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
  canSee?: typeof seesMessage,
): Decision<'deleted'> =>
  rewrite(
    state,
    caller,
    id,
    { action: 'deleted', newKind: 'deleted', announcement: 'deletion', text: '' },
    canSee,
  );

/** Extends a successful deletion (one that has changes) so that it also unpins the message. */
function withUnpin(state: ChatState, id: MessageId, decision: Decision<'deleted'>): Decision<'deleted'> {
  const conversation = state.messages.lineHead(id)?.conversation;
  if (decision.changes.length === 0 || conversation === undefined || !isPinned(state, conversation, id))
    return decision;
  const { result, changes } = decision;
  return { result, changes: [...changes, { kind: 'unpin', conversation, message: id }] };
}

/**
 * Lets a room operator delete another user's message, even if the operator blocks that user. Returns null if
 * this rule does not apply.
 */
function deleteAsOperator(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
): Decision<'deleted'> | null {
  const line = state.messages.line(id);
  if (line === undefined) return null;
  // `viewer` describes what the caller may read in the message's conversation; null if nothing.
  const viewer = viewerIn(state, null, caller.index, line.conversation);
  const room = viewer?.conversation;
  if (viewer === null || room?.kind !== 'room' || line.sender === caller.index) return null;

  // Blocks are ignored here, but the room operator must be allowed to read that part of the history.
  if (!isOperatorOf(room, caller.index) || !sees({ ...viewer, blocks: [] }, id, line)) return null;

  // Another room operator has already deleted it.
  if (line.kind === 'deleted') return refuse('deleted-message', `${id}`);
  if (!isText(line.kind)) return null;
  // Only the owner may delete the message of another room operator.
  if (isOperatorOf(room, line.sender) && room.owner !== caller.index)
    return refuse('not-the-owner', room.name);

  // The event keeps the message's author as its sender, and its text names the room operator.
  const { sender, from } = line;
  const event = { kind: 'deletion', sender, from, about: id, text: caller.name } as const;
  const wallTimeMs = timeOfLine(state, latestLineMs(state, room));
  return done('deleted', { subject: `${id}`, id: state.nextMessage, wallTimeMs }, [
    { kind: 'rewrite', message: id, newKind: 'deleted', text: '' },
    ...causedBy(state, caller.index, [{ kind: 'addRoomLine', room: room.index, line: event }]),
  ]);
}
