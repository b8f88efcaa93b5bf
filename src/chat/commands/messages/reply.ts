/*
 * Replies to a message. `reply` is shown in the conversation, and `comment` only in the message's thread.
 * Both use `replyTo`, as do the commands that reply with files.
 */

import {
  changeNothing,
  defineCommand,
  done,
  isRefusal,
  withSharedReply,
  type Decision,
} from '../../rules/command.ts';
import { SEEN_EXTENSION, readingOnlySeen, seenLine } from '../../rules/crossed-posts.ts';
import { refusePosting } from '../../rules/rooms.ts';
import { message, textInPlace, type ValueOf } from '../../schema/field.ts';
import type { MessageId } from '../../ids.ts';
import type { ChatState } from '../../state/chat-state.ts';
import type { Account } from '../../state/records.ts';
import { timeOfLine } from '../../state/changes/lines.ts';
import { otherSide } from '../../state/conversation.ts';
import { FLAG } from '../../state/messages/message-codec.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { sendDirect } from './send.ts';
import { findVisibleMessage } from './visible-message.ts';

/**
 * Replies to a message in its conversation. The message may be deleted, as the sender may not have seen the
 * deletion yet.
 */
export const reply = defineCommand('reply', {
  code: 40,
  fields: { message, text: textInPlace, seenUpTo: seenLine },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.repliesAndReactions,
  extensions: SEEN_EXTENSION,
  needsSpaceFor: 'line',
  decide: (state, caller, { message: replyTarget, text, seenUpTo }) =>
    readingOnlySeen(state, seenUpTo, replyTo(state, caller, replyTarget, text)),

  syntax: 'reply|17|text',
  help: 'answer a message, by its number; show|17, thread|17',
  slashCommand: {
    usage: '/reply [NAME] TEXT',
    line: 'reply|MESSAGE|TEXT',
    help: 'reply to the last message, or to one by NAME or at 14:05',
    helpPage: 'talk',
  },
  replies: { replied: 'answered in {subject}' },
});

/**
 * Sends a reply that is shown only in its thread. In direct messages it is an ordinary reply, because users
 * find comments through Activity (their list of mentions and replies), which covers only rooms.
 */
export const comment = defineCommand('comment', {
  code: 86,
  fields: { message, text: textInPlace, seenUpTo: seenLine },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.comments,
  extensions: SEEN_EXTENSION,
  needsSpaceFor: 'line',
  decide: (state, caller, { message: replyTarget, text, seenUpTo }) =>
    withSharedReply(readingOnlySeen(state, seenUpTo, replyTo(state, caller, replyTarget, text, FLAG.thread))),

  syntax: 'comment|17|text',
  help: 'reply in the thread only, without making the room unread',
  slashCommand: null,
});

/** Adds the text to the conversation of the message that it replies to. `flags` apply only in a room. */
export function replyTo(
  state: ChatState,
  caller: Readonly<Account>,
  replyTarget: MessageId,
  text: ValueOf<typeof textInPlace>,
  flags = 0,
): Decision<'replied'> {
  const target = findVisibleMessage(state, caller, replyTarget);
  if (isRefusal(target)) return target;

  const { conversation } = target;
  if (conversation.kind === 'pair') {
    const other = otherSide(conversation, caller.index);
    const recipient = state.accounts.get(other.account);
    if (recipient === undefined) return changeNothing({ kind: 'no-recipient', to: other.name });
    return sendDirect(state, caller, recipient, replyTarget, text);
  }

  const refusal = refusePosting(state, conversation, caller);
  if (refusal !== null) return refusal;

  const { name, index } = conversation;
  const wallTimeMs = timeOfLine(state, conversation.index);
  return done('replied', { subject: name, id: state.nextMessage, wallTimeMs }, [
    {
      kind: 'addRoomLine',
      room: index,
      line: { kind: 'text', sender: caller.index, from: caller.name, about: replyTarget, text, flags },
    },
  ]);
}
