/*
 * Tests the parser of Slack exports. The default export (`slackWith`) has ann (U1), ben (U2), the deactivated
 * cem (U3), a bot (B9), and two messages in #general. `linesIn` returns the parsed messages. A message's `by`
 * is its author's ID, `from` the name to show, and `replyToMs` the time of its parent, or 0. A person's
 * `category` is `here` if active and `left` if deactivated. U+034F after an `@` keeps an unknown name from
 * being a mention.
 */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Archive } from '../../src/import-export/archive.ts';
import { openArchive } from '../../src/import-export/survey.ts';
import {
  READ_BYTES,
  SLACK_PEOPLE,
  ScratchFolder,
  linesIn,
  slackWith,
  type Contents,
  type ReadLine,
} from './export-fixtures.ts';

let scratch: ScratchFolder;
let openedArchive: Archive | undefined;
beforeEach(() => (scratch = new ScratchFolder()));
afterEach(async () => {
  await openedArchive?.close();
  openedArchive = undefined;
});

const openExport = async (changes: Contents = {}): Promise<Archive> =>
  (openedArchive = await openArchive(await scratch.zip('slack.zip', slackWith(changes)), READ_BYTES));

/** Reads an export that has these messages in #general, one second apart. */
async function linesOf(...messages: readonly object[]): Promise<readonly ReadLine[]> {
  const timed = messages.map((message, index) => ({
    type: 'message',
    user: 'U1',
    ts: `160000000${index}.000100`,
    ...message,
  }));
  return linesIn(await openExport({ 'general/2020-09-13.json': timed }));
}

const textsOf = async (...messages: readonly object[]): Promise<readonly string[]> =>
  (await linesOf(...messages)).map(({ text }) => text);

