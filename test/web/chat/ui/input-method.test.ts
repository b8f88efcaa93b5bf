import { expect, it } from 'vitest';
import { isImeKey } from '../../../../src/web/chat/ui/elements.tsx';

it.each([
  ['Chromium and Firefox, while a word is composed', true, 229, true],
  ['Safari, for the Enter that ends the composition', false, 229, true],
  ['all, for an Enter that sends', false, 13, false],
])('%s', (_browser, isComposing, keyCode, taken) => {
  expect(isImeKey({ isComposing, keyCode })).toBe(taken);
});
