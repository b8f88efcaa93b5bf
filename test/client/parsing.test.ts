/*
 * Tests the client's parsers. In the server's lines, `#N|+|…` is part of the reply to command N, `#N|CODE|…`
 * ends that reply, `!…` is a notice and `@…` a pushed message.
 */

import { describe, expect, it } from 'vitest';
import * as fc from 'fast-check';
import { clearingText } from '../../src/chat/text/room-events.ts';
import { logoutReasonText } from '../../src/client/notices.ts';
import { LineDecoder, clearingIn, parseServerLine } from '../../src/client/server-line.ts';
import { parseNodeList } from '../../src/client/nodes.ts';

it('clearingIn reads the longest message IDs', () => {
  const [first, last] = [Number.MAX_SAFE_INTEGER - 1, Number.MAX_SAFE_INTEGER];
  const line = { kind: 'clearing', text: clearingText('ann', first, last) };
  expect(clearingIn(line)).toEqual({ name: 'ann', first, last });
});

describe('parseServerLine', () => {
  it.each([
    ['#7|+|a line|with bars', { kind: 'reply-line', number: 7, text: 'a line|with bars' }],
    ['#7|ok|', { kind: 'reply-end', number: 7, code: 'ok', text: '' }],
    ['#7|not-found|Receiver: x', { kind: 'reply-end', number: 7, code: 'not-found', text: 'Receiver: x' }],
    ['!hello|ok|Hello', { kind: 'hello-answer', code: 'ok', text: 'Hello' }],
    ['!hello|expired', { kind: 'hello-answer', code: 'expired', text: '' }],
    ['!leader|n2', { kind: 'notice', name: 'leader', text: 'n2' }],
    ['!shutdown|', { kind: 'notice', name: 'shutdown', text: '' }],
    [
      '@12|mason|2026-01-01T00:00:00.000Z|a|b',
      { kind: 'message', message: { id: 12, from: 'mason', time: '2026-01-01T00:00:00.000Z', text: 'a|b' } },
    ],
    ['#0|ok|zero', { kind: 'other', text: '#0|ok|zero' }],
    ['#7|OK|shouted', { kind: 'other', text: '#7|OK|shouted' }],
    ['mason: hello', { kind: 'other', text: 'mason: hello' }],
  ])('parses %j', (line, parsed) => {
    expect(parseServerLine(line)).toEqual(parsed);
  });

  it('never throws on arbitrary input', async () => {
    await fc.assert(fc.property(fc.string({ unit: 'binary' }), (line) => void parseServerLine(line)));
  });
});

describe('LineDecoder', () => {
  it('finds the same lines however the bytes are split into chunks', async () => {
    const texts = fc.array(fc.string({ unit: 'grapheme' }).map((text) => text.replace(/[\r\n]/g, '')));
    await fc.assert(
      fc.property(
        texts,
        fc.iterator(fc.integer({ min: 1, max: 9 }), { minLength: Infinity }),
        (lines, chunkSizes) => {
          const bytes = new TextEncoder().encode(lines.map((line) => `${line}\n`).join(''));
          const decoder = new LineDecoder(10_000);
          const found: string[] = [];
          for (let offset = 0; offset < bytes.length;) {
            const size = chunkSizes.next().value ?? 1;
            const split = decoder.push(bytes.subarray(offset, offset + size));
            if (split.kind === 'lines') found.push(...split.lines);
            offset += size;
          }
          expect(found).toEqual(lines);
        },
      ),
    );
  });

  it('accepts a line of exactly the maximum length, and rejects a longer one', () => {
    expect(new LineDecoder(3).push(new TextEncoder().encode('abc\n'))).toEqual({
      kind: 'lines',
      lines: ['abc'],
    });
    expect(new LineDecoder(3).push(new TextEncoder().encode('abcd\n')).kind).toBe('too-long');
    expect(new LineDecoder(3).push(new TextEncoder().encode('abcd')).kind).toBe('too-long');
  });
});

describe('parseNodeList', () => {
  it('accepts addresses as separate items or separated by commas', () => {
    expect(parseNodeList(['127.0.0.1:6666, chat.example:1', '[::1]:2'])).toEqual([
      { id: '127.0.0.1:6666', host: '127.0.0.1', port: 6666 },
      { id: 'chat.example:1', host: 'chat.example', port: 1 },
      { id: '[::1]:2', host: '::1', port: 2 },
    ]);
  });

  it.each([[[]], [['x']], [['x:0']], [['x:99999']], [['a:b:1']]])(
    'rejects %j with a helpful message',
    (list) => {
      // The error gives an example of an address, or the highest port.
      expect(() => parseNodeList(list)).toThrow(/127\.0\.0\.1:6666|65535/);
    },
  );
});

it('logoutReasonText explains a known reason, and escapes control characters in others', () => {
  expect(logoutReasonText('password')).toContain('the password was changed');
  expect(logoutReasonText('\u001b[2J')).toBe('the cluster ended the session (\\u{1b}[2J)');
});
