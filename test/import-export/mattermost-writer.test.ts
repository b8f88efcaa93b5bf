/*
 * Builds one chat full of edge cases, exports it in Mattermost's bulk format, and checks that Mattermost
 * could import the result. `driver.typeAll(user, …)` runs protocol commands as that user. In Mattermost,
 * town-square is the default channel, and the channel type P means private.
 */

import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { openFiles } from '../../src/import-export/archive-files.ts';
import { readText } from '../../src/import-export/archive-text.ts';
import { writeMattermost, type ExportSummary } from '../../src/import-export/mattermost-writer.ts';
import { TypingUsers } from '../chat/conversations/typing-users.ts';
import { blocking } from '../chat/views/blocking-views.ts';
import { importInto } from './import-target.ts';
import { READ_BYTES, ScratchFolder } from './export-fixtures.ts';
import { RefusingUsers } from '../chat/conversations/refusing-users.ts';

interface User {
  readonly username: string;
  readonly email: string;
  readonly delete_at: number;
  readonly teams: readonly { readonly channels: readonly { readonly name: string }[] }[];
}
interface Post {
  readonly user: string;
  readonly message: string;
  readonly create_at: number;
  readonly channel: string;
  readonly replies: readonly Post[];
  readonly reactions: readonly { readonly user: string; readonly emoji_name: string }[];
}
interface BulkRecord {
  readonly user?: User;
  readonly post?: Post;
  readonly channel?: { readonly name: string; readonly type: string };
}

const scratch = new ScratchFolder();

let exported: ExportSummary;
let records: readonly BulkRecord[];
let users: ReadonlyMap<string, User>;
let posts: readonly Post[];

async function exportOf(driver: TypingUsers, fileName: string) {
  const zip = join(scratch.folder, fileName);
  const source = { chat: driver.chat.machine.exportViews(), identity: 'f00d', version: '1', files: '' };
  const summary = await writeMattermost({ ...source, existingFileIds: new Set() }, zip);
  const files = await openFiles(zip);
  const text = await readText(files, 'import.jsonl', READ_BYTES);
  files.close();
  const written = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as BulkRecord);
  return { summary, written };
}

beforeAll(async () => {
  const driver = new TypingUsers('Ann', 'system', 'troll', 'quiet', 'spammer', 'j..r');
  driver.asNode({ kind: 'clock', wallTimeMs: Date.now() });
  // An import leaves authors who have no account. One of them shares a name with Ann.
  const formerMembers = ['olga', 'otto', 'ann'];
  const path = scratch.unpacked('slack', {
    'users.json': [
      { id: 'U1', name: 'mara', profile: { email: 'mara@example.org' } },
      ...formerMembers.map((name) => ({ id: name, name, deleted: true })),
    ],
    'channels.json': [{ id: 'C1', name: 'plans', members: ['U1'] }],
    'plans/2020-09-13.json': formerMembers.map((user, index) => ({
      user,
      text: `by ${user}`,
      ts: `160000000${index}.1`,
    })),
  });
  await importInto(driver.chat, path);

  // Ann creates a private room with the name of Mattermost's default channel, and bans troll from #lobby.
  driver.typeAll(
    'Ann',
    'create|#town-square|invited',
    'create|#lobby|all',
    '3|#lobby|hello',
    'rank|#lobby|troll|banned',
  );
  const hello = blocking(driver.views)
    .linesAfter(driver.account('Ann'), 0, 100, 'all')
    .find((line) => line.text === 'hello');

  // The user quiet reacts, and later deletes the account.
  driver.typeAll('quiet', 'join|#lobby', `react|${hello?.id}|👍🏽`);

  // The user troll posts identical messages, a very long one, and an emoji with a long name.
  driver.typeAll('troll', 'create|#odd|all', '3|#odd|+1', '3|#odd|+1', `3|#odd|${'word '.repeat(8_000)}word`);
  const repeatedMessage = blocking(driver.views)
    .linesAfter(driver.account('troll'), 0, 100, 'all')
    .find((line) => line.text === '+1');
  driver.typeAll(
    'troll',
    `reply|${repeatedMessage?.id}|ok`,
    `reply|${repeatedMessage?.id}|ok`,
    `react|${repeatedMessage?.id}|🧑🏼‍🦼‍➡️`,
  );

  driver.do('quiet', { kind: 'delete', id: 'quiet123' });
  driver.asNode({ kind: 'operate', operator: 'root', command: { kind: 'ban', name: 'spammer', note: '' } });

  ({ summary: exported, written: records } = await exportOf(driver, 'out.zip'));
  users = new Map(records.flatMap(({ user }) => (user === undefined ? [] : [[user.username, user]])));
  posts = records.flatMap(({ post }) => post ?? []);
});

