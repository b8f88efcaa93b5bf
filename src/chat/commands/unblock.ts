import { command } from '../rules/command.ts';
import { setBlock } from '../rules/messages.ts';
import { text } from '../schema/field.ts';

/** Ends a block against a user. Lines that they wrote while blocked stay hidden. */
export const unblock = command('unblock', {
  code: 21,
  fields: { name: text },
  by: 'account',
  since: 2,
  decide: (state, caller, { name }) => setBlock(state, caller, name, 'unblocked'),

  line: 'unblock|name',
  help: { besides: 'block|name' },
  terminal: {
    typed: '/unblock NAME',
    line: 'unblock|NAME',
    help: 'unblock a user',
    page: 'people',
  },
  says: { unblocked: 'you unblocked {subject}' },
});
