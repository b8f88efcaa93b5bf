import { setBlock } from '../../rules/blocks.ts';
import { defineCommand } from '../../rules/command.ts';
import { text } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Ends a block against a user. Lines that they wrote while blocked stay hidden. */
export const unblock = defineCommand('unblock', {
  code: 21,
  fields: { name: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.blocks,
  decide: (state, caller, { name }) => setBlock(state, caller, name, 'unblocked'),

  syntax: 'unblock|name',
  help: { coveredBy: 'block|name' },
  slashCommand: {
    usage: '/unblock NAME',
    line: 'unblock|NAME',
    help: 'unblock a user',
    helpPage: 'people',
  },
  replies: { unblocked: 'you unblocked {subject}' },
});
