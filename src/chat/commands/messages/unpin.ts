import { defineCommand, done, isRefusal, refuse } from '../../rules/command.ts';
import { message } from '../../schema/field.ts';
import { isPinned } from '../../state/message-metadata.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { mayPin } from './pin.ts';
import { findReactableMessage } from './visible-message.ts';

/** Unpins a message. If it is older than the history limits allow, it is then removed. */
export const unpin = defineCommand('unpin', {
  code: 45,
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

    const { index } = conversation;
    return done(
      'unpinned',
      { subject: `${id}`, id },
      isPinned(state, index, id) ? [{ kind: 'unpin', conversation: index, message: id }] : [],
    );
  },

  syntax: 'unpin|17',
  help: { coveredBy: 'pin|17' },
  slashCommand: {
    usage: '/unpin NUMBER',
    line: 'unpin|NUMBER',
    help: 'unpin a message; /pins shows the numbers',
    helpPage: 'messages',
  },
  replies: { unpinned: 'you unpinned message {subject}' },
});
