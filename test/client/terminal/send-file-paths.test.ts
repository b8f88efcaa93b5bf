/*
 * A user can drop a file on the terminal after typing /send. Each terminal quotes the path differently, and
 * `resolveTypedPaths` must find the file in every case. The action `explain` prints a usage hint.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeAll, describe, expect, it } from 'vitest';
import { resolveTypedPaths } from '../../../src/client/terminal/file-to-send.ts';
import { readTypedLine } from '../../../src/client/terminal/typed-line.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const context = { mode: 'person', currentConversation: '#lobby', login: 'ann123' } as const;

const AWKWARD_NAMES = [
  'notes.txt',
  "fred's dog.png",
  "'quoted'.png",
  'a "b" c.png',
  'März (2).pdf',
  'back\\slash.txt',
  'a\\ b.txt',
  '$HOME & co; 50%!.txt',
  '写真 `1`.jpg',
];

/** How each terminal quotes the path of a file that is dropped on it. */
const TERMINALS: Readonly<Record<string, (path: string) => string>> = {
  'a person, and macOS Terminal while it pastes': (path) => path,
  'macOS Terminal, iTerm and Ghostty': (path) => path.replaceAll(/[^\p{L}\p{N}/._-]/gu, String.raw`\$&`),
  'GNOME Terminal, Konsole and Windows Terminal for Linux': (path) =>
    `'${path.replaceAll("'", String.raw`'\''`)}'`,
  kitty: (path) => `'${path.replaceAll("'", `'"'"'`)}'`,
  'earlier Windows Terminals': (path) => `'${path}'`,
  'Windows Terminal': (path) => `"${path}"`,
  'file managers, from the clipboard': (path) => pathToFileURL(path).href,
};

describe('paths after /send', () => {
  const folder = join(temporaryFolder(), "ann's files");
  beforeAll(() => {
    mkdirSync(folder);
    for (const name of AWKWARD_NAMES) writeFileSync(join(folder, name), name);
  });

  it.each(Object.keys(TERMINALS))('are resolved as written by %s', async (terminal) => {
    for (const name of AWKWARD_NAMES) {
      const path = join(folder, name);
      const typed = readTypedLine(`/send ${TERMINALS[terminal]?.(path)} `, context);
      expect(typed).toMatchObject({ kind: 'file' });
      expect(await resolveTypedPaths('typed' in typed ? typed.typed : '')).toEqual([path]);
    }
  });

  it('can name several files', async () => {
    const paths = AWKWARD_NAMES.slice(0, 3).map((name) => join(folder, name));
    const typed = paths.map((path) => `'${path.replaceAll("'", String.raw`'\''`)}'`).join(' ');
    expect(await resolveTypedPaths(typed)).toEqual(paths);
  });

  it('match a file name in another Unicode normalization form', async () => {
    expect(await resolveTypedPaths(join(folder, 'März (2).pdf'.normalize('NFD')))).toEqual([
      join(folder, 'März (2).pdf'),
    ]);
  });

  it('resolve to the likeliest reading if no such file exists', async () => {
    expect(await resolveTypedPaths(String.raw`/none/My\ photo\ \(2\).jpg`)).toEqual([
      '/none/My photo (2).jpg',
    ]);
    expect(await resolveTypedPaths('/none/My photo.jpg')).toEqual(['/none/My photo.jpg']);
  });
});

it('/send prints an explanation if the file or the recipient is missing', () => {
  expect(readTypedLine('/send', context)).toMatchObject({ kind: 'explain' });
  expect(readTypedLine('/send a.txt', { ...context, currentConversation: null })).toMatchObject({
    kind: 'explain',
  });
});
