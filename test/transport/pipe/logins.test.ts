/*
 * Tests logins and logouts in the chat's line protocol. An account can be logged in on only one plain
 * connection.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

const LOGGED_IN_ELSEWHERE = 'You have been logged out: your account logged in elsewhere';
const LOG_IN_FIRST = 'Please create or login your account first';

describe('logins', () => {
  it('switches accounts when a connection logs in again or creates an account', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    const person = chat.createUser('ann');
    person.send('1|bob', '3|wayne|from bob', '0|ann123', '3|wayne|from ann');
    expect(wayne.read()).toEqual(['bob: from bob', 'ann: from ann']);
    expect(wayne.send('3|bob|hi')).toEqual(["message from wayne has been delivered to bob's mailbox"]);
  });

  it('logs out the older connection on a new login, but leaves it open', () => {
    const chat = new PipeHarness();
    const older = chat.createUser('ann');
    const newer = chat.connect();
    expect(newer.send('0|ann123')).toEqual(['user : ann is now logged in']);
    expect(older.read()).toEqual([LOGGED_IN_ELSEWHERE]);
    expect(older.isClosed).toBe(false);
    expect(older.send('3|ann|hi')).toEqual([LOG_IN_FIRST]);

    chat.createUser('bob').send('3|ann|hi');
    expect(newer.read()).toEqual(['bob: hi']);
    expect(older.read()).toEqual([]);
  });

  it('logs out the older connection on a login at another node', () => {
    const chat = new PipeHarness();
    const older = chat.createUser('ann');
    chat.n2.connect().send('0|ann123');
    expect(older.read()).toEqual([LOGGED_IN_ELSEWHERE]);
  });

  it('sends a logout notice for each takeover when two connections alternate', () => {
    const chat = new PipeHarness();
    const [a, b] = [chat.createUser('ann'), chat.connect()];
    b.send('0|ann123');
    expect(a.send('0|ann123')).toEqual([LOGGED_IN_ELSEWHERE, 'user : ann is now logged in']);
    expect(b.send('0|ann123')).toEqual([LOGGED_IN_ELSEWHERE, 'user : ann is now logged in']);
    expect(a.read()).toEqual([LOGGED_IN_ELSEWHERE]);
  });

  it('sends a logout notice when another connection deletes the account', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    expect(chat.connect().send('5|ann123')).toEqual(['Your account has been deleted']);
    expect(ann.read()).toEqual(['You have been logged out: your account has been deleted']);
    expect(ann.send('3|ann|hi')).toEqual([LOG_IN_FIRST]);
  });

  it('sends no logout notice to a connection that deletes its own account', () => {
    const ann = new PipeHarness().createUser('ann');
    expect(ann.send('5|ann123', '3|ann|hi')).toEqual(['Your account has been deleted', LOG_IN_FIRST]);
  });

  it('treats an empty password as no password', () => {
    const chat = new PipeHarness();
    chat.connect().send('1|ann|');
    expect(chat.connect().send('0|ann123|')).toEqual(['user : ann is now logged in']);
  });

  it('lets anyone with the ID read the mailbox of a passwordless account, and delete it', () => {
    const chat = new PipeHarness();
    chat.createUser('ann').send('bye');
    const bob = chat.createUser('bob');
    bob.send('3|ann|hi');
    expect(bob.send('4|ann123', '5|ann123')).toEqual([
      'undelivered message for user ID ann123: ',
      'bob sends: hi',
      'Your account has been deleted',
    ]);
  });

  it('lets the logged-in owner read the mailbox of an account with a password, and delete it', () => {
    const chat = new PipeHarness();
    const ann = chat.connect();
    ann.send('1|ann|secret');
    expect(ann.send('4|ann123', '5|ann123')).toEqual(['No new messages', 'Your account has been deleted']);
  });

  it('refuses passwordless accounts on a network listener', () => {
    const person = new PipeHarness().connect({ reach: 'network' });
    expect(person.send('1|ann', '1|ann|secret')).toEqual([
      'Please give a valid input as instructed in the documentation: this server makes no accounts without a password, use 1|name|password',
      'Success New Account Creation! Your new Account ID: ann123',
    ]);
  });

  it('allows passwordless accounts on a network listener with openAccounts: everywhere', () => {
    const person = new PipeHarness({ openAccounts: 'everywhere' }).connect({ reach: 'network' });
    expect(person.send('1|ann')).toEqual(['Success New Account Creation! Your new Account ID: ann123']);
  });

  it('checks a password again if the account changed during the check', () => {
    const chat = new PipeHarness();
    chat.connect().send('1|ann|old');
    const person = chat.connect();
    person.sendRaw('0|ann123|new\n');
    // The password changes before the check finishes.
    const other = chat.connect();
    other.sendRaw('0|ann123|old\npassword|old|new\n');

    const [check] = chat.n1.output.passwords.splice(0, 1);
    chat.settle();
    chat.n1.service.passwordAnswered(check!.job, { kind: 'checked', matches: false });
    chat.settle();
    expect(person.read()).toEqual(['user : ann is now logged in']);
  });

  it('replies "nothing was done" when the password hasher refuses the job', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    person.sendRaw('1|ann|secret\n2\n');
    const [hash] = chat.n1.output.passwords.splice(0, 1);
    chat.n1.service.passwordAnswered(hash!.job, {
      kind: 'refused',
      why: 'too many passwords are being checked, try again',
    });
    chat.settle();
    expect(person.read()).toEqual([
      'The service is unavailable, nothing was done: too many passwords are being checked, try again',
      'Showing all accounts: ',
    ]);
  });
});
