import { describe, expect, it, vi } from 'vitest';
import type { ConversationLine } from '../../../src/client/server-line.ts';
import { pasteFiles } from '../../../src/web/chat/files/file-field.tsx';
import { prepare } from '../../../src/web/chat/files/attachments.ts';
import { matchPerson } from '../../../src/web/chat/model/match-person.ts';
import { findNames } from '../../../src/web/chat/model/names.ts';
import { withHistory, withLine } from '../../../src/web/chat/model/history.ts';
import { newConversation } from '../../../src/web/chat/model/conversation.ts';
import { isLineShown, runsOf, sharesQuote } from '../../../src/web/chat/model/rows.ts';
import { plainTextWithNames } from '../../../src/web/chat/messages/text.tsx';

describe('a person is found by the names that people read', () => {
  const people = [
    { name: 'ben', displayName: 'Ben Yılmaz' },
    { name: 'ben.k', displayName: 'Ben Koç' },
    { name: 'anna.muller', displayName: 'Anna Müller' },
    { name: 'anna2', displayName: 'Anna Muller' },
    { name: 'anna3', displayName: 'Anna Müller' },
    { name: 'zoe', displayName: '' },
    { name: 'wang', displayName: '王芳' },
  ];
  it.each([
    ['Ben Yılmaz', 'ben'],
    ['ben yilmaz', 'ben'],
    ['  Ben   Koç ', 'ben.k'],
    ['@BEN', 'ben'],
    ['Zoe', 'zoe'],
    ['王芳', 'wang'],
    ['王芳 (wang)', 'wang'],
    // As it is written first: only one has no umlaut.
    ['Anna Muller', 'anna2'],
  ])('%s is %s', (typed, name) => {
    expect(matchPerson(people, typed)).toEqual({ kind: 'one', name });
  });

  it('nobody is chosen where several are called the same, or none', () => {
    expect(matchPerson(people, 'Anna Müller')).toEqual({ kind: 'several', names: ['anna.muller', 'anna3'] });
    expect(matchPerson(people, 'Ben')).toEqual({ kind: 'one', name: 'ben' });
    expect(matchPerson(people, 'Bob')).toEqual({ kind: 'nobody' });
    expect(matchPerson(people, '')).toEqual({ kind: 'nobody' });
  });

  it('and by any part of one, without its accents', () => {
    const found = (typed: string): readonly string[] => findNames(people, typed, 9).map(({ name }) => name);
    expect(found('yilm')).toEqual(['ben']);
    expect(found('müll')).toEqual(['anna.muller', 'anna2', 'anna3']);
    expect(found('芳')).toEqual(['wang']);
  });
});

describe('pictures that one person sent stand together', () => {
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
  const runs = (lines: readonly ConversationLine[], firstUnread = 0): readonly (readonly number[])[] =>
    runsOf(lines, firstUnread).map((run) => run.map(({ id }) => id));

  it('unless something else stands between them', () => {
    const { file: _, ...words } = line(5, { text: 'nice' });
    const lines = [
      line(1, {}, 'the hut'),
      line(2),
      line(3),
      line(4),
      words,
      line(6),
      line(7, { from: 'ben' }),
    ];
    expect(runs(lines)).toEqual([[1, 2, 3, 4], [5], [6], [7]]);
    expect(runs(lines, 3)).toEqual([[1, 2], [3, 4], [5], [6], [7]]);
    expect(runs([line(1), line(2, {}, 'the lake'), line(3)])).toEqual([[1], [2, 3]]);
    expect(runs([line(1), line(2, { about: 9 }), line(3, { about: 9 })])).toEqual([[1], [2, 3]]);
    expect(runs([line(1), line(2, { kind: 'deleted', text: '' }), line(3)])).toEqual([[1], [2], [3]]);
    expect(runs([line(1), line(2, { time: '2026-01-31T12:06:00.000Z' })])).toEqual([[1], [2]]);
    expect(runs([])).toEqual([]);
  });

  it('as do files of any type that were sent as one message, even if others wrote in between', () => {
    const pdf = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => {
      const { file, ...rest } = line(id, more);
      return { ...rest, ...(file && { file: { ...file, type: 'application/pdf', width: null } }) };
    };
    const later = { time: '2026-01-31T12:01:00.000Z' };
    const ben = line(2, { from: 'ben' });
    expect(runs([line(1, {}, 'the hut'), ben, pdf(3), line(4)])).toEqual([[1, 3, 4], [2]]);
    expect(runs([line(1), ben, line(3, later)])).toEqual([[1], [2], [3]]);
    expect(runs([line(1), ben, line(3)], 2)).toEqual([[1], [2], [3]]);
    expect(runs([pdf(1), pdf(2, later)])).toEqual([[1], [2]]);
  });

  it('on one page, whether they arrive or are loaded', () => {
    const lines = Array.from({ length: 83 }, (_, at) => line(at + 1, {}, at >= 39 && at < 45 ? '' : 'words'));
    const arrived = lines.reduce(withLine, newConversation('#den'));
    for (const { pages } of [arrived, withHistory(newConversation('#den'), lines, 'nothing')])
      expect(pages.flatMap((page) => runs(page.lines)).filter((run) => run.length > 1)).toEqual([
        [39, 40, 41, 42, 43, 44, 45],
      ]);
  });

  it('and consecutive replies to one message share a quote', () => {
    expect(sharesQuote(line(2, { about: 1 }), 1)).toBe(true);
    expect(sharesQuote(line(3, { about: 2 }), 1)).toBe(false);
    expect(sharesQuote(line(2, { about: 1, kind: 'deleted' }), 1)).toBe(false);
    expect(sharesQuote(line(2), 0)).toBe(false);
  });

  it('and a deleted message stays only for its thread, or for a day if an operator deleted it', () => {
    const own = line(1, { kind: 'deleted' });
    const sentMs = Date.parse(own.time);
    expect(isLineShown(own, new Map(), sentMs)).toBe(false);
    expect(isLineShown(own, new Map([[1, { count: 2, time: own.time }]]), sentMs)).toBe(true);
    expect(isLineShown({ ...own, text: 'ben' }, new Map(), sentMs + 3_600_000)).toBe(true);
    expect(isLineShown({ ...own, text: 'ben' }, new Map(), sentMs + 25 * 3_600_000)).toBe(false);
  });
});

