import { question } from '../views/question.ts';

/** Returns the public key that a browser needs to create a subscription for `push`. */
export const pushKey = question<'push-key'>('push-key', {
  line: 'push-key',
  since: 4,
  help: null,
  terminal: null,
  answer: 'by-node',
});
