/*
 * The command that sends a message, to a room or directly to a user. It also keeps the cluster's wall clock:
 * rules may use only "cluster time", a replicated monotonic clock, so the state stores each node's offset
 * from it to wall-clock time, and derives the timestamps of messages from those offsets.
 */

import {
  changeNothing,
  defineCommand,
  done,
  refuse,
  type Decision,
  isRefusal,
  type CommandSource,
} from '../../rules/command.ts';
import {
  latestDirectLineMs,
  latestLineMs,
  refuseHookBot,
  roomLine,
  roomToWriteIn,
} from '../../rules/rooms.ts';
import { refuseIfNoSpaceForLine, enforceQuotas } from '../../rules/limits.ts';
import type { TextInPlace } from '../../bytes/byte-writer.ts';
import { name, textInPlace, whole } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import { sendByVersion1 } from '../../rules/older-rules.ts';
import type { MessageId } from '../../ids.ts';
import { isBlocked } from '../../state/conversation.ts';
import { timeOfLine } from '../../state/changes/lines.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { onlineConnection } from '../../state/presence.ts';
import { findAccount } from '../../state/people.ts';
import type { Account, ConnectionRef } from '../../state/records.ts';
import { wallClockOffset, withClock } from '../../state/conversation-tables.ts';
import { VERSION_WITH } from '../../version-table.ts';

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

/** Sends a text to a person or a room. */
export const send = defineCommand('send', {
  code: 4,
  fields: { to: name, wallTimeMs: whole, text: textInPlace },
  sender: 'account',
  sinceVersion: VERSION_WITH.quotas,
  decide: (state, sender, body, source) =>
    enforceQuotas(state, sender, sendToUserOrRoom(state, sender, body, source)),
  olderRules: { [VERSION_WITH.mailboxes]: sendByVersion1, [VERSION_WITH.conversations]: sendToUserOrRoom },

  syntax: '3|name|text',
  parse(rest) {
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

/**
 * Sends to a user or a room. If the command changes the clock offset of the sender's node, this line's time
 * must already reflect that. The state still has the old offset, so the cluster's new one is computed here.
 */
function sendToUserOrRoom(
  state: ChatState,
  sender: Readonly<Account>,
  body: Send,
  { at }: CommandSource,
): Decision<'said'> {
  const { conversations } = state;
  const clockUpdate = clockChange(state, at.node, body.wallTimeMs);
  const offsetMs =
    clockUpdate === null
      ? conversations.offsetMs
      : wallClockOffset(withClock(conversations, clockUpdate.node, clockUpdate.offsetMs));

  const decision = body.to.startsWith('#')
    ? (refuseIfNoSpaceForLine(state) ?? sendToRoom(state, sender, body, offsetMs))
    : sendToUser(state, sender, body, offsetMs);

  // A refusal has no changes, and does not update the clock either.
  if (clockUpdate === null || decision.changes.length === 0) return decision;
  return { result: decision.result, changes: [clockUpdate, ...decision.changes] };
}

function sendToRoom(
  state: ChatState,
  sender: Readonly<Account>,
  { to, text }: Send,
  offsetMs: number,
): Decision<'said'> {
  const room = roomToWriteIn(state, sender, to);
  if (isRefusal(room)) return room;
  const wallTimeMs = timeOfLine(state, latestLineMs(state, room), offsetMs);
  return done('said', { subject: room.name, id: state.nextMessage, wallTimeMs }, [
    roomLine(room.index, sender, 'text', text),
  ]);
}

function sendToUser(
  state: ChatState,
  sender: Readonly<Account>,
  { to, text }: Send,
  offsetMs: number,
): Decision<never> {
  const recipient = findAccount(state, to);
  return recipient === undefined
    ? changeNothing({ kind: 'no-recipient', to })
    : sendDirect(state, sender, recipient, NOT_A_REPLY, text, offsetMs);
}

/**
 * Sends a direct message. `replyTarget` is the message that it replies to, and `offsetMs` converts cluster
 * time to the message's wall-clock time. The result's `state` is `pushed` if the recipient is online, and
 * `kept` if the message waits in their mailbox.
 */
export function sendDirect(
  state: ChatState,
  sender: Readonly<Account>,
  recipient: Readonly<Account>,
  replyTarget: MessageId | typeof NOT_A_REPLY,
  text: Send['text'],
  offsetMs: number,
): Decision<never> {
  const botRefusal = refuseHookBot(state, recipient);
  if (botRefusal !== null) return botRefusal;
  if (isBlocked(state, recipient.index, sender.index)) return refuse('blocked-by', recipient.name);

  // Messages in flight to the recipient (`outstanding`) take space in the mailbox too.
  const { mailboxMessages } = state.limits;
  if (recipient.mailbox.size + recipient.outstanding >= mailboxMessages)
    return changeNothing({ kind: 'mailbox-full', recipient: recipient.name, limit: mailboxMessages });
  const full = refuseIfNoSpaceForLine(state);
  if (full !== null) return full;

  // `pushTo` is the connection of the recipient's session, their one login that is not a device. They are
  // also online if only a device of theirs is.
  const pushTo = onlineConnection(state, recipient)?.ref ?? null;
  const isOnline =
    pushTo !== null || (recipient.devices.length > 0 && state.presence.online.has(recipient.index));

  const latestMs = latestDirectLineMs(state, sender.index, recipient.index);
  return {
    result: {
      kind: 'sent',
      id: state.nextMessage,
      sender: sender.name,
      recipient: recipient.name,
      wallTimeMs: timeOfLine(state, latestMs, offsetMs),
      state: isOnline ? 'pushed' : 'kept',
    },
    changes: [
      {
        kind: 'sendDirect',
        to: recipient.index,
        line: { kind: 'text', sender: sender.index, from: sender.name, about: replyTarget, text },
        pushTo,
      },
    ],
  };
}

/**
 * A node's clock offset is updated only if it differs by more than this, because a command may have waited
 * that long.
 */
const CLOCK_TOLERANCE_MS = 5_000;

/**
 * Returns the change that updates a node's offset between wall-clock and cluster time, or null if the stored
 * offset is close enough.
 */
export function clockChange(
  { conversations, atMs }: ChatState,
  node: ConnectionRef['node'],
  wallTimeMs: number,
): Extract<Change, { readonly kind: 'setClock' }> | null {
  const offsetMs = wallTimeMs - atMs;
  const storedOffsetMs = conversations.clocks.get(node);
  return storedOffsetMs !== undefined && Math.abs(offsetMs - storedOffsetMs) <= CLOCK_TOLERANCE_MS
    ? null
    : { kind: 'setClock', node, offsetMs };
}
