/*
 * Translates the lines of `administration|audit`, such as
 * `12|at=TIME;role=operator;by=ann;action=ban;subject=eve|note`.
 */

import { auditActionOf } from '../../../chat/text/audit-actions.ts';
import { fieldReader } from '../../../client/rooms.ts';
import { texts } from './en.ts';
import { say } from './say.ts';

type AuditKey = Extract<keyof typeof texts, `audit:${string}`>;

interface AuditEntry {
  readonly number: string;
  readonly time: string;
  readonly sentence: string;
  /** The reason for a ban, or the note of an invitation; otherwise empty. */
  readonly note: string;
}

/** What nodes record for an operator who has no key. */
const UNNAMED_OPERATOR = 'this machine';

const isAuditKey = (key: string): key is AuditKey => Object.hasOwn(texts, key);

/** Entries name accounts and not display names, which their users can change. */
export function readAuditEntry(line: string): AuditEntry {
  const [number = '', fields = '', ...rest] = line.split('|');
  const field = fieldReader(fields);
  const note = rest.join('|');
  const subject = decodeURIComponent(field('subject'));

  const isByAdministrator = field('role') === 'administrator';
  const name = decodeURIComponent(field('by'));
  const operator = name === UNNAMED_OPERATOR ? say('anOperator') : say('namedOperator', { name });
  const by = isByAdministrator ? say('namedAdministrator', { name }) : operator;

  const action = auditActionOf(field('action'), subject, isByAdministrator);
  // A setting such as `off` can have its own sentence. A newer node may record an unknown action.
  const key = [`audit:${action}:${subject}`, `audit:${action}`].find(isAuditKey) ?? 'audit:other';
  const sentence = say(key, { by, subject, note, action });
  return { number, time: field('at'), sentence, note: action === 'ban' || action === 'invite' ? note : '' };
}
