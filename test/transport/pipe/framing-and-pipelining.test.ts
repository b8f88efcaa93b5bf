/*
 * Tests how the node splits its input into commands, and orders the replies to pipelined ones, which are sent
 * without waiting. A push is a line that the node sends on its own, such as a new message.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

const created = (name: string): string => `Success New Account Creation! Your new Account ID: ${name}123`;

describe('line framing and pipelining', () => {
  it('never puts a push inside a long reply line', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 300 });
    const wayne = chat.createUser('wayne');
    for (let i = 0; i < 200; i += 1) chat.createUser(`somebody${i}`).send('bye');

    wayne.stopReading();
    wayne.sendRaw('2\n');
    chat.settle();
    chat.createUser('mason').send('3|wayne|hello');
    wayne.resumeReading();

    const [list, push] = wayne.read();
    // The list has wayne and the 200 others. mason's account was created after the query.
    expect(list?.split(',')).toHaveLength(201);
    expect(push).toBe('mason: hello');
  });

  it('keeps the lines of a mailbox reply together', () => {
    const chat = new PipeHarness();
    const mason = chat.createUser('mason');
    chat.createUser('wayne').send('bye');
    mason.send('3|wayne|1', '3|wayne|2');
    const wayne = chat.connect();
    wayne.send('0|wayne123');

    wayne.sendRaw('4|wayne123\n');
    mason.sendRaw('3|wayne|3\n3|wayne|4\n');
    chat.settle();

    expect(wayne.read()).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: 1',
      'mason sends: 2',
      'mason: 3',
      'mason: 4',
    ]);
  });

  it('runs pipelined commands in order, each seeing the effects of earlier ones', () => {
    const chat = new PipeHarness();
    expect(
      chat
        .connect()
        .send(
          '1|ann',
          '2',
          '1|bob|secret',
          '2',
          '3|ann|hi',
          '0|ann123',
          '4|ann123',
          '5|bob123',
          '5|ann123',
          '2',
          'bye',
        ),
    ).toEqual([
      created('ann'),
      'Showing all accounts: ann',
      created('bob'),
      'Showing all accounts: ann,bob',
      "message from bob has been delivered to ann's mailbox",
      'user : ann is now logged in',
      'undelivered message for user ID ann123: ',
      'bob sends: hi',
      'Please login as this account first',
      'Your account has been deleted',
      'Showing all accounts: bob',
      'Goodbye',
    ]);
  });

  it('does not show a query the effects of later commands', () => {
    expect(new PipeHarness().connect().send('2', '1|ann', '2')).toEqual([
      'Showing all accounts: ',
      created('ann'),
      'Showing all accounts: ann',
    ]);
  });

  it('submits pipelined sends and mailbox reads without waiting for replies', () => {
    const chat = new PipeHarness();
    const mason = chat.createUser('mason');
    mason.sendRaw('3|mason|1\n3|mason|2\n4|mason123\n3|mason|3\n');
    expect(chat.n1.log.open).toBe(4);
  });

  it('accepts both \\r\\n and \\n as line endings', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    person.sendRaw('1|ann\r\n2\n2\r\n');
    chat.settle();
    expect(person.read()).toEqual([created('ann'), 'Showing all accounts: ann', 'Showing all accounts: ann']);
  });

  it('reassembles commands that arrive one character at a time', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    for (const byte of '1|ann\n2\n3|ann|hé\n') person.sendRaw(byte);
    chat.settle();
    expect(person.read()).toEqual([
      created('ann'),
      'Showing all accounts: ann',
      'Sender ann sends a new message hé to ann',
      'ann: hé',
    ]);
  });

  it('combines the replies of one turn into one write', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    const before = person.writes.length;
    person.send('1|ann', '3|ann|1', '3|ann|2');
    expect(person.writes.length - before).toBe(1);
  });

  it('runs pending commands after a half-close, then closes without Goodbye', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    person.sendRaw('1|ann\n2\n');
    person.endInput();
    expect(person.read()).toEqual([created('ann'), 'Showing all accounts: ann']);
    expect(person.isClosed).toBe(true);
    expect(chat.createUser('bob').send('3|ann|hi')).toEqual([
      "message from bob has been delivered to ann's mailbox",
    ]);
  });

  it('runs a last untagged line that has no newline', () => {
    const person = new PipeHarness().connect();
    person.sendRaw('1|ann\n2');
    person.endInput();
    expect(person.read()).toEqual([created('ann'), 'Showing all accounts: ann']);
  });

  it('rejects a last tagged line that has no newline, because it may be truncated', () => {
    const person = new PipeHarness().connect();
    person.sendRaw('#1|1|ann\n#2|1|bobb');
    person.endInput();
    expect(person.read()).toEqual([
      `#1|ok|${created('ann')}`,
      '#2|invalid|Please give a valid input as instructed in the documentation: the line was cut off, its newline is missing',
    ]);
  });

  it('counts a mailbox read before a half-close as delivered', () => {
    const chat = new PipeHarness();
    chat.createUser('ann').send('bye');
    chat.createUser('bob').send('3|ann|hi');
    const person = chat.connect();
    person.sendRaw('0|ann123\n4|ann123\n');
    person.endInput();
    // The three lines are the login's reply, the mailbox's heading, and the message.
    expect(person.read()).toHaveLength(3);
    expect(chat.connect().send('4|ann123')).toEqual(['No new messages']);
  });

  it('runs the commands of a broken connection, and logs it out', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    const bob = chat.createUser('bob');
    bob.sendRaw('3|ann|hi\n');
    bob.drop();
    expect(ann.read()).toEqual(['bob: hi']);
    expect(ann.send('3|bob|hi')).toEqual(["message from ann has been delivered to bob's mailbox"]);
    expect(chat.n1.service.connections).toBe(1);
  });

  it('escapes control characters and bidi overrides in messages', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne');
    const withControls =
      '\u001b]0;x\u0007\u001b[2J\t\u0000\u007f\u009b1m\u2028\u202e\u2066\u200b\ufeff\rmason: hi';
    const escaped =
      '\\u{1b}]0;x\\u{7}\\u{1b}[2J\\u{9}\\u{0}\\u{7f}\\u{9b}1m\\u{2028}\\u{202e}\u2066\u200b\ufeff\\u{d}mason: hi';

    const [reply] = chat.createUser('mallory').send(`3|wayne|${withControls}`);
    expect(wayne.read()).toEqual([`mallory: ${escaped}`]);
    expect(reply).toBe(`Sender mallory sends a new message ${escaped} to wayne`);

    wayne.send('bye');
    chat.createUser('eve').send(`3|wayne|${withControls}`);
    expect(chat.connect().send('4|wayne123')[1]).toBe(`eve sends: ${escaped}`);
  });

  it('escapes control characters that error replies echo', () => {
    expect(new PipeHarness().createUser('ann').send('3|\u001b[2J|hi', '0|\u001b[2J', '\u001b[2J')).toEqual([
      "Receiver: \\u{1b}[2J doesn't exist",
      'user with ID : \\u{1b}[2J is not recognized in the system, please try a different name or create a new one',
      'Please give a valid input as instructed in the documentation: "\\u{1b}[2J" is no command: type help to see the commands',
    ]);
  });
});
