/* The translated texts of emails. In them, `{company}` is the name of the single sign-on provider. */

import { expect, test } from 'vitest';
import { MAIL_TEXTS, fillPlaceholders, languageFor } from '../../../src/transport/mail/mail-texts.ts';
import { LANGUAGES, type Language } from '../../../src/web/chat/i18n/say.ts';

test('has every language of the chat page, and quotes its sign-in button exactly', async () => {
  expect(Object.keys(MAIL_TEXTS).toSorted()).toEqual(Object.keys(LANGUAGES).toSorted());
  for (const [code, { ssoText }] of Object.entries(MAIL_TEXTS)) {
    const { texts } = (await import(`../../../src/web/chat/i18n/${code}.ts`)) as Language;
    expect(ssoText).toContain(texts.signInWith.replace('{name}', '{company}'));
  }
});

test('uses the same placeholders in every language', () => {
  const placeholders = (text: string) => (text.match(/\{[a-z]+\}/g) ?? []).toSorted();
  for (const texts of Object.values(MAIL_TEXTS))
    for (const [name, text] of Object.entries(texts))
      expect(placeholders(text), text).toEqual(placeholders(MAIL_TEXTS.en[name as keyof typeof texts]));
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
])('languageFor maps Accept-Language %.40s to %s', (accepted, language) => {
  expect(languageFor(accepted)).toBe(language);
});

test('fillPlaceholders does not expand placeholders inside a value', () => {
  expect(fillPlaceholders('{name} and {owner}', { name: '{owner}', owner: 'ben' })).toBe('{owner} and ben');
});