describe('reading a Slack export', () => {
  it("reads people and rooms, and lists a room's owner first", async () => {
    const { people, rooms, origin } = await openExport({
      'groups.json': [{ id: 'G1', name: 'den', members: ['U1'], is_archived: true }],
      'mpims.json': [{ id: 'G2', name: 'mpdm-ann--ben--cem-1', members: ['U1', 'U2', 'U3'] }],
      'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
    });
    expect(origin).toBe('slack T0001');
    expect(people).toMatchObject([
      { id: 'U1', name: 'ann', displayName: 'ann there', mail: 'ann@example.org', category: 'here' },
      { id: 'U2', category: 'here' },
      { id: 'U3', category: 'left' },
      { id: 'B9', category: 'bot' },
    ]);
    expect(rooms).toMatchObject([
      { kind: 'open', name: 'general', topic: 'Everything', members: ['U2', 'U1'] },
      { kind: 'invited', name: 'den', writes: 'nobody' },
      { kind: 'group', name: '' },
      { kind: 'direct', name: '', members: ['U1', 'U2'] },
    ]);
  });

  it('reads messages with their times, authors and pins', async () => {
    expect(await linesIn(await openExport())).toMatchObject([
      { atMs: 1_600_000_000_000, by: 'U1', from: 'ann', kind: 'text', text: 'hello', isPinned: true },
      { atMs: 1_600_000_001_000, by: 'U2', text: 'hi @\u034fU1', isPinned: false },
    ]);
  });

  it('reads direct messages from folders named after their ID', async () => {
    const archive = await openExport({
      'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
      'D1/2020-09-13.json': [{ user: 'U1', text: 'psst', ts: '1600000000.1' }],
    });
    expect((await linesIn(archive)).at(-1)).toMatchObject({ room: 'D1', text: 'psst' });
  });

  it('links thread replies across days, and keeps a reply whose parent is gone', async () => {
    const archive = await openExport({
      'general/2020-09-13.json': [
        { user: 'U1', text: 'lunch?', ts: '1600000000.000100', thread_ts: '1600000000.000100' },
        { user: 'U2', text: 'gone', ts: '1600000002.000100', thread_ts: '1500000000.000100' },
        { user: 'U2', text: 'between', ts: '1600000001.000100' },
      ],
      'general/2020-09-14.json': [
        {
          user: 'U2',
          text: 'yes',
          ts: '1600090000.000100',
          thread_ts: '1600000000.000100',
          subtype: 'thread_broadcast',
        },
      ],
    });
    expect((await linesIn(archive)).map(({ text, replyToMs }) => [text, replyToMs])).toEqual([
      ['lunch?', 0],
      ['between', 0],
      ['gone', 0],
      ['yes', 1_600_000_000_000],
    ]);
  });

  it('converts reactions with skin tones, and counts custom emoji as unsupported', async () => {
    const users = ['U1', 'U2'];
    const [first] = await linesOf({
      text: 'done',
      reactions: [
        { name: '+1', users },
        { name: 'clap::skin-tone-2', users: ['U2'] },
        { name: 'party-parrot', users },
      ],
    });
    expect(first?.reactions).toEqual([
      { emoji: '👍', by: users },
      { emoji: '👏🏻', by: ['U2'] },
    ]);
    expect(openedArchive?.notes.unsupported).toEqual(new Map([['reactions with custom emoji', 1]]));
  });

  it('keeps different uploads with the same timestamp, and drops a duplicate', async () => {
    const upload = (id: string): object => ({
      text: '',
      ts: '1600000000',
      files: [{ id, name: `${id}.png`, size: 5, url_private: `https://files.example/${id}.png` }],
    });
    const lines = await linesOf(upload('F1'), upload('F2'), upload('F1'));
    expect(lines.map(({ file }) => file?.name)).toEqual(['F1.png', 'F2.png']);
  });

  it('finds files on the web or in the export, and counts those that Slack has deleted', async () => {
    const url = 'https://files.example/F1/plan.pdf?t=xoxe-1';
    const file = { id: 'F1', name: 'plan.pdf', size: 81_234, mode: 'hosted', url_private_download: url };
    const lines = await linesIn(
      await openExport({
        '__uploads/F22222/cat.png': 'a cat',
        'general/2020-09-13.json': [
          { user: 'U1', text: 'the plan', ts: '1600000000.1', files: [file] },
          {
            user: 'U1',
            text: 'two',
            ts: '1600000001.1',
            files: [file, { ...file, id: 'F22222', name: 'cat.png', size: 5 }],
          },
          { user: 'U1', text: '', ts: '1600000002.1', files: [{ id: 'F3', mode: 'tombstone' }] },
          { user: 'U1', text: '', ts: '1600000003.1', files: [{ ...file, file_access: 'file_not_found' }] },
          {
            user: 'U1',
            text: 'see',
            ts: '1600000004.1',
            files: [{ id: 'F4', mode: 'external', title: 'Budget', url_private: 'https://docs.example/1' }],
          },
        ],
      }),
    );

    // A message with two files becomes three lines: its text, and one for each file.
    expect(lines.map(({ text, file }) => [text, file?.from, file?.at])).toEqual([
      ['the plan', 'web', url],
      ['two', undefined, undefined],
      ['', 'web', url],
      ['', 'archive', '__uploads/F22222/cat.png'],
      ['(file no longer in Slack)', undefined, undefined],
      ['(file no longer in Slack)', undefined, undefined],
      ['see\nBudget https://docs.example/1', undefined, undefined],
    ]);
    expect(openedArchive?.notes.unsupported).toEqual(new Map([['files that Slack no longer has', 2]]));
    expect(openedArchive?.notes.malformedCount).toBe(0);
  });

  it('leaves a line for a lost file, with its reactions and its thread', async () => {
    const files = [{ id: 'F1', mode: 'hidden_by_limit' }];
    const thread = { thread_ts: '1600000000.000100' };
    const lines = await linesOf(
      { text: '', files, reactions: [{ name: 'tada', users: ['U2'] }], ...thread },
      { text: 'mine', files, ...thread },
    );
    expect(lines).toMatchObject([
      { text: '(file no longer in Slack)', by: 'U1', reactions: [{ emoji: '🎉', by: ['U2'] }] },
      { text: 'mine\n(file no longer in Slack)', replyToMs: lines[0]?.atMs },
    ]);
  });

  it('turns bot messages into notices, including the text of their attachments', async () => {
    const lines = await linesOf(
      { subtype: 'bot_message', user: undefined, username: 'Build', text: 'ok' },
      { bot_id: 'B1', user: 'B9', text: '', attachments: [{ title: 'Disk full', text: 'on db1' }] },
    );
    expect(lines).toMatchObject([
      { kind: 'notice', by: '', from: 'Build', text: 'ok' },
      { kind: 'notice', by: '', from: 'ticker', text: 'Disk full\non db1' },
    ]);
  });

  it('skips join and leave events, and deleted or hidden messages', async () => {
    const texts = await textsOf(
      { subtype: 'channel_join', text: '<@U1> has joined' },
      { subtype: 'tombstone', text: 'This message was deleted.' },
      { user: 'U00', text: 'hidden' },
      { subtype: 'me_message', text: 'waves' },
      { text: 'corrected', edited: { user: 'U1', ts: '1600000009.1' } },
      { subtype: 'channel_leave', text: '<@U1> has left' },
    );
    expect(texts).toEqual(['/me waves', 'corrected']);
  });

  it('finds the author of a file comment in the format used until 2018', async () => {
    const comment = { user: 'U2', comment: 'nice' };
    const lines = await linesOf({ subtype: 'file_comment', user: undefined, text: 'nice', comment });
    expect(lines).toMatchObject([{ by: 'U2', from: 'ben' }]);
  });

  it('takes author names from the messages if users.json is empty', async () => {
    const archive = await openExport({
      'users.json': '',
      'general/2020-09-13.json': [
        { user: 'U1', text: 'hello', ts: '1600000000.1', user_profile: { name: 'ann', real_name: 'Ann' } },
      ],
    });
    expect(archive.people).toEqual([]);
    expect(await linesIn(archive)).toMatchObject([{ by: 'U1', from: 'ann' }]);
  });

  it('reports malformed records and continues', async () => {
    const archive = await openExport({
      'users.json': [...SLACK_PEOPLE, null, { name: 'nobody' }],
      'general/2020-09-12.json': '[{"text": "cut off',
      'general/2020-09-13.json': [
        7,
        { user: 'U1', text: 'no time' },
        { user: 'U1', text: '', ts: '1600000000.1' },
        { user: 'U1', text: 'fine', ts: '1600000001.1' },
      ],
      'old-name/2020-09-13.json': [{ user: 'U1', text: 'lost', ts: '1600000001.1' }],
    });
    expect((await linesIn(archive)).map(({ text }) => text)).toEqual(['fine']);

    // `SLACK_PEOPLE` has four people, so the malformed ones are numbers 5 and 6.
    expect(archive.notes.malformedSamples).toEqual([
      'users.json, person 5 has no ID or no name',
      'users.json, person 6 has no ID or no name',
      'the folder old-name belongs to no room of the export',
      'general/2020-09-12.json is not valid JSON',
      'general/2020-09-13.json, message 1 has no time',
      'general/2020-09-13.json, message 2 has no time',
      'general/2020-09-13.json, message 3 is empty',
    ]);
  });

  // Slack messages can carry layout blocks and attachments besides their plain text.
  const sectionBlock = (text: string): object => ({ type: 'section', text: { type: 'mrkdwn', text } });
  const richTextBlock = (...elements: readonly object[]): object => ({
    type: 'rich_text',
    elements: [{ type: 'rich_text_section', elements }],
  });

  it.each([
    [
      'a placeholder',
      { text: "This content can't be displayed.", blocks: [sectionBlock('*Disk* full')] },
      '**Disk** full',
    ],
    ['a summary', { text: 'Alert', blocks: [sectionBlock('Disk full')] }, 'Alert\nDisk full'],
    [
      'a generated text',
      {
        text: 'Disk full on db7, with interactive elements',
        blocks: [sectionBlock('Disk full'), sectionBlock('on db7')],
      },
      'Disk full\non db7',
    ],
    [
      'typed text',
      { text: '*hi*', blocks: [richTextBlock({ type: 'text', text: 'hi', style: { bold: true } })] },
      '**hi**',
    ],
    [
      'an attachment',
      { text: 'New ticket', attachments: [{ title: '#441', text: 'The door' }] },
      'New ticket\n#441\nThe door',
    ],
    [
      'a forwarded message',
      {
        text: 'see',
        attachments: [{ is_share: true, from_url: 'https://a.example', author_name: 'Ben', text: 'Friday' }],
      },
      'see\n> Ben\n> Friday',
    ],
    [
      'a link preview',
      { text: '<https://a.example>', attachments: [{ from_url: 'https://a.example', title: 'Ad' }] },
      'https://a.example',
    ],
    [
      "an app's link preview",
      {
        text: '<https://a.example>',
        attachments: [{ is_app_unfurl: true, app_unfurl_url: 'https://a.example', title: 'Issue' }],
      },
      'https://a.example',
    ],
    [
      "an app's link preview that has only one of its two marks",
      {
        text: 'see',
        attachments: [
          { is_app_unfurl: true, title: 'Issue' },
          { app_unfurl_url: 'https://a.example', title: 'Code' },
        ],
      },
      'see',
    ],
    [
      'the summary of a bot',
      {
        bot_id: 'B1',
        text: 'Build failed',
        blocks: [richTextBlock({ type: 'text', text: 'Step 3 timed out' })],
      },
      'Build failed\nStep 3 timed out',
    ],
    [
      'the plain text of a bot',
      {
        bot_id: 'B1',
        text: '<https://a.example|Build> *ok*',
        blocks: [
          richTextBlock(
            { type: 'link', url: 'https://a.example', text: 'Build' },
            { type: 'text', text: ' ' },
            { type: 'text', text: 'ok', style: { bold: true } },
          ),
        ],
      },
      '[Build](https://a.example) **ok**',
    ],
  ])('combines text, blocks and attachments for %s', async (_, message, text) => {
    expect(await textsOf(message)).toEqual([text]);
  });

  it('resolves mentions and emoji in blocks', async () => {
    const blocks = [
      richTextBlock(
        { type: 'user', user_id: 'U2' },
        { type: 'channel', channel_id: 'C1' },
        { type: 'emoji', name: 'tada' },
      ),
    ];
    const archive = await openExport({
      'general/2020-09-13.json': [{ user: 'U1', ts: '1600000000.1', blocks }],
    });
    expect(await linesIn(archive, { person: () => 'ben', room: () => 'lobby' })).toMatchObject([
      { text: '@ben #lobby🎉' },
    ]);
  });

  it('imports a file from before 2018 once, with its comments as replies', async () => {
    const file = { id: 'F1', name: 'plan.txt', url_private: 'https://files.example/plan.txt' };
    const lines = await linesOf(
      {
        subtype: 'file_share',
        file,
        text: '<@U1> uploaded a file: <https://a.example|plan.txt> and commented: here',
      },
      {
        subtype: 'file_comment',
        file,
        user: undefined,
        text: '<@U2> commented…',
        comment: { user: 'U2', comment: 'nice' },
      },
    );
    expect(lines).toMatchObject([
      { text: 'here', file: { id: 'F1' } },
      { text: 'nice', by: 'U2', file: null, replyToMs: lines[0]?.atMs },
    ]);
  });

  it('keeps different messages with the same timestamp, and names Slackbot', async () => {
    const ts = '1600000000';
    const lines = await linesOf(
      { ts, text: 'one' },
      { ts, text: 'two' },
      { ts, text: 'two', user: 'USLACKBOT' },
    );
    expect(lines.map(({ from, text }) => `${from} ${text}`)).toEqual(['ann one', 'ann two', 'slackbot two']);
  });

  it('splits a long code block into messages that are each fenced', async () => {
    // The 11,000 characters need two messages.
    const texts = await textsOf({ text: `\`\`\`\n${'let a = 1;\n'.repeat(1_000)}\`\`\`` });
    expect(texts.map((text) => /^```\n(?:let a = 1;\n)+```$/.test(text))).toEqual([true, true]);
  });

  it('drops a duplicate message', async () => {
    const message = { user: 'U1', text: 'once', ts: '1600000000.1' };
    expect(await textsOf(message, message)).toEqual(['once']);
  });

  it('splits a text that is too long into several messages', async () => {
    const words = 'word '.repeat(3_000).trim();
    const texts = await textsOf({ text: words }, { text: 'short' });
    // Two parts of the long text, and the short one.
    expect(texts).toHaveLength(3);
    expect(texts.slice(0, 2).join(' ')).toBe(words);
  });
});

