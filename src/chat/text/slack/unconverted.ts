/*
 * Shows text that is beyond the budget for markup. It becomes code, which takes little work and loses no
 * character. Code mentions nobody, so a line before it repeats the mentions.
 */

import { codeIn } from '../code-spans.ts';
import { mentionsIn } from '../mentions.ts';
import type { Budget } from './budget.ts';
import type { Reading } from './dialects.ts';
import { REFERENCE, referenceSpan } from './references.ts';
import { joinLines, lineOf, typed, type Line, type Span } from './spans.ts';

/** @param spans the parts of the text that may mention somebody. */
export function unconvertedLines(text: string, spans: Iterable<Span>, budget: Budget): readonly Line[] {
  const names = budget.newNames(namesIn(spans)).map((name) => lineOf({ kind: 'name', text: name }));
  const block = lineOf({ kind: 'block', text });
  return names.length === 0 ? [block] : [joinLines(names), block];
}

/** Reads only the references and the prose of a text with Slack's markup. */
export function* roughSpansIn(text: string, reading: Reading): Generator<Span, void> {
  // Every mention has an `@`, or is a keyword such as `<!here>`.
  if (!/@|<!/.test(text)) return;

  // The prose is what lies between the pieces of code.
  const codes = codeIn(text);
  const starts = [0, ...codes.map(({ end }) => end)];
  const prose = starts.map((from, index) => text.slice(from, codes[index]?.start)).join(' ');
  const parseWords = (words: string): readonly Span[] => [typed(words, reading.hasTypedMentions)];

  // The pattern has one group, so the parts at odd indexes are the insides of references.
  const parts = reading.syntax === 'markdown' ? [prose] : prose.split(REFERENCE);
  const mentioningReferences = new Set(parts.filter((part, index) => index % 2 === 1 && /^!|@/.test(part)));
  for (const inside of mentioningReferences) yield referenceSpan(inside, reading, parseWords);
  yield* parseWords(parts.filter((_, index) => index % 2 === 0).join(' '));
}

/** Yields the names that these spans mention, each with its `@`. */
export function* namesIn(spans: Iterable<Span>): Generator<string, void> {
  for (const span of spans) {
    if (span.kind === 'name' && span.text.startsWith('@')) yield span.text;
    if (span.kind === 'link') yield* namesIn(span.label);
    if (span.kind !== 'text' || !span.hasMentions) continue;
    for (const mention of mentionsIn(span.text)) yield `@${mention.typed}`;
  }
}
