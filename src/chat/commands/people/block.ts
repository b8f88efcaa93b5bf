import { setBlock } from '../../rules/blocks.ts';
import { defineCommand } from '../../rules/command.ts';
import { text } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Blocks a user, so that their direct messages are refused and their lines in rooms are hidden. */
export const block = defineCommand('block', {
  code: 20,
  fields: { name: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.blocks,
  decide: (state, caller, { name }) => setBlock(state, caller, name, 'blocked'),

  syntax: 'block|name',
  help: 'refuse messages from somebody; unblock|name, blocked',
  slashCommand: {
    usage: '/block NAME',
    line: 'block|NAME',
    help: "block a user's messages",
    helpPage: 'people',
  },
  replies: { blocked: 'you blocked {subject}' },
});
