/*
 * Editing a message: `edit|17|new text`. The stored message changes in place, and an `edit` event announces
 * that to the devices that already have the old text.
 */

import type { MessageId } from '../../ids.ts';
import { defineCommand, isRefusal, type Decision } from '../../rules/command.ts';
import { refuseDirect } from '../../rules/guests.ts';
import { refusePosting } from '../../rules/rooms.ts';
import { message, text } from '../../schema/field.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { otherSide } from '../../state/conversation.ts';
import { MessageMetadata } from '../../state/message-metadata.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { announce, doneWithMessage, findOwnMessage, isThirdAuthor, type OwnMessage } from './own-message.ts';

export interface Edit {
  readonly message: MessageId;
  readonly text: string;
}

/** Changes the text of one of the caller's own messages. */
function decideEdit(
  state: ChatState,
  caller: Readonly<Account>,
  { message: id, text: newText }: Edit,
): Decision<'edited'> {
  const own = findOwnMessage(state, caller, id);
  if (isRefusal(own)) return own;
  const refusal = refuseIfCannotWrite(state, caller, own);
  if (refusal !== null) return refusal;

  return doneWithMessage(state, 'edited', own, [
    replaceText(own, newText),
    updateMetadata(state, id, newText),
    announce(state, caller, own, 'edit'),
  ]);
}

/** An edit shows others a new text, so the caller must still have the right to write to them. */
export function refuseIfCannotWrite(
  state: ChatState,
  caller: Readonly<Account>,
  { conversation }: OwnMessage,
): Decision<never> | null {
  if (conversation.kind === 'room') return refusePosting(state, conversation, caller);

  // An import can put the caller's message into the direct conversation of two others. Both then read it.
  const readers = isThirdAuthor(state, conversation, caller.index)
    ? [conversation.first, conversation.second]
    : [otherSide(conversation, caller.index)];
  const refusals = readers.map(({ account, name }) =>
    refuseDirect(state, caller.index, { index: account, name }),
  );
  return refusals.find((it) => it !== null) ?? null;
}

/** Replaces the text, and marks the message as edited. A notice stays one, so that bots don't answer it. */
export function replaceText({ id, isNotice }: OwnMessage, newText: string): Change {
  return { kind: 'rewrite', message: id, newKind: isNotice ? 'notice' : 'edited', text: newText };
}

/** Records the message's last edit, and detaches its file unless the new text still links to it. */
function updateMetadata(state: ChatState, id: MessageId, newText: string): Change {
  const oldMetadata = state.messageMetadata.get(id) ?? MessageMetadata.create({ message: id });
  const { file } = oldMetadata;
  const keepsFile = file !== null && newText.includes(`/files/${file.id}/`);

  // An edit is identified by its event, which gets the next message ID.
  const metadata = { ...oldMetadata, edit: state.nextMessage, file: keepsFile ? file : null };
  return { kind: 'setMetadata', metadata };
}

export const edit = defineCommand('edit', {
  code: 17,
  fields: { message, text },
  sender: 'account',
  forGuests: 'allowed',
  needsSpaceFor: 'line',
  sinceVersion: VERSION_WITH.edits,
  decide: decideEdit,

  syntax: 'edit|17|text',
  help: 'change a message that you sent, by its number; delete|17',
  slashCommand: {
    usage: '/edit TEXT',
    line: 'edit|MINE|TEXT',
    action: 'rewrite',
    help: 'edit your last message',
    helpPage: 'talk',
  },
  replies: { edited: 'you changed message {subject}' },
});
