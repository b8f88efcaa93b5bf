/*
 * `parseLine` reads one request of the pipe protocol, whose fields are separated by `|`. The oldest commands
 * are digits: 0 logs in, 1 creates an account, 2 lists accounts, 3 sends, 4 collects a mailbox, 5 deletes an
 * account and 6 acknowledges a message. A line may start with a tag, `#TAG|`, which its reply repeats.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { commandNumber, parseLine, unreadableLine } from '../../../src/chat/protocol/requests.ts';

const limits = { maxPatternLength: 128 };
const requestOf = (line: string) => parseLine(line, limits).request;

describe('parseLine', () => {
  it.each([
    ['1|ann', { kind: 'create', name: 'ann', password: null }],
    ['1|ann|', { kind: 'create', name: 'ann', password: null }],
    ['1|ann|a|b ', { kind: 'create', name: 'ann', password: 'a|b ' }],
    ['0|ann123', { kind: 'login', id: 'ann123', password: null }],
    ['0|ann123||', { kind: 'login', id: 'ann123', password: '|' }],
    ['2', { kind: 'list', pattern: null }],
    ['2|', { kind: 'list', pattern: null }],
    ['2|a|b', { kind: 'list', pattern: 'a|b' }],
    ['3|ann| |x', { kind: 'send', to: 'ann', text: ' |x' }],
    ['4|ann123', { kind: 'collect', id: 'ann123' }],
    ['5|ann123', { kind: 'delete', id: 'ann123' }],
    ['6|42', { kind: 'acknowledge', message: 42 }],
    ['bye', { kind: 'bye' }],
    [
      'hello|0123456789abcdefghij_-|3',
      { kind: 'hello', clientId: '0123456789abcdefghij_-', floor: 3, as: 'program' },
    ],
  ])('parses %s, with and without a tag', (line, request) => {
    expect(requestOf(line)).toEqual(request);
    expect(parseLine(`#t|${line}`, limits)).toEqual({ tag: 't', command: line, request });
  });

  it.each([
    [' 1 | kim ', '1|kim'],
    ['1| kim | a word ', '1|kim| a word '],
    ['0| kim123 |word', '0|kim123|word'],
    ['2| J.* ', '2|J.*'],
    ['3| jo | hello ', '3|jo| hello '],
    ['4 | jo123 ', '4|jo123'],
    ['5| jo123 ', '5|jo123'],
    ['\u{feff}2', '2'],
    ['Bye', 'bye'],
    ['bye ', 'bye'],
    ['quit', 'bye'],
    ['EXIT', 'bye'],
    ['HELP', 'help'],
    ['?', 'help'],
    ['/help', 'help'],
  ])('parses %j the same as %j', (typed, meant) => {
    expect(requestOf(typed)).toEqual(requestOf(meant));
    expect(requestOf(meant).kind).not.toBe('invalid');
  });

  it.each(['hello', 'Hello', 'HELLO'])('takes a bare %s for a greeting, and suggests help', (word) => {
    const why = `"${word}" is no command: type help to see the commands`;
    expect(requestOf(word)).toEqual({ kind: 'invalid', why, asked: 'other' });
    expect(requestOf(`${word}|${'x'.repeat(22)}|1`).kind).toBe('hello');
  });

  it.each(['CAP LS 302', 'NICK ann', 'USER ann 0 * :Ann', 'PASS word'])(
    'detects an IRC client from %s',
    (line) => {
      expect(requestOf(line)).toEqual({ kind: 'irc' });
    },
  );

  it('never throws, and puts no control characters in its errors', async () => {
    const field = fc.oneof(
      fc.constantFrom('0', '1', '2', '3', '4', '5', '6', 'bye', 'hello', '#', '#x', ''),
      fc.string(),
    );
    await fc.assert(
      fc.property(fc.array(field), (fields) => {
        const parsed = parseLine(fields.join('|'), limits);
        if (parsed.request.kind === 'invalid') expect(parsed.request.why).toMatch(/^[^\p{Cc}]+$/u);
      }),
    );
  });

  it('never quotes the secret client ID in an error', () => {
    const secret = 'Secret-'.repeat(4);
    for (const line of [`hello|${secret}!|1`, `hello|${secret}|x`, `hello|${secret}`]) {
      expect(JSON.stringify(requestOf(line))).not.toContain('Secret');
    }
  });

  it('unreadableLine recovers the tag from the start of a line', () => {
    expect(unreadableLine('#7|3|x', 'why')).toMatchObject({
      tag: '7',
      request: { kind: 'invalid', why: 'why' },
    });
    expect(unreadableLine('#7', 'why').tag).toBeNull();
  });

  it('commandNumber accepts only positive safe integers in plain decimal', () => {
    expect(
      ['1', '42', '9007199254740991', '0', '01', '1e3', '', 'x', '9007199254740992'].map(commandNumber),
    ).toEqual([1, 42, 9007199254740991, null, null, null, null, null, null]);
  });
});
