import { expect, it } from 'vitest';

const { keysToNumber, numberCalls, numberTexts } = await import(
  new URL('../../bin/build/text-numbers.js', import.meta.url).href
);

it('gives a call and its text the same number', () => {
  const code = "say('tryAgain') + sayWith(\n'saidIn', { name }) + say('close')";
  const keys = keysToNumber(code);

  expect(numberCalls(code, keys)).toBe("say(0) + sayWith(\n1, { name }) + say('close')");
  expect(numberTexts({ close: 'Close', saidIn: '{name} said', tryAgain: 'Try again' }, keys)).toEqual({
    numbered: ['Try again', '{name} said'],
    texts: { close: 'Close' },
  });
});

it.each(["say(isBusy ? 'tryAgain' : 'close')", '<Row label="tryAgain" />', 'Object.keys({ tryAgain: 1 })'])(
  'keeps a key that also occurs in %s',
  (otherUse) => expect(keysToNumber(`say('tryAgain'); ${otherUse}`)).toEqual([]),
);
