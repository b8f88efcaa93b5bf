/*
 * Tests reading and writing Mattermost's bulk format, a file with one JSON record on each line. `linesIn`
 * returns the parsed messages. A person's `category` is `here` if active and `left` if deactivated. A
 * message's `by` is its author's ID, and `from` the name to show.
 *
 * `TypingUsers` drives an in-memory chat. `typeAll(user, …)` runs protocol commands as that user.
 */

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Archive } from '../../src/import-export/archive.ts';
import { openFiles } from '../../src/import-export/archive-files.ts';
import { readText } from '../../src/import-export/archive-text.ts';
import { writeMattermost } from '../../src/import-export/mattermost-writer.ts';
import { openArchive } from '../../src/import-export/survey.ts';
import { textWithFile } from '../../src/chat/text/file-address.ts';
import { TypingUsers } from '../chat/conversations/typing-users.ts';
import { blocking } from '../chat/views/blocking-views.ts';
import { READ_BYTES, ScratchFolder, linesIn } from './export-fixtures.ts';

let scratch: ScratchFolder;
let openedArchive: Archive | undefined;
beforeEach(() => (scratch = new ScratchFolder()));
afterEach(async () => {
  await openedArchive?.close();
  openedArchive = undefined;
});

const BASE_TIME_MS = 1_600_000_000_000;
const channel = (name: string, more: object = {}): object => ({
  type: 'channel',
  channel: { team: 'crew', name, display_name: name, type: 'O', header: '', purpose: '', ...more },
});
const user = (username: string, more: object = {}): object => ({
  type: 'user',
  user: {
    username,
    email: `${username}@example.org`,
    nickname: '',
    first_name: '',
    last_name: '',
    teams: [{ name: 'crew', channels: [{ name: 'town-square', roles: 'channel_user' }] }],
    ...more,
  },
});
const post = (message: string, more: object = {}): object => ({
  type: 'post',
  post: { team: 'crew', channel: 'town-square', user: 'ann', message, create_at: BASE_TIME_MS, ...more },
});

/** Opens a bulk export with one team, one channel and three users, followed by `records`. */
async function openExport(...records: readonly unknown[]): Promise<Archive> {
  const all = [
    { type: 'version', version: 1 },
    { type: 'team', team: { name: 'crew', display_name: 'Crew' } },
    channel('town-square', { header: 'Everything' }),
    user('ann', { first_name: 'Ann', last_name: 'Lee' }),
    user('ben', { teams: [{ name: 'crew', channels: [{ name: 'town-square', roles: 'channel_admin' }] }] }),
    user('cem', { delete_at: BASE_TIME_MS }),
    ...records,
  ];
  const text = all.map((record) => (typeof record === 'string' ? record : JSON.stringify(record))).join('\n');
  const path = await scratch.zip('export.zip', { 'import.jsonl': text, 'data/2020/ab12/cat.png': 'a cat' });
  return (openedArchive = await openArchive(path, READ_BYTES));
}

