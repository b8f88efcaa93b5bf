import { expect, test } from 'vitest';
import {
  LineReader,
  formatIrcLine,
  fromIrc,
  parseIrcLine,
  textCapacity,
  toIrc,
} from '../../../src/transport/irc/irc-line.ts';

test('a line is taken apart into tags, command and parameters', () => {
  const line = parseIrcLine('@label=7;+x=a\\sb\\:c :me privmsg  #lobby :hello  all');
  expect(line?.command).toBe('PRIVMSG');
  expect(line?.params).toEqual(['#lobby', 'hello  all']);
  expect([...(line?.tags ?? [])]).toEqual([
    ['label', '7'],
    ['+x', 'a b;c'],
  ]);
  expect(parseIrcLine('   ')).toBe(null);
  expect(parseIrcLine('PRIVMSG #a :')?.params).toEqual(['#a', '']);
});

test('a text has a colon before it even if it is one word, as simple programs look for it', () => {
  const written = (command: string, ...params: readonly string[]): string =>
    formatIrcLine({ source: 'ann!ann@x', command, params }, 'n1').trim();
  expect(written('PRIVMSG', '#a', '!help')).toBe(':ann!ann@x PRIVMSG #a :!help');
  expect(written('PING', 'x')).toBe('PING :x');
  expect(written('CAP', '*', 'ACK', 'sasl')).toBe(':ann!ann@x CAP * ACK :sasl');
  expect(written('353', 'bob', '=', '#a', '@ann')).toBe(':ann!ann@x 353 bob = #a :@ann');
  expect(written('PART', '#a')).toBe(':ann!ann@x PART #a');
  expect(written('324', 'bob', '#a', '+n')).toBe(':ann!ann@x 324 bob #a +n');
});

test('nothing that acts on a terminal gets into a line, wherever it stands', () => {
  const written = (command: string, ...params: readonly string[]): string =>
    formatIrcLine({ source: 'ann!ann@x', command, params }, 'n1').slice(0, -2);
  const evil = 'a\u{1b}[2J\u{7}b\u{9b}c\u{202e}d';
  const shown = 'a\\u{1b}[2J\\u{7}b\\u{9b}c\\u{202e}d';
  expect(written('KICK', '#a', 'bob', evil)).toBe(`:ann!ann@x KICK #a bob :${shown}`);
  expect(written('311', 'bob', 'ann', 'ann', 'conclave', '*', evil)).toContain(` * :${shown}`);
  expect(written('401', 'bob', evil, 'No such nick')).toBe(`:ann!ann@x 401 bob ${shown} :No such nick`);
  expect(written('PRIVMSG', '#a', `\u{1}ACTION ${evil}\u{1}`)).toBe(
    `:ann!ann@x PRIVMSG #a :\u{1}ACTION ${shown}\u{1}`,
  );
  expect(written('401', 'bob', ':x', 'No such nick')).toBe(':ann!ann@x 401 bob x :No such nick');
  expect(written('401', 'bob', '', 'No such nick')).toBe(':ann!ann@x 401 bob * :No such nick');
});

test('no line is longer than IRC allows, and none is cut within a character', () => {
  for (const letter of ['x', 'é', '語', '👩‍👩‍👧‍👦']) {
    const line = formatIrcLine({ command: 'TOPIC', params: ['#a', letter.repeat(600)] }, 'n1');
    expect(Buffer.byteLength(line)).toBeLessThanOrEqual(512);
    expect(Buffer.byteLength(line)).toBeGreaterThan(480);
    expect(line.slice(line.indexOf(' :') + 2, -2).replaceAll(letter, '')).toBe('');
  }
});

test('what a client can say in one line reaches others whole, and nothing longer does', () => {
  const source = 'ann!ann@x';
  for (const letter of ['a', '😃']) {
    // With neither a colon nor spaces, as a program may send it.
    const said = letter.repeat((512 - 'PRIVMSG bob \r\n'.length) / Buffer.byteLength(letter));
    expect(Buffer.byteLength(said)).toBeLessThanOrEqual(textCapacity('PRIVMSG', 'bob', source).line);
    const line = formatIrcLine({ source, command: 'PRIVMSG', params: ['bob', said] }, 'n1');
    expect(line).toBe(`:${source} PRIVMSG bob :${said}\r\n`);
    const longer = formatIrcLine({ source, command: 'PRIVMSG', params: ['bob', `${said}${letter}`] }, 'n1');
    expect(longer).toBe(line);
  }
  const piece = 'a'.repeat(textCapacity('PRIVMSG', 'bob', source).piece);
  expect(formatIrcLine({ source, command: 'PRIVMSG', params: ['bob', piece] }, 'n1')).toHaveLength(512);
});

test('no text can end its line or begin another', () => {
  const text = formatIrcLine({ source: 'ann!ann@x', command: 'PRIVMSG', params: ['#a', 'hi\r\nQUIT'] }, 'n1');
  expect(text).toBe(':ann!ann@x PRIVMSG #a :hi QUIT\r\n');
});

test('colours and requests between programs do not get into the chat, actions do', () => {
  expect(fromIrc('\u{3}04,12red\u{3} \u{2}bold\u{f}')).toBe('red bold');
  expect(fromIrc('\u{1}ACTION waves\u{1}')).toBe('/me waves');
  expect(fromIrc('\u{1}VERSION\u{1}')).toBe(null);
  expect(toIrc('/me waves', 100)).toEqual(['\u{1}ACTION waves\u{1}']);
});

test('a long text becomes several lines, between words and never within a character', () => {
  const text = `${'word '.repeat(30)}👩‍👩‍👧‍👦`.repeat(3);
  const pieces = toIrc(text, 80);
  expect(pieces.join('')).toBe(text);
  for (const piece of pieces) expect(Buffer.byteLength(piece)).toBeLessThanOrEqual(80);
  expect(pieces.slice(0, -1).every((piece) => piece.endsWith(' '))).toBe(true);
  expect(toIrc('one\ntwo\n\nthree \\n', 80)).toEqual(['one', 'two', 'three \\n']);
});

test('a line that is too long or no UTF-8 is named and skipped, however it arrives', () => {
  const reader = new LineReader();
  const read = (text: string | Buffer): string[] => {
    reader.push(Buffer.from(text));
    const kinds: string[] = [];
    for (let line = reader.next(); line !== null; line = reader.next()) kinds.push(line.kind);
    return kinds;
  };
  expect(read('PING a\r\nPI')).toEqual(['line']);
  expect(read('NG b\n')).toEqual(['line']);
  expect(read(`${'x'.repeat(511)}\r\nPING c\r\n`)).toEqual(['too-long', 'line']);
  expect(read('y'.repeat(9_000))).toEqual(['too-long']);
  expect(read('yyy\r\nPING d\r\n')).toEqual(['line']);
  expect(read(Buffer.from([0x50, 0x20, 0xff, 0x0a]))).toEqual(['not-utf8']);
});
