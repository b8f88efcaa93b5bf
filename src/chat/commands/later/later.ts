import { FAILURES } from '../../text/later.ts';
import { encodeDeviceText } from '../../text/visible-text.ts';
import { singleLineText } from '../../views/format-lines.ts';
import type { LaterSummary } from '../../views/later-views.ts';
import { defineQuery, listAnswer } from '../../views/query.ts';

/** Lists the account's items of Later, oldest first. Clients read their messages with `show`. */
export const later = defineQuery('later', {
  syntax: 'later',
  forGuests: 'allowed',
  help: 'list saved messages, reminders and scheduled posts; later-change|1|time|text, later-drop|1',
  slashCommand: null,
  answer: ({ views, account, reader }) =>
    listAnswer(views.later(account), '', reader === 'program' ? lineForProgram : lineForPerson, 'item'),
});

function lineForProgram({ number, text, ...fields }: LaterSummary): string {
  const attributes = Object.entries(fields).map(
    ([name, value]) => `${name}=${value === true ? 'yes' : value}`,
  );
  return `${number}|${attributes.join(';')}|${encodeDeviceText(text)}`;
}

function lineForPerson({
  number,
  kind,
  status,
  to,
  message,
  due,
  repeat,
  reason,
  failed,
  text,
}: LaterSummary): string {
  const parts = [`item ${number}`, to === undefined ? kind : `post to ${to}`];
  if (message !== undefined) parts.push(`show|${message}`);
  if (due !== undefined) parts.push(due, status);
  if (repeat !== undefined) parts.push(`repeats ${repeat}`);
  if (reason !== undefined) parts.push(`not sent at ${failed}, because ${FAILURES[reason]}`);

  return `[${parts.join(', ')}] ${singleLineText(text)}`.trimEnd();
}
