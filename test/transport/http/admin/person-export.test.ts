/* The pages of `conclave users export` for ann, who shares the private room #den with its owner ben. */

import { beforeEach, describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../../src/base/work.ts';
import { isAbandoned } from '../../../../src/chat/state/conversation.ts';
import { exportPage, type ExportPage } from '../../../../src/transport/http/admin/person-export.ts';
import { TypingUsers } from '../../../chat/conversations/typing-users.ts';

let users: TypingUsers;
beforeEach(() => {
  users = new TypingUsers('ann', 'ben');
  users.asNode({
    kind: 'limit-chat',
    storedMessages: 100_000,
    memoryMB: null,
    accounts: null,
    mailboxMessages: null,
  });
  users.type('ben', 'create|#den|invited');
  admitAnn();
});

function admitAnn(): void {
  users.type('ben', 'invite|#den|ann');
  users.type('ann', 'join|#den');
}

const MAX_PAGES = 10;

function exportedPages(): readonly ExportPage[] {
  const { machine } = users.chat;
  const pages: ExportPage[] = [];
  for (let after: number | null = 0; after !== null;) {
    if (pages.length === MAX_PAGES) throw new Error('The export does not end.');
    const page: ExportPage = withoutYielding(
      exportPage(machine.people().byName('ann')!, machine.conversations(), [], after),
    );
    pages.push(page);
    after = page.next;
  }
  return pages;
}

const exported = (): readonly Readonly<Record<string, unknown>>[] =>
  exportedPages().flatMap(({ records }) => records.map((record) => ({ ...record })));

const exportedTexts = (): readonly unknown[] =>
  exported().flatMap(({ type, text }) => (type === 'text' ? [text] : []));

describe("a user's export", () => {
  it("has their messages and reactions in a room that they left, and nobody else's", () => {
    users.type('ben', '3|#den|hidden');
    const message = users.chat.machine.conversations().last;
    users.type('ben', `react|${message}|🎉`);
    users.typeAll('ann', `react|${message}|👍`, `reply|${message}|mine`, 'leave|#den');

    expect(exported()).toContainEqual(
      expect.objectContaining({ conversation: '#den', text: 'mine', about: message }),
    );
    expect(exported()).toContainEqual({ kind: 'reaction', message, conversation: '#den', emoji: '👍' });
    expect(JSON.stringify(exported())).not.toMatch(/hidden|🎉/);
  });

  it('has their messages in an abandoned room', () => {
    users.asNode({ kind: 'when-full', mode: 'refuse' });
    users.typeAll('ann', '3|#den|mine', 'leave|#den');
    users.typeAll('ben', '3|#den|hidden', 'leave|#den');

    expect(users.chat.machine.exportViews().rooms().filter(isAbandoned)).toHaveLength(1);
    expect(exportedTexts()).toEqual(['mine']);
  });

  it('hides the name that a private room got after they left', () => {
    users.typeAll('ann', '3|#den|mine', 'leave|#den');
    users.type('ben', 'room|#den|name|#layoffs');

    expect(exported()).toContainEqual(
      expect.objectContaining({ conversation: expect.stringMatching(/^#~\d+$/), text: 'mine' }),
    );
    expect(JSON.stringify(exported())).not.toContain('layoffs');
  });

  it.each([
    ['before it was abandoned', ['room|#den|name|#layoffs'], ''],
    ['when it was restored', [], '#layoffs'],
  ])('hides the name that a restored room got %s', (_, lines, newName) => {
    users.asNode({ kind: 'when-full', mode: 'refuse' });
    users.typeAll('ann', '3|#den|mine', 'leave|#den');
    users.typeAll('ben', ...lines, 'leave|#den');
    const { index: number } = users.chat.machine.exportViews().rooms().find(isAbandoned)!;
    const command = { kind: 'restore-room', number, name: 'ben', newName } as const;
    users.asNode({ kind: 'operate', operator: 'root', command });

    expect(users.room('ben', '#layoffs')).toBeDefined();
    expect(exported()).toContainEqual(expect.objectContaining({ conversation: `#~${number}`, text: 'mine' }));
  });

  it('has each message once and in order, across batches and a second membership', () => {
    const texts = Array.from({ length: 420 }, (_, at) => `text ${at}`);
    for (const text of texts.slice(0, 210)) users.type('ann', `3|#den|${text}`);
    users.type('ann', 'leave|#den');
    users.type('ben', '3|#den|hidden');
    admitAnn();
    for (const [at, text] of texts.slice(210).entries())
      users.type(at % 2 === 0 ? 'ann' : 'ben', `3|#den|${text}`);

    expect(exportedTexts()).toEqual(texts);
  });

  it('ends after the gap in the IDs that a restore leaves, with and without messages behind it', () => {
    const texts = Array.from({ length: 17_000 }, (_, at) => `text ${at}`);
    for (const text of texts) users.type('ben', `3|#den|${text}`);
    users.chat.machine.skipMessageNumbers(2 ** 40);
    expect(exportedTexts()).toEqual(texts);

    users.type('ann', '3|#den|after the restore');
    expect(exportedTexts()).toEqual([...texts, 'after the restore']);
  });

  it('limits the size of a page of long messages, and lists reactions after every 200 lines', () => {
    const ids = Array.from({ length: 1_500 }, () => {
      users.type('ben', `3|#den|${'x'.repeat(1_500)}`);
      const { last } = users.chat.machine.conversations();
      if (last % 50 === 0) users.type('ann', `react|${last}|👍`);
      return last;
    });

    const sizes = exportedPages().map((page) => JSON.stringify(page).length);
    expect(Math.max(...sizes)).toBeLessThan(1_500_000);

    const records = exported().filter(({ kind }) => kind === 'message' || kind === 'reaction');
    expect(records.filter(({ type }) => type === 'text').map(({ id }) => id)).toEqual(ids);
    const batches = records
      .map(({ kind }) => (kind === 'message' ? 'm' : ' '))
      .join('')
      .trim()
      .split(/ +/);
    expect(batches.slice(0, -1).map(({ length }) => length)).toEqual(Array(7).fill(200));
  });
});
