/* The switch to version 13 for users whose sign-ups the audit log has dropped. */

import { expect, it } from 'vitest';
import { MAX_AUDIT_ENTRIES } from '../../../src/chat/state/people.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { operatedChat } from '../../transport/http/admin/operated-chat.ts';

it('the switch revokes the links of leavers whose sign-ups the audit log has dropped', () => {
  const { chat, operate } = operatedChat(VERSION_WITH.leaversInvitations - 1);
  const register = (invitation: string, name: string) =>
    chat.do(chat.connect(), { kind: 'register', invitation, name, passwordHash: 'hash' }).kind;
  const signUps = () => chat.machine.people().auditLog.map(({ by }) => by);

  operate({ kind: 'registration', registration: 'invited' });
  for (const name of ['lee', 'gus', 'kim', 'crowd']) {
    operate({ kind: 'invite', key: name, uses: MAX_AUDIT_ENTRIES, forMs: 1e9, note: '' });
    if (name !== 'crowd') expect(register(name, name)).toBe('created');
  }
  for (let count = 0; count < MAX_AUDIT_ENTRIES; count += 1) {
    register('crowd', `temp${count}`);
    operate({ kind: 'delete', name: `temp${count}` });
  }
  operate({ kind: 'ban', name: 'lee', note: '' });
  operate({ kind: 'make-guest', name: 'gus' });
  expect(signUps()).not.toContain('lee');

  chat.machine.behaviourChanged(VERSION_WITH.leaversInvitations);
  expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  const results = ['lee', 'gus', 'kim'].map((key) => register(key, `${key}again`));
  expect(results).toEqual(['refused', 'refused', 'created']);
});
