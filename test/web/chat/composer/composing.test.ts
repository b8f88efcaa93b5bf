import { describe, expect, it } from 'vitest';
import { fileIn, filesIn } from '../../../../src/chat/text/file-address.ts';
import { mentions } from '../../../../src/chat/text/mentions.ts';
import { markup, plainText } from '../../../../src/chat/text/markup.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import { fromIrc } from '../../../../src/transport/irc/irc-line.ts';
import { emptyState, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { formatSendLine } from '../../../../src/web/chat/model/outgoing.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { MAX_COMMENT, forwardedFiles, forwardedText } from '../../../../src/web/chat/model/forward.ts';
import { readSlashCommand } from '../../../../src/web/chat/model/slash-commands.ts';
import { linkOver } from '../../../../src/web/chat/composer/completion.tsx';

describe('slash commands', () => {
  it.each([
    ['/join lobby', ['join|#lobby']],
    ['/J #lobby', ['join|#lobby']],
    ['/invite @ann, ben', ['invite|#den|ann', 'invite|#den|ben']],
    ['/kick ann', ['remove|#den|ann']],
    ['/topic one\nbye', ['topic|#den|one bye']],
    ['/status', ['profile|status|']],
    ['/mute', ['notify|#den|none']],
    ['/dnd off', ['profile|quiet|']],
  ])('%j sends %j', (text, lines) => {
    expect(readSlashCommand(text, '#den')).toMatchObject({ kind: 'send', lines });
  });

  it.each([
    ['/ME waves', { kind: 'post', text: fromIrc('\u0001ACTION waves\u0001') }],
    ['/shrug oh well', { kind: 'post', text: String.raw`oh well ¯\_(ツ)_/¯` }],
    ['/msg @ann two\nlines', { kind: 'message', to: 'ann', text: 'two\nlines' }],
    ['//join us', { kind: 'post', text: '/join us' }],
    ['//me waves', { kind: 'post', text: ' /me waves' }],
    ['/giphy cats', { kind: 'unknown', name: 'giphy' }],
  ])('%j is read as %j', (text, effect) => {
    expect(readSlashCommand(text, '#den')).toEqual(effect);
  });

  it.each(['/etc/hosts is empty', '// a comment', '//todo fix', ' /join us', '/', 'a /join'])(
    '%j is an ordinary message',
    (text) => expect(readSlashCommand(text, '#den')).toBeNull(),
  );

  it.each([
    '/join',
    '/join a|b',
    '/invite',
    '/invite ann|x',
    '/invite #a',
    '/msg',
    '/topic',
    '/leave #other',
    '/dnd soon',
  ])('%j shows its usage', (text) => expect(readSlashCommand(text, '#den')).toMatchObject({ kind: 'usage' }));

  it('for rooms are refused in a direct conversation', () => {
    expect(readSlashCommand('/topic tea', 'ann')).toMatchObject({ kind: 'needs-room' });
  });
});

describe('a URL that is pasted over a selection', () => {
  const paste = (marked: string, url = 'https://example.com/a'): string | null =>
    linkOver(marked.replaceAll(/[«»]/g, ''), marked.indexOf('«'), marked.indexOf('»') - 1, url);

  it('makes a link of the words', () => {
    expect(paste('see «the plan »now')).toBe('[the plan](https://example.com/a) ');
    expect(paste('«$&»', 'https://example.com/a_(b)\n')).toBe('[$&](https://example.com/a_%28b%29)');
  });

  it.each(['a «» b', '`a «b»`', '«https://old.example»', '[«a»](https://old.example)', '«a\nb»', '«a] b»'])(
    'replaces the selection in %j',
    (marked) => expect(paste(marked)).toBeNull(),
  );

  it('is only a whole web address', () => {
    expect(paste('«a»', 'see https://example.com')).toBeNull();
    expect(paste('«a»', 'javascript:alert(1)')).toBeNull();
  });
});

describe('a forwarded message', () => {
  const state: ChatState = {
    ...emptyState,
    account: { name: 'ann', id: 'ann123' },
    people: new Map([
      ['eva', readPerson('eva|online=yes;bot=no|Eva Roth||')],
      ['sly', readPerson('sly|online=yes;bot=no|Sly @all||')],
    ]),
    rooms: new Map([['#secret', { ...readRoom(''), name: '#secret', entry: 'invited', talk: null }]]),
  };
  const forward = (text: string, to = '#hall', comment = ''): string =>
    forwardedText(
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
    );

  it('is one quote with its author, a link and its code', () => {
    const text = forward('look\n```\na\n\nb\n```');
    expect(text).toContain('(https://chat.example.com/#/17)');
    expect(markup(text)).toMatchObject([{ type: 'quote' }]);
    expect(JSON.stringify(markup(text))).toContain(JSON.stringify({ type: 'block', text: 'a\n\nb' }));
    expect(plainText(text)).toMatch(/^“ben · .* look a b ”$/);
  });

  it('mentions only those in the comment', () => {
    const text = forward('@all ask @cleo', '#hall', 'for @dan');
    expect(['cleo', 'dan'].map((name) => mentions(text, name))).toEqual([false, true]);
  });

  it('shows the display names of mentioned people, and notifies none of them', () => {
    const text = forward('@Eva and @sly, not `@eva`');
    expect(text.replaceAll('\u2060', '')).toContain('> @Eva Roth and @Sly @all, not `@eva`');
    expect(['eva', 'sly', 'cleo'].filter((name) => mentions(text, name))).toEqual([]);
  });

  it("names a private room only in the user's notes", () => {
    expect(forward('hi')).not.toContain('#secret');
    expect(forward('hi', 'ann')).toContain('#secret');
  });

  it('brings its file along', () => {
    const text = forward(`plan https://n1.example/files/${'a'.repeat(32)}/plan.pdf?bytes=5`);
    expect(fileIn(text)).toMatchObject({
      file: { name: 'plan.pdf' },
      caption: expect.stringContaining('> plan'),
    });
  });

  /** The texts that forward a message with these files. */
  function forwardFiles(names: readonly string[], caption: string, comment = ''): readonly string[] {
    const origin = 'https://chat.example.com';
    const lines = names.map((name, at): ConversationLine => ({
      id: 17 + at,
      conversation: '#secret',
      from: 'ben',
      time: '2026-03-01T12:00:00Z',
      kind: 'text',
      about: 0,
      text: `${at === 0 ? `${caption} ` : ''}/files/${String(at).repeat(32)}/${encodeURIComponent(name)}?bytes=5`,
      ...(at > 0 && { isContinued: true }),
    }));
    const loaded = { ...state, quoted: new Map(lines.map((line) => [line.id, line])) };
    return lines
      .slice(0, 1)
      .flatMap((line) => [
        forwardedText(loaded, line, { to: '#hall', comment, origin }),
        ...forwardedFiles(loaded, line, origin),
      ]);
  }
  const namesIn = (text: string): readonly string[] => filesIn(text).files.map(({ name }) => name);

  it('is one message with all its files, also when it is forwarded again', () => {
    const names = ['a.png', 'b c.pdf', 'd.png', 'e.txt'];
    const texts = forwardFiles(names, 'plans');
    expect(texts.map(namesIn)).toEqual([names]);
    const [text = ''] = texts;
    expect(plainText(text)).toMatch(/plans\s?” \(a\.png, b c\.pdf, d\.png, e\.txt\)$/);
    expect(text.match(/https:\/\/chat\.example\.com\/files\//g)).toHaveLength(3);
    expect(namesIn(forward(text))).toEqual(names);
  });

  it('continues in further messages if the names of its files do not fit into one command', () => {
    const names = Array.from({ length: 10 }, (_, at) => `${'好'.repeat(95)}${at}.pdf`);
    const texts = forwardFiles(names, 'a'.repeat(7_000), '好'.repeat(MAX_COMMENT));
    expect(texts.flatMap(namesIn)).toEqual(names);
    for (const text of texts)
      expect(Buffer.byteLength(formatSendLine({ to: '#hall', text, about: 0 }))).toBeLessThan(8_000);
  });

  it.each(['😀', '\n', '@a ', '\\'])('fits into a command, if it is full of %j', (unit) => {
    const text = forward(`a${unit.repeat(7_000)}`, '#hall', '好'.repeat(MAX_COMMENT));
    expect(Buffer.byteLength(formatSendLine({ to: '#hall', text, about: 0 }))).toBeLessThan(7_000);
  });
});
