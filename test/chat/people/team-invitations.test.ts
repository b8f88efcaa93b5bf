/* The limits of inviting a list of addresses, the audit entries of sign-ups, and confirming an address. */

import { beforeEach, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { MAX_AUDIT_ENTRIES } from '../../../src/chat/state/people.ts';
import { shownAuditEntry } from '../../../src/chat/views/audit-entries.ts';
import { Chat, n1, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

let chat: Chat;
let ann: TestConnection;

const people = () => chat.machine.people();
const asNode = (body: CommandBody) => chat.do({ node: n1, number: 0 }, body);
const operate = (command: OperatorCommand) => asNode({ kind: 'operate', operator: 'root', command });
const listOf = (prefix: string, length = 100) =>
  Array.from({ length }, (_, at) => ({ mail: `${prefix}${at}@example.com`, key: `${prefix}${at}` }));
const invite = (invitees: ReturnType<typeof listOf>) =>
  chat.do(ann, { kind: 'administer', action: { kind: 'invite-team', invitees } });
const register = (invitation: string, name: string) =>
  chat.do(chat.connect(), { kind: 'register', invitation, name, passwordHash: null });

function start(newChat: Chat): void {
  chat = newChat;
  ann = chat.createUser('ann', n1, 'hash');
  operate({ kind: 'grant-admin', name: 'ann' });
}
beforeEach(() => start(new Chat({ accounts: 2 * MAX_AUDIT_ENTRIES })));

it("an administrator's list that does not fit invites nobody, and leaves room for operators", () => {
  for (const prefix of 'abcd') invite(listOf(prefix));
  invite(listOf('e', 70));

  expect(invite(listOf('f', 31))).toMatchObject({ why: 'too-many-invitees', subject: '30' });
  expect(people().invitations).toHaveLength(470);

  // An invitation that replaces another needs no space.
  expect(invite(listOf('e'))).toMatchObject({ kind: 'done' });
  expect(operate({ kind: 'invite-team', invitees: listOf('f'), forMs: 1, note: '' })).toMatchObject({
    count: 100,
  });
});

it('a list with a duplicate, an invalid address or more than 100 is unreadable', () => {
  const lists = [[...listOf('a', 1), ...listOf('A', 1)], listOf(' ', 1), listOf('a', 101)];
  expect(lists.map((it) => invite(it).kind)).toEqual(['unreadable', 'unreadable', 'unreadable']);
});

it("only one sending holds the claim on an invitation's email", () => {
  invite(listOf('a', 1));
  const take = (sending: string, step: 'claim' | 'sent' | 'release'): boolean =>
    asNode({ kind: 'invitation-email', invitation: 1, sending, step }).kind === 'ordered';

  expect([take('one', 'claim'), take('one', 'claim'), take('two', 'claim')]).toEqual([true, true, false]);
  expect([take('two', 'release'), take('one', 'release'), take('two', 'claim')]).toEqual([false, true, true]);
  expect([take('two', 'sent'), take('two', 'release'), take('two', 'claim')]).toEqual([true, false, false]);
  expect(copyOf(chat.machine).people().invitations).toEqual(people().invitations);
});

it('a used invitation is audited, and a flood of sign-ups pushes out only sign-ups', () => {
  operate({ kind: 'invite', key: 'many', uses: 10_000, forMs: 1e9, note: '' });
  for (let at = 0; at <= MAX_AUDIT_ENTRIES; at += 1) register('many', `user${at}x`);

  const log = copyOf(chat.machine).people().auditLog.map(shownAuditEntry);
  expect(log).toHaveLength(2 + MAX_AUDIT_ENTRIES);
  expect(log.slice(0, 3)).toMatchObject([
    { what: 'grant-admin' },
    { what: 'invite' },
    { what: 'sign-up', by: 'user1x', subject: '1' },
  ]);
});

it('a deactivated account cannot confirm an address', () => {
  const { account } = people().byName('ann')!;
  operate({ kind: 'ban', name: 'ann', note: '' });
  expect(asNode({ kind: 'set-mail', account, mail: 'ann@example.com' })).toMatchObject({ why: 'link-used' });
});

it('version 7 cannot read a list, and does not audit a sign-up', () => {
  const older = new Chat({}, { version: 7 });
  start(older);
  operate({ kind: 'invite', key: 'one', uses: 1, forMs: 1e9, note: '' });

  expect(invite(listOf('a', 1)).kind).toBe('unreadable');
  expect(register('one', 'ben').kind).toBe('created');
  expect(people().auditLog).toHaveLength(2);
});
