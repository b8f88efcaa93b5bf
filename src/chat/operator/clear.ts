import { changeNothing } from '../rules/command.ts';
import { text, word } from '../schema/field.ts';
import { withAccount, oneOfWords, defineOperatorCommand } from './operator-command.ts';
import { UNREAD_MAIL, unreadOf } from './unread-mail.ts';
import { operatorResult } from '../state/result.ts';

/**
 * Deletes a batch of an account's undelivered direct messages, either those to it (`kept`) or those from it
 * (`sent`).
 */
export const clear = defineOperatorCommand('clear', {
  fields: { name: text, mail: word(...UNREAD_MAIL) },
  decide: withAccount((state, account, { mail: which }) => {
    const mail = unreadOf(state, account, which);
    const count = mail.length;
    // The command is repeated until nothing is left, so a run that finds nothing gets no audit entry.
    if (count === 0) return changeNothing(operatorResult(account.name, count));
    return { changes: [{ kind: 'dropMail', mail }], note: `${which} ${count}`, count };
  }),

  method: 'POST',
  path: '/people/:name/clear',
  usage: 'clear <name> <mail>',
  help: 'delete unread messages',
  parameters: { mail: oneOfWords(UNREAD_MAIL, 'kept: messages to the account; sent: messages from it') },
  returnsCount: true,
  toFields: ({ name, mail }) => ({ name, mail }),
  formatReply: ({ subject, count }, { mail }) =>
    `Deleted ${count} unread messages ${mail === 'kept' ? 'for' : 'from'} ${subject}.`,
});
