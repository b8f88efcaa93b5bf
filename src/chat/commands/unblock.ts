import { command } from '../rules/command.ts';
import { setBlock } from '../rules/messages.ts';
import { text } from '../schema/field.ts';

export const unblock = command('unblock', {
  code: 21,
  fields: { name: text },
  by: 'account',
  since: 2,
  decide: (state, by, { name }) => setBlock(state, by, name, 'unblocked'),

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
