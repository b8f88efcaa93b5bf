import { describe, expect, it } from 'vitest';
import type { ConversationLine } from '../../../src/client/server-line.ts';
import { presentWhen } from '../../../src/client/terminal/present.ts';
import { PasteSplitter } from '../../../src/client/terminal/keyboard.ts';
import { Conversations } from '../../../src/client/terminal/conversations.ts';

const line = (id: number, conversation: string, from = 'bert'): ConversationLine => ({
  id,
  conversation,
  from,
  time: '2026-01-01T12:05:00.000Z',
  kind: 'text',
  about: 0,
  text: 'hi',
});

describe('the prompt', () => {
  it('says who one is, whom one talks to, and where something was not read', () => {
    const talks = new Conversations();
    expect(talks.prompt(null, 80)).toBe('> ');
    expect(talks.prompt('anna', 80)).toBe('anna> ');
    talks.partner = '#lobby';
    expect(talks.recordIncoming(line(1, '#Lobby'), 'anna')).toBe('here');
    for (const id of [2, 3]) talks.recordIncoming(line(id, 'bert'), 'anna');
    talks.recordIncoming(line(4, '#tea'), 'anna');
    talks.recordIncoming(line(5, 'bert', 'anna'), 'anna');
    expect(talks.prompt('anna', 80)).toBe('anna → #lobby (unread: bert, #tea)> ');
    expect(talks.prompt('anna', 40)).toBe('anna → #lobby (2)> ');
    talks.clearUnread('Bert');
    talks.clearUnread('#tea');
    expect(talks.prompt('anna', 80)).toBe('anna → #lobby> ');
  });
});

describe('a message that was shown', () => {
  const talks = new Conversations();
  talks.partner = '#tea';
  for (const it of [line(1, '#tea', 'ann'), line(2, '#tea'), line(3, '#tea', 'me'), line(4, '#den')])
    talks.recordShown(it);
  talks.recordShown({ ...line(5, '#tea', 'eve'), kind: 'joined' });

  it('is found by its number, its author or its time, or as the last one there', () => {
    const time = presentWhen(line(1, '#tea').time);
    const find = (word: string | null, by: 'anybody' | 'others' = 'others') => talks.find(word, by, 'Me');
    expect([find(null), find(null, 'anybody'), find('Ann'), find('@bert:'), find('me'), find('4')]).toEqual([
      2, 3, 1, 2, 3, 4,
    ]);
    expect(find(time.split(' ').at(-1) ?? '')).toBe(3);
    expect([find('eve'), find('7'), find('')]).toEqual([undefined, undefined, undefined]);
  });

  it('stands out if it calls or answers the person', () => {
    const said = (part: Partial<ConversationLine>) =>
      talks.addressesUser({ ...line(9, '#tea'), ...part }, 'me');
    expect([said({ text: 'hi @Me' }), said({ text: '@all: tea' }), said({ about: 3 })]).toEqual([
      true,
      true,
      true,
    ]);
    expect([said({}), said({ about: 1 }), said({ text: '@me', from: 'me' }), said({ text: '@meg' })]).toEqual(
      [false, false, false, false],
    );
  });

  it('tells of each reaction once, and not of one’s own', () => {
    const thumbs = (...by: readonly string[]) => [{ emoji: '👍', count: by.length, by }];
    expect(talks.updateReactions(1, thumbs('me', 'ann'), 'me')).toEqual(['ann 👍']);
    expect(talks.updateReactions(1, thumbs('me', 'ann', 'bert'), 'me')).toEqual(['bert 👍']);
    expect(talks.updateReactions(1, thumbs('ann', 'bert'), 'me')).toEqual([]);
  });
});

it('a muted conversation is not unread', () => {
  const talks = new Conversations();
  talks.setMuted(['#Noise']);
  talks.recordIncoming(line(1, '#noise'), 'anna');
  expect(talks.prompt('anna', 80)).toBe('anna> ');
});

describe('keys', () => {
  it('are told from what was pasted, however the terminal cuts them', () => {
    const typed = 'a\u001b[200~one\r\ntwo\t\u001b[201~b\u001b[A';
    for (let size = 1; size <= typed.length; size++) {
      const keys = new PasteSplitter();
      const chunks = typed.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? [];
      const inputs = chunks.flatMap((chunk) => keys.take(chunk));
      const pasted = inputs.flatMap((it) => (it.kind === 'paste' ? [it.text] : []));
      const pressed = inputs.map((it) => (it.kind === 'keys' ? it.keys : '')).join('');
      expect([pasted, pressed]).toEqual([['one\ntwo\t'], 'ab\u001b[A']);
    }
  });
});

it('what an operator removed cannot be quoted or answered any more', () => {
  const talks = new Conversations();
  talks.partner = '#tea';
  for (const it of [line(1, '#tea', 'eve'), line(2, '#tea'), line(3, '#den', 'eve')]) talks.recordShown(it);
  const text = 'removed what eve wrote from 1 to 3';
  talks.recordShown({ ...line(4, '#tea', 'an operator'), kind: 'clearing', text });
  expect([1, 2, 3].map((id) => talks.textOf(id))).toEqual([undefined, 'hi', 'hi']);
});
