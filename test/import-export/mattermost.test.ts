import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Archive } from '../../src/import-export/archive.ts';
import { openFiles, readText } from '../../src/import-export/archive-files.ts';
import { writeMattermost } from '../../src/import-export/mattermost-writer.ts';
import { openArchive } from '../../src/import-export/survey.ts';
import { textWithFile } from '../../src/chat/text/file-address.ts';
import { Typed } from '../chat/conversations/typed.ts';
import { READ_BYTES, Workplace, linesIn } from './made-archives.ts';

let place: Workplace;
let open: Archive | undefined;
beforeEach(() => (place = new Workplace()));
afterEach(async () => {
  await open?.close();
  open = undefined;
  place.remove();
});

const AT = 1_600_000_000_000;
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
  post: { team: 'crew', channel: 'town-square', user: 'ann', message, create_at: AT, ...more },
});

/** A bulk export with these records behind the usual ones. */
async function opened(...records: readonly unknown[]): Promise<Archive> {
  const all = [
    { type: 'version', version: 1 },
    { type: 'team', team: { name: 'crew', display_name: 'Crew' } },
    channel('town-square', { header: 'Everything' }),
    user('ann', { first_name: 'Ann', last_name: 'Lee' }),
    user('ben', { teams: [{ name: 'crew', channels: [{ name: 'town-square', roles: 'channel_admin' }] }] }),
    user('cem', { delete_at: AT }),
    ...records,
  ];
  const text = all.map((it) => (typeof it === 'string' ? it : JSON.stringify(it))).join('\n');
  const path = await place.zip('export.zip', { 'import.jsonl': text, 'data/2020/ab12/cat.png': 'a cat' });
  return (open = await openArchive(path, READ_BYTES));
}

