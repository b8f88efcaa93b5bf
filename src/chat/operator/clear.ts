import { changeNothing } from '../rules/command.ts';
import { text, word } from '../schema/field.ts';
import { withAccount, oneOfWords, defineOperatorCommand } from './operator-command.ts';
import { UNREAD_MAIL, unreadOf } from './unread-mail.ts';
import { operatorResult } from '../state/result.ts';

/**
 * The operator command that deletes a batch of an account's undelivered direct messages ("mail"): either
 * those waiting in its mailbox (`kept`), or those that it sent to others (`sent`).
 */
export const clear = defineOperatorCommand('clear', {
  fields: { name: text, mail: word(...UNREAD_MAIL) },
  decide: withAccount((state, account, { mail: direction }) => {
    const mail = unreadOf(state, account, direction);
    const count = mail.length;
    // The command is repeated until nothing is left, so a run that finds nothing gets no audit entry.
    if (count === 0) return changeNothing(operatorResult(account.name, count));
    return { changes: [{ kind: 'dropMail', mail }], note: `${direction} ${count}`, count };
  }),

  method: 'POST',
  path: '/people/:name/clear',
  usage: 'users delete-unread <name> <mail>',
  help: 'delete undelivered direct messages; over HTTP, repeat the request until its count is 0',
  parameters: { mail: oneOfWords(UNREAD_MAIL, 'kept: messages to the account; sent: messages from it') },
  returnsCount: true,
  toFields: ({ name, mail }) => ({ name, mail }),
  formatReply: ({ subject, count }, { mail }) =>
    `Deleted ${count} unread messages ${mail === 'kept' ? 'for' : 'from'} ${subject}.`,
});
