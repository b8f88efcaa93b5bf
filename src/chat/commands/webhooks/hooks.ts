import { hookLine } from '../../views/format-lines.ts';
import { listAnswer, defineQuery } from '../../views/query.ts';

/** Lists the webhooks of a room. Only its members may see them. */
export const hooks = defineQuery<'hooks', { readonly room: string }>('hooks', {
  syntax: 'hooks|#room',
  forGuests: 'refused',
  help: { coveredBy: 'hook|#room|name|code' },
  slashCommand: {
    usage: '/hooks',
    line: 'hooks|ROOM',
    help: 'list the webhooks of this room',
    helpPage: 'rooms',
  },
  answer: ({ views, account, reader }, { room }) =>
    listAnswer(views.hooks(account, room), room, (it) => hookLine(it, reader), 'webhook'),
});
