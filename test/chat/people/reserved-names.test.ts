/* The names of deleted accounts and rooms stay reserved, from version 13 of the rules on. */

import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '../../../src/base/units.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { MAX_RESERVED_ROOMS } from '../../../src/chat/state/reserved-names.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { deleteAccount } from '../harness.ts';
import { HASH, PasswordUsers, RESERVED } from './password-users.ts';

class UsersBefore extends PasswordUsers {
  static override readonly version: number = VERSION_WITH.reservedNames - 1;
}

describe('the name of a deleted account', () => {
  it.each(['ann', 'ANN', 'ann123'])('is refused at sign-up as %s', (name) => {
    const users = new PasswordUsers();
    users.deleteUser('ann');
    expect(users.signUp(name)).toBe('name-used-recently');
    expect(users.type('bob', `3|${name}|the salaries`)).toBe('no-recipient');
  });

  it('is refused with an invitation, and not revealed without one', () => {
    const users = new PasswordUsers();
    users.asOperator({ kind: 'registration', registration: 'invited' });
    users.asOperator({ kind: 'invite', key: 'a'.repeat(32), uses: 1, forMs: DAY_MS, note: '' });
    users.deleteUser('ann');

    const register = (invitation: string) =>
      users.chat.do(users.chat.connect(), { kind: 'register', invitation, name: 'ann', passwordHash: HASH });
    expect(register('a'.repeat(32))).toMatchObject({ why: 'name-used-recently' });
    expect(register('b'.repeat(32))).toMatchObject({ why: 'no-invitation' });
    expect(users.signUp('ann')).toBe('invitation-needed');
  });

  it("is refused for a user group, and for a user's webhook", () => {
    const users = new PasswordUsers();
    users.signUp('ci-bot');
    for (const name of ['ann', 'ci-bot']) users.deleteUser(name);
    users.type('bob', 'create|#builds');

    expect(users.type('bob', 'user-group|ann|bob|yes')).toContain(RESERVED);
    expect(users.type('bob', 'hook|#builds|ci|a-code-of-16-letters')).toContain(RESERVED);
    expect(users.asOperator({ kind: 'hook', room: '#builds', name: 'ci', key: 'c'.repeat(32) })).toBe(
      'ordered',
    );
  });

  it('can be reused by an operator', () => {
    const users = new PasswordUsers();
    users.deleteUser('ann');
    expect(users.asOperator({ kind: 'add', name: 'ann', passwordHash: HASH, forMs: DAY_MS })).toBe('ordered');
  });

  it("is free at once if the account had no password, or was a webhook's bot", () => {
    const users = new PasswordUsers();
    expect(users.do('sam', deleteAccount('sam123')).kind).toBe('deleted');
    expect(users.signUp('sam', null)).toBe('created');

    const hook = 'hook|#builds|ci|a-code-of-16-letters';
    users.typeAll('bob', 'create|#builds', hook, 'unhook|#builds|ci', hook);
    expect(users.chat.names()).toContain('ci-bot');
  });

  it('stops sign-ups once too many are reserved, until an operator raises the limit of accounts', () => {
    const users = new PasswordUsers();
    users.deleteUser('ann');
    let count = 1;
    for (; count < 20_000 && users.signUp(`u${count}x`) === 'created'; count += 1)
      users.do(`u${count}x`, deleteAccount(`u${count}x123`));
    expect([count, users.signUp('kim')]).toEqual([10_000, 'full']);

    const unchanged = { memoryMB: null, storedMessages: null, mailboxMessages: null };
    users.asNode({ kind: 'limit-chat', ...unchanged, accounts: 20_000 });
    expect([users.signUp('kim'), users.signUp('ann')]).toEqual(['created', 'name-used-recently']);
  });
});

