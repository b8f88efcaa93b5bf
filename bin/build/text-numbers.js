/*
 * Replaces the keys of the chat page's texts with numbers, so that `say('tryAgain')` becomes `say(7)`.
 * Otherwise a browser downloads each key twice: in the script, and in the file of its language.
 */

/** Matches a call of `say` or `sayWith` with a literal camelCase key. Captures `say(` and the key. */
const CALL = /\b(say(?:With)?\(\s*)'([a-z]+[A-Z]\w*)'(?=\s*[,)])/g;

/**
 * Returns the keys that can be numbered, in the order of their numbers. Those occur only in plain calls. Any
 * other key may reach `say` through a variable, so it stays.
 * @param code all the page's source, without the languages.
 */
export function keysToNumber(code) {
  const called = new Set([...code.matchAll(CALL)].map(([, , key]) => key));
  const otherWords = new Set(code.replaceAll(CALL, '').match(/\w+/g));
  return [...called].filter((key) => !otherWords.has(key));
}

/** Numbers the calls in a source file. */
export const numberCalls = (code, keys) =>
  code.replaceAll(CALL, (call, start, key) => (keys.includes(key) ? start + keys.indexOf(key) : call));

/** Splits a language's texts into a `numbered` list, and the other `texts` by key. */
export const numberTexts = (texts, keys) => ({
  numbered: keys.map((key) => texts[key]),
  texts: Object.fromEntries(Object.entries(texts).filter(([key]) => !keys.includes(key))),
});
