/*
 * The chat stores no reason for a part, kick, rename or deletion. So a client's reason is sent to all nodes
 * before its command, and looked up when the resulting line is shown.
 *
 * At that point the command may still be refused, and another user may do the same thing. A reason therefore
 * belongs to the account that gave it, and is shown only for that account's own action.
 *
 * For example, Ann (account 3) sends `KICK #tea bob :spam`, and #tea is room 7:
 * 1. `shareReason` stores `spam` on every node, under the key `by 3 leaves bob 7`.
 * 2. The chat applies her command, and adds the line that Ann has removed Bob.
 * 3. Each client that shows this line calls `reasonFor`, which builds the same key and finds `spam`.
 */

import type { AccountIndex, ConversationIndex } from '../../chat/ids.ts';
import { accountNamed } from './irc-context.ts';
import { fromIrc } from './irc-line.ts';
import type { IrcSession } from './session.ts';

/** Describes the actions that can have a reason. Rooms go by index, because their names can be reused. */
export const actions = {
  /** Covers both a part and a kick. */
  leaves: (name: string, room: ConversationIndex): string => `leaves ${name.toLowerCase()} ${room}`,
  renamed: (room: ConversationIndex): string => `renamed ${room}`,
  deleted: (id: number): string => `deleted ${id}`,
} as const;

/** The key of a reason. Nodes of other releases depend on its form. */
const keyOf = (account: AccountIndex, action: string): string => `by ${account} ${action}`;

/**
 * Sends the client's reason for an upcoming action to all nodes, and then calls back. The client's next
 * command waits.
 */
export function shareReason(session: IrcSession, action: string, text: string, callback: () => void): void {
  const { records, clock } = session.context;
  const key = keyOf(session.account, action);
  const why = fromIrc(text) ?? '';
  // The action's line does not exist yet, so the reason applies only to lines after the newest one.
  const after = session.views.last;

  // `records` holds all IRC data that the chat does not store. An empty reason clears an earlier one, and
  // changes nothing if there is none. The event calls the key `deed`.
  const hasChanged = records.setReason(key, why, clock.nowMs(), after);
  if (hasChanged) session.notifyOtherNodes({ kind: 'why', deed: key, why, after }, callback);
  else callback();
}

/** The user who did an action, and the ID of the line that reports it. A client's own echo needs no line. */
export interface Actor {
  readonly name: string;
  readonly line?: number;
}

/** Returns the reason that the actor has recently given for this action, or an empty string. */
export function reasonFor({ context }: IrcSession, { name, line }: Actor, action: string): string {
  const account = accountNamed(context.chat, name);
  if (account === undefined) return '';

  return context.records.reasonFor(keyOf(account, action), context.clock.nowMs(), line);
}
