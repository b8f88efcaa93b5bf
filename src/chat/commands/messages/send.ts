/*
 * Sending a message: `3|wayne|hello` to a user, or `3|#general|hello` to a room. Every replica runs
 * `decideSend`, and stores the message. The nodes that the recipients are connected to then deliver it.
 */

import {
  changeNothing,
  defineCommand,
  done,
  isRefusal,
  type Decision,
  type CommandSource,
} from '../../rules/command.ts';
import { SEEN_EXTENSION, readingOnlySeen, seenLine, type Seen } from '../../rules/crossed-posts.ts';
import { refuseDirect } from '../../rules/guests.ts';
import { refusePostingBot, roomLine, roomToWriteIn } from '../../rules/rooms.ts';
import { refuseIfNoSpaceForLine, checkUnreadQuota, refuseIfMailboxFull } from '../../rules/limits.ts';
import type { TextInPlace } from '../../bytes/byte-writer.ts';
import {
  afterClockUpdate,
  clockUpdateFor,
  timestampAfter,
  type ClockUpdate,
} from '../../rules/wall-clock.ts';
import { name, textInPlace, whole } from '../../schema/field.ts';
import { fault, type Fault } from '../../schema/line.ts';
import type { MessageId } from '../../ids.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { onlineConnection } from '../../state/presence.ts';
import type { Account, ConnectionRef } from '../../state/records.ts';
import type { ChatResult } from '../../state/result.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { findPartner } from '../../state/guests.ts';

export interface Send {
  /** A name, an account ID, or a room. */
  readonly to: string;
  /** The wall-clock time of the node that received the command. It only affects the times that users see. */
  readonly wallTimeMs: number;
  /** When read from the log, the text is copied without being decoded. */
  readonly text: string | TextInPlace;
}

/** Stands in for the ID of the message that a text replies to, if it replies to none. */
export const NOT_A_REPLY = 0;

/** Sends a text to a user or a room. The sender is logged in, because `send` declares `sender: 'account'`. */
function decideSend(
  state: ChatState,
  sender: Readonly<Account>,
  { to, wallTimeMs, text }: Send,
  source: CommandSource,
): Decision<'said'> {
  // A rule must not read a clock, so timestamps come from the times that nodes report in their commands.
  const clockUpdate = clockUpdateFor(state, source.at.node, wallTimeMs);
  if (to.startsWith('#')) return sendToRoom(state, sender, to, text, clockUpdate);

  const recipient = findPartner(state, sender.index, to);
  if (recipient === undefined) return changeNothing({ kind: 'no-recipient', to });
  return sendDirect(state, sender, recipient, NOT_A_REPLY, text, clockUpdate);
}

/** Sends a direct message. Replies and files are sent this way too. */
export function sendDirect(
  state: ChatState,
  sender: Readonly<Account>,
  recipient: Readonly<Account>,
  replyTarget: MessageId | typeof NOT_A_REPLY,
  text: Send['text'],
  clockUpdate: ClockUpdate = null,
): Decision<never> {
  // The recipient must accept messages from the sender. A posting bot accepts none.
  const refusal = refusePostingBot(state, recipient) ?? refuseDirect(state, sender.index, recipient);
  if (refusal !== null) return refusal;

  // There must be space, and one sender may fill only a part of it with unread messages.
  const full =
    refuseIfMailboxFull(state, recipient) ??
    refuseIfNoSpaceForLine(state) ??
    checkUnreadQuota(state, sender.index, recipient);
  if (full !== null) return full;

  // The message is pushed to the recipient's connection. Without one, it waits in their mailbox.
  const pushTo = onlineConnection(state, recipient)?.ref ?? null;
  const line = { kind: 'text', sender: sender.index, from: sender.name, about: replyTarget, text } as const;
  return {
    result: sentResult(state, sender, recipient, pushTo, clockUpdate),
    changes: afterClockUpdate(clockUpdate, { kind: 'sendDirect', to: recipient.index, line, pushTo }),
  };
}

/** Adds a message to a room's history, from which its members receive it. */
export function sendToRoom(
  state: ChatState,
  sender: Readonly<Account>,
  roomName: string,
  text: Send['text'],
  clockUpdate: ClockUpdate,
): Decision<'said'> {
  const full = refuseIfNoSpaceForLine(state);
  if (full !== null) return full;

  const room = roomToWriteIn(state, sender, roomName);
  if (isRefusal(room)) return room;

  const wallTimeMs = timestampAfter(state, clockUpdate, room.index);
  const changes = afterClockUpdate(clockUpdate, roomLine(room.index, sender, 'text', text));
  return done('said', { subject: room.name, id: state.nextMessage, wallTimeMs }, changes);
}

/** Tells the sender of a direct message its ID and time, and whether the recipient is online. */
export function sentResult(
  state: ChatState,
  sender: Readonly<Account>,
  recipient: Readonly<Account>,
  pushTo: ConnectionRef | null,
  clockUpdate: ClockUpdate,
): Extract<ChatResult, { readonly kind: 'sent' }> {
  // A recipient without `pushTo` may still be online on a device, such as the web page. Devices need no push,
  // because they receive their messages from the history.
  const isOnline =
    pushTo !== null || (recipient.devices.length > 0 && state.presence.online.has(recipient.index));

  return {
    kind: 'sent',
    id: state.nextMessage,
    sender: sender.name,
    recipient: recipient.name,
    wallTimeMs: timestampAfter(state, clockUpdate, state.conversations.pairOf(sender.index, recipient.index)),
    state: isOnline ? 'pushed' : 'kept',
  };
}

export const send = defineCommand('send', {
  // The log stores a message under this number, although its line begins with `3`.
  code: 4,
  fields: { to: name, wallTimeMs: whole, text: textInPlace, seenUpTo: seenLine },
  sender: 'account',
  forGuests: 'allowed',
  extensions: SEEN_EXTENSION,
  sinceVersion: VERSION_WITH.mailboxes,
  // With the prefix `seen`, sending marks as read only what the sender has seen.
  decide: (state, sender, body, source) =>
    readingOnlySeen(state, body.seenUpTo, decideSend(state, sender, body, source)),

  syntax: '3|name|text',
  parse(rest): Fault | ({ readonly to: string; readonly text: string } & Seen) {
    const fields = rest ?? '';
    const barAt = fields.indexOf('|');
    const to = (barAt === -1 ? fields : fields.slice(0, barAt)).trim();
    if (to === '') return fault('the recipient is missing, as in 3|to|text');

    const text = barAt === -1 ? '' : fields.slice(barAt + 1);
    return text === '' ? fault('the text is missing, as in 3|to|text') : { to, text };
  },
  help: 'send a message',
  slashCommand: {
    usage: '/to NAME [TEXT]',
    line: '3|TO|TEXT',
    action: 'switch',
    help: 'open a conversation with a user or a #ROOM',
    helpPage: 'talk',
  },
  replies: { said: 'sent to {subject}' },
});
