/*
 * The texts of the server's replies that clients parse, each with its only parser. Refusals are in
 * `refusals.ts`. Released clients parse these texts too, so they never change.
 */

import { idOfName } from './account-ids.ts';

export const ACCOUNT_CREATED = `Success New Account Creation! Your new Account ID: ${idOfName('{name}')}`;
export const LOGGED_IN = 'user : {name} is now logged in';
/** The refusal of a command that needs a login. Its code, `denied`, also has other causes. */
export const LOGIN_NEEDED = 'Please create or login your account first';

/** The account name in the reply to a successful login or sign-up; null for other texts. */
export function nameInLogin(text: string): string | null {
  for (const template of [ACCOUNT_CREATED, LOGGED_IN]) {
    const [before = '', after = ''] = template.split('{name}');
    if (text.startsWith(before) && text.endsWith(after)) return text.slice(before.length, -after.length);
  }
  return null;
}

/** The start of a list of accounts. The names follow, joined by commas. */
export const LIST_ALL_PREFIX = 'Showing all accounts: ';
export const LIST_MATCHED_PREFIX = 'Account matched: ';

export function namesInList(text: string): readonly string[] {
  const prefix = [LIST_ALL_PREFIX, LIST_MATCHED_PREFIX].find((candidate) => text.startsWith(candidate));
  return prefix === undefined || text === prefix ? [] : text.slice(prefix.length).split(',');
}

/** Separates the sender from the text in the reply to `4`, the command that reads the mailbox. */
export const SENDS = ' sends: ';

export function messageInMailboxLine(line: string): { readonly from: string; readonly text: string } {
  const at = line.indexOf(SENDS);
  return at === -1
    ? { from: '', text: line }
    : { from: line.slice(0, at), text: line.slice(at + SENDS.length) };
}

/** Replies about rooms are in brackets, so that no message can look like one. */
export const inBrackets = (text: string): string => `[${text}]`;

export const withoutBrackets = (text: string): string =>
  text.startsWith('[') && text.endsWith(']') ? text.slice(1, -1) : text;
