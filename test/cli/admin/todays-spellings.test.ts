/*
 * The log stores many commands under other names, such as `add` for `users create`. The command line
 * translates those in two places: after an unknown command, and in the audit log.
 */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { OPERATOR_COMMANDS } from '../../../src/chat/operator/index.ts';
import { auditedCommand } from '../../../src/cli/admin/spellings.ts';
import { run } from '../../../src/cli/main.ts';

afterEach(() => void vi.restoreAllMocks());

describe('an unknown command', () => {
  async function errorOf(line: string): Promise<string> {
    let errors = '';
    vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
      errors += String(text);
      return true;
    });

    expect(await run(['node', 'conclave', ...line.split(' ')])).toBe(2);
    return errors;
  }

  it.each([
    ['users add ann --days 2', 'users create'],
    ['users reset ann', 'users reset-password'],
    ['users address ann', 'users set-email'],
    ['users remove ann', 'users delete'],
    ['users invite', 'invitations create'],
    ['grant-admin ann', 'users grant-admin'],
    ['users owner den ann', 'rooms owner'],
    ['sso require-sso on', 'sso require'],
    ['invitations revoke 1', 'invitations delete'],
    ['webhooks add den ci', 'webhooks create'],
    ['sso enable', 'sso on'],
    ['invite', 'invitations create'],
  ])('such as %s suggests %s', async (line, spelling) => {
    expect(await errorOf(line)).toMatch(
      new RegExp(`unknown command .*\n\\(Did you mean [^,]* ${spelling}\\?`),
    );
  });

  it('still suggests a similar word', async () => {
    expect(await errorOf('users creat')).toContain('(Did you mean create?)');
  });

  it("does not suggest another noun's common verb", async () => {
    expect(await errorOf('rooms add')).not.toContain('create');
  });
});

describe('the audit log', () => {
  it.each([
    ['add', 'ann', 'users create'],
    ['address', 'ann', 'users set-email'],
    ['reset', 'ann', 'users reset-password'],
    ['login', 'https://login.example.com', 'sso setup'],
    ['login', 'off', 'sso off'],
    ['revoke', '7', 'invitations delete'],
    ['unsay', 'ann', 'users delete-messages'],
    ['delete-messages', '2026-01-01', 'messages delete'],
    ['add', '3 people', 'import'],
    ['ban', 'ann', 'ban'],
    ['backup', 'the whole chat', 'backup'],
  ])('shows the stored action %s on %s as %s', (what, subject, shown) => {
    expect(auditedCommand({ what, subject }, Object.values(OPERATOR_COMMANDS))).toBe(shown);
  });

  it("does not show an administrator's password link as a reset", () => {
    // An entry by an administrator has that user's account number.
    const entry = { what: 'reset', subject: 'ann', administrator: 2 };
    expect(auditedCommand(entry, Object.values(OPERATOR_COMMANDS))).toBe('password-link');
  });
});
