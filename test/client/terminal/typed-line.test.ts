/*
 * `readTypedLine` parses one line typed into the terminal client. In the mode `script`, a line may be a raw
 * protocol command, but in the mode `person` it never is.
 */

import { describe, expect, it } from 'vitest';
import {
  passwordPromptFor,
  readTypedLine,
  type ParseContext,
} from '../../../src/client/terminal/typed-line.ts';

const noConversation: ParseContext = { mode: 'script', currentConversation: null, login: null };
const withWayne: ParseContext = { mode: 'script', currentConversation: 'wayne', login: 'mason123' };

/**
 * Parses a typed line. Returns the protocol line to send, or else the kind of action ('explain' prints a
 * usage hint). Command 1 creates an account, 2 lists accounts, 3 sends a message, 4 reads the mailbox and 5
 * deletes an account.
 */
const parse = (typed: string, context = withWayne): unknown => {
  const action = readTypedLine(typed, context);
  if (action.kind === 'delete') return `delete ${action.id}`;
  return action.kind === 'send' ? action.line : action.kind;
};

describe('readTypedLine', () => {
  it.each([
    ['5|kim123', '3|wayne|5|kim123'],
    ['1|apples|3 kg', '3|wayne|1|apples|3 kg'],
    ['2', '3|wayne|2'],
    ['/raw 5|kim123', 'raw'],
    ['/leave', 'explain'],
    ['/leave #hall', 'leave|#hall'],
    ['/search a word', 'search|a word'],
  ])('parses %j from a user in a conversation with wayne as %j', (typed, expected) => {
    expect(parse(typed, { ...withWayne, mode: 'person' })).toBe(expected);
  });

  it.each([
    ['/thread', 'thread|20'],
    ['/thread ann', 'thread|17'],
    ['/reply see you', 'reply|20|see you'],
    ['/reply ann see you', 'reply|17|see you'],
    ['/reply ann', 'reply|20|ann'],
    ['/reply 17 see you', 'reply|17|see you'],
    ['/reply', 'explain'],
    ['/react 👍', 'react|20|👍'],
    ['/react ann +1', 'react|17|👍'],
    ['/react :tada:', 'react|20|🎉'],
    ['/pin', 'pin|21'],
    ['/pin ann', 'pin|17'],
    ['/pin eve', 'explain'],
    ['/unpin 17', 'unpin|17'],
    ['/unpin', 'explain'],
    ['/mute', 'notify|#den|none'],
    ['/unmute', 'notify|#den|mentions'],
    ['/invite @ann', 'invite|#den|ann'],
    ['/invite ann #hall', 'invite|#hall|ann'],
    ['/rename #hall', 'room|#den|name|#hall'],
    ['/ban ann', 'rank|#den|ann|banned'],
    ['/topic ask in #hall', 'topic|#den|ask in #hall'],
    ['/topic -', 'topic|#den|'],
    ['/topic', 'explain'],
    ['/away', 'profile|away|'],
    ['/away at lunch', 'profile|away|at lunch'],
    ['/name', 'explain'],
    ['/people', 'people|'],
  ])('parses %j in #den, after messages 17 (ann), 20 (ben) and 21 (own), as %j', (typed, expected) => {
    // Resolves an author or an ID to a message ID. With no word, it returns the last message.
    const find = (word: string | null, by: 'anybody' | 'others') =>
      word === null ? (by === 'others' ? 20 : 21) : { ann: 17, '17': 17 }[word];
    expect(parse(typed, { mode: 'person', currentConversation: '#den', login: 'mason123', find })).toBe(
      expected,
    );
  });

  it('requires a message ID for /react and /reply in a script', () => {
    expect(parse('/react 17 👍')).toBe('react|17|👍');
    expect(parse('/reply hello')).toBe('explain');
  });

  it("never treats a user's text as a protocol command, even with no conversation open", () => {
    for (const typed of ['5|kim123', '1|apples'])
      expect(parse(typed, { ...noConversation, mode: 'person' })).toBe('explain');
  });

  it.each([
    ['3|wayne|hello', '3|wayne|hello'],
    ['1|mason', '1|mason'],
    ['2', '2'],
    ['9|what', '9|what'],
    ['/create mason', '1|mason'],
    ['/create mason two words', '1|mason|two words'],
    ['/list', '2'],
    ['/list J.*', '2|J.*'],
    ['/read wayne123', '4|wayne123'],
    ['/delete wayne123', 'delete wayne123'],
    ['bye', 'quit'],
    ['/quit', 'quit'],
    ['/exit', 'quit'],
    ['/help', 'help'],
    ['   ', 'nothing'],
    ['hello', 'explain'],
    ['/read', 'explain'],
    ['/dance', 'explain'],
    ['/create', 'explain'],
    ['/login', 'explain'],
    ['/to', 'explain'],
  ])('parses %j from a script with no conversation open as %j', (typed, expected) => {
    expect(parse(typed, noConversation)).toBe(expected);
  });

  it.each([
    ['hello there', '3|wayne|hello there'],
    ['a|b', '3|wayne|a|b'],
    ['bye', '3|wayne|bye'],
    ['2', '3|wayne|2'],
    ['//shrug', '3|wayne|/shrug'],
    ['3|ann|hello', '3|ann|hello'],
    ['/read', '4|mason123'],
    ['/delete', 'delete mason123'],
  ])('parses %j from a script in a conversation with wayne as %j', (typed, expected) => {
    expect(parse(typed)).toBe(expected);
  });

  it('keeps the password of a login as it was typed', () => {
    expect(readTypedLine('/login wayne123 a|b c', noConversation)).toEqual({
      kind: 'login',
      id: 'wayne123',
      password: 'a|b c',
    });
  });

  it('accepts a name or an ID after /login', () => {
    expect(readTypedLine('/login ann', noConversation)).toEqual(
      readTypedLine('/login ann123', noConversation),
    );
  });

  it('opens a conversation with /to', () => {
    expect(readTypedLine('/to ann', withWayne)).toMatchObject({ kind: 'partner', name: 'ann' });
  });

  // `first` is a command to send before the conversation opens. `rewrite` edits or deletes the last message.
  it.each([
    ['/to @ann: see you, bye', { name: 'ann', text: 'see you, bye', first: null }],
    ['/to #den', { name: '#den', text: '', first: null }],
    ['/join den', { name: '#den', text: '', first: 'join|#den' }],
    ['/create #den', { name: '#den', text: '', first: 'create|#den' }],
    ['/create #den all  invited', { name: '#den', text: '', first: 'create|#den|all|invited' }],
    ['/create #den of mine', { kind: 'explain' }],
    ['/join', { kind: 'explain' }],
    ['/history', { conversation: 'wayne', count: 20 }],
    ['/history 50', { conversation: 'wayne', count: 50 }],
    ['/history ann', { conversation: 'ann', count: 20 }],
    ['/history #den 5', { conversation: '#den', count: 5 }],
    ['/edit see | you', { kind: 'rewrite', line: 'edit|7|see | you', text: 'see | you' }],
    ['/edit', { kind: 'explain' }],
    ['/undo', { kind: 'rewrite', line: 'delete|7', text: null }],
    ['/quit see you', { kind: 'quit' }],
    ['/login ann secret', { kind: 'explain' }],
  ])('parses %j from a user whose last message has the ID 7', (typed, expected) => {
    expect(readTypedLine(typed, { ...withWayne, mode: 'person', last: { id: 7 } })).toMatchObject(expected);
  });
});

