import { namesAnswer, defineQuery } from '../../views/query.ts';

/** Lists the users that the account has blocked. */
export const blocked = defineQuery('blocked', {
  syntax: 'blocked',
  forGuests: 'allowed',
  help: { coveredBy: 'block|name' },
  slashCommand: {
    usage: '/blocked',
    line: 'blocked',
    help: 'list the users that you have blocked',
    helpPage: 'people',
  },
  *answer({ views, account, reader }) {
    return namesAnswer(yield* views.blocked(account), 'blocked', reader);
  },
});
