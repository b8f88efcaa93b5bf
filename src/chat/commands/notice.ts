import { defineCommand } from '../rules/command.ts';
import { addLineTo } from '../rules/messages.ts';
import { text, textInPlace } from '../schema/field.ts';

/**
 * Sends a text that bots must never answer. It goes to devices only, because plain connections show no line
 * kind, so a bot there could not distinguish it from a text.
 */
export const notice = defineCommand('notice', {
  code: 41,
  fields: { to: text, text: textInPlace },
  sender: 'account',
  sinceVersion: 4,
  needsSpaceFor: 'line',
  decide: (state, caller, { to, text: words }) =>
    addLineTo(state, caller, to, { kind: 'notice', text: words }, 'noticed'),

  syntax: 'notice|to|text',
  help: 'send a message that no program answers',
  slashCommand: {
    usage: '/notice TEXT',
    line: 'notice|WITH|TEXT',
    help: 'send a message that bots do not reply to',
    helpPage: 'messages',
  },
  replies: { noticed: 'notice sent to {subject}' },
});
