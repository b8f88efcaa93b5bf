import { NOT_A_REPLY, sendToRoom, sentResult, type Send } from '../commands/messages/send.ts';
import { changeNothing, refuse, type Decision, type CommandSource } from '../rules/command.ts';
import { refuseIfNoSpaceForLine, refuseIfMailboxFull } from '../rules/limits.ts';
import { afterClockUpdate, clockUpdateFor } from '../rules/wall-clock.ts';
import { isBlocked } from '../state/conversation.ts';
import type { ChatState } from '../state/chat-state.ts';
import { onlineConnection } from '../state/presence.ts';
import type { Account } from '../state/records.ts';
import { findKnown } from '../state/guests.ts';

/** Replays `send` under old rules, which had no quotas and no webhooks. */
export function sendInVersion2(
  state: ChatState,
  sender: Readonly<Account>,
  { to, wallTimeMs, text }: Send,
  source: CommandSource,
): Decision<'said'> {
  const clockUpdate = clockUpdateFor(state, source.at.node, wallTimeMs);
  if (to.startsWith('#')) return sendToRoom(state, sender, to, text, clockUpdate);

  const recipient = findKnown(state, sender.index, to);
  if (recipient === undefined) return changeNothing({ kind: 'no-recipient', to });
  if (isBlocked(state, recipient.index, sender.index)) return refuse('blocked-by', recipient.name);
  const full = refuseIfMailboxFull(state, recipient) ?? refuseIfNoSpaceForLine(state);
  if (full !== null) return full;

  const pushTo = onlineConnection(state, recipient)?.ref ?? null;
  const line = { kind: 'text', sender: sender.index, from: sender.name, about: NOT_A_REPLY, text } as const;
  return {
    result: sentResult(state, sender, recipient, pushTo, clockUpdate),
    changes: afterClockUpdate(clockUpdate, { kind: 'sendDirect', to: recipient.index, line, pushTo }),
  };
}

/** Replays `send` under the first rules. They had no rooms, and kept a message only until it had arrived. */
export function sendInVersion1(
  state: ChatState,
  sender: Readonly<Account>,
  { to, wallTimeMs, text }: Send,
): Decision<never> {
  const recipient = findKnown(state, sender.index, to);
  if (recipient === undefined) return changeNothing({ kind: 'no-recipient', to });
  const full = refuseIfMailboxFull(state, recipient) ?? refuseIfNoSpaceForLine(state);
  if (full !== null) return full;

  const pushTo = onlineConnection(state, recipient)?.ref ?? null;
  return {
    result: {
      kind: 'sent',
      id: state.nextMessage,
      sender: sender.name,
      recipient: recipient.name,
      wallTimeMs,
      state: pushTo === null ? 'kept' : 'pushed',
    },
    changes: [
      { kind: 'storeMessage', account: recipient.index, from: sender.name, wallTimeMs, text, pushTo },
    ],
  };
}
