/* Adds a line to a conversation that a command names, whether that is a room or a user. */

import { timeOfLine, type NewLine } from '../state/changes/lines.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';
import { done, isRefusal, refuse, type Decision } from './command.ts';
import { refuseDirect } from './guests.ts';
import { refusePostingBot, roomLine, roomToWriteIn } from './rooms.ts';
import { NO_MESSAGE } from '../ids.ts';
import { findPartner } from '../state/guests.ts';

/**
 * Adds a line to a room or a direct conversation. `to` is `#room`, or the name or ID of an account. In a
 * direct conversation, the line goes only to devices, and not to the mailbox. `action` selects the reply
 * text. Every client shows a line of the kind `room` as the sender's name followed by the text.
 */
export function addLineTo<const Action extends string>(
  state: ChatState,
  caller: Readonly<Account>,
  to: string,
  { kind, text }: Pick<NewLine, 'kind' | 'text'>,
  action: Action,
): Decision<Action> {
  const id = state.nextMessage;

  if (to.startsWith('#')) {
    const room = roomToWriteIn(state, caller, to);
    if (isRefusal(room)) return room;
    const wallTimeMs = timeOfLine(state, room.index);
    return done(action, { subject: room.name, id, wallTimeMs }, [roomLine(room.index, caller, kind, text)]);
  }

  const person = findPartner(state, caller.index, to);
  if (person === undefined) return refuse('no-person', to);
  const refusal = refusePostingBot(state, person) ?? refuseDirect(state, caller.index, person);
  if (refusal !== null) return refusal;

  const wallTimeMs = timeOfLine(state, state.conversations.pairOf(caller.index, person.index));
  return done(action, { subject: person.name, id, wallTimeMs }, [
    {
      kind: 'sendToDevices',
      to: person.index,
      line: { kind, sender: caller.index, from: caller.name, about: NO_MESSAGE, text },
    },
  ]);
}
