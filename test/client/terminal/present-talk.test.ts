import { describe, expect, it } from 'vitest';
import type { ClientReply } from '../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../src/client/server-line.ts';
import { presentFields, presentConversationLine } from '../../../src/client/terminal/present.ts';

const line = (part: Partial<ConversationLine>): ConversationLine => ({
  id: 17,
  conversation: '#den',
  from: 'ann',
  // No time: what is left begins with a blank.
  time: '',
  kind: 'text',
  about: 0,
  text: 'yes',
  ...part,
});

const reply = (asked: string, ...lines: readonly string[]): ClientReply => ({
  ticket: 1,
  number: 1,
  line: asked,
  code: 'ok',
  lines,
  text: 'end',
});

describe('a line of a conversation', () => {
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
  ])('%j reads %j', (part, shown) => {
    expect(presentConversationLine(line(part), 'here', 'lunch?').trim()).toBe(shown);
  });

  it('says that it is an answer, also where the question is not known, and to whom', () => {
    expect(presentConversationLine(line({ about: 3 }), 'here').trim()).toBe('ann in reply: yes');
    const direct = line({ about: 3, conversation: 'ann' });
    expect(presentConversationLine(direct, 'anywhere', 'lunch?').trim()).toBe('ann, to you on "lunch?": yes');
  });

  it('quotes no more than the beginning, and nothing that acts on a terminal', () => {
    const question = `\u001b[2J${'long '.repeat(20)}\nand more`;
    const shown = presentConversationLine(line({ about: 3 }), 'here', question);
    expect(shown).toContain('"\\u{1b}[2Jlong');
    expect(shown).toContain('…": yes');
    expect(shown.length).toBeLessThan(70);
  });
});

describe('a list', () => {
  it('has display names, ranks and what people tell of themselves', () => {
    const members = reply('members|#den', 'ann|role=member;online=yes;rank=operator|Anna Müller');
    expect(presentFields(members)).toBe('ann (Anna Müller), operator, online');
    expect(presentFields(reply('people|an', 'ann|online=no;bot=yes||tea|lunch'))).toBe(
      'ann, bot, away: lunch, tea',
    );
    const muted = '#den|last=20;at=;unread=3;read=17;received=20;mentions=1;notify=none';
    expect(presentFields(reply('chats', muted))).toContain('#den  3 unread, 1 for you, muted');
  });

  it('has the numbers of messages and their reactions for a person who may answer them', () => {
    const known = {
      textOf: () => undefined,
      reactionsTo: (id: number) => `  👍 ${id}`,
      numbers: 'shown',
    } as const;
    const page = reply('history|#den', '17|#den|ann||text|0|hi');
    expect(presentFields(page, known)).toBe('17   ann: hi  👍 17');
    expect(presentFields(page)).toBe(' ann: hi');
    expect(presentFields(reply('reactions|#den', '17|👍 7 ann,bob|🎉 1 eve'), known)).toBe(
      '17  👍 ann, bob and 5 more  🎉 eve',
    );
  });
});

describe('what version 6 of the rules adds', () => {
  const FILE = `/files/${'a'.repeat(32)}/plan.pdf?bytes=2000`;

  it.each([
    [FILE, 'ann on "plan.pdf": yes'],
    [`the plan ${FILE}`, 'ann on "the plan": yes'],
  ])('a comment on the file message %s quotes its caption or its name', (before, shown) => {
    expect(presentConversationLine(line({ about: 3 }), 'here', before).trim()).toBe(shown);
  });

  it('a room is listed with its display name', () => {
    const room = '#buro|entry=open;members=2;role=member;shows=all;display=B%C3%BCro|';
    expect(presentFields(reply('rooms', room))).toBe('#buro (Büro)  2 members, joined');
  });
});
