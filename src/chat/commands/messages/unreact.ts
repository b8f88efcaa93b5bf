import { defineCommand, done, isRefusal } from '../../rules/command.ts';
import { message, text } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { findVisibleMessage } from './visible-message.ts';

/**
 * Removes the caller's reaction from a message's metadata. Does nothing if there is none. A reaction's `by`
 * lists the accounts that chose its emoji.
 */
export const unreact = defineCommand('unreact', {
  code: 43,
  fields: { message, emoji: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.repliesAndReactions,
  decide(state, caller, { message: id, emoji }) {
    const target = findVisibleMessage(state, caller, id);
    if (isRefusal(target)) return target;

    const replyFields = { subject: `${id}`, id };
    const metadata = state.messageMetadata.get(id);
    const existing = metadata?.reactions.find((it) => it.emoji === emoji && it.by.includes(caller.index));
    if (metadata === undefined || existing === undefined) return done('unreacted', replyFields, []);

    const reactions = metadata.reactions
      .map((it) =>
        it === existing ? { emoji, by: it.by.filter((account) => account !== caller.index) } : it,
      )
      .filter((it) => it.by.length > 0);
    return done('unreacted', replyFields, [{ kind: 'setMetadata', metadata: { ...metadata, reactions } }]);
  },

  syntax: 'unreact|17|emoji',
  help: { coveredBy: 'react|17|emoji' },
  slashCommand: {
    usage: '/unreact [NAME] EMOJI',
    line: 'unreact|MESSAGE|EMOJI',
    help: 'remove your reaction',
    helpPage: 'messages',
  },
  replies: { unreacted: 'you took back your reaction to message {subject}' },
});