describe('what is pasted', () => {
  const paste = (texts: Readonly<Record<string, string>>, files: readonly string[]): readonly string[] => {
    const taken: string[] = [];
    const clipboardData = {
      files: files.map((name) => new File([''], name)),
      types: [...Object.keys(texts), ...(files.length > 0 ? ['Files'] : [])],
      getData: (type: string) => texts[type] ?? '',
    };
    const event = { clipboardData, preventDefault: () => undefined } as unknown as ClipboardEvent;
    pasteFiles(event, (all) => taken.push(...all.map(({ name }) => name)));
    return taken;
  };
  it.each([
    ['a screenshot', {}, ['image.png'], ['image.png']],
    [
      'files of a file manager, with their names',
      { 'text/plain': 'a.pdf' },
      ['a.pdf', 'b.pdf'],
      ['a.pdf', 'b.pdf'],
    ],
    ['a picture of a web page', { 'text/html': '<img src="x">' }, ['image.png'], ['image.png']],
    [
      'a picture of an office program',
      { 'text/html': '<p><img>', 'text/plain': '\n' },
      ['image.png'],
      ['image.png'],
    ],
    ['cells, with their picture', { 'text/plain': '1\t2', 'text/html': '<table>' }, ['image.png'], []],
    ['a paragraph, with its picture', { 'text/plain': 'words', 'text/rtf': '{\\rtf1' }, ['image.png'], []],
    ['words', { 'text/plain': 'words' }, [], []],
  ] as const)('is %s', (_what, texts, files, taken) => {
    expect(paste(texts, files)).toEqual(taken);
  });
});

it('a picture that moves is sent as it is', async () => {
  const chunk = (name: string, ...bytes: readonly number[]): readonly number[] => [
    ...Buffer.from(name),
    bytes.length,
    0,
    0,
    0,
    ...bytes,
  ];
  const webp = (flags: number): File => {
    const size = [...chunk('VP8X', flags, 0, 0, 0, 9, 0, 0, 9, 0, 0), ...chunk('ANIM', 0, 0, 0, 0, 0, 0)];
    return new File(
      [new Uint8Array([...chunk('RIFF').slice(0, 8), ...Buffer.from('WEBP'), ...size])],
      'a.webp',
      {
        type: 'image/webp',
      },
    );
  };
  const drawn: string[] = [];
  vi.stubGlobal('createImageBitmap', async () => {
    drawn.push('drawn');
    throw new Error('There is no canvas here.');
  });
  try {
    expect((await prepare(webp(2))).smaller).toBeNull();
    expect(drawn).toEqual([]);
    await prepare(webp(0));
    expect(drawn).toEqual(['drawn']);
  } finally {
    vi.unstubAllGlobals();
  }
});

it('previews and notifications call people by the names that one reads', () => {
  const shown = (name: string): string => (name.toLowerCase() === 'ben.yilmaz' ? 'Ben Yılmaz' : name);
  expect(plainTextWithNames('**Ask** @ben.yilmaz. Or @Ben.Yilmaz, @eva, mail@ben.yilmaz', shown)).toBe(
    'Ask @Ben Yılmaz. Or @Ben Yılmaz, @eva, mail@ben.yilmaz',
  );
});
