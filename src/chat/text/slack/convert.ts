/*
 * Converts messages in Slack's format to the chat's markup, for webhooks and for imports. It has two halves,
 * which share only the spans of `spans.ts`:
 * - `message.ts`, `attachments.ts` and `blocks.ts` walk through the JSON. They pass each text to `texts.ts`
 *   or `rich-text.ts`.
 * - `writer.ts` writes the spans, with the help of `pieces.ts`, `styles.ts` and `literals.ts`.
 *
 *     the text in an export   *Hi* <@U1>, not @ben
 *     its spans               bold text "Hi", text " ", name "@ann", text ", not @ben"
 *     the result              **Hi** @ann, not @¤ben
 *
 * In this folder, a "mark" is a style's delimiter, such as `*`. The invisible character that keeps text from
 * being read as markup or as a mention is always called `LITERAL_MARK`. Examples show it as `¤`.
 */

import { ELLIPSIS, truncateText } from '../split-text.ts';
import { Budget, LARGE_OBJECT_PARTS } from './budget.ts';
import { DIALECTS, type SlackNames, type Source } from './dialects.ts';
import { SlackMessageReader } from './message.ts';
import { ELLIPSIS_SPAN, isEllipsis, lineOf, wordsOf, type Line, type Lines, type Span } from './spans.ts';
import { writeLines } from './writer.ts';

/**
 * The limit for a converted text. Conversion makes a text longer, as from `*a*` to `**a**`, and a text that
 * was within its limit must not lose its end by that.
 */
export const withRoomForMarkup = (maxCharacters: number): number => Math.ceil(1.125 * maxCharacters);

/**
 * Returns the text of some messages, which is empty if they have none. Each message may turn off `link_names`
 * or `mrkdwn` for itself. It yields between its passes, so that a node can do other work.
 * @param maxCharacters the length at which each text in them is truncated. It also bounds the work.
 */
export function* convertSlackMessages(
  messages: readonly unknown[],
  source: Source,
  names: SlackNames,
  maxCharacters: number,
): Generator<void, string> {
  const dialect = DIALECTS[source];
  const budget = new Budget(maxCharacters, dialect.isLive);

  function* allLines(): Lines {
    for (const message of budget.objects(messages, LARGE_OBJECT_PARTS))
      yield* new SlackMessageReader(message, dialect, names, budget).lines();
    yield* budget.takeEllipsis();
  }

  const maxResult = withRoomForMarkup(maxCharacters);
  const lines = yield* firstLines(allLines(), maxResult);
  if (lines.every(isEllipsis)) return '';
  yield;

  const text = yield* writeLines(lines);
  yield;

  return truncateText(text, maxResult);
}

/** Reads lines until their text, with its line breaks, is too long. */
function* firstLines(all: Lines, maxCharacters: number): Generator<void, readonly Line[]> {
  const lines: Line[] = [];
  let characters = 0;

  for (const line of all) {
    if (characters > maxCharacters) return [...lines, lineOf(ELLIPSIS_SPAN)];

    // Each of the nested lists that a limit ends adds an ellipsis, but one is enough.
    if (isEllipsis(line) && wordsOf(lines.at(-1)?.spans ?? []).endsWith(ELLIPSIS)) continue;

    // One line can be several times as long as a post, and is written in one step. So it is cut here too.
    for (const [index, span] of line.spans.entries()) {
      if (characters > maxCharacters)
        return [...lines, { ...line, spans: [...line.spans.slice(0, index), ELLIPSIS_SPAN] }];
      characters += lengthOf(span);
    }

    lines.push(line);
    characters += 1;
    yield;
  }
  return lines;
}

/** The code points of a span, without the markup that the writer will add. */
function lengthOf(span: Span): number {
  const text = span.kind === 'link' ? wordsOf(span.label) + span.url : span.text;
  return text.replaceAll(/[\udc00-\udfff]/g, '').length;
}
