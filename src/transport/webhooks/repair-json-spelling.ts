/*
 * Rewrites what scripts send in place of JSON: single quotes, a comma before a closing bracket, and Python's
 * `True`, `False` and `None`, as in a printed dictionary. Its `NaN` and `Infinity` become strings.
 */

/** Matches what matters outside strings: a quotation mark, a trailing comma, or one of Python's words. */
const TOKEN = /["']|,(?=\s*[\]}])|True|False|None|NaN|-?Infinity|\bnan\b|-?\binf\b/g;
const REPLACEMENTS: Readonly<Record<string, string>> = {
  ',': '',
  True: 'true',
  False: 'false',
  None: 'null',
};

/** Rewrites `{'a': True,}` as `{"a": true}`. The result may still be invalid JSON for other reasons. */
export function withJsonSpelling(text: string): string {
  let result = '';
  let from = 0;

  TOKEN.lastIndex = 0;
  for (let found = TOKEN.exec(text); found !== null; found = TOKEN.exec(text)) {
    const { index, 0: token } = found;
    result += text.slice(from, index);

    if (token === '"' || token === "'") {
      const end = endOfString(text, index);
      if (end === undefined) return text;
      result += inDoubleQuotes(text.slice(index + 1, end - 1));
      from = end;
    } else {
      result += REPLACEMENTS[token] ?? `"${token}"`;
      from = index + token.length;
    }

    // The search continues behind a string, so that nothing inside it counts as a token.
    TOKEN.lastIndex = from;
  }
  return result + text.slice(from);
}

/** The offset after the string that begins at `start`; undefined if it never ends. */
function endOfString(text: string, start: number): number | undefined {
  for (let at = start + 1; at < text.length; at += text[at] === '\\' ? 2 : 1)
    if (text[at] === text[start]) return at + 1;
  return undefined;
}

/** JSON escapes a double quotation mark, and no single one. */
const QUOTES: Readonly<Record<string, string>> = { '"': '\\"', "\\'": "'" };

const inDoubleQuotes = (inside: string): string =>
  `"${inside.replaceAll(/\\[\\"']|"/g, (sign) => QUOTES[sign] ?? sign)}"`;
