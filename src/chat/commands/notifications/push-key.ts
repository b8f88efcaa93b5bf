import { defineQuery } from '../../views/query.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Returns the public key that a browser needs to create a subscription for `push`. */
export const pushKey = defineQuery<'push-key'>('push-key', {
  syntax: 'push-key',
  sinceVersion: VERSION_WITH.pushNotifications,
  forGuests: 'allowed',
  help: null,
  slashCommand: null,
  // The node's transport builds the answer itself.
  answer: 'by-node',
});
