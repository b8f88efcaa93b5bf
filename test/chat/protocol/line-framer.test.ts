/*
 * `LineFramer` splits a byte stream into lines. Until a client sends its first newline, a pause of
 * `unframedAfterMs` also ends a line; 0 turns that off. A line above the limit is reported as `too-long`,
 * with its first bytes as `head`.
 */

import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { LineFramer, type FramedLine } from '../../../src/chat/protocol/line-framer.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Takes all the lines that are complete at this time. */
const pullAll = (framer: LineFramer, nowMs: number): FramedLine[] => {
  const lines: FramedLine[] = [];
  for (let line = framer.next(nowMs, nowMs); line !== null; line = framer.next(nowMs, nowMs))
    lines.push(line);
  return lines;
};

const line = (text: string, endedBy: 'newline' | 'pause' | 'end-of-input' = 'newline'): FramedLine => ({
  kind: 'line',
  text,
  endedBy,
});

describe('LineFramer', () => {
  it('yields the same lines however the bytes are chunked', async () => {
    await fc.assert(
      fc.property(
        fc.array(
          fc.string({ unit: 'grapheme', maxLength: 20 }).map((text) => text.replaceAll(/[\r\n]/gu, '.')),
        ),
        fc.array(fc.integer({ min: 1, max: 7 })),
        (texts, chunkSizes) => {
          const framer = new LineFramer({ maxLineBytes: 1000, unframedAfterMs: 0 });
          // Lines end in LF and CRLF by turns.
          const stream = bytes(texts.map((text, i) => `${text}${i % 2 === 0 ? '\n' : '\r\n'}`).join(''));

          const lines: FramedLine[] = [];
          let offset = 0;
          for (let i = 0; offset < stream.length; i += 1) {
            const size = chunkSizes.length === 0 ? 3 : (chunkSizes[i % chunkSizes.length] ?? 1);
            framer.push(stream.subarray(offset, offset + size));
            offset += size;
            lines.push(...pullAll(framer, 0));
          }

          expect(lines).toEqual(texts.map((text) => line(text)));
        },
      ),
    );
  });

  it.each([
    ['a non-ASCII character after many lines', `${'\n'.repeat(60_000)}é\n`],
    ['invalid UTF-8 after many lines', Uint8Array.from([...bytes('a\n'.repeat(30_000)), 0xff, 10])],
    ['alternating ASCII and non-ASCII lines', 'a\né\n'.repeat(15_000)],
  ])('decodes each byte at most twice: %s', (_, chunk) => {
    const decode = vi.spyOn(TextDecoder.prototype, 'decode');
    const framer = new LineFramer({ maxLineBytes: 8_192, unframedAfterMs: 0 });
    const sent = typeof chunk === 'string' ? bytes(chunk) : chunk;

    framer.push(sent);
    pullAll(framer, 0);

    const decoded = decode.mock.calls.reduce((sum, [input]) => sum + (input as Uint8Array).length, 0);
    vi.restoreAllMocks();
    expect(decoded).toBeLessThanOrEqual(2 * sent.length);
  });

  it('accepts a line of exactly the limit, ending in LF or CRLF', () => {
    const framer = new LineFramer({ maxLineBytes: 5, unframedAfterMs: 0 });
    framer.push(bytes('12345\n12345\r\n123'));
    framer.push(bytes('45\r'));
    framer.push(bytes('\n123456\n'));
    expect(pullAll(framer, 0)).toEqual([
      line('12345'),
      line('12345'),
      line('12345'),
      { kind: 'too-long', head: '123456' },
    ]);
  });

  it('reports an overlong line once, and recovers after its newline', () => {
    const framer = new LineFramer({ maxLineBytes: 10, unframedAfterMs: 0 });
    const lines: FramedLine[] = [];
    for (let i = 0; i < 100; i += 1) {
      framer.push(bytes('xxxxxxx'));
      lines.push(...pullAll(framer, 0));
    }
    framer.push(bytes('\nok\n'));

    // The second chunk crosses the limit of 10. `head` is what had been stored until then.
    expect([...lines, ...pullAll(framer, 0)]).toEqual([{ kind: 'too-long', head: 'xxxxxxx' }, line('ok')]);
  });

  it('ends an overlong first line without a newline at the pause', () => {
    const framer = new LineFramer({ maxLineBytes: 10, unframedAfterMs: 40 });
    framer.push(bytes('x'.repeat(50)));
    expect(pullAll(framer, 0)).toEqual([{ kind: 'too-long', head: 'x'.repeat(50) }]);

    // At 40 ms, the pause ends the overlong line. The next line is read at 50 ms, and ends 40 ms later.
    expect(pullAll(framer, 40)).toEqual([]);
    framer.push(bytes('2'));
    expect([...pullAll(framer, 50), ...pullAll(framer, 90)]).toEqual([line('2', 'pause')]);
  });

  it('reports when a pause would end the pending line', () => {
    const framer = new LineFramer({ maxLineBytes: 10, unframedAfterMs: 40 });
    expect(framer.pauseEndsAtMs()).toBeNull();
    framer.push(bytes('2'));
    expect(pullAll(framer, 5)).toEqual([]);
    // The pause of 40 ms counts from the read at 5 ms.
    expect(framer.pauseEndsAtMs()).toBe(45);

    // After the first newline, pauses no longer end a line.
    framer.push(bytes('\n3'));
    expect(pullAll(framer, 6)).toEqual([line('2')]);
    expect(framer.pauseEndsAtMs()).toBeNull();
  });

  it('yields an unterminated last line at the end of input', () => {
    const framer = new LineFramer({ maxLineBytes: 10, unframedAfterMs: 0 });
    framer.push(bytes('a\nb'));
    expect(pullAll(framer, 0)).toEqual([line('a')]);
    framer.end();
    expect(framer.hasBacklog).toBe(true);
    expect(pullAll(framer, 0)).toEqual([line('b', 'end-of-input')]);
    expect(framer.hasBacklog).toBe(false);
  });

  it('reports invalid UTF-8, including overlong encodings and surrogates', () => {
    const framer = new LineFramer({ maxLineBytes: 10, unframedAfterMs: 0 });
    // Three lines, each ending in LF (10): an overlong encoding of "/", the surrogate U+D800, and "A".
    framer.push(new Uint8Array([0xc0, 0xaf, 10, 0xed, 0xa0, 0x80, 10, 0x41, 10]));
    expect(pullAll(framer, 0).map((framed) => framed.kind)).toEqual(['not-utf8', 'not-utf8', 'line']);
  });
});
