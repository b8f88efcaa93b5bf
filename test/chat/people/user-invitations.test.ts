/*
 * Invitations that users create, as far as the setting `invitationsPerUser` allows. An invitation's `key` is
 * the code that a new user registers with.
 */

import { beforeEach, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { MAX_INVITATIONS } from '../../../src/chat/state/people.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { Chat, n1, type TestConnection } from '../harness.ts';

let chat: Chat;
let ann: TestConnection;

/** Runs an operator command on connection 0, which is the node itself. Its result on success is `ordered`. */
const operate = (command: OperatorCommand): ChatResult =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
/** Sets the number of invitations per user, as JSON text. Null removes the setting. */
const setQuota = (value: string | null): ChatResult =>
  operate({ kind: 'settings', values: [{ name: 'invitationsPerUser', value }] });
const invite = (key: string, inviter = ann): ChatResult => chat.do(inviter, { kind: 'invitation', key });
const register = (invitation: string, name: string): ChatResult =>
  chat.do(chat.connect(), { kind: 'register', invitation, name, passwordHash: null });

beforeEach(() => {
  chat = new Chat();
  ann = chat.createUser('ann');
  setQuota('2');
});

it.each([null, '0', '"2"', '-1'])('users cannot invite while the setting is %s', (value) => {
  setQuota(value);
  expect(invite('a')).toMatchObject({ why: 'invitations-by-operators' });
});

it('users cannot invite while sign-up is closed', () => {
  operate({ kind: 'registration', registration: 'closed' });
  expect(invite('a')).toMatchObject({ why: 'registration-closed' });
});

it("a user's invitation creates one account, which remembers that user", () => {
  operate({ kind: 'registration', registration: 'invited' });
  for (const _ of ['first', 'repeated']) expect(invite('a')).toMatchObject({ action: 'invitation-made' });
  expect(register('a', 'ben')).toMatchObject({ kind: 'created' });
  expect(register('a', 'cleo')).toMatchObject({ why: 'no-invitation' });
  expect(chat.machine.people().byName('ben')?.invitedBy).toBe(chat.machine.credentialById('ann123')?.account);
});

it("only unused invitations count toward a user's limit", () => {
  for (const key of ['a', 'b']) invite(key);
  expect(invite('c')).toMatchObject({ why: 'too-many-invitations-of-yours', limit: 2 });
  register('a', 'ben');
  expect(invite('c')).toMatchObject({ action: 'invitation-made' });
});

it('users can create only half of the maximum invitations, and operators the rest', () => {
  setQuota('999');
  for (let count = 0; count < MAX_INVITATIONS / 2; count += 1) invite(`${count}`);
  expect(invite('more')).toMatchObject({ why: 'too-many-invitations' });
  const command = { kind: 'invite', key: 'root', uses: 1, forMs: 1, note: '', inviter: undefined } as const;
  expect(operate(command)).toMatchObject({ kind: 'ordered' });
});

it('an app password cannot invite', () => {
  chat.do(ann, { kind: 'app', name: 'irssi', key: 'key' });
  const app = chat.connect();
  chat.do(app, { kind: 'log-in-app', id: 'ann123', key: 'key', after: 0 });
  expect(invite('a', app)).toMatchObject({ why: 'only-logs-in' });
});

it("users' invitations never push operators' entries out of the audit log", () => {
  const before = chat.machine.people().auditLog;
  invite('a');
  register('a', 'ben');

  // Sign-ups are audited, within a limit of their own.
  expect(chat.machine.people().auditLog.filter((it) => it.isSignUp !== true)).toEqual(before);
  expect(chat.machine.people().byName('ben')?.inviter).toBe('ann');
});

it('deleting a user deletes their invitations, and frees the quota', () => {
  setQuota('999');
  for (let count = 0; count < MAX_INVITATIONS / 2; count += 1) invite(`${count}`);
  operate({ kind: 'delete', name: 'ann' });
  expect(chat.machine.people().invitations).toEqual([]);
  expect(invite('more', chat.createUser('ben'))).toMatchObject({ action: 'invitation-made' });
});

it("a banned user's invitation does not hide a valid one with the same code", () => {
  invite('a');
  invite('a', chat.createUser('ben'));
  operate({ kind: 'ban', name: 'ann', note: '' });
  expect(register('a', 'cleo')).toMatchObject({ kind: 'created' });
});
