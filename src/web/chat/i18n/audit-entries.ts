/*
 * Translates the lines of `administration|audit`, such as
 * `12|at=TIME;role=operator;by=ann;action=ban;subject=eve|note`.
 */

import { auditActionOf } from '../../../chat/text/audit-actions.ts';
import { fieldReader } from '../../../client/rooms.ts';
import type { texts } from './en.ts';
import { hasText, say } from './say.ts';

type AuditKey = Extract<keyof typeof texts, `audit:${string}`>;

interface AuditEntry {
  readonly number: string;
  readonly time: string;
  readonly sentence: string;
  /** The accounts that the sentence calls by their display names. Users can change those, but not these. */
  readonly accounts: readonly string[];
  /** The reason for a ban, or the note of an invitation; otherwise empty. */
  readonly note: string;
}

/** What nodes record for an operator who has no key. */
const UNNAMED_OPERATOR = 'this machine';

const isAuditKey = (key: string): key is AuditKey => hasText(key);

/** The actions whose subject is an account. */
const ABOUT_ACCOUNT: ReadonlySet<string> = new Set([
  'add',
  'add-bot',
  'address',
  'ban',
  'clear',
  'export',
  'grant-admin',
  'log-out',
  'make-guest',
  'make-member',
  'owner',
  'password-link',
  'purge',
  'remove-picture',
  'reset',
  'revoke-admin',
  'unban',
  'unlink-sso',
  'unsay',
  'user-group-add',
  'user-group-remove',
]);

/** The flags that give an action another sentence. */
const FLAG_VARIANTS = [
  { action: 'reset', flag: '--remove-factor', key: '+factor' },
  { action: 'add-bot', flag: '--convert', key: '+convert' },
] as const;

/** Returns the name to show for the account that had this name at this time. */
export type NameAt = (account: string, time: string) => string;

export function readAuditEntry(line: string, nameAt: NameAt = (account) => account): AuditEntry {
  const [number = '', fields = '', ...rest] = line.split('|');
  const field = fieldReader(fields);
  const note = rest.join('|');
  const subject = decodeURIComponent(field('subject'));

  const time = field('at');
  const accounts: string[] = [];
  const shown = (account: string): string => {
    const name = nameAt(account, time);
    if (name !== account) accounts.push(account);
    return name;
  };

  const isByAdministrator = field('role') === 'administrator';
  const name = decodeURIComponent(field('by'));
  const operator = name === UNNAMED_OPERATOR ? say('anOperator') : say('namedOperator', { name });
  const official = isByAdministrator ? say('namedAdministrator', { name: shown(name) }) : operator;
  // The entry of a sign-up is by the new user.
  const by = field('role') === 'user' ? shown(name) : official;

  const action = auditActionOf(field('action'), subject, isByAdministrator);
  const variant = FLAG_VARIANTS.find((it) => it.action === action && note.includes(it.flag))?.key ?? subject;
  // A setting such as `off` can have its own sentence. A newer node may record an unknown action.
  const key = [`audit:${action}:${variant}`, `audit:${action}`].find(isAuditKey) ?? 'audit:other';
  const sentence = say(key, {
    by,
    subject: ABOUT_ACCOUNT.has(action) ? shown(subject) : subject,
    note,
    action,
  });
  return {
    number,
    time,
    sentence,
    accounts,
    note: ['ban', 'invite', 'invite-guest'].includes(action) ? note : '',
  };
}
