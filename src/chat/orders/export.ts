import { text } from '../declare/field.ts';
import { aboutAccount, order } from './order.ts';

/** Changes nothing, but the journal says who read it. Its pages are read in `transport/http/people-routes.ts`. */
export const exportPerson = order('export', {
  fields: { name: text },
  decide: aboutAccount(() => ({ changes: [] })),

  method: 'POST',
  path: '/people/:name/export',
  words: 'export <name>',
  help: 'print all data stored about a user, one JSON object per line',
  from: ({ name }) => ({ name }),
  says: ({ subject }) => `All data stored about ${subject}.`,
});
