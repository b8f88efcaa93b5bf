/*
 * Reads one message in Slack's format as lines: its `text` or its `blocks`, its `attachments`, and then
 * Mattermost's `props`. The message is either posted by a program now (`isLive`), or comes from an export.
 */

import { asText, colorMark, isObject, isOff, type Fields } from '../webhook-fields.ts';
import { AttachmentReader } from './attachments.ts';
import { BlockReader } from './blocks.ts';
import { exportedBody, liveBody, newMentionTest, type Body } from './body.ts';
import { LARGE_OBJECT_PARTS, type Budget } from './budget.ts';
import type { Dialect, SlackNames } from './dialects.ts';
import { isBlock, isEllipsis, lineOf, literal, orElse, wordsOf, type Line, type Lines } from './spans.ts';
import { isRelayed, outcomeLines, summaryLines } from './summary.ts';
import { TextReader } from './texts.ts';

/** Mattermost's `props` with a layout whose texts are Markdown. */
const LAYOUT_PROPS = ['mm_blocks', 'cards', 'app_bindings'];
const SHOWN_PROPS = [...LAYOUT_PROPS, 'blocks', 'attachments', 'card'];

export const hasShownProps = (props: Fields): boolean => SHOWN_PROPS.some((name) => name in props);

export class SlackMessageReader {
  readonly #message: Fields;
  readonly #budget: Budget;
  readonly #texts: TextReader;
  readonly #blocks: BlockReader;

  constructor(message: Fields, dialect: Dialect, names: SlackNames, budget: Budget) {
    this.#message = message;
    this.#budget = budget;
    this.#texts = new TextReader(budget, {
      syntax: dialect.syntax,
      hasMarks: !isOff(message['mrkdwn']),
      hasTypedMentions: dialect.hasTypedMentions && !isOff(message['link_names']),
      names,
    });
    this.#blocks = new BlockReader(this.#texts);
  }

  *lines(): Lines {
    const message = this.#message;
    const { props, priority } = message;

    // Other JSON may have a field `props` too, so Mattermost's do not prevent a summary of the other fields.
    const hasProps = isObject(props) && hasShownProps(props);
    const content = orElse(this.#usualLines(), () =>
      this.#fallbackLines(hasProps ? { ...message, props: null } : message),
    );
    yield* orElse(content, () => this.#colorsOfBlankLayouts());
    if (hasProps) yield* orElse(this.#props(props), () => this.#fallbackLines({ props }));

    // Mattermost labels a post that has one of these priorities. The label alone must not replace a post.
    const level = isObject(priority) ? priority['priority'] : undefined;
    const isLabeled = level === 'urgent' || level === 'important';
    if (isLabeled && this.#budget.hasReadText) yield lineOf(literal(`Priority: ${level}`));
  }

  *#usualLines(): Lines {
    const isWebhook = this.#texts.reading.syntax === 'mixed';
    if (isWebhook && isRelayed(this.#message)) return;

    const { body, trailer } = this.#body();
    yield* body;
    yield* this.#attachments(this.#message['attachments'], body);
    if (isWebhook && body.length > 0) yield* outcomeLines(this.#message, this.#texts);
    yield* trailer;
  }

  #body(): Body {
    const { text, blocks, bot_id: bot } = this.#message;
    const textLines = this.#texts.text(text);
    const blockLines = [...this.#blocks.blocks(blocks)];
    if (this.#budget.isLive) return liveBody(textLines, blockLines);

    const isRichText = Array.isArray(blocks) && blocks.every((block) => block?.type === 'rich_text');
    const body = exportedBody(textLines, blockLines, { isRichText, isByPerson: asText(bot) === '' });
    return { body, trailer: [] };
  }

  *#attachments(list: unknown, body: readonly Line[]): Lines {
    if (!Array.isArray(list) || list.length === 0) return;
    const reader = new AttachmentReader(this.#texts);

    // Many senders repeat the body at the start of the first attachment. Such lines are skipped, until the
    // first new line or the end of that attachment clears this set.
    const linesToSkip = new Set(body.map(({ spans }) => wordsOf(spans)));
    const addsMention = newMentionTest(body);

    for (const attachment of this.#budget.objects(list, LARGE_OBJECT_PARTS)) {
      // The attachment's color becomes a colored circle. It goes at the end of the first line, because bots
      // and the web client match the beginning of an alert.
      let circle = this.#budget.isLive ? colorMark(asText(attachment['color'])) : '';
      for (const line of reader.lines(attachment)) {
        const isRow = line.row !== undefined;
        const isRepeated = linesToSkip.has(wordsOf(line.spans)) && !addsMention(line);
        if (isRepeated && !isRow && !isEllipsis(line)) continue;
        linesToSkip.clear();

        // A table or a block of code needs its lines to itself, so the circle then goes above it.
        if (circle === '') yield line;
        else if (isRow || line.spans.some(isBlock)) yield* [lineOf(literal(circle)), line];
        else yield { ...line, spans: [...line.spans, literal(` ${circle}`)] };
        circle = '';
      }
      linesToSkip.clear();

      // The attachment had no new line, so its circle follows the body.
      if (circle !== '' && body.length > 0) yield lineOf(literal(circle));
    }
    yield* this.#budget.takeEllipsis();
  }

  *#props(props: Fields): Lines {
    // Some senders put the same attachments in both places.
    const { attachments } = this.#message;
    const hasOwnAttachments = Array.isArray(attachments) && attachments.length > 0;
    if (!hasOwnAttachments) yield* this.#attachments(props['attachments'], []);

    yield* new BlockReader(this.#texts.with({ syntax: 'mixed' })).blocks(props['blocks']);

    const markdown = this.#texts.with({ syntax: 'mattermost' });
    const layouts = new BlockReader(markdown, props['mm_blocks_actions']);
    for (const name of LAYOUT_PROPS) yield* layouts.blocks(props[name]);

    // Mattermost shows the card in a side panel, where a name notifies nobody.
    yield* markdown.with({ syntax: 'markdown', hasTypedMentions: false }).text(props['card']);
  }

  /** An alert whose template has filled its blocks with empty texts still shows its color. */
  *#colorsOfBlankLayouts(): Lines {
    if (!this.#budget.isLive) return;

    for (const { color, blocks } of this.#budget.objects(this.#message['attachments'])) {
      const circle = colorMark(asText(color));
      if (circle !== '' && Array.isArray(blocks) && blocks.length > 0) yield lineOf(literal(circle));
    }
  }

  /** The lines for a message without text in the usual fields. */
  *#fallbackLines(message: Fields): Lines {
    yield* this.#blocks.leftovers(message['blocks']);
    for (const attachment of this.#budget.objects(message['attachments'])) {
      yield* this.#blocks.leftovers(attachment['blocks']);
      yield* this.#blocks.leftovers(attachment['actions']);
    }

    // Only a webhook gets other JSON. The other fields of an exported message are IDs and times.
    if (this.#texts.reading.syntax === 'mixed') yield* summaryLines(message, this.#texts);
  }
}
