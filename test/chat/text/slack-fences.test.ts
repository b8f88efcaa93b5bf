/*
 * Slack shows the word right after an opening code fence, but Markdown hides it as a language name. An import
 * therefore moves it to the next line.
 */

import { describe, expect, it } from 'vitest';
import { codeIn } from '../../../src/chat/text/code-spans.ts';
import { breakAfterFences, breakAfterFencesExceptLanguages } from '../../../src/chat/text/slack-fences.ts';

/** The text that Markdown displays in each piece of code. */
const visibleCode = (text: string): readonly string[] => codeIn(text).map((code) => code.text);

describe('breakAfterFences', () => {
  it.each(['SELECT', 'FAILED', '---', 'main.go', 'json'])('keeps the first line %s visible', (word) => {
    expect(visibleCode(breakAfterFences(`see \`\`\`${word}\nrest\`\`\` there`))).toEqual([`${word}\nrest`]);
  });

  it('changes every opening fence and no closing one', () => {
    expect(breakAfterFences('```a\nb```or\n```c\nd```')).toBe('```\na\nb```or\n```\nc\nd```');
  });

  it('keeps a quoted block in its quote', () => {
    expect(visibleCode(breakAfterFences('log:\n> ```FAILED\n> test```'))).toEqual(['FAILED\ntest']);
  });

  it.each(['run ```ls``` now', '```ls```', '```\na\n```', '```two words\nb```', '```open\nend', '`a`\nb'])(
    'leaves %j unchanged, because no text would be hidden',
    (text) => expect(breakAfterFences(text)).toBe(text),
  );

  it('handles a megabyte of blocks, of inline code and of backticks', () => {
    expect(breakAfterFences('```a\nb``` '.repeat(100_000))).toHaveLength(1_100_000);
    for (const text of ['```a``` '.repeat(125_000), '`'.repeat(1e6), `\`\`\`${'a'.repeat(1e6)}\`\`\``])
      expect(breakAfterFences(text)).toHaveLength(text.length);
  });
});

describe('breakAfterFencesExceptLanguages', () => {
  it.each(['json', 'JSON', 'c++', 'yaml'])('keeps the language %s hidden', (word) => {
    expect(visibleCode(breakAfterFencesExceptLanguages(`\`\`\`${word}\nrest\n\`\`\``))).toEqual(['rest']);
  });

  it.each(['FAILED', 'error', 'main.go'])('keeps the first line %s visible', (word) => {
    const text = `\`\`\`${word}\nrest\n\`\`\``;
    expect(visibleCode(breakAfterFencesExceptLanguages(text))).toEqual([`${word}\nrest`]);
  });
});
