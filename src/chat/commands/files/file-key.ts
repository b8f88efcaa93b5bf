import { defineQuery } from '../../views/query.ts';

/** Returns `handle|secret`, with which the caller's client signs downloads while it is logged in. */
export const fileKey = defineQuery('file-key', {
  syntax: 'file-key',
  forGuests: 'allowed',
  help: null,
  slashCommand: null,
  answer: 'by-node',
});
