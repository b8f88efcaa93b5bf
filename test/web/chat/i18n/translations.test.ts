/*
 * Checks the page's translations against its English texts. `say` translates a text, given by its key or by
 * its English wording (which starts with a capital letter). `answers` are the translations of a node's
 * refusals, by reason.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { passwordFault } from '../../../../src/chat/text/weak-passwords.ts';
import { invalidReply } from '../../../../src/chat/protocol/replies.ts';
import { REFUSALS, refusalText } from '../../../../src/chat/text/refusals.ts';
import { refusalSentence } from '../../../../src/web/chat/model/conversation.ts';
import { roomEventText } from '../../../../src/web/chat/i18n/room-events.ts';
import { answers as englishAnswers, texts as english } from '../../../../src/web/chat/i18n/en.ts';
import { LANGUAGES, formatList, say, type Language } from '../../../../src/web/chat/i18n/say.ts';

const PAGE_FOLDER = join(import.meta.dirname, '../../../../src/web/chat');
const TRANSLATIONS = await Promise.all(
  Object.keys(LANGUAGES)
    .filter((code) => code !== 'en')
    .map(async (code) => [code, (await import(join(PAGE_FOLDER, `i18n/${code}.ts`))) as Language] as const),
);

/**
 * The sorted names of a text's placeholders. `n` is left out, because it selects the plural form and need not
 * appear in the text.
 */
const placeholdersOf = (text: string): readonly string[] =>
  [...new Set(Array.from(text.matchAll(/\{(\w+)\}/g), ([, name = '']) => name))]
    .filter((name) => name !== 'n')
    .sort();

it.each(TRANSLATIONS)(
  'each translated text has the same placeholders as the English one (%s)',
  (_, language) => {
    for (const [name, text] of Object.entries(language.texts)) {
      const original = english[name as keyof typeof english] ?? name;
      const expected = placeholdersOf(typeof original === 'string' ? original : original.other);
      for (const form of typeof text === 'string' ? [text] : Object.values(text ?? {}))
        expect([name, ...placeholdersOf(form)]).toEqual([name, ...expected]);
    }
  },
);

const source = readdirSync(PAGE_FOLDER, { recursive: true, encoding: 'utf8' })
  .filter((name) => /\.tsx?$/.test(name))
  .map((name) => readFileSync(join(PAGE_FOLDER, name), 'utf8'))
  .join('\n');
/** The English texts that the source passes to `say` directly, instead of by key. */
const inlineTexts = new Set(
  Array.from(source.matchAll(/\bsay\(\s*(['"])([A-Z].*?)\1/g), ([, , text = '']) => text),
);

describe.each(TRANSLATIONS)('inline texts (%s)', (code, { texts }) => {
  it('have no translation that the page no longer uses', () => {
    const translated = Object.keys(texts).filter((name) => /^[A-Z]/.test(name));
    expect(translated.filter((text) => !inlineTexts.has(text))).toEqual([]);
  });

  it('are all translated', () => {
    expect(
      [...inlineTexts].filter((text) => !Object.hasOwn(texts, text)),
      `missing in ${code}.ts`,
    ).toEqual([]);
  });
});

it.each(TRANSLATIONS)('each plural text has every form that the language needs (%s)', (code, language) => {
  const rules = new Intl.PluralRules(code);
  // The plural forms, such as "one" and "other", that the numbers from 0 to 1,000 select.
  const needed = new Set(Array.from({ length: 1_001 }, (_, n) => rules.select(n)));
  for (const text of Object.values(language.texts))
    if (typeof text !== 'string')
      expect(Object.keys(text ?? {})).toEqual(expect.arrayContaining([...needed]));
});

it.each(TRANSLATIONS)(
  'each translated refusal has the same placeholders as the English one (%s)',
  (_, { answers: translated }) => {
    for (const [reason, text] of Object.entries(englishAnswers))
      expect([reason, placeholdersOf(translated[reason as 'banned'])]).toEqual([
        reason,
        placeholdersOf(text),
      ]);
  },
);

it('each refusal text has a known reason, and uses only placeholders that the node fills', () => {
  for (const [reason, text] of Object.entries(englishAnswers).filter(([key]) => /^[a-z]/.test(key))) {
    // The node's own wording for this reason, with its placeholders still in it.
    const original = Object.hasOwn(REFUSALS, reason)
      ? REFUSALS[reason as 'banned'][1]
      : refusalText(reason as 'too-long', { subject: '{subject}', limit: '{limit}' });
    expect(placeholdersOf(original), reason).toEqual(expect.arrayContaining([...placeholdersOf(text)]));
  }
});

it("a known refusal is shown in the page's wording, and an unknown one in the node's", () => {
  expect(refusalSentence(invalidReply(passwordFault('abc', 'ann') ?? '').text)).toBe(
    'A password needs at least 6 characters.',
  );
  expect(refusalSentence(invalidReply(refusalText('password-is-chat-name')).text)).toBe(
    'Your password can’t be the name of this chat. Choose another one.',
  );
  expect(refusalSentence('[an operator has closed this account]')).toBe('This account is deactivated.');
  expect(refusalSentence('[a webhook can post to 100 rooms at most: create another webhook]')).toBe(
    'A webhook can post in at most 100 rooms. Create another webhook.',
  );
  expect(refusalSentence('[the moon is full]')).toBe('The moon is full.');
});

it('a refusal shows users by display name, but repeats a typed name unchanged', () => {
  const displayNameOf = (): string => 'Ben Yılmaz';
  expect(refusalSentence('[ben has blocked you, nothing was sent]', displayNameOf)).toBe(
    'Ben Yılmaz has blocked you.',
  );
  expect(refusalSentence('[ben is the name of another account]', displayNameOf)).toBe(
    'ben is the name of another account.',
  );
});

it.each([[['en-US@posix']], [['C', 'de-AT']], [[]], [['x', 'i-klingon', '*']]])(
  'invalid browser languages are ignored when the locale is chosen: %j',
  async (languages) => {
    vi.resetModules();
    vi.stubGlobal('navigator', { languages });
    const { locale } = await import('../../../../src/web/chat/i18n/say.ts');
    expect(locale).toBe(languages.includes('de-AT') ? 'de-AT' : 'en');
    vi.unstubAllGlobals();
  },
);

it('an inline text is shown as written, with its placeholders filled in', () => {
  expect(say('Copy for {name}', { name: 'ann' })).toBe('Copy for ann');
});

it('plurals, numbers, lists and room events are formatted as English sentences', () => {
  expect(say('members', { n: 1 })).toBe('1 member');
  expect(say('members', { n: 1200 })).toBe('1,200 members');
  expect(say('joined', { n: 3, names: formatList(['ann', 'ben', 'carla']) })).toBe(
    'ann, ben and carla joined',
  );

  // The last argument gives a user's display name, here the name in capitals.
  const event = (text: string): string => roomEventText('Ann', text, (name) => name.toUpperCase());
  expect(event('renamed #a to #b')).toBe('Ann renamed #a to #b');
  expect(event('made ben an operator')).toBe('Ann made BEN a moderator');
  expect(event('painted the room')).toBe('Ann painted the room');
});
