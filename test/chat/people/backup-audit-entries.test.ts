/* Tests which entries of the audit log a backup's entry displaces. */

import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { MAX_AUDIT_ENTRIES } from '../../../src/chat/state/people.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { shownAuditEntry } from '../../../src/chat/views/audit-entries.ts';
import { backupAuditEntry, limitsAuditEntry } from '../../../src/transport/http/admin/audit-notes.ts';
import { Chat, n1 } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const BAN = { operator: 'root', command: { kind: 'ban', name: 'ann', note: '' } } as const;
const BACKUP = backupAuditEntry('root');

function chatWithAnn(version: number): Chat {
  const chat = new Chat({ accounts: 2 * MAX_AUDIT_ENTRIES }, { version });
  chat.createUser('ann');
  return chat;
}

function repeat(chat: Chat, count: number, request: { operator: string; command: OperatorCommand }): void {
  for (let n = 0; n < count; n += 1) chat.do({ node: n1, number: 0 }, { kind: 'operate', ...request });
}

/** Counts the entries by action, in a copy from a snapshot. */
function countsOf({ machine }: Chat): Record<string, number> {
  const copy = copyOf(machine);
  expect(copy.recomputeHash()).toBe(machine.stateHash());

  const counts: Record<string, number> = {};
  for (const { what } of copy.people().auditLog.map(shownAuditEntry)) counts[what] = (counts[what] ?? 0) + 1;
  return counts;
}

describe('backups in the audit log', () => {
  it('displace only the oldest backup', () => {
    const chat = chatWithAnn(VERSION_WITH.backupAuditClass);
    repeat(chat, 1, BAN);
    repeat(chat, 1, limitsAuditEntry('root', 'historyDays=30'));
    repeat(chat, 1, backupAuditEntry('first'));
    repeat(chat, MAX_AUDIT_ENTRIES, BACKUP);

    expect(countsOf(chat)).toEqual({ ban: 1, limits: 1, backup: MAX_AUDIT_ENTRIES });
    expect(chat.machine.people().auditLog.some(({ by }) => by.startsWith('first'))).toBe(false);
  });

  it('displace actions under version 9', () => {
    const chat = chatWithAnn(VERSION_WITH.backupAuditClass - 1);
    repeat(chat, 1, BAN);
    repeat(chat, MAX_AUDIT_ENTRIES, BACKUP);

    expect(countsOf(chat)).toEqual({ backup: MAX_AUDIT_ENTRIES });
  });

  it('spare the oldest action of a log that was full at the upgrade', () => {
    const chat = chatWithAnn(VERSION_WITH.backupAuditClass - 1);
    repeat(chat, 1, BAN);
    repeat(chat, MAX_AUDIT_ENTRIES - 1, BACKUP);

    chat.machine.behaviourChanged(VERSION_WITH.backupAuditClass);
    repeat(chat, 5, BACKUP);
    repeat(chat, 1, BAN);

    expect(countsOf(chat)).toEqual({ ban: 2, backup: MAX_AUDIT_ENTRIES });
  });

  it('fit into a snapshot beside the most actions and sign-ups', () => {
    const chat = chatWithAnn(VERSION_WITH.backupAuditClass);
    const invite = { kind: 'invite', key: 'code', uses: 10_000, forMs: 1e9, note: '' } as const;
    repeat(chat, 1, { operator: 'root', command: invite });

    repeat(chat, MAX_AUDIT_ENTRIES + 1, BACKUP);
    repeat(chat, MAX_AUDIT_ENTRIES + 1, BAN);
    for (let n = 0; n <= MAX_AUDIT_ENTRIES; n += 1)
      chat.do(chat.connect(), { kind: 'register', invitation: 'code', name: `u${n}x`, passwordHash: null });

    const max = MAX_AUDIT_ENTRIES;
    expect(countsOf(chat)).toEqual({ backup: max, ban: max, 'sign-up': max });
  });
});
