/*
 * Parsing and formatting of IRC lines, and conversion of message texts: `fromIrc` to the chat's form, and
 * `toIrc(text, maxBytes)` to the texts of one or more IRC lines. `\u{1}` delimits a CTCP message such as
 * ACTION.
 */

import { expect, test } from 'vitest';
import {
  LineReader,
  formatIrcLine,
  fromIrc,
  parseIrcLine,
  textCapacity,
  toIrc,
} from '../../../src/transport/irc/irc-line.ts';

test('parseIrcLine splits a line into tags, command and parameters', () => {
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

test('formatIrcLine puts a colon before a one-word text, because simple clients expect it', () => {
  const format = (command: string, ...params: readonly string[]): string =>
    formatIrcLine({ source: 'ann!ann@x', command, params }, 'n1').trim();
  expect(format('PRIVMSG', '#a', '!help')).toBe(':ann!ann@x PRIVMSG #a :!help');
  expect(format('PING', 'x')).toBe('PING :x');
  expect(format('CAP', '*', 'ACK', 'sasl')).toBe(':ann!ann@x CAP * ACK :sasl');
  expect(format('353', 'bob', '=', '#a', '@ann')).toBe(':ann!ann@x 353 bob = #a :@ann');
  expect(format('PART', '#a')).toBe(':ann!ann@x PART #a');
  expect(format('324', 'bob', '#a', '+n')).toBe(':ann!ann@x 324 bob #a +n');
});

test('formatIrcLine escapes terminal control characters in every parameter', () => {
  const format = (command: string, ...params: readonly string[]): string =>
    formatIrcLine({ source: 'ann!ann@x', command, params }, 'n1').slice(0, -2);
  const withControls = 'a\u{1b}[2J\u{7}b\u{9b}c\u{202e}d';
  const escaped = 'a\\u{1b}[2J\\u{7}b\\u{9b}c\\u{202e}d';
  expect(format('KICK', '#a', 'bob', withControls)).toBe(`:ann!ann@x KICK #a bob :${escaped}`);
  expect(format('311', 'bob', 'ann', 'ann', 'conclave', '*', withControls)).toContain(` * :${escaped}`);
  expect(format('401', 'bob', withControls, 'No such nick')).toBe(
    `:ann!ann@x 401 bob ${escaped} :No such nick`,
  );
  expect(format('PRIVMSG', '#a', `\u{1}ACTION ${withControls}\u{1}`)).toBe(
    `:ann!ann@x PRIVMSG #a :\u{1}ACTION ${escaped}\u{1}`,
  );

  // A parameter before the last can neither start with a colon nor be empty.
  expect(format('401', 'bob', ':x', 'No such nick')).toBe(':ann!ann@x 401 bob x :No such nick');
  expect(format('401', 'bob', '', 'No such nick')).toBe(':ann!ann@x 401 bob * :No such nick');
});

test('formatIrcLine truncates to 512 bytes without splitting a character', () => {
  for (const letter of ['x', 'é', '語', '👩‍👩‍👧‍👦']) {
    const line = formatIrcLine({ command: 'TOPIC', params: ['#a', letter.repeat(600)] }, 'n1');
    expect(Buffer.byteLength(line)).toBeLessThanOrEqual(512);
    // At most one character's space is left unused, and the family emoji has 25 bytes.
    expect(Buffer.byteLength(line)).toBeGreaterThan(480);
    // The text, between the colon and CRLF, consists of whole characters.
    expect(line.slice(line.indexOf(' :') + 2, -2).replaceAll(letter, '')).toBe('');
  }
});

test('formatIrcLine relays the longest text that a client can send, and truncates a longer one', () => {
  // `textCapacity` gives the longest text that is relayed unsplit (`line`), and the longest that fits into
  // 512 bytes together with its sender (`piece`).
  const source = 'ann!ann@x';
  for (const letter of ['a', '😃']) {
    // The longest possible text has neither a leading colon nor spaces.
    const longestText = letter.repeat((512 - 'PRIVMSG bob \r\n'.length) / Buffer.byteLength(letter));
    expect(Buffer.byteLength(longestText)).toBeLessThanOrEqual(textCapacity('PRIVMSG', 'bob', source).line);
    const line = formatIrcLine({ source, command: 'PRIVMSG', params: ['bob', longestText] }, 'n1');
    expect(line).toBe(`:${source} PRIVMSG bob :${longestText}\r\n`);

    // One more character is cut off again.
    const longer = formatIrcLine(
      { source, command: 'PRIVMSG', params: ['bob', `${longestText}${letter}`] },
      'n1',
    );
    expect(longer).toBe(line);
  }

  const piece = 'a'.repeat(textCapacity('PRIVMSG', 'bob', source).piece);
  expect(formatIrcLine({ source, command: 'PRIVMSG', params: ['bob', piece] }, 'n1')).toHaveLength(512);
});

test('formatIrcLine replaces line breaks in a text, so that it cannot inject a command', () => {
  const text = formatIrcLine({ source: 'ann!ann@x', command: 'PRIVMSG', params: ['#a', 'hi\r\nQUIT'] }, 'n1');
  expect(text).toBe(':ann!ann@x PRIVMSG #a :hi QUIT\r\n');
});

test('fromIrc drops colors and CTCP requests, and ACTION converts to and from /me', () => {
  expect(fromIrc('\u{3}04,12red\u{3} \u{2}bold\u{f}')).toBe('red bold');
  expect(fromIrc('\u{1}ACTION waves\u{1}')).toBe('/me waves');
  expect(fromIrc('\u{1}VERSION\u{1}')).toBe(null);
  expect(toIrc('/me waves', 100)).toEqual(['\u{1}ACTION waves\u{1}']);
});

test('toIrc splits a long text between words, never within a character', () => {
  const text = `${'word '.repeat(30)}👩‍👩‍👧‍👦`.repeat(3);
  const pieces = toIrc(text, 80);
  expect(pieces.join('')).toBe(text);
  for (const piece of pieces) expect(Buffer.byteLength(piece)).toBeLessThanOrEqual(80);
  expect(pieces.slice(0, -1).every((piece) => piece.endsWith(' '))).toBe(true);

  // Line breaks split a text too, and empty lines are dropped.
  expect(toIrc('one\ntwo\n\nthree \\n', 80)).toEqual(['one', 'two', 'three \\n']);
});

test('LineReader reports and skips overlong and non-UTF-8 lines, even across chunks', () => {
  const reader = new LineReader();
  const read = (text: string | Buffer): string[] => {
    reader.push(Buffer.from(text));
    const kinds: string[] = [];
    for (let line = reader.next(); line !== null; line = reader.next()) kinds.push(line.kind);
    return kinds;
  };
  expect(read('PING a\r\nPI')).toEqual(['line']);
  expect(read('NG b\n')).toEqual(['line']);
  // With CRLF, this line has 513 bytes, one more than IRC allows.
  expect(read(`${'x'.repeat(511)}\r\nPING c\r\n`)).toEqual(['too-long', 'line']);
  // A long line is reported before its end arrives, and that end is then skipped.
  expect(read('y'.repeat(9_000))).toEqual(['too-long']);
  expect(read('yyy\r\nPING d\r\n')).toEqual(['line']);
  expect(read(Buffer.from([0x50, 0x20, 0xff, 0x0a]))).toEqual(['not-utf8']);
});
