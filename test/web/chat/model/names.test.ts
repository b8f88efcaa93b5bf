import { expect, it } from 'vitest';
import { nextAccountName, deriveAccountName } from '../../../../src/web/chat/model/names.ts';

// Columns: typed name, account name ('' if none can be derived), display name ('' if none is needed).
it.each([
  ['anna', 'anna', ''],
  ['Anna Müller', 'anna.muller', 'Anna Müller'],
  [' José   Núñez ', 'jose.nunez', 'José Núñez'],
  ['Łukasz Groß', 'lukasz.gross', 'Łukasz Groß'],
  ["Zoë O'Neill", 'zoe.o.neill', "Zoë O'Neill"],
  ['王芳', '', '王芳'],
  ['Anna Иванова', '', 'Anna Иванова'],
])('the typed name %j gets the account name %j', (typed, account, displayName) => {
  expect(deriveAccountName(typed)).toEqual({ account, displayName });
});

it('nextAccountName numbers a name that is taken, and shortens a long one', () => {
  expect(['ann', 'ann2', 'ann9', 'a'.repeat(32)].map(nextAccountName)).toEqual([
    'ann2',
    'ann3',
    'ann10',
    `${'a'.repeat(28)}2`,
  ]);
});
