import { expect, test } from 'vitest';
import { MAIL_WORDS, fillPlaceholders, languageFor } from '../../../src/transport/mail/mail-words.ts';
import { texts as de } from '../../../src/web/chat/i18n/de.ts';
import { texts as en } from '../../../src/web/chat/i18n/en.ts';
import { texts as es } from '../../../src/web/chat/i18n/es.ts';
import { texts as fr } from '../../../src/web/chat/i18n/fr.ts';
import { LANGUAGES } from '../../../src/web/chat/i18n/say.ts';

const PAGE = { en, de, fr, es };

test('mails speak the languages of the page, and call its button as the page does', () => {
  expect(Object.keys(MAIL_WORDS).toSorted()).toEqual(Object.keys(LANGUAGES).toSorted());
  for (const code of Object.keys(PAGE) as (keyof typeof PAGE)[]) {
    const button = PAGE[code].signInWith.replace('{name}', '{company}');
    expect(MAIL_WORDS[code].companyText).toContain(button);
  }
});

test('each language has a place for everything that a text says', () => {
  const places = (text: string) => (text.match(/\{[a-z]+\}/g) ?? []).toSorted();
  for (const words of Object.values(MAIL_WORDS))
    for (const [name, text] of Object.entries(words))
      expect(places(text), text).toEqual(places(MAIL_WORDS.en[name as keyof typeof words]));
});

test.each([
  ['de-AT,de;q=0.9,en;q=0.8', 'de'],
  ['pt-BR, es;q=0.5', 'es'],
  ['fr;q=1', 'fr'],
  ['ja', 'en'],
  ['', 'en'],
  [undefined, 'en'],
  ['__proto__,constructor', 'en'],
  [`${'x,'.repeat(10_000)}de`, 'en'],
])('a browser that accepts %.40s reads %s', (accepted, language) => {
  expect(languageFor(accepted)).toBe(language);
});

test('a name with braces is a name', () => {
  expect(fillPlaceholders('{name} and {owner}', { name: '{owner}', owner: 'ben' })).toBe('{owner} and ben');
});
