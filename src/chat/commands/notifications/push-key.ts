import { defineQuery } from '../../views/query.ts';

/** Returns the public key that a browser needs to create a subscription for `push`. */
export const pushKey = defineQuery<'push-key'>('push-key', {
  syntax: 'push-key',
  forGuests: 'allowed',
  help: null,
  slashCommand: null,
  // The node's transport builds the answer itself.
  answer: 'by-node',
});
