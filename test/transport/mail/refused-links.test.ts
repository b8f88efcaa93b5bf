import { describe, expect, it, vi } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { AccountMail } from '../../../src/transport/mail/mail.ts';
import { SEED, codeAt } from '../../support/authenticator.ts';
import { operatedChat } from '../http/admin/operated-chat.ts';

const RESET = { kind: 'reset', name: 'ann', passwordHash: 'other', forMs: 1_000 } as const;

describe('a password link for an unlinked account with a second factor', () => {
  it.each<[string, OperatorCommand, number]>([
    ['is emailed after a reset', RESET, 1],
    ['is not emailed after a reset that removes the factor', { ...RESET, removesFactor: true }, 0],
    ['is emailed under sso require on', { kind: 'require-sso', required: 'on' }, 1],
    ['is not emailed under sso require all', { kind: 'require-sso', required: 'all' }, 0],
  ])('%s', async (_title, command, emails) => {
    const { chat, operate, request } = operatedChat();
    const factor = { use: 'enrol', seed: SEED, code: codeAt(0), wallTimeMs: 0 } as const;
    chat.do(chat.connect(), { kind: 'create', name: 'ann', passwordHash: 'hash', factor });
    operate({ kind: 'address', name: 'ann', mail: 'ann@example.com' });
    await request('POST', '/login', {
      issuer: 'https://login.example.com',
      client: 'chat',
      only: 'everyone',
    });
    operate(command);

    const send = vi.fn<() => Promise<void>>(async () => undefined);
    const mail = new AccountMail({
      views: chat.machine,
      server: () => ({ server: 'smtp://mail.example.com', from: 'chat@example.com', user: '', password: '' }),
      key: () => 'a key of all nodes',
      site: () => 'https://chat.example.com',
      mailer: { send },
      nowMs: () => 0,
      warn: () => undefined,
    });

    // The reply must not reveal anything about the account.
    expect(mail.requestPasswordReset('ann@example.com', 'here')).toBe('sent');
    expect(send).toHaveBeenCalledTimes(emails);
  });
});