describe('reading a Mattermost export', () => {
  it("reads people and rooms, and lists a room's owner first", async () => {
    const { people, rooms, origin } = await openExport(
      {
        type: 'direct_channel',
        direct_channel: { participants: [{ username: 'ben' }, { username: 'ann' }] },
      },
      {
        type: 'direct_post',
        direct_post: { channel_members: ['ann', 'ann'], user: 'ann', message: 'x', create_at: BASE_TIME_MS },
      },
    );

    expect(origin).toBe('mattermost crew');
    expect(people).toMatchObject([
      { id: 'ann', displayName: 'Ann Lee', mail: 'ann@example.org', category: 'here' },
      { id: 'ben', category: 'here' },
      { id: 'cem', category: 'left' },
    ]);
    expect(rooms).toMatchObject([
      { name: 'town-square', kind: 'open', topic: 'Everything', members: ['ben', 'ann', 'cem'] },
      { name: '', kind: 'direct', members: ['ann', 'ben'] },
      { name: '', kind: 'direct', members: ['ann'] },
    ]);
  });

  it('sorts posts by time, and reads replies, reactions, pins and files', async () => {
    const archive = await openExport(
      post('second', {
        create_at: BASE_TIME_MS + 5,
        is_pinned: true,
        reactions: [
          { user: 'ben', emoji_name: '+1', create_at: BASE_TIME_MS + 6 },
          { user: 'ann', emoji_name: '+1', create_at: BASE_TIME_MS + 7 },
        ],
        replies: [{ user: 'ben', message: 'an answer', create_at: BASE_TIME_MS + 9 }],
      }),
      post('a cat\0', { attachments: [{ path: '2020/ab12/cat.png' }] }),
      post('a dog', { attachments: [{ path: '../../etc/dog.png' }], create_at: BASE_TIME_MS + 20 }),
      post('joined', { type: 'system_join_channel' }),
      post('*waves*', { type: 'me', create_at: BASE_TIME_MS + 10 }),
    );

    expect(await linesIn(archive)).toMatchObject([
      { text: 'a cat', file: { name: 'cat.png', bytes: 5, from: 'archive', at: 'data/2020/ab12/cat.png' } },
      { text: 'second', isPinned: true, reactions: [{ emoji: '👍', by: ['ben', 'ann'] }] },
      { text: 'an answer', by: 'ben', replyToMs: BASE_TIME_MS + 5 },
      { text: '/me waves' },
      { text: 'a dog', file: { name: 'dog.png', bytes: 0, at: '' } },
    ]);
    expect(archive.notes.unsupported).toEqual(new Map([['files that are not in the export', 1]]));
  });

  it('rewrites mentions to the new names, and turns webhook posts into notices', async () => {
    const archive = await openExport(
      post('@ben, see ~town-square. `@ben` @here! ann@ben.example :tada:'),
      post('ok', {
        props: { from_webhook: 'true', override_username: 'Build' },
        create_at: BASE_TIME_MS + 1,
      }),
    );
    const names = { person: (id: string) => `${id}2`, room: () => 'lobby' };
    expect(await linesIn(archive, names)).toMatchObject([
      { text: '@ben2, see #lobby. `@ben` @all! ann@ben.example 🎉' },
      { kind: 'notice', from: 'Build', by: '' },
    ]);
  });

  it('reports malformed records and continues', async () => {
    const archive = await openExport(
      '{"type":"post","post":',
      post('no time', { create_at: 'soon' }),
      post('lost', { channel: 'nowhere' }),
      post(''),
      'null',
      post('fine'),
      post('nanoseconds', { create_at: BASE_TIME_MS * 1_000_000 }),
    );

    expect((await linesIn(archive)).map(({ text }) => text)).toEqual(['fine']);
    // The six records of `openExport` come first, so these start at line 7.
    expect(archive.notes.malformedSamples).toEqual([
      'import.jsonl, line 7 is not valid JSON',
      'import.jsonl, line 8 has no time',
      'import.jsonl, line 9 is for a room that is not in the export',
      'import.jsonl, line 10 is empty',
      'import.jsonl, line 11 has no type',
      'import.jsonl, line 13 has no time',
    ]);
  });

  it('reports records of an unknown type, and those that name no user or room', async () => {
    const archive = await openExport(
      { ...post('lost'), type: 'Post' },
      { type: 'direct-post' },
      { ...user('dan'), type: 'USER' },
      { type: 'user', User: { username: 'eve' } },
      { type: 'bot', bot: {} },
      channel(''),
      { type: 'direct_channel', direct_channel: { users: ['ann', 'ben'] } },
      { type: 'role', role: { name: 'auditor' } },
      { type: 'emoji', emoji: { name: 'parrot' } },
    );

    await linesIn(archive);
    expect(archive.notes.hasLostContent).toBe(true);
    expect(archive.notes.malformedSamples).toEqual([
      'import.jsonl, line 7 has the unknown type "Post"',
      'import.jsonl, line 8 has the unknown type "direct-post"',
      'import.jsonl, line 9 has the unknown type "USER"',
      'import.jsonl, line 10 has no username',
      'import.jsonl, line 11 has no username',
      'import.jsonl, line 12 has no name',
      'import.jsonl, line 13 has no members',
    ]);
  });

  it("converts Rocket.Chat's emoji names in texts and reactions", async () => {
    const reactions = ['slight_smile', 'upside_down', 'hugging'].map((name) => ({
      user: 'ben',
      emoji_name: name,
    }));
    const archive = await openExport(post(':flag_no: :thumbsup_tone2: 00:bb:10', { reactions }));
    expect(await linesIn(archive)).toMatchObject([
      { text: '🇳🇴 👍🏼 00:bb:10', reactions: [{ emoji: '🙂' }, { emoji: '🙃' }, { emoji: '🤗' }] },
    ]);
  });

  it("converts Mattermost's emoji names and skin tones", async () => {
    const archive = await openExport(
      post(':thinking: :rofl: :+1_light_skin_tone: :v_medium_dark_skin_tone: :man-running_dark_skin_tone:'),
    );
    expect(await linesIn(archive)).toMatchObject([{ text: '🤔 🤣 👍🏻 ✌🏾 🏃🏿‍♂️' }]);
  });

  it('rejects times in seconds, and ignores Conclave properties in a foreign export', async () => {
    const props = { conclave: { from: 'boss', kind: 'notice' } };
    const archive = await openExport(
      post('seconds', { create_at: BASE_TIME_MS / 1_000 }),
      post('hi', { props }),
    );
    expect(await linesIn(archive)).toMatchObject([{ from: 'ann', kind: 'text' }]);
    expect(archive.notes.malformedSamples).toEqual([
      expect.stringContaining('create_at must be in milliseconds'),
    ]);
  });

  it('finds attachments if the zip file has a top-level folder', async () => {
    const records = [channel('town-square'), post('', { attachments: [{ path: 'a/cat.png' }] })];
    const path = await scratch.zip('export.zip', {
      'export/import.jsonl': records.map((record) => JSON.stringify(record)).join('\n'),
      'export/data/a/cat.png': 'a cat',
    });
    openedArchive = await openArchive(path, READ_BYTES);
    expect(await linesIn(openedArchive)).toMatchObject([{ file: { from: 'archive', bytes: 5 } }]);
  });

  it('reads a post with 150,000 reactions', async () => {
    const reactions = Array.from({ length: 150_000 }, () => ({ emoji_name: '+1', user: 'b' }));
    const text = [channel('town-square'), post('hi', { reactions })]
      .map((record) => JSON.stringify(record))
      .join('\n');
    openedArchive = await openArchive(await scratch.zip('many.zip', { 'a.jsonl': text }), 10_000_000);
    const [line] = await linesIn(openedArchive);
    expect(line?.reactions[0]?.by).toHaveLength(reactions.length);
  });

  it('truncates usernames and display names to 100 characters', async () => {
    const archive = await openExport(
      user('dora', { username: 'd'.repeat(100_000), nickname: 'D'.repeat(100_000) }),
      post('hi', { user: 'd'.repeat(100_000) }),
    );
    const [dora] = archive.people.filter(({ name }) => name.startsWith('ddd'));
    expect([dora?.name.length, dora?.displayName.length]).toEqual([100, 100]);
    expect((await linesIn(archive))[0]?.from).toHaveLength(100);
  });

  it('detects the format even if an attachment is named channels.json', async () => {
    const records = [channel('town-square'), post('hi')].map((record) => JSON.stringify(record)).join('\n');
    const path = await scratch.zip('export.zip', {
      'import.jsonl': records,
      'data/files/1/channels.json': '[]',
      'data/files/2/constructor': 'a bridge',
    });
    openedArchive = await openArchive(path, READ_BYTES);
    expect((await linesIn(openedArchive)).map(({ text }) => text)).toEqual(['hi']);
  });
});

