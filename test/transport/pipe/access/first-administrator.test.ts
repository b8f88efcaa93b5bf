/* The user of the link from `conclave init` becomes an administrator. ann has an account before that. */

import { beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import type { OperatorCommand } from '../../../../src/chat/operator/index.ts';
import { FIRST_INVITATION, FIRST_START } from '../../../../src/chat/state/first-invitation.ts';
import { MAX_AUDIT_ENTRIES } from '../../../../src/chat/state/people.ts';
import { shownAuditEntry } from '../../../../src/chat/views/audit-entries.ts';
import { dueFirstGrant } from '../../../../src/transport/first-administrator.ts';
import { invitationKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { GuardedChat } from './guarded-chat.ts';

const FIRST = 'thefirstcode';
let chat: GuardedChat;

function invite(operator: string, code: string, note: string): void {
  const command = { kind: 'invite', key: invitationKeyOf(code), uses: 1, forMs: DAY_MS, note } as const;
  chat.base.harness.n2.service.nodeCommands.operate(operator, command, () => undefined);
  chat.base.harness.settle();
}

/** The administrators after the leader's periodic work. */
function administrators(): readonly string[] {
  chat.waitWithUpkeep(10_000);
  const people = chat.machine.people();
  expect(dueFirstGrant(people)).toEqual([]);
  return ['ann', 'kim', 'lee'].filter((name) => people.byName(name)?.isAdministrator === true);
}

function forgetAuditLog(afterEachAction = (): void => undefined): void {
  for (let count = 0; count < MAX_AUDIT_ENTRIES; count += 1) {
    chat.operate({ kind: 'settings', values: [] });
    afterEachAction();
  }
}

const signUp = (name: string, code = FIRST): string => chat.attempt(`register|${code}|${name}|secret`);

describe.each([12, NEXT])('the first invitation at version %i', (version) => {
  beforeEach(() => {
    chat = new GuardedChat(version);
    invite(FIRST_START, FIRST, FIRST_INVITATION.note);
  });

  it('makes only its user an administrator, even if another invitation has its note', () => {
    invite('root', 'another', FIRST_INVITATION.note);
    expect([signUp('lee', 'another'), administrators()]).toEqual(['ok', []]);
    expect([signUp('kim'), administrators()]).toEqual(['ok', ['kim']]);
  });

  it('gives the role although the used invitation was dropped before a leader acted', () => {
    signUp('kim');
    invite('root', 'another', '');
    expect(administrators()).toEqual(['kim']);
  });

  it.each([
    ['a new account', 'kim'],
    ['the account that has the address', 'ann'],
  ])('gives the role to %s through single sign-on, and is then used up', (_title, name) => {
    expect(chat.attempt(`vouch|${name}|random.${FIRST}`)).toBe('ok');
    expect(chat.machine.people().auditLog.map(shownAuditEntry).at(-1)).toMatchObject({
      by: name,
      what: 'sign-up',
    });

    expect([signUp('lee'), chat.attempt(`vouch|lee|random.${FIRST}`)]).toEqual(['no-invitation', 'ok']);
    expect(administrators()).toEqual([name]);
  });

  it('stays open after a single sign-on with another code, or with none', () => {
    invite('root', 'another', '');
    for (const code of ['random', 'random.wrong', 'random.another']) chat.caller().must(`vouch|lee|${code}`);
    expect([administrators(), chat.machine.people().invitations.length]).toEqual([[], 2]);
  });

  it('gives no role through single sign-on once it has expired', () => {
    chat.wait(DAY_MS + 1_000);
    expect([chat.attempt(`vouch|kim|random.${FIRST}`), administrators()]).toEqual(['ok', []]);
  });

  it.each<[string, readonly OperatorCommand['kind'][]]>([
    ['banned', ['ban', 'unban']],
    ['deleted', ['delete']],
  ])('gives no role to a user who was %s first', (_title, kinds) => {
    signUp('kim');
    for (const kind of kinds) chat.operate({ kind, name: 'kim', note: '' } as OperatorCommand);

    chat.wait(1_000);
    chat.attempt('1|kim|secret');
    expect(administrators()).toEqual([]);
  });
});

describe('the role of the first administrator', () => {
  beforeEach(() => void (chat = new GuardedChat()));

  it('stays revoked, also while the audit log forgets', () => {
    invite(FIRST_START, FIRST, FIRST_INVITATION.note);
    signUp('kim');
    expect(administrators()).toEqual(['kim']);

    chat.operate({ kind: 'revoke-admin', name: 'kim' });
    chat.waitWithUpkeep(DAY_MS);
    forgetAuditLog(() => expect(chat.machine.people().access.dueAdministrator).toBeNull());
  });

  it('is given although the audit log has forgotten the invitation', () => {
    invite(FIRST_START, FIRST, FIRST_INVITATION.note);
    forgetAuditLog();
    expect([signUp('kim'), administrators()]).toEqual(['ok', ['kim']]);
  });

  it('is not given for the invitation of release 1.2, which promised none', () => {
    invite(FIRST_START, FIRST, 'printed by conclave init');
    expect([signUp('kim'), administrators()]).toEqual(['ok', []]);
  });
});