describe('conversion of Slack markup', () => {
  it.each([
    ['*bold* and _italic_ and ~gone~', '**bold** and _italic_ and ~~gone~~'],
    ['2*3*4 and a * b * c', '2*3*4 and a * b * c'],
    ['<https://example.org/a_b|the *page*>', '[the **page**](https://example.org/a_b)'],
    ['<https://example.org/a?b=1&amp;c=2>', 'https://example.org/a?b=1&c=2'],
    ['<mailto:ann@example.org|ann@example.org>', 'ann@example.org'],
    ['<!here> <!subteam^S1|@crew> <!date^1^{date}|yesterday>', '@all (here) @\u034fcrew yesterday'],
    ['<#C1|general> and <#C77|other>', '#lobby and #other'],
    ['<@U1>, <@U77|zoe> and <@U78>', '@anna, @\u034fzoe and @\u034fU78'],
    [':tada: :party-parrot: 10:30:45', '🎉 :party-parrot: 10:30:45'],
    ['`*a* :tada: &lt;b&gt;` *c*', '`*a* :tada: <b>` **c**'],
    ['```\n*a* <https://example.org|x>\n``` *b*', '```\n*a* x\n```\n**b**'],
    ['&lt;b&gt; &amp;amp;', '<b> &amp;'],
  ])('converts %s', async (slackText, expected) => {
    const archive = await openExport({
      'general/2020-09-13.json': [{ user: 'U1', text: slackText, ts: '1600000000.1' }],
    });
    const names = {
      person: (id: string) => (id === 'U1' ? 'anna' : undefined),
      room: (id: string) => (id === 'C1' ? 'lobby' : undefined),
    };
    expect((await linesIn(archive, names)).map(({ text }) => text)).toEqual([expected]);
  });
});
