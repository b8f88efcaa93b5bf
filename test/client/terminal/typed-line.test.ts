import { describe, expect, it } from 'vitest';
import {
  passwordQuestion,
  readTypedLine,
  type ParseContext,
} from '../../../src/client/terminal/typed-line.ts';

const alone: ParseContext = { who: 'script', partner: null, login: null };
const inTalk: ParseContext = { who: 'script', partner: 'wayne', login: 'mason123' };

const line = (typed: string, situation = inTalk): unknown => {
  const wanted = readTypedLine(typed, situation);
  if (wanted.kind === 'delete') return `delete ${wanted.id}`;
  return wanted.kind === 'send' ? wanted.line : wanted.kind;
};

describe('a typed line', () => {
  it.each([
    ['5|kim123', '3|wayne|5|kim123'],
    ['1|apples|3 kg', '3|wayne|1|apples|3 kg'],
    ['2', '3|wayne|2'],
    ['/raw 5|kim123', 'raw'],
    ['/leave', 'explain'],
    ['/leave #hall', 'leave|#hall'],
    ['/search a word', 'search|a word'],
  ])('%j, typed by a person in a talk with wayne, is %j', (typed, meant) => {
    expect(line(typed, { ...inTalk, who: 'person' })).toBe(meant);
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
  ])('%j, typed in #den after ann wrote 17, ben 20 and I 21, is %j', (typed, meant) => {
    const find = (word: string | null, by: 'anybody' | 'others') =>
      word === null ? (by === 'others' ? 20 : 21) : { ann: 17, '17': 17 }[word];
    expect(line(typed, { who: 'person', partner: '#den', login: 'mason123', find })).toBe(meant);
  });

  it('of a script names messages by their numbers', () => {
    expect(line('/react 17 👍')).toBe('react|17|👍');
    expect(line('/reply hello')).toBe('explain');
  });

  it('of a person who talks to nobody is never a command of the protocol', () => {
    for (const typed of ['5|kim123', '1|apples'])
      expect(line(typed, { ...alone, who: 'person' })).toBe('explain');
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
  ])('%j, said to nobody, is %j', (typed, meant) => {
    expect(line(typed, alone)).toBe(meant);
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
  ])('%j, in a talk with wayne, is %j', (typed, meant) => {
    expect(line(typed)).toBe(meant);
  });

  it('keeps the password of a login as it was typed', () => {
    expect(readTypedLine('/login wayne123 a|b c', alone)).toEqual({
      kind: 'login',
      id: 'wayne123',
      password: 'a|b c',
    });
  });

  it('logs in by a name as well as by an ID', () => {
    expect(readTypedLine('/login ann', alone)).toEqual(readTypedLine('/login ann123', alone));
  });

  it('names the partner', () => {
    expect(readTypedLine('/to ann', inTalk)).toMatchObject({ kind: 'partner', name: 'ann' });
  });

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
  ])('%j, typed by a person whose last message was 7, is understood', (typed, meant) => {
    expect(readTypedLine(typed, { ...inTalk, who: 'person', last: { id: 7 } })).toMatchObject(meant);
  });
});

describe('a password', () => {
  it.each([
    ['/login anna', 'Password for anna (Enter: none): '],
    ['/create anna ', 'Password for anna (Enter: none): '],
    ['/create #den', null],
    ['/login anna secret', null],
    ['/login', null],
    ['login anna', null],
  ])('is asked for at once after %s, or not', (typed, question) => {
    expect(passwordQuestion(typed, { login: null })).toBe(question);
  });
});

describe('/create NAME of somebody who has an account', () => {
  const ann = { who: 'person', partner: null, login: 'ann123' } as const;

  it('asks first whether a room was meant, and for no password: what is typed next is none', () => {
    expect(passwordQuestion('/create lobby', ann)).toBeNull();
    expect(readTypedLine('/create lobby', ann)).toEqual({
      kind: 'explain',
      text: expect.stringContaining('/create #lobby, which creates a room'),
    });
  });

  it('makes the account when it is said again', () => {
    const again = { ...ann, isRepeated: true };
    expect(passwordQuestion('/create lobby', again)).toBe('Password for lobby (Enter: none): ');
    expect(readTypedLine('/create lobby', again)).toEqual({ kind: 'create', name: 'lobby' });
  });

  it('is a command like any other in a script', () => {
    expect(readTypedLine('/create lobby', { ...ann, who: 'script' })).toMatchObject({ line: '1|lobby' });
  });
});