describe('the name of a room that has lost its last member', () => {
  it.each([
    'create|#pay',
    'create|#PAY|invited',
    'create|#Büro|name=#x\nroom|#x|display|Pay',
    'create|#x\nroom|#x|name|#pay',
  ])('is refused to others: %s', (lines) => {
    const users = new PasswordUsers();
    users.typeAll('ann', 'create|#pay|invited', 'leave|#pay');
    expect(users.typeAll('eve', ...lines.split('\n'))).toContain(RESERVED);
  });

  it('is reserved with its former name, also if the room is kept, or its last account is deleted', () => {
    const users = new PasswordUsers();
    users.typeAll('ann', 'create|#pay', '3|#pay|hello', 'room|#pay|name|#wages');
    users.deleteUser('ann');
    for (const name of ['#pay', '#wages']) expect(users.type('eve', `create|${name}`)).toContain(RESERVED);

    expect(users.asOperator({ kind: 'restore-room', number: 1, name: 'bob', newName: '' })).toBe('ordered');
    expect(users.texts('bob', '#wages')).toEqual(['hello']);
  });

  it('gets a number if it is derived from a display name', () => {
    const users = new PasswordUsers();
    users.typeAll('ann', 'create|#pay-day', 'leave|#pay-day');
    expect(users.type('eve', 'create|#Pay Day')).toContain('you created #pay-day-2');
  });

  it('counts as taken in another Unicode form, to which nodes would resolve it', () => {
    const users = new PasswordUsers();
    users.typeAll('ann', 'create|#pay', 'leave|#pay');
    const lookAlikeFor = (user: string) => users.views.lookAlikeRoom(users.account(user), '#ｐay');
    expect([lookAlikeFor('eve'), lookAlikeFor('ann')]).toEqual(['#ｐay', null]);
  });

  it('is free for that member, and for a user whom an operator names', () => {
    const users = new PasswordUsers();
    expect(users.typeAll('ann', 'create|#pay', 'leave|#pay', 'create|#pay')).toContain('you created');
    users.type('ann', 'leave|#pay');

    expect(users.asOperator({ kind: 'owner', room: '#pay', name: 'bob' })).toBe('ordered');
    expect(users.type('ann', 'create|#pay')).toContain(RESERVED);
    expect(users.type('bob', 'create|#pay')).toContain('you created');
  });

  it('is not given to anybody by an administrator', () => {
    const users = new PasswordUsers();
    users.typeAll('ann', 'create|#pay', 'leave|#pay');
    users.asOperator({ kind: 'grant-admin', name: 'eve' });
    users.do('eve', { kind: 'administer', action: { kind: 'owner', room: '#pay', name: 'bob' } });
    expect(users.type('bob', 'create|#pay')).toContain(RESERVED);
  });

  it('is free at once if that member had no password', () => {
    const users = new PasswordUsers();
    users.type('sam', 'create|#irc');
    users.do('sam', deleteAccount('sam123'));
    expect(users.type('eve', 'create|#irc')).toContain('you created');
  });

  it('stays reserved through a flood, which leaves space for the names of others', () => {
    const users = new PasswordUsers();
    users.typeAll('ann', 'create|#before', 'leave|#before');
    const flood = MAX_RESERVED_ROOMS / 5;
    for (let i = 1; i <= flood; i += 1) users.typeAll('eve', `create|#f${i}`, `leave|#f${i}`);
    users.typeAll('ann', 'create|#after', 'leave|#after');

    for (const name of ['#before', '#after']) expect(users.type('eve', `create|${name}`)).toContain(RESERVED);
    expect(users.type('bob', `create|#f${flood}`)).toContain('you created');

    // Giving up a name again takes no more space, so it works even for the flooder.
    users.chat.advanceTime(20 * DAY_MS);
    users.typeAll('eve', 'create|#f1', 'leave|#f1');
    users.chat.advanceTime(20 * DAY_MS);
    expect(users.type('bob', 'create|#f1')).toContain(RESERVED);
  });
});

describe('a reservation', () => {
  function giveUpNames<Team extends PasswordUsers>(users: Team): Team {
    users.typeAll('ann', 'create|#pay', 'leave|#pay');
    users.deleteUser('ann');
    users.trimAll();
    return users;
  }
  const takeNames = (users: PasswordUsers) => [users.signUp('ann'), users.type('eve', 'create|#pay')];
  const REFUSED = ['name-used-recently', expect.stringContaining(RESERVED)];
  const TAKEN = ['created', '[you created #pay]'];

  it('lasts for 30 days, whatever the wall clock says', () => {
    const users = giveUpNames(new PasswordUsers());
    users.asNode({ kind: 'clock', wallTimeMs: Date.UTC(2100, 0) });
    users.chat.advanceTime(30 * DAY_MS - HOUR_MS);
    users.trimAll();
    expect(takeNames(users)).toEqual(REFUSED);

    users.chat.advanceTime(HOUR_MS);
    expect(takeNames(users)).toEqual(TAKEN);
  });

  it('counts as memory until it has expired', () => {
    const [users, before] = [giveUpNames(new PasswordUsers()), giveUpNames(new UsersBefore())];
    const bytesOf = ({ chat }: PasswordUsers): number => chat.machine.memoryUse().usedBytes;
    expect(bytesOf(users)).toBeGreaterThan(bytesOf(before));
    expect(recomputeBytes(users.chat.machine.freeze())).toBe(bytesOf(users));

    users.chat.advanceTime(31 * DAY_MS);
    users.trimAll();
    expect(bytesOf(users)).toBe(bytesOf(before));
  });

  it('does not exist under older rules', () => {
    expect(takeNames(giveUpNames(new UsersBefore()))).toEqual(TAKEN);
  });
});
