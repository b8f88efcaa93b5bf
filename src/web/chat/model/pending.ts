/* Applies the user's unconfirmed changes to messages, so that the next action builds on them. */

import type { Reaction } from '../../../client/messages.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { pendingEdits, withReactions, type ChatState } from './chat-state.ts';
import { hasReacted, keyOf, loadedLine, type Conversation } from './conversation.ts';
import { loadedMessage, type WholeLine } from './rows.ts';

/** Returns the message that a line belongs to, with the texts that it will have after the pending edits. */
export function withPendingEdits(state: ChatState, line: ConversationLine): WholeLine {
  const edits = pendingEdits(state);
  const edited = (part: ConversationLine) => ({ ...part, text: edits.get(part.id) ?? part.text });

  const message = loadedMessage(state, loadedLine(state, line.conversation, line.id) ?? line);
  return { ...edited(message), further: message.further?.map(edited) ?? [] };
}

/** The deletions and reactions that wait, including those from before a reload and from closed tabs. */
export const waitingCommands = ({ pendingCommands, outgoing }: ChatState): readonly string[] => [
  ...pendingCommands,
  ...outgoing.flatMap(({ command }) => command ?? []),
];

/** Returns a conversation with the reactions that it will have after these commands. */
export function withPendingReactions(
  stored: Conversation,
  commands: readonly string[],
  me: string,
): Conversation {
  return commands.reduce((conversation, command) => {
    const [verb, id, emoji = ''] = command.split('|');
    if (verb !== 'react' && verb !== 'unreact') return conversation;

    // The notice of the change may have come before the command's reply.
    const all = conversation.reactions.get(Number(id)) ?? [];
    const reaction = all.find((one) => one.emoji === emoji) ?? { emoji, count: 0, by: [] };
    if (hasReacted(reaction, me) === (verb === 'react')) return conversation;

    // The set appends the reaction only if it is new.
    const changed = [...new Set([...all, reaction])].map((one) =>
      one === reaction ? toggled(one, me) : one,
    );
    return withReactions(conversation, [[Number(id), changed.filter(({ count }) => count > 0)]]);
  }, stored);
}

function toggled(reaction: Reaction, me: string): Reaction {
  const { emoji, count, by } = reaction;
  if (!hasReacted(reaction, me)) return { emoji, count: count + 1, by: [me, ...by] };
  return { emoji, count: count - 1, by: by.filter((name) => keyOf(name) !== keyOf(me)) };
}
