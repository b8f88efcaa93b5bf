import { defineCommand } from '../../rules/command.ts';
import { addLineTo } from '../../rules/messages.ts';
import { text, textInPlace } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Sends a text that bots must never answer, like IRC's NOTICE. It goes only to devices. Other connections are
 * not sent a message's kind, so a bot there could not tell it from an ordinary text.
 */
export const notice = defineCommand('notice', {
  code: 41,
  fields: { to: text, text: textInPlace },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.notices,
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
