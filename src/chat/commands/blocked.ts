import { namesAnswer, question } from '../views/question.ts';

/** Lists the users that the account has blocked. */
export const blocked = question('blocked', {
  line: 'blocked',
  since: 2,
  help: { besides: 'block|name' },
  terminal: {
    typed: '/blocked',
    line: 'blocked',
    help: 'list the users that you have blocked',
    page: 'people',
  },
  answer: ({ views, account, reader }) => namesAnswer(views.blocked(account), 'blocked', reader),
});
