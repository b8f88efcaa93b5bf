import { defineCommand, done, isRefusal, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { message } from '../../schema/field.ts';
import type { AccountIndex } from '../../ids.ts';
import { isOperatorOf, type Room } from '../../state/conversation.ts';
import { MAX_PINS, pinsOf } from '../../state/message-metadata.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { findReactableMessage } from './visible-message.ts';

/** Room operators may pin. In a group conversation, as in direct messages, every member may. */
export const mayPin = (room: Readonly<Room>, account: AccountIndex): boolean =>
  room.groupAccounts !== null || isOperatorOf(room, account);

/** Pins a message. The query `pins` then lists it, and it is exempt from history limits. */
export const pin = defineCommand('pin', {
  code: 44,
  fields: { message },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.pins,
  decide(state, caller, { message: id }) {
    const target = findReactableMessage(state, caller, id);
    if (isRefusal(target)) return target;
    const { conversation } = target;
    if (conversation.kind === 'room' && !mayPin(conversation, caller.index))
      return refuse('not-an-operator', conversation.name);

    const pinned = pinsOf(state, conversation.index);
    const replyFields = { subject: `${id}`, id };
    if (pinned.includes(id)) return done('pinned', replyFields, []);
    if (pinned.length >= MAX_PINS) return refuse('too-many-pins', '', MAX_PINS);

    const messages = [...pinned, id];
    return (
      refuseIfFull(state) ??
      done('pinned', replyFields, [{ kind: 'setPins', conversation: conversation.index, messages }])
    );
  },

  syntax: 'pin|17',
  help: 'pin a message to its conversation, by its number; unpin|17, pins|name',
  slashCommand: {
    usage: '/pin [NAME]',
    line: 'pin|LATEST',
    help: 'pin a message, chosen as for /reply',
    helpPage: 'messages',
  },
  replies: { pinned: 'you pinned message {subject}' },
});
