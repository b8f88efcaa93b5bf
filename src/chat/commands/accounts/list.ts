import { defineQuery } from '../../views/query.ts';

/**
 * Lists the accounts that match `pattern`, or all if it is null. The pattern is compiled only when the list
 * is built, so that an expensive one does not block the parser.
 */
export const list = defineQuery('list', {
  syntax: '2',
  parse: (rest) => ({ pattern: rest === null || rest.trim() === '' ? null : rest.trim() }),
  forGuests: 'allowed',
  help: 'list all accounts; 2|pattern lists those that match, as in 2|J.*',
  slashCommand: {
    usage: '/list [PATTERN]',
    line: '2|PATTERN',
    help: 'list accounts; PATTERN is a regular expression',
    helpPage: 'people',
  },
  // The node's transport builds the answer itself.
  answer: 'by-node',
});
