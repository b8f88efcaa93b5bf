/*
 * Tests how the terminal client formats conversation lines and lists. A line's `about` is the ID of the
 * message that it refers to, and a `clearing` line announces an operator's purge. `formatConversationLine`
 * takes a line, where it is shown (`here` is in its own conversation), and the text of the message that it
 * refers to.
 */

import { describe, expect, it } from 'vitest';
import type { ClientReply } from '../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../src/client/server-line.ts';
import { formatReplyFields, formatConversationLine } from '../../../src/client/terminal/format.ts';

const line = (overrides: Partial<ConversationLine>): ConversationLine => ({
  id: 17,
  conversation: '#den',
  from: 'ann',
  // Without a time, the output starts with a space, which the tests trim.
  time: '',
  kind: 'text',
  about: 0,
  text: 'yes',
  ...overrides,
});

/**
 * A successful reply to `command`, with these lines in the protocol's format (see
 * docs/reference/protocol.md).
 */
const reply = (command: string, ...lines: readonly string[]): ClientReply => ({
  ticket: 1,
  number: 1,
  line: command,
  code: 'ok',
  lines,
  text: 'end',
});

describe('formatConversationLine', () => {
  it('quotes a word after the fence that names no language', () => {
    const edit = line({ kind: 'edit', about: 1, text: 'none' });
    expect(formatConversationLine(edit, 'here', '```web-01\nweb-02\n```')).toContain('"web-01…"');
  });

  it('leaves out the marks of literal text, and quotes code without its fence', () => {
    const edit = line({ kind: 'edit', about: 1, text: 'rm \u034f*tmp*' });
    expect(formatConversationLine(edit, 'here', '```sh\n  ls\n```')).toMatch(
      / changed "ls…" to: rm \*tmp\*$/,
    );
  });

  it.each<[Partial<ConversationLine>, string]>([
    [{}, 'ann: yes'],
    [{ about: 3 }, 'ann on "lunch?": yes'],
    [{ about: 3, kind: 'edited' }, 'ann on "lunch?": yes (edited)'],
    [{ kind: 'notice' }, 'ann: yes'],
    [{ kind: 'room', text: 'renamed #den to #hall' }, 'ann renamed #den to #hall'],
    [{ kind: 'edit', about: 3, text: 'tea?' }, 'ann changed "lunch?" to: tea?'],
    [
      { kind: 'clearing', from: 'an operator', text: 'removed what eve wrote from 1 to 3' },
      'an operator removed what eve wrote',
    ],
  ])('formats %j as %j', (overrides, shown) => {
    expect(formatConversationLine(line(overrides), 'here', 'lunch?').trim()).toBe(shown);
  });

  it('marks a reply even if the original is unknown, and marks a direct message', () => {
    expect(formatConversationLine(line({ about: 3 }), 'here').trim()).toBe('ann in reply: yes');
    const direct = line({ about: 3, conversation: 'ann' });
    expect(formatConversationLine(direct, 'anywhere', 'lunch?').trim()).toBe('ann, to you on "lunch?": yes');
  });

  it('truncates the quoted message and escapes its control characters', () => {
    const original = `\u001b[2J${'long '.repeat(20)}\nand more`;
    const shown = formatConversationLine(line({ about: 3 }), 'here', original);
    expect(shown).toContain('"\\u{1b}[2Jlong');
    expect(shown).toContain('…": yes');
    // The quote is cut to 40 characters, from over 100.
    expect(shown.length).toBeLessThan(70);
  });
});

describe('formatReplyFields', () => {
  it('formats display names, ranks, profiles and unread counts', () => {
    const members = reply('members|#den', 'ann|role=member;online=yes;rank=operator|Anna Müller');
    expect(formatReplyFields(members)).toBe('ann (Anna Müller), operator, online');

    // A profile is `name|attributes|display name|status|away message`.
    expect(formatReplyFields(reply('people|an', 'ann|online=no;bot=yes||tea|lunch'))).toBe(
      'ann, bot, away: lunch, tea',
    );

    const muted = '#den|last=20;at=;unread=3;read=17;received=20;mentions=1;notify=none';
    expect(formatReplyFields(reply('chats', muted))).toContain('#den  3 unread, 1 for you, muted');
  });

  it('formats a thread like history, and says how to continue a long one', () => {
    const page = reply('thread|17', '17|#den|ann||text|0|hi');
    expect(formatReplyFields({ ...page, text: 'end' })).toBe(' ann: hi');
    expect(formatReplyFields({ ...page, text: 'more|102' })).toBe(
      ' ann: hi\nMore replies: /raw thread|17|102',
    );
  });

  it('shows message IDs and reactions if the caller provides for them', () => {
    const context = {
      textOf: () => undefined,
      reactionsTo: (id: number) => `  👍 ${id}`,
      numbers: 'shown',
    } as const;

    // A line of history is `ID|conversation|from|time|kind|about|text`.
    const page = reply('history|#den', '17|#den|ann||text|0|hi');
    expect(formatReplyFields(page, context)).toBe('17   ann: hi  👍 17');
    expect(formatReplyFields(page)).toBe(' ann: hi');

    // Each reaction has its emoji, its count, and some of the users.
    expect(formatReplyFields(reply('reactions|#den', '17|👍 7 ann,bob|🎉 1 eve'), context)).toBe(
      '17  👍 ann, bob and 5 more  🎉 eve',
    );
  });
});

describe('formatting of file messages and of rooms with display names', () => {
  const FILE = `/files/${'a'.repeat(32)}/plan.pdf?bytes=2000`;

  it.each([
    [FILE, 'ann on "plan.pdf": yes'],
    [`the plan ${FILE}`, 'ann on "the plan": yes'],
  ])('quotes the caption or file name in a reply to the file message %s', (original, shown) => {
    expect(formatConversationLine(line({ about: 3 }), 'here', original).trim()).toBe(shown);
  });

  it('lists a room with its display name', () => {
    const room = '#buro|entry=open;members=2;role=member;shows=all;display=B%C3%BCro|';
    expect(formatReplyFields(reply('rooms', room))).toBe('#buro (Büro)  2 members, joined');
  });
});
