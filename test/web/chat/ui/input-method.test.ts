/* Browsers report the key code 229 for keys that an input method editor (IME) handles. 13 is Enter. */

import { expect, it } from 'vitest';
import { isImeKey } from '../../../../src/web/chat/ui/elements.tsx';

it.each([
  ['is true in Chromium and Firefox while a word is being composed', true, 229, true],
  ['is true in Safari for the Enter that ends the composition', false, 229, true],
  ['is false for an ordinary Enter', false, 13, false],
])('isImeKey %s', (_title, isComposing, keyCode, expected) => {
  expect(isImeKey({ isComposing, keyCode })).toBe(expected);
});