describe("Mattermost's export", () => {
  it('has people and rooms, the owner first', async () => {
    const { people, rooms, origin } = await opened(
      {
        type: 'direct_channel',
        direct_channel: { participants: [{ username: 'ben' }, { username: 'ann' }] },
      },
      {
        type: 'direct_post',
        direct_post: { channel_members: ['ann', 'ann'], user: 'ann', message: 'x', create_at: AT },
      },
    );
    expect(origin).toBe('mattermost crew');
    expect(people).toMatchObject([
      { id: 'ann', displayName: 'Ann Lee', mail: 'ann@example.org', standing: 'here' },
      { id: 'ben', standing: 'here' },
      { id: 'cem', standing: 'left' },
    ]);
    expect(rooms).toMatchObject([
      { name: 'town-square', kind: 'open', topic: 'Everything', members: ['ben', 'ann', 'cem'] },
      { name: '', kind: 'direct', members: ['ann', 'ben'] },
      { name: '', kind: 'direct', members: ['ann'] },
    ]);
  });

  it('has posts in any order, with answers, reactions, pins and files', async () => {
    const archive = await opened(
      post('second', {
        create_at: AT + 5,
        is_pinned: true,
        reactions: [
          { user: 'ben', emoji_name: '+1', create_at: AT + 6 },
          { user: 'ann', emoji_name: '+1', create_at: AT + 7 },
        ],
        replies: [{ user: 'ben', message: 'an answer', create_at: AT + 9 }],
      }),
      post('a cat\0', { attachments: [{ path: '2020/ab12/cat.png' }] }),
      post('a dog', { attachments: [{ path: '../../etc/dog.png' }], create_at: AT + 20 }),
      post('joined', { type: 'system_join_channel' }),
      post('*waves*', { type: 'me', create_at: AT + 10 }),
    );
    expect(await linesIn(archive)).toMatchObject([
      { text: 'a cat', file: { name: 'cat.png', bytes: 5, from: 'archive', at: 'data/2020/ab12/cat.png' } },
      { text: 'second', isPinned: true, reactions: [{ emoji: '👍', by: ['ben', 'ann'] }] },
      { text: 'an answer', by: 'ben', replyToMs: AT + 5 },
      { text: '/me waves' },
      { text: 'a dog', file: { name: 'dog.png', bytes: 0, at: '' } },
    ]);
    expect(archive.notes.unsupported).toEqual(new Map([['files that are not in the export', 1]]));
  });

  it('mentions people and rooms as they are called here', async () => {
    const archive = await opened(
      post('@ben, see ~town-square. `@ben` @here! ann@ben.example :tada:'),
      post('ok', { props: { from_webhook: 'true', override_username: 'Build' }, create_at: AT + 1 }),
    );
    const names = { person: (id: string) => `${id}2`, room: () => 'lobby' };
    expect(await linesIn(archive, names)).toMatchObject([
      { text: '@ben2, see #lobby. `@ben` @all! ann@ben.example 🎉' },
      { kind: 'notice', from: 'Build', by: '' },
    ]);
  });

  it('counts odd records, and goes on', async () => {
    const archive = await opened(
      '{"type":"post","post":',
      post('no time', { create_at: 'soon' }),
      post('lost', { channel: 'nowhere' }),
      post(''),
      'null',
      post('fine'),
      post('nanoseconds', { create_at: AT * 1_000_000 }),
    );
    expect((await linesIn(archive)).map(({ text }) => text)).toEqual(['fine']);
    expect(archive.notes.malformedSamples).toEqual([
      'import.jsonl, line 7 is not valid JSON',
      'import.jsonl, line 8 has no time',
      'import.jsonl, line 9 is for a room that is not in the export',
      'import.jsonl, line 10 is empty',
      'import.jsonl, line 13 has no time',
    ]);
  });

  it('knows the emoji names and skin tones of Mattermost', async () => {
    const archive = await opened(
      post(':thinking: :rofl: :+1_light_skin_tone: :v_medium_dark_skin_tone: :man-running_dark_skin_tone:'),
    );
    expect(await linesIn(archive)).toMatchObject([{ text: '🤔 🤣 👍🏻 ✌🏾 🏃🏿‍♂️' }]);
  });

  it('rejects times in seconds, and ignores our properties in a foreign export', async () => {
    const props = { conclave: { from: 'boss', kind: 'notice' } };
    const archive = await opened(post('seconds', { create_at: AT / 1_000 }), post('hi', { props }));
    expect(await linesIn(archive)).toMatchObject([{ from: 'ann', kind: 'text' }]);
    expect(archive.notes.malformedSamples).toEqual([
      expect.stringContaining('create_at must be in milliseconds'),
    ]);
  });

  it('finds files if the zip has a folder around the export', async () => {
    const records = [channel('town-square'), post('', { attachments: [{ path: 'a/cat.png' }] })];
    const path = await place.zip('export.zip', {
      'export/import.jsonl': records.map((it) => JSON.stringify(it)).join('\n'),
      'export/data/a/cat.png': 'a cat',
    });
    open = await openArchive(path, READ_BYTES);
    expect(await linesIn(open)).toMatchObject([{ file: { from: 'archive', bytes: 5 } }]);
  });

  it('may have as many reactions to one post as fit into a line', async () => {
    const reactions = Array.from({ length: 150_000 }, () => ({ emoji_name: '+1', user: 'b' }));
    const text = [channel('town-square'), post('hi', { reactions })]
      .map((it) => JSON.stringify(it))
      .join('\n');
    open = await openArchive(await place.zip('many.zip', { 'a.jsonl': text }), 10_000_000);
    const [line] = await linesIn(open);
    expect(line?.reactions[0]?.by).toHaveLength(reactions.length);
  });

  it('takes no more of a name than people read, wherever it is mentioned', async () => {
    const archive = await opened(
      user('dora', { username: 'd'.repeat(100_000), nickname: 'D'.repeat(100_000) }),
      post('hi', { user: 'd'.repeat(100_000) }),
    );
    const [dora] = archive.people.filter(({ name }) => name.startsWith('ddd'));
    expect([dora?.name.length, dora?.displayName.length]).toEqual([100, 100]);
    expect((await linesIn(archive))[0]?.from).toHaveLength(100);
  });

  it('is known although somebody has sent a file that is called like a part of another export', async () => {
    const records = [channel('town-square'), post('hi')].map((it) => JSON.stringify(it)).join('\n');
    const path = await place.zip('export.zip', {
      'import.jsonl': records,
      'data/files/1/channels.json': '[]',
      'data/files/2/constructor': 'a bridge',
    });
    open = await openArchive(path, READ_BYTES);
    expect((await linesIn(open)).map(({ text }) => text)).toEqual(['hi']);
  });
});

