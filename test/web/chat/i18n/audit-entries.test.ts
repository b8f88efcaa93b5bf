import { expect, it } from 'vitest';
import { AUDIT_KINDS } from '../../../../src/chat/state/people.ts';
import { LOCAL_OPERATOR_NAME } from '../../../../src/transport/http/admin/admin-guard.ts';
import { readAuditEntry } from '../../../../src/web/chat/i18n/audit-entries.ts';

const sentenceOf = (action: string, subject: string, role = 'operator', by = 'ann'): string =>
  readAuditEntry(
    `1|at=2026-01-31T12:00:00.000Z;role=${role};by=${encodeURIComponent(by)};action=${action};subject=${encodeURIComponent(subject)}|`,
  ).sentence;

it('every kind of audit entry has its own sentence', () => {
  const kinds = [...AUDIT_KINDS, 'backup', 'limits', 'sign-up', 'user-group-add', 'user-group-remove'];
  expect(kinds.filter((kind) => sentenceOf(kind, 'x').includes('ran the command'))).toEqual([]);
});

it.each([
  ['reset', 'eve', 'operator', 'ann (operator) reset the password of eve.'],
  ['reset', 'eve', 'administrator', 'ann (administrator) sent eve a password link.'],
  ['mail', 'off', 'operator', 'ann (operator) turned off email.'],
  ['ban', 'off', 'operator', 'ann (operator) deactivated off.'],
  ['add', '12 people', 'operator', 'ann (operator) imported accounts from another chat.'],
  ['revoke', '#sales', 'operator', 'ann (operator) removed rights in #sales with an import.'],
  ['invite-guest', '7', 'administrator', 'ann (administrator) created invitation 7 for a guest.'],
  ['sign-up', '7', 'user', 'ann signed up with invitation 7.'],
  ['paint', '{by}', 'operator', 'ann (operator) ran the command “paint” for {by}.'],
])('the audit entry %s %s by an %s reads: %s', (action, subject, role, sentence) => {
  expect(sentenceOf(action, subject, role)).toBe(sentence);
});

it('an entry shows the names of the administrator and of the user, and lists their accounts', () => {
  const read = (fields: string) =>
    readAuditEntry(`1|at=2026-01-31T12:00:00.000Z;${fields}|`, (name) => name.toUpperCase());

  expect(read('role=administrator;by=ann;action=ban;subject=eve')).toMatchObject({
    sentence: 'ANN (administrator) deactivated EVE.',
    accounts: ['ann', 'eve'],
  });
  // Neither an operator nor a deleted account is the user who has that name now.
  expect(read('role=operator;by=ann;action=delete;subject=eve').accounts).toEqual([]);
});

it('an operator without a key has no name in the audit log', () => {
  expect(sentenceOf('unban', 'eve', 'operator', LOCAL_OPERATOR_NAME)).toBe('An operator reactivated eve.');
});

it.each([
  ['action=require-sso;subject=all|', 'required single sign-on for all accounts.'],
  ['action=reset;subject=ann|--revoke-all --remove-factor', 'of ann, and removed the second factor.'],
])('the entry %s has a sentence of its own', (entry, sentence) => {
  expect(readAuditEntry(`1|role=operator;by=root;${entry}`).sentence).toContain(sentence);
});
