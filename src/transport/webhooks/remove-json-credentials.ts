/*
 * Removes credentials from a text that looks like JSON but does not parse, in linear time. This is best
 * effort, because malformed text has no grammar. Do not extend it: the reference states its limits.
 */

import { isCredential } from '../../chat/text/webhook-fields.ts';

/** A name and its colon. Captures a name in quotes, which may be escaped, or else a bare one. */
const FIELD_NAME = /(?:["']([\w-]{1,64})\\{0,7}["']|(?<![\w-])([\w-]{1,64})) {0,9}: {0,9}/g;
const OPENING_QUOTE = /\\{0,7}["']/y;
const ONE_WORD = /[^\s"',{}[\]]*/y;
/** A list without lists or objects inside. It may be cut off. */
const FLAT_LIST = /\[[^{}[\]]*(?:\]|$)/y;
const WORDS = /[^\r\n"',{}[\]]*/y;

/** Removes fields such as `"token": "abc",`, `\"pwd\": 1234` and `token: abc`. */
export function withoutCredentials(json: string): string {
  const isInBraces = braceTracker(json);
  let result = '';
  let from = 0;

  for (const { index, 0: head, 1: quotedName, 2: bareName = '' } of json.matchAll(FIELD_NAME)) {
    if (index < from || !isCredential(quotedName ?? bareName)) continue;

    // A bare name may be prose, as in `{build} failed, token: expired`.
    const isBare = quotedName === undefined;
    if (isBare && (!beginsField(json, index) || (head.includes(' ') && !isInBraces(index)))) continue;

    // An object or a nested list stays, and its own fields are checked.
    const start = index + head.length;
    const unquoted = matchAt(FLAT_LIST, json, start) || matchAt(isBare ? WORDS : ONE_WORD, json, start);
    const end = endOfQuoted(json, start) ?? start + unquoted.length;
    if (end === start) continue;

    // The field begins at the backslashes that escape its first quote.
    let fieldStart = index;
    while (fieldStart > from && json[fieldStart - 1] === '\\') fieldStart -= 1;

    result += json.slice(from, fieldStart);
    from = json[end] === ',' ? end + 1 : end;
  }
  return result + json.slice(from);
}

/** Returns a function that tells whether an offset is inside braces. Its offsets must ascend. */
function braceTracker(text: string): (offset: number) => boolean {
  let at = 0;
  let depth = 0;
  return (offset) => {
    for (; at < offset; at += 1) {
      if (text[at] === '{') depth += 1;
      else if (text[at] === '}') depth -= 1;
    }
    return depth > 0;
  };
}

/** Whether an opening brace, a comma or a line break comes before this offset, apart from blanks. */
function beginsField(text: string, offset: number): boolean {
  let at = offset - 1;
  while (text[at] === ' ' || text[at] === '\t') at -= 1;
  return text[at] === '{' || text[at] === ',' || text[at] === '\n';
}

/** The offset after the string that begins at `start`, which may be cut off. Undefined if none begins. */
function endOfQuoted(text: string, start: number): number | undefined {
  const opening = matchAt(OPENING_QUOTE, text, start);
  if (opening === '') return undefined;

  // The closing quote has as many backslashes as the opening one, besides escaped backslashes. One of those
  // takes two characters inside `"…"`, and four inside `\"…\"`.
  const quote = opening.at(-1);
  let backslashes = 0;
  for (let at = start + opening.length; at < text.length; at += 1) {
    if (text[at] === quote && backslashes % (2 * opening.length) === opening.length - 1) return at + 1;
    backslashes = text[at] === '\\' ? backslashes + 1 : 0;
  }
  return text.length;
}

function matchAt(sticky: RegExp, text: string, offset: number): string {
  sticky.lastIndex = offset;
  return sticky.exec(text)?.[0] ?? '';
}