describe("exporting a chat in Mattermost's format", () => {
  const FILE_ID = 'ab'.repeat(16);

  function sampleChat(): TypingUsers {
    const driver = new TypingUsers('ann', 'Ben.B', 'cem');
    driver.asNode({ kind: 'clock', wallTimeMs: BASE_TIME_MS });
    driver.typeAll('ann', 'create|#Lobby', 'topic|#Lobby|all things', 'create|#den|invited');
    driver.typeAll('Ben.B', 'join|#Lobby', '3|#Lobby|hello');
    driver.type('cem', 'join|#Lobby');
    return driver;
  }

  function sendCat(driver: TypingUsers): void {
    const file = { id: FILE_ID, name: 'a cat.png', type: 'image/png', bytes: 5, checksum: 'c' };
    const text = textWithFile('look', { ...file, width: null, height: null, isGone: false });
    driver.do('ann', { kind: 'file', to: '#Lobby', text, file });
  }

  async function exportChat(driver: TypingUsers): Promise<string> {
    const files = join(scratch.folder, 'saved.files');
    mkdirSync(files);
    writeFileSync(join(files, FILE_ID), 'a cat');
    const path = join(scratch.folder, 'chat.zip');
    await writeMattermost(
      {
        chat: driver.chat.machine.exportViews(),
        identity: 'f00d',
        version: '1',
        files,
        existingFileIds: new Set([FILE_ID]),
      },
      path,
    );
    return path;
  }

  it('leaves no output file if an uploaded file cannot be read', async () => {
    const driver = sampleChat();
    sendCat(driver);
    // A folder in place of the uploaded file makes reading it fail.
    mkdirSync(join(scratch.folder, 'saved.files', FILE_ID), { recursive: true });
    const source = { chat: driver.chat.machine.exportViews(), identity: 'f00d', version: '1' };
    const path = join(scratch.folder, 'chat.zip');
    const files = { files: join(scratch.folder, 'saved.files'), existingFileIds: new Set([FILE_ID]) };
    await expect(writeMattermost({ ...source, ...files }, path)).rejects.toThrow(/cannot be read/);
    expect(readdirSync(scratch.folder)).toEqual(['saved.files']);
  });

  it('writes people, rooms and messages that read back unchanged', async () => {
    const driver = sampleChat();
    const idOf = (text: string): number =>
      blocking(driver.views)
        .linesAfter(driver.account('ann'), 0, 100, 'all')
        .find((line) => line.text === text)?.id ?? 0;
    const id = idOf('hello');

    driver.typeAll(
      'ann',
      `reply|${id}|an answer`,
      `react|${id}|👍`,
      `pin|${id}`,
      '3|Ben.B|just us',
      '3|ann|a note',
    );
    driver.typeAll(
      'cem',
      `reply|${idOf('an answer')}|an answer to the answer`,
      'notice|#Lobby|beep',
      `react|${id}|👍`,
    );
    driver.type('Ben.B', `edit|${id}|hello there`);
    sendCat(driver);
    driver.do('cem', { kind: 'delete', id: 'cem123' });

    openedArchive = await openArchive(await exportChat(driver), READ_BYTES);
    expect(openedArchive.format).toBe('Conclave');
    expect(openedArchive.people).toMatchObject([
      { name: 'ann', category: 'here', mail: '' },
      { name: 'Ben.B', category: 'here' },
      { name: 'cem', category: 'left' },
    ]);
    expect(openedArchive.rooms).toMatchObject([
      { name: 'Lobby', kind: 'open', topic: 'all things', members: ['ann', 'ben.b'] },
      { name: 'den', kind: 'invited', members: ['ann'] },
      { kind: 'direct', members: ['ann', 'ben.b'] },
      { kind: 'direct', members: ['ann'] },
    ]);

    // Moves the direct messages, which have the earliest timestamps, after the room's lines.
    const lines = (await linesIn(openedArchive)).toSorted(
      (a, b) => Number(b.atMs > BASE_TIME_MS) - Number(a.atMs > BASE_TIME_MS),
    );
    const textAt = (ms: number): string => lines.find(({ atMs }) => atMs === ms)?.text ?? '';
    // Each row has the room, the author, the text, the text that it replies to, and the kind.
    expect(lines.map((line) => [line.room, line.by, line.text, textAt(line.replyToMs), line.kind])).toEqual([
      ['Lobby', 'ben.b', 'hello there', '', 'edited'],
      ['Lobby', 'ann', 'an answer', 'hello there', 'text'],
      ['Lobby', 'cem', 'an answer to the answer', 'an answer', 'text'],
      ['Lobby', 'cem', 'beep', '', 'notice'],
      ['Lobby', 'ann', 'look', '', 'text'],
      ['ann ben.b', 'ann', 'just us', '', 'text'],
      ['ann', 'ann', 'a note', '', 'text'],
    ]);
    expect(lines[0]).toMatchObject({ isPinned: true, reactions: [{ emoji: '👍' }] });
    expect(lines[4]?.file).toMatchObject({ name: 'a cat.png', bytes: 5 });
  });

  it("writes records in Mattermost's required order, with an email address for each user", async () => {
    const files = await openFiles(await exportChat(sampleChat()));
    const records = (await readText(files, 'import.jsonl', READ_BYTES))
      .trim()
      .split('\n')
      .map(
        (json) => JSON.parse(json) as { type: string; user?: { email: string }; channel?: { name: string } },
      );
    const kinds = records.map(({ type }) => type);
    expect(kinds.filter((kind, at) => kind !== kinds[at - 1])).toEqual([
      'version',
      'team',
      'channel',
      'user',
      'post',
    ]);
    expect(records.flatMap((record) => record.user?.email ?? [])).toContain('ben.b@conclave.invalid');
    expect(records.flatMap((record) => record.channel?.name ?? [])).toEqual(['lobby', 'den']);
    files.close();
  });
});