it('exports each author without an account as a separate deactivated user', () => {
  const authors = posts.filter(({ message }) => message.startsWith('by ')).map(({ user }) => user);
  expect(authors).toEqual(['olga', 'otto', 'ann-2']);
  for (const name of authors) expect(users.get(name)?.delete_at).toBeGreaterThan(0);
});

it('writes users that Mattermost accepts: lowercase, not reserved, and in at least one channel', () => {
  for (const { username, teams } of users.values()) {
    expect(username).toMatch(/^(?!system$)[a-z0-9._-]{1,64}$/);
    expect(teams[0]?.channels[0]?.name).toBe('town-square');
  }
  expect(users.get('mara')?.email).toBe('mara@example.org');
});

it('lists the deleted user of a reaction, and keeps the skin tone', () => {
  const [reaction] = posts.filter(({ channel }) => channel === 'lobby').flatMap(({ reactions }) => reactions);
  expect(reaction?.emoji_name).toBe('+1_medium_skin_tone');
  expect(users.has(reaction?.user ?? '')).toBe(true);
});

it('deactivates banned accounts, and makes a room private if it has a ban', () => {
  // An active user has a `delete_at` of 0. The user troll is banned only from a room, and stays active.
  expect([users.get('spammer')?.delete_at === 0, users.get('troll')?.delete_at === 0]).toEqual([false, true]);
  expect(records.find(({ channel }) => channel?.name === 'lobby')?.channel?.type).toBe('P');
  expect(exported).toMatchObject({ closed: ['#lobby'], withHiddenHistory: ['#town-square'] });
});

it("does not merge a private #town-square into Mattermost's default channel", () => {
  expect(records.map(({ channel }) => channel?.name)).not.toContain('town-square');
});

it('gives each message of a channel a unique time, since Mattermost merges equal posts', () => {
  const [first, ...others] = posts.filter(({ channel }) => channel === 'odd');
  const times = [first!, ...others, ...first!.replies].map((post) => post.create_at);
  expect(first?.replies).toHaveLength(2);
  expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
});

it('splits long messages, and keeps emoji names and email addresses valid for Mattermost', () => {
  const parts = posts.filter(({ message }) => message.startsWith('word')).map(({ message }) => message);
  expect(parts.join(' ')).toBe(`${'word '.repeat(8_000)}word`);
  // 16,383 characters is Mattermost's limit for a post.
  for (const { length } of parts) expect(length).toBeLessThanOrEqual(16_383);
  const names = posts.flatMap(({ reactions }) => reactions.map((reaction) => reaction.emoji_name));
  expect(names).toHaveLength(2);
  for (const name of names) expect(name).toMatch(/^[\w+-]{1,64}$/);
  expect(users.get('j..r')?.email).toBe('j++r@conclave.invalid');
});

it('keeps the right date after a corrected clock, also in an abandoned room', async () => {
  const driver = new RefusingUsers();
  const times = [1.9e12, 1.8e12];
  driver.type('bob', 'join|#hall');
  for (const wallTimeMs of times) driver.do('bob', { kind: 'send', to: '#hall', text: 'tea', wallTimeMs });
  for (const name of ['bob', 'ann']) driver.type(name, 'leave|#hall');

  const { written } = await exportOf(driver, 'abandoned.zip');
  expect(written.flatMap(({ channel }) => channel ?? [])).toMatchObject([{ name: 'hall-1', type: 'P' }]);
  expect(written.flatMap(({ post }) => post?.create_at ?? [])).toEqual(times);
});
