/*
 * A request may start with `#tag|`. Its reply lines then start with `#tag|+|`, and the last one with
 * `#tag|code|`.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

describe('request tags', () => {
  it('adds the tag and a result code to the reply of any command', () => {
    const chat = new PipeHarness();
    expect(
      chat
        .connect()
        .send('#a|1|ann', '#b|1|ann', '#c|2', '#d|0|x', '#e|4|ann123', '#f|nonsense', '#_-Z9|bye'),
    ).toEqual([
      '#a|ok|Success New Account Creation! Your new Account ID: ann123',
      '#b|taken|Username ann already exists. Please try a different username.',
      '#c|ok|Showing all accounts: ann',
      '#d|not-found|user with ID : x is not recognized in the system, please try a different name or create a new one',
      '#e|ok|No new messages',
      '#f|invalid|Please give a valid input as instructed in the documentation: "nonsense" is no command: type help to see the commands',
      '#_-Z9|ok|Goodbye',
    ]);
  });

  it('accepts tags of 1 to 64 letters, digits, underscores and hyphens', () => {
    const person = new PipeHarness().connect();
    const longest = 'x'.repeat(64);
    expect(person.send(`#${longest}|2`)).toEqual([`#${longest}|ok|Showing all accounts: `]);
    for (const line of [`#${longest}x|2`, '#a b|2', '#|2', '#a']) {
      expect(person.send(line)[0]).toMatch(
        /^Please give a valid input as instructed in the documentation: a tag is /,
      );
    }
  });

  it('reports the ID, time and delivery state of a sent message before the final line', () => {
    const chat = new PipeHarness();
    const mason = chat.createUser('mason');
    chat.createUser('off').send('bye');
    // The state is `pushed` for an online recipient, and `kept` for a message that went to the mailbox.
    expect(mason.send('#1|3|mason|hi', '#2|3|off|hi', '#3|3|nobody|hi')).toEqual([
      '#1|+|id=1;at=2026-01-31T12:00:00.000Z;state=pushed',
      '#1|ok|Sender mason sends a new message hi to mason',
      '#2|+|id=2;at=2026-01-31T12:00:00.000Z;state=kept',
      "#2|ok|message from mason has been delivered to off's mailbox",
      "#3|not-found|Receiver: nobody doesn't exist",
      'mason: hi',
    ]);
  });

  it('tags every line of a multi-line reply', () => {
    const chat = new PipeHarness();
    chat.createUser('off').send('bye');
    chat.createUser('mason').send('3|off|1', '3|off|2');
    expect(chat.connect().send('#x|4|off123')).toEqual([
      '#x|+|undelivered message for user ID off123: ',
      '#x|+|mason sends: 1',
      '#x|ok|mason sends: 2',
    ]);
  });

  it('tags the error for an overlong or non-UTF-8 line', () => {
    const chat = new PipeHarness({ maxLineBytes: 100 });
    const person = chat.connect();
    person.sendRaw(`#7|3|x|${'y'.repeat(200)}\n`);
    // `#8|`, a byte that is not UTF-8, and a newline.
    person.sendRaw(new Uint8Array([0x23, 0x38, 0x7c, 0xff, 0x0a]));
    expect(person.read()).toEqual([]);
    chat.settle();
    expect(person.read()).toEqual([
      '#7|invalid|Please give a valid input as instructed in the documentation: the line is longer than 100 bytes',
      '#8|invalid|Please give a valid input as instructed in the documentation: the line is not valid UTF-8',
    ]);
  });

  it('replies ok, not-found or invalid to an account search', () => {
    const person = new PipeHarness().createUser('ann');
    expect(person.send('#1|2|a.n', '#2|2|b', '#3|2|(')).toEqual([
      '#1|ok|Account matched: ann',
      "#2|not-found|Account matched to: b doesn't exist",
      '#3|invalid|Please give a valid input as instructed in the documentation: "(" is not a valid pattern',
    ]);
  });

  it.each([
    ['denied', ['#x|3|a|b'], 'Please create or login your account first'],
    ['denied', ['1|p|pw', '1|q', '#x|4|p123'], 'Please login as this account first'],
    [
      'invalid',
      ['#x|6|1'],
      'Please give a valid input as instructed in the documentation: 6 is for the connection of a client, say hello first',
    ],
    [
      'not-empty',
      ['1|p', '1|q', '3|p|x', '#x|5|p123'],
      'Please check your mailbox before deleting your account!',
    ],
    ['not-found', ['#x|4|p123'], 'User not Found'],
    ['not-found', ['#x|5|p123'], 'User Not Found!'],
  ])('uses the result code %s for a matching failure', (code, lines, text) => {
    expect(
      new PipeHarness()
        .connect()
        .send(...lines)
        .at(-1),
    ).toBe(`#x|${code}|${text}`);
  });

  it('keeps pushes in the plain format on a tagged connection without hello', () => {
    const chat = new PipeHarness();
    const ann = chat.connect();
    ann.send('#1|1|ann');
    chat.createUser('bob').send('3|ann|hi');
    expect(ann.read()).toEqual(['bob: hi']);
  });
});