describe('passwordPromptFor', () => {
  it.each([
    ['/login anna', 'Password for anna (Enter: none): '],
    ['/create anna ', 'Password for anna (Enter: none): '],
    ['/create #den', null],
    ['/login anna secret', null],
    ['/login', null],
    ['login anna', null],
  ])('returns a prompt only for an account name without a password: %s', (typed, prompt) => {
    expect(passwordPromptFor(typed, { login: null })).toBe(prompt);
  });
});

describe('/create NAME while logged in', () => {
  const ann = { mode: 'person', currentConversation: null, login: 'ann123' } as const;

  it('suggests creating a room instead, and does not prompt for a password', () => {
    expect(passwordPromptFor('/create lobby', ann)).toBeNull();
    expect(readTypedLine('/create lobby', ann)).toEqual({
      kind: 'explain',
      text: expect.stringContaining('/create #lobby, which creates a room'),
    });
  });

  it('creates the account if the command is repeated', () => {
    const again = { ...ann, isRepeated: true };
    expect(passwordPromptFor('/create lobby', again)).toBe('Password for lobby (Enter: none): ');
    expect(readTypedLine('/create lobby', again)).toEqual({ kind: 'create', name: 'lobby' });
  });

  it('creates the account without confirmation in a script', () => {
    expect(readTypedLine('/create lobby', { ...ann, mode: 'script' })).toMatchObject({ line: '1|lobby' });
  });
});