describe('a chat that goes out', () => {
  const ID = 'ab'.repeat(16);

  function chat(): Typed {
    const talk = new Typed('ann', 'Ben.B', 'cem');
    talk.node({ kind: 'clock', wallTimeMs: AT });
    talk.all('ann', 'create|#Lobby', 'topic|#Lobby|all things', 'create|#den|invited');
    talk.all('Ben.B', 'join|#Lobby', '3|#Lobby|hello');
    talk.type('cem', 'join|#Lobby');
    return talk;
  }

  function sendCat(talk: Typed): void {
    const file = { id: ID, name: 'a cat.png', type: 'image/png', bytes: 5, checksum: 'c' };
    const text = textWithFile('look', { ...file, width: null, height: null, isGone: false });
    talk.do('ann', { kind: 'file', to: '#Lobby', text, file });
  }

  async function out(talk: Typed): Promise<string> {
    const files = join(place.folder, 'saved.files');
    mkdirSync(files);
    writeFileSync(join(files, ID), 'a cat');
    const path = join(place.folder, 'chat.zip');
    await writeMattermost(
      {
        chat: talk.chat.machine.whole(),
        identity: 'f00d',
        version: '1',
        files,
        existingFileIds: new Set([ID]),
      },
      path,
    );
    return path;
  }

  it('is not written at all if a file cannot be read', async () => {
    const talk = chat();
    sendCat(talk);
    mkdirSync(join(place.folder, 'saved.files', ID), { recursive: true });
    const source = { chat: talk.chat.machine.whole(), identity: 'f00d', version: '1' };
    const path = join(place.folder, 'chat.zip');
    const files = { files: join(place.folder, 'saved.files'), existingFileIds: new Set([ID]) };
    await expect(writeMattermost({ ...source, ...files }, path)).rejects.toThrow(/cannot be read/);
    expect(readdirSync(place.folder)).toEqual(['saved.files']);
  });

  it('comes in again as it was', async () => {
    const talk = chat();
    const idOf = (text: string): number =>
      talk.views.linesAfter(talk.account('ann'), 0, 100, 'all').find((it) => it.text === text)?.id ?? 0;
    const id = idOf('hello');
    talk.all(
      'ann',
      `reply|${id}|an answer`,
      `react|${id}|👍`,
      `pin|${id}`,
      '3|Ben.B|just us',
      '3|ann|a note',
    );
    talk.all(
      'cem',
      `reply|${idOf('an answer')}|an answer to the answer`,
      'notice|#Lobby|beep',
      `react|${id}|👍`,
    );
    talk.type('Ben.B', `edit|${id}|hello there`);
    sendCat(talk);
    talk.do('cem', { kind: 'delete', id: 'cem123' });
    open = await openArchive(await out(talk), READ_BYTES);
    expect(open.format).toBe('Conclave');
    expect(open.people).toMatchObject([
      { name: 'ann', standing: 'here', mail: '' },
      { name: 'Ben.B', standing: 'here' },
      { name: 'cem', standing: 'left' },
    ]);
    expect(open.rooms).toMatchObject([
      { name: 'Lobby', kind: 'open', topic: 'all things', members: ['ann', 'ben.b'] },
      { name: 'den', kind: 'invited', members: ['ann'] },
      { kind: 'direct', members: ['ann', 'ben.b'] },
      { kind: 'direct', members: ['ann'] },
    ]);
    // The two told each other before there was a clock.
    const lines = (await linesIn(open)).toSorted((a, b) => Number(b.atMs > AT) - Number(a.atMs > AT));
    const answered = (ms: number): string => lines.find(({ atMs }) => atMs === ms)?.text ?? '';
    expect(lines.map((it) => [it.room, it.by, it.text, answered(it.replyToMs), it.kind])).toEqual([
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

  it('is in the order that Mattermost wants, with a mail address for everybody', async () => {
    const files = await openFiles(await out(chat()));
    const records = (await readText(files, 'import.jsonl', READ_BYTES))
      .trim()
      .split('\n')
      .map((it) => JSON.parse(it) as { type: string; user?: { email: string }; channel?: { name: string } });
    const kinds = records.map(({ type }) => type);
    expect(kinds.filter((kind, at) => kind !== kinds[at - 1])).toEqual([
      'version',
      'team',
      'channel',
      'user',
      'post',
    ]);
    expect(records.flatMap((it) => it.user?.email ?? [])).toContain('ben.b@conclave.invalid');
    expect(records.flatMap((it) => it.channel?.name ?? [])).toEqual(['lobby', 'den']);
    files.close();
  });
});
