/*
 * Forwarding sends a new message that quotes the original. Here Ann forwards ben's message 17 from the
 * private room #secret. A file appears in a message's text as its URL.
 */

import { describe, expect, it } from 'vitest';
import { parseFileText, parseAllFiles } from '../../../../src/chat/text/file-address.ts';
import { mentions } from '../../../../src/chat/text/mentions.ts';
import { markup, plainText } from '../../../../src/chat/text/markup.ts';
import { wholeMessages } from '../../../../src/chat/text/whole-message.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import { emptyState, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { formatSendLine } from '../../../../src/web/chat/model/outgoing.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { MAX_COMMENT, forwardedTexts } from '../../../../src/web/chat/model/forward.ts';

describe('forwarded message', () => {
  const state: ChatState = {
    ...emptyState,
    isLoaded: true,
    account: { name: 'ann', id: 'ann123' },
    people: new Map([
      ['eva', readPerson('eva|online=yes;bot=no|Eva Roth||')],
      ['sly', readPerson('sly|online=yes;bot=no|Sly @all||')],
    ]),
    rooms: new Map([['#secret', { ...readRoom(''), name: '#secret', entry: 'invited', talk: null }]]),
  };
  /** Returns the text that forwarding a message with this text would send. */
  const forward = (text: string, to = '#hall', comment = ''): string =>
    forwardedTexts(
      state,
      {
        id: 17,
        conversation: '#secret',
        from: 'ben',
        time: '2026-03-01T12:00:00Z',
        kind: 'text',
        about: 0,
        text,
      },
      { to, comment, origin: 'https://chat.example.com' },
    )[0] ?? '';

  it("is a single quote with the author, a link and the original's code blocks", () => {
    const text = forward('look\n```\na\n\nb\n```');
    expect(text).toContain('(https://chat.example.com/#/17)');
    expect(markup(text)).toMatchObject([{ type: 'quote' }]);
    expect(JSON.stringify(markup(text))).toContain(JSON.stringify({ type: 'block', text: 'a\n\nb' }));
    // As plain text, the quote has the author, the time (any text here), and the original's words.
    expect(plainText(text)).toMatch(/^“ben · .* look · a ⏎ b”$/);
  });

  it('mentions the users in the comment, but not those in the quoted text', () => {
    // Neither @all nor @cleo in the original may notify cleo.
    const text = forward('@all ask @cleo', '#hall', 'for @dan');
    expect(['cleo', 'dan'].map((name) => mentions(text, name))).toEqual([false, true]);
  });

  it('shows mentioned users by display name, without notifying them', () => {
    const text = forward('@Eva and @sly, not `@eva`');
    // An invisible word joiner (U+2060) keeps a quoted @name from counting as a mention.
    expect(text.replaceAll('\u2060', '')).toContain('> @Eva Roth and @Sly @all, not `@eva`');
    expect(['eva', 'sly', 'cleo'].filter((name) => mentions(text, name))).toEqual([]);
  });

  it("names its private source room only when it is forwarded to the user's own notes", () => {
    expect(forward('hi')).not.toContain('#secret');
    expect(forward('hi', 'ann')).toContain('#secret');
  });

  it("includes the original's file", () => {
    const text = forward(`plan https://n1.example/files/${'a'.repeat(32)}/plan.pdf?bytes=5`);
    expect(parseFileText(text)).toMatchObject({
      file: { name: 'plan.pdf' },
      caption: expect.stringContaining('> plan'),
    });
  });

  /** Forwards a message with these files, and returns the texts that would be sent. */
  function forwardFiles(names: readonly string[], caption: string, comment = ''): readonly string[] {
    const origin = 'https://chat.example.com';
    const lines = names.map((name, index): ConversationLine => ({
      id: 17 + index,
      conversation: '#secret',
      from: 'ben',
      time: '2026-03-01T12:00:00Z',
      kind: 'text',
      about: 0,
      text: `${index === 0 ? `${caption} ` : ''}/files/${String(index).repeat(32)}/${encodeURIComponent(name)}?bytes=5`,
      ...(index > 0 && { isContinued: true }),
    }));
    return wholeMessages(lines).flatMap((message) =>
      forwardedTexts(state, message, { to: '#hall', comment, origin }),
    );
  }
  const namesIn = (text: string): readonly string[] => parseAllFiles(text).files.map(({ name }) => name);

  it('keeps all files in one message, also when it is forwarded again', () => {
    const names = ['a.png', 'b c.pdf', 'd.png', 'e.txt'];
    const texts = forwardFiles(names, 'plans');
    expect(texts.map(namesIn)).toEqual([names]);

    const [text = ''] = texts;
    expect(plainText(text)).toMatch(/plans\s?” \(a\.png, b c\.pdf, d\.png, e\.txt\)$/);
    // The last of the four addresses has no origin, because the server adds its own.
    expect(text.match(/https:\/\/chat\.example\.com\/files\//g)).toHaveLength(3);

    expect(namesIn(forward(text))).toEqual(names);
  });

  it('is split into several messages if the file names exceed the size of a command', () => {
    const names = Array.from({ length: 10 }, (_, index) => `${'好'.repeat(95)}${index}.pdf`);
    const texts = forwardFiles(names, 'a'.repeat(7_000), '好'.repeat(MAX_COMMENT));
    expect(texts.length).toBeGreaterThan(1);
    expect(texts.flatMap(namesIn)).toEqual(names);

    // A forwarded text takes at most 7,900 bytes, which leaves room for the start of the command.
    for (const text of texts)
      expect(Buffer.byteLength(formatSendLine({ to: '#hall', text, about: 0 }))).toBeLessThan(8_000);
  });

  it.each(['😀', '\n', '@a ', '\\'])(
    'stays below the size limit of a command when the original is full of %j',
    (unit) => {
      // The quote is cut to 5,000 bytes, and the longest comment adds 1,500.
      const text = forward(`a${unit.repeat(7_000)}`, '#hall', '好'.repeat(MAX_COMMENT));
      expect(Buffer.byteLength(formatSendLine({ to: '#hall', text, about: 0 }))).toBeLessThan(7_000);
    },
  );
});
