/*
 * `resolveMentions` turns the names that a user types after `@` into account names. It returns the `text` to
 * send, the first `ambiguous` name with its candidates, and the `unknown` words. Its third argument has the
 * user's choices for the ambiguous names so far.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { mentions } from '../../../../src/chat/text/mentions.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { shownName } from '../../../../src/web/chat/model/names.ts';
import { resolveMentions, wordsToSearch } from '../../../../src/web/chat/model/typed-mentions.ts';

/** The display name of each account. An empty one means that it has none. */
const people = new Map(
  Object.entries({
    ben: '',
    'ben.okafor': 'Ben Okafor',
    anna1: 'Anna Müller',
    anna2: 'Anna Müller',
    elodie: 'Élodie O’Brien-Roy',
    tom: '',
    tomas: 'Tomas',
    cdiaz: 'Carla Diaz',
    acme: 'Acme',
    wang: '王芳',
    ali: 'علي',
    hands: 'All Hands',
    imitator: 'tom',
    lee: 'Dr. Lee @ Lab (2)',
  }).map(([name, displayName]) => [name, { ...readPerson(''), name, displayName }]),
);

describe('resolveMentions', () => {
  it.each([
    ['@Ben Okafor can you check?', '@ben.okafor can you check?'],
    ["**@Carla Diaz**'s turn", "**@cdiaz**'s turn"],
    ['@carla  DIAZ.', '@cdiaz.'],
    ['@E\u0301lodie O’Brien-Roy', '@elodie'],
    ['@Ben Okafor/@Carla Diaz', '@ben.okafor/@cdiaz'],
    ['@Anna Müller (anna2), hi', '@anna2, hi'],
    ['@王芳你好', '@wang你好'],
    ['@Carla Diazさん', '@cdiazさん'],
    ['@ｂｅｎ', '@ben'],
    ['@channel, @here', '@all, @all (here)'],
  ])('sends %j as %j', (typed, text) => {
    expect(resolveMentions(typed, people)).toEqual({ text, ambiguous: null, unknown: [] });
  });

  it.each([
    '@Ben, @tom. and @ben.okafor',
    '@benさん @benשלום',
    'npm i @Acme/ui @channel/core',
    '`@Carla Diaz` https://example.com/?to=@Carla Diaz',
    'josé@Carla Diaz, example.com/@Carla Diaz',
    '@all hands on deck',
    '> @\u2060Carla Diaz',
    '@Ben\nOkafor',
    '@ben\u200b, @tom\u2069',
    'meet @ Carla Diaz, @5pm :tada:',
  ])('sends %j as typed', (text) => {
    expect(resolveMentions(text, people)).toEqual({ text, ambiguous: null, unknown: [] });
  });

  it.each(['carla', 'Tomáš', 'devs', 'علياء'])('reports that @%s names nobody', (word) => {
    const text = `hi @${word}.`;
    expect(resolveMentions(text, people)).toEqual({ text, ambiguous: null, unknown: [word] });
  });

  it('asks about each ambiguous name in turn, and applies the choices', () => {
    const typed = '@Anna Muller and @ben okafor';
    expect(resolveMentions(typed, people).ambiguous).toEqual({
      typed: '@Anna Muller',
      names: ['anna1', 'anna2'],
    });

    expect(resolveMentions(typed, people, ['anna2']).ambiguous).toEqual({
      typed: '@ben okafor',
      names: ['ben', 'ben.okafor'],
    });

    expect(resolveMentions(typed, people, ['anna2', 'ben']).text).toBe('@anna2 and @ben okafor');
    expect(resolveMentions(typed, people, ['anna1', 'ben.okafor']).text).toBe('@anna1 and @ben.okafor');
  });

  it('mentions exactly the people whose names are typed as the page shows them, and keeps the rest', async () => {
    const accounts = [...people.keys()];
    // The texts that can follow a mention.
    const between = fc.constantFrom(
      ' ',
      ', ',
      '! ',
      '\n',
      ' and ',
      ': `@Carla Diaz` ',
      '/',
      'さん、',
      ' 🎉',
      '. ',
    );

    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.constantFrom(...accounts), between), { maxLength: 6 }), (parts) => {
        // The text with each account's mention, in one form of its name.
        const write = (nameOf: (account: string) => string): string =>
          parts.map(([account, after]) => `@${nameOf(account)}${after}`).join('');
        // "@All Hands" would mention everybody, so that user is typed by account name.
        const { text, ambiguous } = resolveMentions(
          write((account) => shownName(people, account).replace('All Hands', 'hands')),
          people,
        );

        expect(ambiguous).toBeNull();
        expect(text.toLowerCase()).toBe(write((account) => account).toLowerCase());
        for (const account of accounts)
          expect(mentions(text, account)).toBe(parts.some(([name]) => name === account));
      }),
      { numRuns: 500 },
    );
  });

  it('changes no text in which no display name and no alias follows an @', async () => {
    const pieces = fc.oneof(
      fc.constantFrom('@', '@ben', '@tom', '@devs', '/', ' ', '`', ':+1:', '\u200b', '\u0001', '\u00a0', '.'),
      fc.constantFrom('á', 'ж', 'さん', 'ש', '🎉', '\n'),
      fc.string({ unit: 'binary-ascii', maxLength: 1 }),
    );
    await fc.assert(
      fc.property(fc.array(pieces), (typed) => {
        const accounts = new Map([...people].filter(([name]) => name === 'ben' || name === 'tom'));
        const text = typed.join('');
        expect(resolveMentions(text, accounts).text).toBe(text);
      }),
    );
  });

  it.each([
    ['only @', '@'],
    ['one-letter names', '@a '],
    ['one-character Chinese names', '@王'],
    ['long names without spaces', `@${'王'.repeat(300)}`],
    ['names that end in a dot', '@a.'],
    ['empty names', '@ '],
  ])('reads 20,000 characters of %s', (_, piece) => {
    const text = piece.repeat(20_000 / piece.length);
    expect(resolveMentions(text, people).text).toBe(text);
  });
});

it('wordsToSearch lists the first word of each name that is not exactly an account', () => {
  // Chinese and Japanese have no spaces, so the first two characters stand for the first word.
  expect(wordsToSearch('@ben, @Ben Okafor, @Zoë Li, @田中太郎さん, @zedさん', people)).toEqual([
    'Ben',
    'Zoë',
    '田中',
    'zed',
  ]);
});
