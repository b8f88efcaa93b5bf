/* Tests which lines of a conversation share a row on the screen. */

import { describe, expect, it } from 'vitest';
import { splitText } from '../../../../src/chat/text/split-text.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { withOlderLines, withLine } from '../../../../src/web/chat/model/history.ts';
import { newConversation } from '../../../../src/web/chat/model/conversation.ts';
import {
  beginsBotPost,
  isLineShown,
  groupIntoRows,
  sharesQuote,
} from '../../../../src/web/chat/model/rows.ts';

describe('grouping of messages into rows', () => {
  /** A message from ann with one picture. */
  const line = (id: number, more: Partial<ConversationLine> = {}, caption = ''): ConversationLine => ({
    id,
    conversation: '#den',
    from: 'ann',
    time: '2026-01-31T12:00:00.000Z',
    kind: 'text',
    about: 0,
    text: caption,
    file: {
      id: `${id}`,
      name: 'a.jpg',
      type: 'image/jpeg',
      bytes: 1,
      width: 4,
      height: 3,
      isGone: false,
      caption,
    },
    ...more,
  });
  /** The line IDs of each row. The "New" divider is above the line `firstUnread` (0 for none). */
  const rowIds = (lines: readonly ConversationLine[], firstUnread = 0): readonly (readonly number[])[] =>
    groupIntoRows(lines, firstUnread).map((run) => run.map(({ id }) => id));

  it("groups one sender's consecutive pictures, and splits them at any interruption", () => {
    const { file: _, ...textOnly } = line(5, { text: 'nice' });
    const lines = [
      line(1, {}, 'the hut'),
      line(2),
      line(3),
      line(4),
      textOnly,
      line(6),
      line(7, { from: 'ben' }),
    ];
    expect(rowIds(lines)).toEqual([[1, 2, 3, 4], [5], [6], [7]]);

    // A row ends at the divider, at a new caption, at a reply, at a deleted message, and after five minutes.
    expect(rowIds(lines, 3)).toEqual([[1, 2], [3, 4], [5], [6], [7]]);
    expect(rowIds([line(1), line(2, {}, 'the lake'), line(3)])).toEqual([[1], [2, 3]]);
    expect(rowIds([line(1), line(2, { about: 9 }), line(3, { about: 9 })])).toEqual([[1], [2, 3]]);
    expect(rowIds([line(1), line(2, { kind: 'deleted', text: '' }), line(3)])).toEqual([[1], [2], [3]]);
    expect(rowIds([line(1), line(2, { time: '2026-01-31T12:06:00.000Z' })])).toEqual([[1], [2]]);
    expect(rowIds([])).toEqual([]);
  });

  it("groups files of any type that were sent together, even across another user's message", () => {
    const pdf = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => {
      const { file, ...rest } = line(id, more);
      return { ...rest, ...(file && { file: { ...file, type: 'application/pdf', width: null } }) };
    };

    // Files count as sent together if they are less than ten seconds apart. `later` is one minute after the
    // rest.
    const later = { time: '2026-01-31T12:01:00.000Z' };
    const ben = line(2, { from: 'ben' });
    expect(rowIds([line(1, {}, 'the hut'), ben, pdf(3), line(4)])).toEqual([[1, 3, 4], [2]]);

    // They are not grouped if they are further apart, or if the divider is between them.
    expect(rowIds([line(1), ben, line(3, later)])).toEqual([[1], [2], [3]]);
    expect(rowIds([line(1), ben, line(3)], 2)).toEqual([[1], [2], [3]]);
    expect(rowIds([pdf(1), pdf(2, later)])).toEqual([[1], [2]]);
  });

  it('keeps a group of pictures on one page, whether it was pushed or loaded from history', () => {
    // Lines 40 to 45 have no caption, so they join the picture of line 39. A page usually has 40 lines.
    const lines = Array.from({ length: 83 }, (_, index) =>
      line(index + 1, {}, index >= 39 && index < 45 ? '' : 'words'),
    );
    const arrived = lines.reduce(withLine, newConversation('#den'));
    for (const { pages } of [arrived, withOlderLines(newConversation('#den'), lines, 'nothing')])
      expect(pages.flatMap((page) => rowIds(page.lines)).filter((run) => run.length > 1)).toEqual([
        [39, 40, 41, 42, 43, 44, 45],
      ]);
  });

  it('lets consecutive replies to one message share a quote', () => {
    // The arguments are the line above a reply, and the ID of the message that the reply answers.
    expect(sharesQuote(line(2, { about: 1 }), 1)).toBe(true);
    expect(sharesQuote(line(3, { about: 2 }), 1)).toBe(false);
    expect(sharesQuote(line(2, { about: 1, kind: 'deleted' }), 1)).toBe(false);
    expect(sharesQuote(line(2), 0)).toBe(false);
  });

  it('shows a deleted message only if it has replies, or for a day if an operator deleted it', () => {
    const deleted = line(1, { kind: 'deleted' });
    const sentMs = Date.parse(deleted.time);

    // The second argument has the summaries of replies, by message ID. The third is the current time.
    expect(isLineShown(deleted, new Map(), sentMs)).toBe(false);
    expect(
      isLineShown(deleted, new Map([[1, { count: 2, lastTime: '', lastComment: 0, repliers: [] }]]), sentMs),
    ).toBe(true);

    // The text of a deleted message names the operator who deleted it.
    expect(isLineShown({ ...deleted, text: 'ben' }, new Map(), sentMs + 3_600_000)).toBe(true);
    expect(isLineShown({ ...deleted, text: 'ben' }, new Map(), sentMs + 25 * 3_600_000)).toBe(false);
  });
});

