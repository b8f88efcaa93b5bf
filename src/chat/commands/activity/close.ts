import { defineCommand, done, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { message, text } from '../../schema/field.ts';
import { NO_MESSAGE, messageId } from '../../ids.ts';
import { findConversation } from '../../state/conversation-tables.ts';
import { preferencesOf } from '../../state/conversation.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Marks a direct or group conversation as read up to this line, and closes it on all devices until it has a
 * later message. The client names the last line that it knows, so a message that crosses the command on its
 * way stays unread, and keeps the conversation open. A message writes nothing here, because `chats` looks for
 * one (`views/history-views.ts`).
 */
export const close = defineCommand('close', {
  code: 116,
  fields: { conversation: text, message },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.closedConversations,
  decide(state, caller, { conversation, message: id }) {
    const target = findConversation(state, caller.index, conversation);
    if (typeof target === 'string') return refuse(target, conversation);
    if (target.kind === 'room' && target.groupAccounts === null)
      return refuse('room-stays-open', target.name);

    const before = preferencesOf(state, target, caller.index);
    const full = before.closedAt === undefined ? refuseIfFull(state) : null;
    if (full !== null) return full;

    // An ID beyond the last line would hide future messages.
    const upTo = messageId(Math.min(id, state.conversations.lines.of(target.index).last ?? NO_MESSAGE));
    // The command of a device that was offline can follow a later one.
    const closedAt = messageId(Math.max(upTo, before.closedAt ?? NO_MESSAGE));
    return done('conversation-closed', { subject: conversation }, [
      { kind: 'markRead', account: caller.index, conversation: target.index, upTo, seen: true },
      { kind: 'setLevel', level: { ...before, closedAt } },
    ]);
  },

  syntax: 'close|with|17',
  help: null,
  slashCommand: null,
  replies: { 'conversation-closed': '{subject} is closed until its next message' },
});
