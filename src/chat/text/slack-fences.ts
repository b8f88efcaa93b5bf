/*
 * Fixes code blocks that come from Slack. Slack starts code directly after the opening backticks. Markdown
 * reads a single word in that position as the name of a language, and hides it.
 */

import { codeIn } from './code-spans.ts';

/** Captures an opening fence, and the single word that follows it on its line. */
const FIRST_WORD = /^(`+)([\w+#.-]+)\n/;

/** Names of languages that senders of Markdown put after the backticks. */
const LANGUAGES: ReadonlySet<string> = new Set(
  `bash bat c c# c++ clojure console cpp cs csharp css csv dart diff docker dockerfile elixir erlang go golang
  graphql groovy haskell hcl html http ini java javascript js json json5 jsonc jsx kotlin latex log logql lua
  makefile markdown md mermaid nginx objectivec patch perl pgsql php plain plaintext powershell promql
  properties protobuf ps1 py python r rb ruby rust scala scss sh shell sql swift terraform tex text toml ts
  tsx txt typescript xml yaml yml zsh`.split(/\s+/),
);

/** Adds a line break after the opening backticks of each block whose first line would be hidden. */
export const breakAfterFences = (text: string): string => withBreaks(text, new Set());

/**
 * Like `breakAfterFences`, for a text in either Slack's markup or Markdown. Only a known language stays
 * hidden, because a stray word does less harm than a missing line.
 */
export const breakAfterFencesExceptLanguages = (text: string): string => withBreaks(text, LANGUAGES);

/** Adds the line breaks, except where the first word is one of `languages`. */
function withBreaks(text: string, languages: ReadonlySet<string>): string {
  let result = '';
  let from = 0;
  for (const { start, end } of codeIn(text)) {
    const [, fence = '', word] = FIRST_WORD.exec(text.slice(start, end)) ?? [];
    if (word === undefined || languages.has(word.toLowerCase())) continue;
    // Inside a quote, the new line needs the quote marker too. The backward search is cheap, because it stops
    // at the previous block's line break at the latest.
    const isQuoted = text.startsWith('> ', text.lastIndexOf('\n', start) + 1);
    result += `${text.slice(from, start)}${fence}\n${isQuoted ? '> ' : ''}`;
    from = start + fence.length;
  }
  return result + text.slice(from);
}
