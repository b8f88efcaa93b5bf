import { command, done } from '../rules/command.ts';
import { message, text } from '../schema/field.ts';
import { findVisibleMessage } from './subject.ts';

/** Removes the caller's reaction from a message's metadata (its `margin`). Does nothing if there is none. */
export const unreact = command('unreact', {
  code: 43,
  fields: { message, emoji: text },
  by: 'account',
  since: 4,
  decide(state, by, { message: id, emoji }) {
    const subject = findVisibleMessage(state, by, id);
    if ('result' in subject) return subject;
    const replyFields = { subject: `${id}`, id };
    const metadata = state.messageMetadata.get(id);
    const same = metadata?.reactions.find((it) => it.emoji === emoji && it.by.includes(by.index));
    if (metadata === undefined || same === undefined) return done('unreacted', replyFields, []);
    const reactions = metadata.reactions
      .map((it) => (it === same ? { emoji, by: it.by.filter((account) => account !== by.index) } : it))
      .filter((it) => it.by.length > 0);
    return done('unreacted', replyFields, [{ kind: 'setMetadata', metadata: { ...metadata, reactions } }]);
  },

  line: 'unreact|17|emoji',
  help: { besides: 'react|17|emoji' },
  terminal: {
    typed: '/unreact [NAME] EMOJI',
    line: 'unreact|MESSAGE|EMOJI',
    help: 'remove your reaction',
    page: 'messages',
  },
  says: { unreacted: 'you took back your reaction to message {subject}' },
});
