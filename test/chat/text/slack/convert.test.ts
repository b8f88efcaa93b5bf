/* Examples of Slack's markup, each with the text that is stored for it. `¤` stands for the literal mark. */

import { describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../../src/base/work.ts';
import { LITERAL_MARK, withoutLiteralMarks } from '../../../../src/chat/text/literal-mark.ts';
import { searchableText } from '../../../../src/chat/text/search-terms.ts';
import { convertSlackMessages } from '../../../../src/chat/text/slack/convert.ts';
import type { SlackNames, Source } from '../../../../src/chat/text/slack/dialects.ts';
import { safeLine } from '../../../../src/chat/text/visible-text.ts';
import { shown } from './shown.ts';

const NAMES: SlackNames = {
  person: (id) => (id === 'U1' ? 'ann' : undefined),
  room: (id) => (id === 'C1' ? 'dev' : undefined),
  emoji: (name) => (name === 'tada' ? '🎉' : undefined),
};

const convert = (message: object, source: Source): string =>
  withoutYielding(convertSlackMessages([message], source, NAMES, 40_000));
const stored = (message: object, source: Source): string =>
  convert(message, source).replaceAll(LITERAL_MARK, '¤');

const richText = (...elements: readonly object[]): readonly object[] => [
  { type: 'rich_text', elements: [{ type: 'rich_text_section', elements }] },
];

describe.each(['slack-export', 'webhook'] as const)('a text from the source %s', (source) => {
  it.each([
    ['*bold* ~old~ _new_ *:warning: x*', '**bold** ~~old~~ _new_ **¤:warning: x**'],
    ['_<@U1>_ in <#C1|old>, <!channel> <!here>', '*@ann* in #dev, @all @all (here)'],
    ['to<@U1>e', 'to @ann e'],
    [
      '<https://a.example/7|build 7> <https://a.example/7/log|[log]>',
      '[build 7](https://a.example/7) [[log]](https://a.example/7/log)',
    ],
    [
      '<https://a.example/a_(b)|a> <https://a.example/a) b|c>',
      '[a](https://a.example/a_(b)) [c](https://a.example/a%29%20b)',
    ],
    ['<https://a.example|a] b> <ssh://db1|shell>', 'a] b (https://a.example) shell (ssh://db1)'],
    ['<https://a.example/1| ><https://a.example/2|>', 'https://a.example/1 https://a.example/2'],
    ['`<https://a.example/1a2b|1a2b>`', '[`1a2b`](https://a.example/1a2b)'],
    ['order <tel:3181772412|31817724.12> failed', 'order 31817724.12 failed'],
    [
      '<!date^0^{date}> <!date^0^{date}^https://a.example|today>',
      '1970-01-01T00:00:00.000Z [today](https://a.example)',
    ],
    ['*/api/cart* is down, */5 */2 * * *', '**/api/cart** is down, */5 */2 * * *'],
    ['&gt;*quoted*\nreply', '> **quoted**\nreply'],
    ['run `a\n  *b* :tada:` now', 'run \n```\na\n  *b* :tada:\n```\nnow'],
    ['&gt; ```a\nb```', '> ```\n> a\n> b\n> ```'],
  ])('converts %j', (text, expected) => {
    expect(stored({ text }, source)).toBe(expected);
  });

  it.each([
    'line 7, in <module>',
    'alert if free <10 and load > 3',
    '`grep <old|new> :tada: *a* @all`',
    '```\ndocker logs <NAME> `id`\n```',
    'snake_case, 2 * 3, *.log and *.txt, /tmp/*old*, ~/a, don`t\nwon`t',
  ])('leaves %j unchanged', (text) => {
    expect(stored({ text }, source)).toBe(text);
  });

  it.each([
    ['<@U04BEN0X1YZ>', '@¤U04BEN0X1YZ'],
    ['<@U2|all> <@U2|Channel.> <@U2|x @all>', '@¤all @¤Channel. @¤x @¤all'],
    ['<!subteam^S1|ann> <!subteam^S1>', '@¤ann @¤S1'],
    ['<#C2|@all> <!date^0^{date}|@all>', '#@¤all @¤all'],
  ])('mentions nobody for %j', (text, expected) => {
    expect(stored({ text }, source)).toBe(expected);
  });

  it.each([
    'https://a.example/b、次です',
    'https://a.example/b)という記事',
    'https://a.example/?up{job="a"}',
  ])('shows %s as it was typed, and links to all of it', (url) => {
    const { text, urls } = shown(convert({ text: `<${url}>` }, source));
    expect(text).toContain(url);
    expect(urls.map((it) => decodeURIComponent(it))).toContain(url);
  });

  it.each(['SELECT', '---', 'main.go'])('keeps %s visible as the first line of code', (word) => {
    for (const text of [`see \`\`\`${word}\nrest\`\`\` there`, `> \`\`\`${word}\n> rest\`\`\``])
      expect(shown(convert({ text }, source)).code).toEqual([`${word}\nrest`]);
  });

  it('keeps the styles of rich text, and mentions nobody in its code', () => {
    const blocks = richText(
      { type: 'text', text: 'a ', style: { bold: true } },
      { type: 'text', text: '<b>', style: { bold: true, italic: true } },
      { type: 'text', text: ' *c* ' },
      { type: 'user', user_id: 'U1', style: { strike: true } },
      { type: 'text', text: ' ' },
      { type: 'text', text: '@all', style: { code: true } },
    );
    expect(shown(convert({ blocks }, source))).toMatchObject({
      text: 'a <b> *c* @ann @all',
      forms: ['italic: <b>', 'bold: a <b>', 'struck: @ann'],
      mentions: ['@ann'],
    });
  });
});

describe.each([
  { text: '<https://a.example|@ann>' },
  { text: '<mailto:ann@a.example|@ann>' },
  { text: '<!subteam^S1|@ann>' },
  { text: '<@U2|ann lee>' },
  { blocks: richText({ type: 'link', url: 'https://a.example', text: '@ann' }) },
])('the name in the label of %j', (message) => {
  it('counts as a typed one in a post', () => {
    expect(shown(convert(message, 'webhook')).mentions).toEqual(['@ann']);
  });

  it('mentions nobody with link_names off, or in an export', () => {
    expect(shown(convert({ ...message, link_names: 0 }, 'webhook')).mentions).toEqual([]);
    expect(shown(convert(message, 'slack-export')).mentions).toEqual([]);
  });
});

describe('a message in an export of Slack', () => {
  it.each([
    ['# install it', '¤# install it'],
    ['/me is a command', '¤/me is a command'],
    ['- old\n- older', '¤- old\n¤- older'],
    ['@ann <@ann> <@U2|bob>', '@¤ann @¤ann @¤bob'],
    ['@\u0001all', '@¤all'],
    ['&gt;&gt;&gt;a\nb', '> a\n> b'],
    [':tada:*done*', '🎉**done**'],
    ['```json\n<http://a.example|a.example> <@U1>```', '```\njson\na.example @ann\n```'],
  ])('shows %j as Slack did', (text, expected) => {
    expect(stored({ text }, 'slack-export')).toBe(expected);
  });

  it('keeps the underscores that Slack took for italics within a word', () => {
    const blocks = richText(
      { type: 'text', text: 'row', style: { italic: true } },
      { type: 'text', text: 'id' },
    );
    expect(stored({ text: '_row_id', blocks }, 'slack-export')).toBe('_row_id');
  });

  it('has one piece of code around a URL, whose & Slack has escaped', () => {
    const style = { code: true };
    const link = { type: 'link', url: 'https://a.example/?b&amp;c', text: 'https://a.example/?b&c' };
    const blocks = richText(
      { type: 'text', text: 'curl ', style },
      { ...link, style },
      { type: 'text', text: ' ' },
      link,
    );
    expect(stored({ blocks }, 'slack-export')).toBe('`curl https://a.example/?b&c` https://a.example/?b&c');
  });

  it.each([
    ['This message contains interactive elements.', 'who knows?'],
    ['Un segnaposto.', 'Un segnaposto.\nwho knows?'],
  ])('keeps its rich text if its text is the placeholder %j', (text, expected) => {
    expect(stored({ text, blocks: richText({ type: 'text', text: 'who knows?' }) }, 'slack-export')).toBe(
      expected,
    );
  });

  it('is read from its rich text, unless that lacks a word', () => {
    const typedMarks = { text: '*a*', blocks: richText({ type: 'text', text: '*a*' }) };
    expect(stored(typedMarks, 'slack-export')).toBe('¤*a*');
    const group = { text: '<!subteam^S1|@ops>', blocks: richText({ type: 'usergroup', usergroup_id: 'S1' }) };
    expect(stored(group, 'slack-export')).toBe('@¤ops');
  });
});

describe("a webhook's message", () => {
  const MARKDOWN =
    '# Title\n**bold** [a](https://a.example)\n- @ann\n- b\n\n| a |\n|---|\n```js\n<https://a.example>\n```';

  it.each([undefined, null, true, 1, '1', 'true', ''])(
    'keeps Markdown and typed names with flags of %j',
    (flag) => {
      expect(stored({ text: MARKDOWN, link_names: flag, mrkdwn: flag }, 'webhook')).toBe(MARKDOWN);
    },
  );

  it.each([false, 0, '0', 'false', 'False'])('mentions only by reference with link_names %j', (flag) => {
    const message = {
      text: '@channel <@here> <@U2|bob> <@U1> <@cy> <!channel>',
      attachments: [{ text: '*@ann*' }],
    };
    expect(stored({ ...message, link_names: flag }, 'webhook')).toBe(
      '@¤channel @¤here @¤bob @ann @cy @all\n**@¤ann**',
    );
  });

  it('shows marks as text with mrkdwn off, and still mentions', () => {
    const text = 'rm *tmp* `@bob` @ann <@U1>\n# x';
    expect(shown(convert({ text, mrkdwn: false }, 'webhook'))).toMatchObject({
      text: 'rm *tmp* `@bob` @ann @ann\n# x',
      forms: [],
      mentions: ['@ann', '@ann'],
    });
  });

  it('shows what is beyond 2,500 marks as code, which bounds the work', () => {
    const { text, code, forms } = shown(convert({ text: `${'*a* '.repeat(2_000)}@all` }, 'webhook'));
    expect(forms).toHaveLength(1_250);
    expect(code).toEqual([`${'*a* '.repeat(750)}@all`]);
    expect(text.match(/a\b/g)).toHaveLength(2_000);
  });

  const TOO_MANY_MARKS = '*a* '.repeat(2_000);

  it.each([
    [{ text: `${TOO_MANY_MARKS}<@U1> <!here> @bob @bob \`@cy <@dan>\`` }, ['@ann', '@all', '@bob']],
    [{ text: `${TOO_MANY_MARKS}<@U1> @bob <@U2>`, link_names: false }, ['@ann']],
    [{ text: TOO_MANY_MARKS, attachments: [{ fields: [{ title: 'cc', value: '<@U1>' }] }] }, ['@ann']],
    [
      { blocks: richText({ type: 'text', text: `${TOO_MANY_MARKS}@bob ` }, { type: 'user', user_id: 'U1' }) },
      ['@bob', '@ann'],
    ],
  ])('repeats the mentions in what it shows as code for lack of time (%#)', (message, names) => {
    expect(shown(convert(message, 'webhook')).mentions).toEqual(names);
  });

  it('repeats at most 100 names', () => {
    const names = Array.from({ length: 101 }, (_, index) => `@n${index}`);
    const message = { text: TOO_MANY_MARKS + names.join(' '), attachments: [{ text: '<@U1>' }] };
    expect(shown(convert(message, 'webhook')).mentions).toEqual(names.slice(0, 100));
  });

  it("counts a row of marks as one, as in Ansible's output", () => {
    const text = `${`TASK [ping] ${'*'.repeat(68)}\n`.repeat(100)}@ann`;
    expect(convert({ text }, 'webhook')).toBe(text);
  });

  it.each([
    { text: `\`\`\`${TOO_MANY_MARKS}\`\`\``, mrkdwn: false },
    { text: `<https://a.example|\`\`\` \`>${TOO_MANY_MARKS}\`\`\`` },
    { blocks: richText({ type: 'text', text: `\`\`\`${TOO_MANY_MARKS}\`\`\`` }) },
  ])('counts the marks between backticks that make no code (%#)', (message) => {
    expect(shown(convert(message, 'webhook')).code.join('')).toContain('*a* *a*');
  });

  it('mentions nobody between backticks in rich text, as in any other text', () => {
    const blocks = richText({ type: 'text', text: '`@all` @ann' });
    expect(shown(convert({ blocks }, 'webhook'))).toMatchObject({ text: '`@all` @ann', mentions: ['@ann'] });
  });

  it('converts what follows a long log in a fence, whose marks and lines take no work', () => {
    const text = `\`\`\`\n${'*\n'.repeat(15_000)}\`\`\`\n<@U1>`;
    expect(shown(convert({ text }, 'webhook')).mentions).toEqual(['@ann']);
  });

  it('mentions nobody in code that a stray fence in another field would open', () => {
    const converted = convert({ text: '```', attachments: [{ text: '```\n@all\n```' }] }, 'webhook');
    expect(shown(converted)).toMatchObject({ code: ['@all'], mentions: [] });
  });
});

describe('the literal mark', () => {
  const TEXT = '# rm *tmp* @ann';
  const marked = convert({ text: TEXT, mrkdwn: false, link_names: false }, 'webhook');

  it('is neither escaped for a terminal nor seen by search', () => {
    expect(marked).toContain(LITERAL_MARK);
    expect(safeLine(marked)).toBe(marked);
    expect(searchableText(marked)).toBe(TEXT);
  });

  it('is removed for showing, except where it orders the accents of a letter', () => {
    expect(withoutLiteralMarks(marked)).toBe(TEXT);
    expect(withoutLiteralMarks('ל\u05b7\u034f\u05b4')).toBe('ל\u05b7\u034f\u05b4');
  });
});
