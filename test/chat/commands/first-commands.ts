/* The oldest rows of released-commands.ts, which explains their form. Never change them. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, clientKey, messageId } from '../../../src/chat/ids.ts';

export const KEY = '00112233445566778899aabbccddeeff';
export const AT_MS = Date.UTC(2026, 0, 31, 12);
export const CHECKED = {
  kind: 'checked',
  account: accountIndex(300),
  credentialVersion: 2,
  passwordMatches: true,
} as const;

/** The commands of versions 1 to 3 of the rules. */
export const FIRST_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'create', name: 'Ann', passwordHash: null }, '01 03416e6e00'],
  [{ kind: 'create', name: 'Ann', passwordHash: 'scrypt$x' }, '01 03416e6e01087363727970742478'],
  [{ kind: 'login', id: 'ann123', proof: { kind: 'none' } }, '02 06616e6e31323300'],
  [{ kind: 'login', id: 'ann123', proof: CHECKED }, '02 06616e6e31323302ac0202'],
  [
    {
      kind: 'login',
      id: 'ann123',
      proof: { kind: 'checked', account: accountIndex(300), credentialVersion: 2, passwordMatches: false },
    },
    '02 06616e6e31323301ac0202',
  ],
  [{ kind: 'logout' }, '03'],
  [{ kind: 'send', to: 'bob', text: 'héllo', wallTimeMs: AT_MS }, '04 03626f6280bcb29fc1330668c3a96c6c6f'],
  [{ kind: 'collect', id: 'ann123' }, '05 06616e6e313233'],
  [{ kind: 'delivered', upTo: 5000 }, '06 8827'],
  [{ kind: 'delete', id: 'ann123' }, '07 06616e6e313233'],
  [{ kind: 'hello', client: clientKey(KEY), floor: 7 }, '08 0100112233445566778899aabbccddeeff07'],
  [{ kind: 'acknowledge', message: messageId(42) }, '09 2a'],
  [{ kind: 'found', room: '#den', entry: 'open', shows: 'all' }, '0a 042364656e0001'],
  [{ kind: 'found', room: '#den', entry: 'invited', shows: 'joining' }, '0a 042364656e0100'],
  [{ kind: 'join', room: '#den' }, '0b 042364656e'],
  [{ kind: 'leave', room: '#den' }, '0c 042364656e'],
  [{ kind: 'invite', room: '#den', name: 'bob' }, '0d 042364656e03626f62'],
  [{ kind: 'remove', room: '#den', name: 'bob' }, '0e 042364656e03626f62'],
  [{ kind: 'hand-on', room: '#den', name: 'bob' }, '0f 042364656e03626f62'],
  [{ kind: 'topic', room: '#den', topic: 'Tea' }, '10 042364656e03546561'],
  [{ kind: 'edit', message: messageId(42), text: 'hi' }, '11 2a026869'],
  [{ kind: 'erase', message: messageId(42) }, '12 2a'],
  [{ kind: 'read', conversation: 'bob', message: messageId(42), seen: false }, '13 03626f622a'],
  [{ kind: 'block', name: 'bob' }, '14 03626f62'],
  [{ kind: 'unblock', name: 'bob' }, '15 03626f62'],
  [{ kind: 'hello-device', client: clientKey(KEY), floor: 7 }, '16 0100112233445566778899aabbccddeeff07'],
  [{ kind: 'clock', wallTimeMs: AT_MS }, '17 80bcb29fc133'],
  [{ kind: 'trim' }, '18'],
  [
    {
      kind: 'configure',
      limits: { rooms: 1, roomMembers: 2, roomsOfAccount: 3, blocked: 4, historyLines: 5, historyDays: 300 },
    },
    '19 0102030405ac02',
  ],
  [{ kind: 'change-password', proof: CHECKED, passwordHash: 'scrypt$x' }, '1a 02ac0202087363727970742478'],
  [
    { kind: 'choose-password', id: 'ann123', proof: CHECKED, passwordHash: 'scrypt$x' },
    '1b 06616e6e31323302ac0202087363727970742478',
  ],
  [
    { kind: 'register', invitation: KEY, name: 'Ann', passwordHash: null },
    '1c 0100112233445566778899aabbccddeeff03416e6e00',
  ],
  [
    { kind: 'register', invitation: KEY, name: 'Ann', passwordHash: 'scrypt$x' },
    '1c 0100112233445566778899aabbccddeeff03416e6e01087363727970742478',
  ],
  [
    {
      kind: 'operate',
      operator: 'root',
      command: { kind: 'add', name: 'ann', passwordHash: 'scrypt$x', forMs: 1000 },
    },
    '1d 04726f6f740003616e6e087363727970742478e807',
  ],
  [
    {
      kind: 'operate',
      operator: 'root',
      command: { kind: 'reset', name: 'ann', passwordHash: 'scrypt$x', forMs: 1000 },
    },
    '1d 04726f6f740103616e6e087363727970742478e807',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'log-out', name: 'ann' } },
    '1d 04726f6f740203616e6e',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'ban', name: 'ann', note: 'spam' } },
    '1d 04726f6f740303616e6e047370616d',
  ],
  [{ kind: 'operate', operator: 'root', command: { kind: 'unban', name: 'ann' } }, '1d 04726f6f740403616e6e'],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'delete', name: 'ann' } },
    '1d 04726f6f740503616e6e',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'clear', name: 'ann', mail: 'kept' } },
    '1d 04726f6f740603616e6e00',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'clear', name: 'ann', mail: 'sent' } },
    '1d 04726f6f740603616e6e01',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'export', name: 'ann' } },
    '1d 04726f6f740a03616e6e',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'registration', registration: 'open' } },
    '1d 04726f6f740700',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'registration', registration: 'invited' } },
    '1d 04726f6f740701',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'registration', registration: 'closed' } },
    '1d 04726f6f740702',
  ],
  [
    {
      kind: 'operate',
      operator: 'root',
      command: { kind: 'invite', key: KEY, uses: 3, forMs: 1000, note: 'team' },
    },
    '1d 04726f6f74080100112233445566778899aabbccddeeff03e807047465616d',
  ],
  [{ kind: 'operate', operator: 'root', command: { kind: 'revoke', invitation: 9 } }, '1d 04726f6f740909'],
  [{ kind: 'make-pass', key: KEY }, '1e 0100112233445566778899aabbccddeeff'],
  [{ kind: 'enter', id: 'ann123', key: KEY }, '1f 06616e6e3132330100112233445566778899aabbccddeeff'],
];
