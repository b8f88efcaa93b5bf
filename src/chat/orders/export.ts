import { text } from '../declare/field.ts';
import { aboutAccount, order } from './order.ts';

/** Only records the export in the audit log. `transport/http/people-routes.ts` serves the data. */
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
