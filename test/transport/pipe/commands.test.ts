/*
 * The commands of the original protocol: 0 log in, 1 create account, 2 list accounts, 3 send, 4 read mailbox,
 * 5 delete account.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

describe('basic pipe protocol commands', () => {
  it('greets a new connection', () => {
    const person = new PipeHarness().n1.connectRaw();
    expect(person.readRaw()).toBe(
      'To get started on this chat room, please create or login your account first and type command as instructed in the documentation\n',
    );
  });

  it('1|name creates an account', () => {
    const person = new PipeHarness().connect();
    expect(person.send('1|name')).toEqual(['Success New Account Creation! Your new Account ID: name123']);
  });

  it('1|name|password creates an account that requires the password', () => {
    const chat = new PipeHarness();
    expect(chat.connect().send('1|ann|pass|word ')).toEqual([
      'Success New Account Creation! Your new Account ID: ann123',
    ]);
    const rejection =
      'user with ID : ann123 is not recognized in the system, please try a different name or create a new one';
    expect(chat.connect().send('0|ann123')).toEqual([rejection]);
    expect(chat.connect().send('0|ann123|pass')).toEqual([rejection]);
    expect(chat.connect().send('0|ann123|pass|word ')).toEqual(['user : ann is now logged in']);
  });

  it('1|name rejects a name that is taken', () => {
    const chat = new PipeHarness();
    chat.createUser('name');
    expect(chat.connect().send('1|name')).toEqual([
      'Username name already exists. Please try a different username.',
    ]);
  });

  it('1|name logs the connection in', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    expect(ann.send('3|ann|to myself')).toEqual([
      'Sender ann sends a new message to myself to ann',
      'ann: to myself',
    ]);
  });

  it('0|id logs in', () => {
    const chat = new PipeHarness();
    chat.createUser('Name');
    expect(chat.connect().send('0|name123')).toEqual(['user : Name is now logged in']);
  });

  it('0|id rejects an unknown account ID', () => {
    expect(new PipeHarness().connect().send('0|id')).toEqual([
      'user with ID : id is not recognized in the system, please try a different name or create a new one',
    ]);
  });

  it('2 and 2| list every username in order of creation', () => {
    const chat = new PipeHarness();
    chat.createUser('mason');
    chat.createUser('wayne');
    chat.createUser('Abel');
    expect(chat.connect().send('2', '2|')).toEqual([
      'Showing all accounts: mason,wayne,Abel',
      'Showing all accounts: mason,wayne,Abel',
    ]);
  });

  it('2 returns an empty list when there are no accounts', () => {
    expect(new PipeHarness().connect().send('2')).toEqual(['Showing all accounts: ']);
  });

  it('2|pattern lists the matching names, separated by commas', () => {
    const chat = new PipeHarness();
    for (const name of ['mason', 'wayne', 'jason']) chat.createUser(name);
    expect(chat.connect().send('2|m.son', '2|.ason')).toEqual([
      'Account matched: mason',
      'Account matched: mason,jason',
    ]);
  });

  it('2|pattern reports that no name matches', () => {
    expect(new PipeHarness().connect().send('2|pattern')).toEqual([
      "Account matched to: pattern doesn't exist",
    ]);
  });

  it('3|to|text delivers to an online user on another node', () => {
    const chat = new PipeHarness();
    const mason = chat.createUser('mason');
    const wayne = chat.createUser('wayne', chat.n2);
    expect(mason.send('3|wayne|hello')).toEqual(['Sender mason sends a new message hello to wayne']);
    expect(wayne.read()).toEqual(['mason: hello']);
  });

  it('3|to|text accepts an account ID as recipient, and | in the text', () => {
    const chat = new PipeHarness();
    const mason = chat.createUser('mason');
    const wayne = chat.createUser('wayne');
    expect(mason.send('3|wayne123|a|b||c|')).toEqual(['Sender mason sends a new message a|b||c| to wayne']);
    expect(wayne.read()).toEqual(['mason: a|b||c|']);
  });

  it('3|to|text stores a message for an offline user in the mailbox', () => {
    const chat = new PipeHarness();
    chat.createUser('wayne').send('bye');
    expect(chat.createUser('mason').send('3|wayne|hi')).toEqual([
      "message from mason has been delivered to wayne's mailbox",
    ]);
  });

  it('3|to|text rejects an unknown recipient', () => {
    expect(new PipeHarness().createUser('mason').send('3|wayne|hi')).toEqual([
      "Receiver: wayne doesn't exist",
    ]);
  });

  it('3|to|text requires a login', () => {
    const chat = new PipeHarness();
    chat.createUser('wayne');
    expect(chat.connect().send('3|wayne|hi')).toEqual(['Please create or login your account first']);
  });

  it('4|id returns and empties the mailbox', () => {
    const chat = new PipeHarness();
    chat.createUser('mason').send('bye');
    chat.createUser('wayne').send('3|mason|hi', '3|mason|there');
    const mason = chat.connect();
    mason.send('0|mason123');
    expect(mason.send('4|mason123')).toEqual([
      'undelivered message for user ID mason123: ',
      'wayne sends: hi',
      'wayne sends: there',
    ]);
    expect(mason.send('4|mason123')).toEqual(['No new messages']);
  });

  it('4|id reports an empty mailbox', () => {
    const chat = new PipeHarness();
    chat.createUser('mason');
    expect(chat.connect().send('4|mason123')).toEqual(['No new messages']);
  });

  it('4|id rejects an unknown account ID', () => {
    expect(new PipeHarness().connect().send('4|nobody123')).toEqual(['User not Found']);
  });

  it('5|id deletes the account', () => {
    const chat = new PipeHarness();
    expect(chat.createUser('mason').send('5|mason123', '2')).toEqual([
      'Your account has been deleted',
      'Showing all accounts: ',
    ]);
  });

  it('5|id refuses while the mailbox is not empty', () => {
    const chat = new PipeHarness();
    chat.createUser('mason').send('bye');
    const wayne = chat.createUser('wayne');
    wayne.send('3|mason|hi');
    expect(wayne.send('5|mason123')).toEqual(['Please check your mailbox before deleting your account!']);
  });

  it('5|id rejects an unknown account ID', () => {
    expect(new PipeHarness().connect().send('5|nobody123')).toEqual(['User Not Found!']);
  });

  it('4|id and 5|id require a login if the account has a password', () => {
    const chat = new PipeHarness();
    chat.connect().send('1|mason|secret');
    expect(chat.connect().send('4|mason123', '5|mason123')).toEqual([
      'Please login as this account first',
      'Please login as this account first',
    ]);
  });

  it('bye closes the connection, and keeps the account and its mailbox', () => {
    const chat = new PipeHarness();
    const mason = chat.createUser('mason');
    expect(mason.send('bye')).toEqual(['Goodbye']);
    expect(mason.isClosed).toBe(true);
    chat.createUser('wayne').send('3|mason|hi');
    expect(chat.connect().send('4|mason123')).toEqual([
      'undelivered message for user ID mason123: ',
      'wayne sends: hi',
    ]);
  });

  it('help lists one command per line, and no line looks like a message', () => {
    const help = new PipeHarness().connect().send('help');
    const commandNames = help.map((line) => line.split(/[| ]/)[0]);
    expect(commandNames.filter((name) => /^\d$/.test(name ?? ''))).toEqual(['1', '0', '2', '3', '4', '5']);
    expect(commandNames).toEqual(expect.arrayContaining(['create', 'members', 'history', 'search', 'who']));
    expect(commandNames.at(-1)).toBe('bye');

    // A message looks like `name: text`.
    for (const line of help) expect(line).not.toMatch(/^[\w.-]+: /);
  });

  it('closes the connection of an IRC client with an IRC ERROR line', () => {
    const client = new PipeHarness().connect();
    expect(client.send('CAP LS 302', 'NICK ann', 'USER ann 0 * :Ann')).toEqual([
      'ERROR :This is a Conclave chat, not an IRC server. Connect with nc and type help.',
    ]);
    expect(client.isClosed).toBe(true);

    const other = new PipeHarness({ ircAddress: 'localhost:6676' }).connect();
    expect(other.send('NICK ann')).toEqual([
      'ERROR :This port is not for IRC clients. Connect to localhost:6676',
    ]);
  });

  it('bye closes a connection that never logged in', () => {
    const person = new PipeHarness().connect();
    expect(person.send('bye', '2')).toEqual(['Goodbye']);
    expect(person.isClosed).toBe(true);
  });

  it.each([
    ['', 'the line is empty'],
    ['7', '"7" is no command: type help to see the commands'],
    ['hallo', '"hallo" is no command: type help to see the commands'],
    ['hello', '"hello" is no command: type help to see the commands'],
    ['1', 'the name is missing, as in 1|name or 1|name|password'],
    ['1|', 'the name is missing, as in 1|name or 1|name|password'],
    ['0|', 'the account ID is missing, as in 0|id or 0|id|password'],
    ['3', 'the recipient is missing, as in 3|to|text'],
    ['3||x', 'the recipient is missing, as in 3|to|text'],
    ['3|wayne', 'the text is missing, as in 3|to|text'],
    ['3|wayne|', 'the text is missing, as in 3|to|text'],
    ['4', 'the account ID is missing, as in 4|id'],
    ['4|a|b', '"a|b" is not an account ID, as in 4|id'],
    ['5|', 'the account ID is missing, as in 5|id'],
    ['6|x', '"x" is not the number of a message, as in 6|17'],
    ['bye|now', 'bye stands alone'],
    ['|x', 'the command is missing before the first |'],
    ['#|2', 'a tag is # and 1 to 64 of A-Z a-z 0-9 _ - and a |, as in #7|2'],
  ])('rejects the invalid line "%s" with the reason', (line, reason) => {
    expect(new PipeHarness().connect().send(line)).toEqual([
      `Please give a valid input as instructed in the documentation: ${reason}`,
    ]);
  });

  it('stays usable after an error', () => {
    expect(new PipeHarness().connect().send('nonsense', '2')[1]).toBe('Showing all accounts: ');
  });
});
