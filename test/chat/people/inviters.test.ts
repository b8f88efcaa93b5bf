/*
 * A sign-up invitation remembers the user who asked for it, and is valid only while that user is active.
 */

import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { Chat, n1 } from '../harness.ts';

describe('sign-up invitation from a user', () => {
  /** ann has an invitation with the key `k`. `register` creates ben's account with it. */
  function withInvitation() {
    const chat = new Chat();
    chat.createUser('ann');
    const inviter = chat.machine.credentialById('ann123')!.account;

    const operate = (command: OperatorCommand) =>
      chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
    operate({ kind: 'invite', key: 'k', uses: 1, forMs: 1_000, note: '', inviter });

    const register = () =>
      chat.do(chat.connect(), { kind: 'register', invitation: 'k', name: 'ben', passwordHash: null });
    return { chat, inviter, operate, register };
  }

  it('records the inviter in the new account', () => {
    const { chat, inviter, register } = withInvitation();
    register();
    expect(chat.machine.people().byName('ben')?.invitedBy).toBe(inviter);
  });

  it.each<OperatorCommand>([
    { kind: 'ban', name: 'ann', note: '' },
    { kind: 'delete', name: 'ann' },
  ])('is invalid after the operator command $kind on the inviter', (command) => {
    const { operate, register } = withInvitation();
    operate(command);
    expect(register()).toMatchObject({ why: 'no-invitation' });
  });
});