describe("the beginning of a bot's post", () => {
  const notice = (text: string, more: Partial<ConversationLine> = {}): ConversationLine => ({
    id: 1,
    conversation: '#ops',
    from: 'alerts-bot',
    time: '2026-01-31T12:00:00.000Z',
    kind: 'notice',
    about: 0,
    text,
    ...more,
  });
  /** For each text but the first, whether it begins a post. */
  const beginnings = (texts: readonly string[]): readonly boolean[] =>
    texts.slice(1).map((text, at) => beginsBotPost(notice(texts[at] ?? ''), notice(text), false));
  const logOf = (count: number, line: string): string =>
    Array.from({ length: count }, (_, at) => `${at} ${line}`).join('\n');

  it("is any notice or message of a bot, and no person's message", () => {
    const text = notice('second', { kind: 'text' });
    expect(beginsBotPost(notice('first'), notice('second'), false)).toBe(true);
    expect(beginsBotPost(notice('first'), text, true)).toBe(true);
    expect(beginsBotPost(notice('first'), text, false)).toBe(false);
  });

  it.each([
    ['code', `\`\`\`python\n${logOf(600, '  File "app.py", line 7, in handle_request')}\n\`\`\``],
    ['paragraphs', logOf(60, `${'word '.repeat(90)}\n`)],
    ['one line', 'word '.repeat(6_000)],
    ['Japanese', logOf(400, '日本語の文章です。'.repeat(3))],
  ])('is not a further part of a split text: %s', (_, text) => {
    const found = beginnings(splitText(text));
    expect(found.length).toBeGreaterThan(1);
    expect(found).not.toContain(true);
  });

  it('is a long text that follows another long one, or comes later than a part would', () => {
    const long = logOf(500, 'is failing');
    expect(beginnings([long, long, 'short', 'word '.repeat(1_599)])).toEqual([true, true, true]);

    const [first = '', second = ''] = splitText('word '.repeat(3_000));
    expect(beginsBotPost(notice(first), notice(second, { time: '2026-01-31T12:00:30.000Z' }), false)).toBe(
      true,
    );
  });
});
