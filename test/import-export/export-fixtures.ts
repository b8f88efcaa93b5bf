/* Builds small Slack and Mattermost exports for tests. */

import { createWriteStream, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import yazl from 'yazl';
import type { Archive, ArchiveLine, NameLookup } from '../../src/import-export/archive.ts';
import { LineStore, type SortedLine } from '../../src/import-export/survey.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** File contents by path. Buffers and strings are written as they are, anything else as JSON. */
export type Contents = Readonly<Record<string, unknown>>;

export const READ_BYTES = 1_000_000;

const bytesOf = (content: unknown): Buffer =>
  Buffer.isBuffer(content)
    ? content
    : Buffer.from(typeof content === 'string' ? content : JSON.stringify(content));

/** A temporary folder in which to write exports, zipped or unpacked. */
export class ScratchFolder {
  readonly folder = temporaryFolder();

  async zip(name: string, contents: Contents): Promise<string> {
    const zip = new yazl.ZipFile();
    for (const [file, content] of Object.entries(contents)) zip.addBuffer(bytesOf(content), file);
    zip.end();
    const path = join(this.folder, name);
    await pipeline(zip.outputStream, createWriteStream(path));
    return path;
  }

  unpacked(name: string, contents: Contents): string {
    const folder = join(this.folder, name);
    for (const [file, content] of Object.entries(contents)) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), bytesOf(content));
    }
    return folder;
  }

  /** Deletes the folder early, for a test that makes many. */
  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

export interface ReadLine extends SortedLine {
  readonly room: string;
}

const NO_RENAMES: NameLookup = { person: () => undefined, room: () => undefined };

/** All lines of an export, in the order of an import. */
export async function linesIn(
  archive: Archive,
  names: NameLookup = NO_RENAMES,
): Promise<readonly ReadLine[]> {
  const store = new LineStore();
  try {
    await archive.readLines(store, names);
    store.finish();
    return [...store.ranges()].flatMap(({ room, start, end }) =>
      Array.from({ length: end - start }, (_, at) => {
        const { id, name } = archive.rooms[room] ?? { id: '', name: '' };
        return { ...store.lineAt(start + at), room: name === '' ? id : name };
      }),
    );
  } finally {
    store.close();
  }
}

export const line = (text: string, changes: Partial<ArchiveLine> = {}): ArchiveLine => ({
  atMs: 1_600_000_000_000,
  by: 'U1',
  from: 'ann',
  kind: 'text',
  text,
  reactions: [],
  file: null,
  isPinned: false,
  ...changes,
});

const person = (id: string, name: string, more: object = {}): object => ({
  id,
  team_id: 'T0001',
  name,
  deleted: false,
  profile: { real_name: `${name} there`, display_name: '', email: `${name}@example.org` },
  ...more,
});

export const SLACK_PEOPLE = [
  person('U1', 'ann'),
  person('U2', 'ben'),
  person('U3', 'cem', { deleted: true }),
  person('B9', 'ticker', { is_bot: true }),
];

/** A small Slack export with two messages in #general. `changes` adds or replaces files. */
export const slackWith = (changes: Contents = {}): Contents => ({
  'users.json': SLACK_PEOPLE,
  'channels.json': [
    {
      id: 'C1',
      name: 'general',
      creator: 'U2',
      members: ['U1', 'U2'],
      topic: { value: 'Everything' },
      pins: [{ id: '1600000000.000100', type: 'C' }],
    },
  ],
  'general/2020-09-13.json': [
    { type: 'message', user: 'U1', text: 'hello', ts: '1600000000.000100' },
    { type: 'message', user: 'U2', text: 'hi <@U1>', ts: '1600000001.000100' },
  ],
  ...changes,
});

/** The text of a Mattermost bulk export in which ann has written these posts in `docs`. */
export const mattermostText = (...posts: readonly object[]): string =>
  [
    { type: 'version', version: 1 },
    { type: 'channel', channel: { team: 'crew', name: 'docs', type: 'O' } },
    { type: 'user', user: { username: 'ann', teams: [{ name: 'crew', channels: [{ name: 'docs' }] }] } },
    ...posts.map((post) => ({
      type: 'post',
      post: { team: 'crew', channel: 'docs', user: 'ann', create_at: 1_600_000_000_000, ...post },
    })),
  ]
    .map((it) => JSON.stringify(it))
    .join('\n');

export const mattermostWith = (...posts: readonly object[]): Contents => ({
  'import.jsonl': mattermostText(...posts),
});
