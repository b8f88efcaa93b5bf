import { defineCommand, done, isRefusal, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { message, text } from '../../schema/field.ts';
import { MessageMetadata } from '../../state/message-metadata.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { findReactableMessage } from './visible-message.ts';

/** The maximum number of different emoji on one message. */
const MAX_DISTINCT_EMOJI = 20;
/** The maximum number of reactions to one message, over all users and emoji. */
const MAX_REACTIONS = 1_000;

/**
 * Adds a reaction to a message's metadata. Idempotent. A reaction's `by` lists the accounts that chose its
 * emoji.
 */
export const react = defineCommand('react', {
  code: 42,
  fields: { message, emoji: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.repliesAndReactions,
  decide(state, caller, { message: id, emoji }) {
    const target = findReactableMessage(state, caller, id);
    if (isRefusal(target)) return target;

    const metadata = state.messageMetadata.get(id) ?? MessageMetadata.create({ message: id });
    const { reactions } = metadata;
    const existing = reactions.find((it) => it.emoji === emoji);
    const replyFields = { subject: `${id}`, id };

    // Repeating a reaction changes nothing, even if a limit has been reached since.
    if (existing?.by.includes(caller.index) === true) return done('reacted', replyFields, []);
    if (existing === undefined && reactions.length >= MAX_DISTINCT_EMOJI)
      return refuse('too-many-emoji', `${id}`, MAX_DISTINCT_EMOJI);
    if (reactions.reduce((sum, it) => sum + it.by.length, 0) >= MAX_REACTIONS)
      return refuse('too-many-reactions', `${id}`, MAX_REACTIONS);
    const full = refuseIfFull(state);
    if (full !== null) return full;

    // `concat` allocates no spare slots, unlike a spread. They would take more memory than the reaction.
    const updated =
      existing === undefined
        ? reactions.concat({ emoji, by: [caller.index] })
        : reactions.map((it) => (it === existing ? { emoji, by: it.by.concat(caller.index) } : it));
    return done('reacted', replyFields, [
      { kind: 'setMetadata', metadata: { ...metadata, reactions: updated } },
    ]);
  },

  syntax: 'react|17|emoji',
  help: 'put an emoji below a message, by its number; unreact|17|emoji, reactions|name',
  slashCommand: {
    usage: '/react [NAME] EMOJI',
    line: 'react|MESSAGE|EMOJI',
    help: 'react to a message, for example with 👍 or +1',
    helpPage: 'talk',
  },
  replies: { reacted: 'you reacted to message {subject}' },
});
