/*
 * Escaping of characters that could hide or reorder text. `visibleText` is strict, and escapes nearly all
 * invisible characters. `safeLine` keeps the harmless ones, and `safeLines` also keeps tabs and newlines.
 * `stepsOf` counts the branches and loop iterations that a function runs, as a measure of time.
 */

import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { stepsOf } from '../../support/count-steps.ts';
import { draw } from '../../support/draw.ts';
import { HIDDEN_SIGNS } from './sample-texts.ts';
import { safeLine, safeLines, visibleText } from '../../../src/chat/text/visible-text.ts';

/** Every Unicode code point except surrogates. */
function* everyCharacter(): Generator<string> {
  for (let code = 0; code <= 0x10ffff; code += 1)
    if (code < 0xd800 || code > 0xdfff) yield String.fromCodePoint(code);
}

/** Needed to write words and emoji, and harmless: joiners and variation selectors. */
const NEEDED = /[\u{200c}\u{200d}\p{Variation_Selector}]/u;

describe('visibleText', () => {
  it('escapes control, bidirectional and invisible characters', () => {
    const harmful = /[\p{Cc}\p{Bidi_Control}\p{Default_Ignorable_Code_Point}\u{2028}\u{2029}]/u;
    for (const character of everyCharacter()) {
      const shown = visibleText(character);
      if (NEEDED.test(character)) expect(shown).toBe(character);
      else if (harmful.test(character)) expect(shown).toBe(`\\u{${character.codePointAt(0)?.toString(16)}}`);
    }
  });

  it.each(['Grüße', '你好', 'می‌خواهم', 'क्‍ष', '👨‍👩‍👧 ❤️', 'ᠮᠣᠩᠭᠣᠯ᠋', '\u{0600} ١٢'])(
    'leaves %s unchanged',
    (text) => {
      expect(visibleText(text)).toBe(text);
    },
  );
});

describe('safeLine', () => {
  it.each(HIDDEN_SIGNS)('keeps the harmless invisible characters in %j', (text) => {
    expect(safeLine(text)).toBe(text);
  });

  it('escapes every single character that could hide or reorder the text after it', () => {
    const harmful =
      /[\p{Cc}\u{2028}\u{2029}\u{202b}\u{202d}\u{202e}\u{2067}\u{2068}\u{3164}\u{ffa0}\u{e0001}-\u{e007f}]/u;
    for (const character of everyCharacter())
      if (harmful.test(character)) expect(safeLine(`${character}a`)).toBe(`${visibleText(character)}a`);
  });

  it.each([
    'photo\u{202e}gpj.exe',
    'a\u{202e}b\u{202c}c',
    'a\u{202d}שלום\u{202c}c',
    'a \u{2067}b',
    'a \u{202b}b \u{2066}c\u{202c}',
    '\u{1f3f4}\u{e0067}\u{e0062}',
    'a\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}',
    'a\u{3164}b',
    'a\u{2028}b',
    'a\u{1b}[2Jb',
  ])('escapes the characters that reorder or hide text in %j', (text) => {
    expect(safeLine(text)).toContain('\\u{');
    expect(safeLine(text)).not.toMatch(/[\p{Cc}\u{2028}\u{202e}]/u);
  });

  it('takes linear time on nested bidirectional controls', async () => {
    const characters = [
      '\u{202a}',
      '\u{202b}',
      '\u{202c}',
      '\u{202d}',
      '\u{2067}',
      '\u{2069}',
      'a',
      ' ',
      '\u{1f3f4}',
      '\u{e0067}',
      '\n',
    ];
    const patterns = draw(fc.array(fc.constantFrom(...characters), { minLength: 1, maxLength: 5 }), {
      numRuns: 100,
    });

    const texts = patterns.map((pattern) => `${'\u{202a}'.repeat(2_000)}${pattern.join('').repeat(1_000)}`);
    const module = new URL('../../../src/chat/text/visible-text.ts', import.meta.url);
    const steps = await stepsOf(module, 'safeLines', texts);
    for (const [position, text] of texts.entries())
      expect((steps[position] ?? Infinity) / text.length).toBeLessThan(50);
  });
});

describe('safeLines', () => {
  it('escapes like safeLine, except for tabs and newlines', () => {
    const differing: string[] = [];
    for (const character of everyCharacter()) {
      // Skip letters, private-use characters and planes 3 to 13, which are most code points.
      if (character === '\n' || character === '\t' || /[\p{L}\p{Co}]|[\u{30000}-\u{dffff}]/u.test(character))
        continue;
      if (safeLines(`é\t\n${character}`) !== `é\t\n${safeLine(character)}`) differing.push(character);
    }
    expect(differing).toEqual([]);
  });

  it('does not scan line by line if nothing needs escaping', () => {
    const text = 'ß\u{200b}\t👩‍👩‍👧‍👦\n'.repeat(100);
    const scans = vi.spyOn(String.prototype, 'matchAll');
    const escaped = safeLines(text);
    const count = scans.mock.calls.length;
    scans.mockRestore();
    expect([escaped, count]).toEqual([text, 0]);
  });
});
