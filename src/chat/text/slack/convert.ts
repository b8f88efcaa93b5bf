/*
 * Converts messages in Slack's format to the chat's markup, for webhooks and for imports. It has two halves,
 * which share only the spans of `spans.ts`:
 * - `message.ts` and `blocks.ts` walk through the JSON. They pass each text to `mrkdwn.ts` or `rich-text.ts`.
 * - `writer.ts` writes the spans, with the help of `pieces.ts`, `styles.ts` and `literals.ts`.
 *
 *     the text in an export   *Hi* <@U1>, not @ben
 *     its spans               bold text "Hi", text " ", name "@ann", text ", not @ben"
 *     the result              **Hi** @ann, not @¤ben
 *
 * In this folder, a "mark" is a style's delimiter, such as `*`. The invisible character that keeps text from
 * being read as markup or as a mention is always called `LITERAL_MARK`. Examples show it as `¤`.
 */

import { truncateText } from '../split-text.ts';
import { Budget } from './budget.ts';
import { DIALECTS, type SlackNames, type Source } from './dialects.ts';
import { SlackMessageReader } from './message.ts';
import { wordsOf, type Line } from './spans.ts';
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

  function* allLines(): Generator<Line, void> {
    for (const message of budget.objects(messages))
      yield* new SlackMessageReader(message, dialect, names, budget).lines();
  }

  // Reading stops once the text, with a line break between its lines, is too long.
  const maxResult = withRoomForMarkup(maxCharacters);
  const lines: Line[] = [];
  let characters = 0;
  for (const line of allLines()) {
    lines.push(line);
    characters += Array.from(wordsOf(line.spans)).length;
    if (characters + lines.length - 1 > maxResult) break;
  }
  yield;

  const text = writeLines(lines);
  yield;

  return truncateText(text, maxResult);
}
