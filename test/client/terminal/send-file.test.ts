import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { resolveTypedPaths } from '../../../src/client/terminal/file-to-send.ts';
import { readTypedLine } from '../../../src/client/terminal/typed-line.ts';

const situation = { who: 'person', partner: '#lobby', login: 'ann123' } as const;

const NAMES = [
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

/** What is written for a file that is dropped. */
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

describe('/send finds the file that is meant', () => {
  let folder: string;
  beforeAll(() => {
    folder = join(mkdtempSync(join(tmpdir(), 'conclave-send-')), "ann's files");
    mkdirSync(folder);
    for (const name of NAMES) writeFileSync(join(folder, name), name);
  });
  afterAll(() => rmSync(join(folder, '..'), { recursive: true }));

  it.each(Object.keys(TERMINALS))('as written by %s', async (terminal) => {
    for (const name of NAMES) {
      const path = join(folder, name);
      const typed = readTypedLine(`/send ${TERMINALS[terminal]?.(path)} `, situation);
      expect(typed).toMatchObject({ kind: 'file' });
      expect(await resolveTypedPaths('typed' in typed ? typed.typed : '')).toEqual([path]);
    }
  });

  it('or several', async () => {
    const paths = NAMES.slice(0, 3).map((name) => join(folder, name));
    const typed = paths.map((path) => `'${path.replaceAll("'", String.raw`'\''`)}'`).join(' ');
    expect(await resolveTypedPaths(typed)).toEqual(paths);
  });

  it('however its accents are written', async () => {
    expect(await resolveTypedPaths(join(folder, 'März (2).pdf'.normalize('NFD')))).toEqual([
      join(folder, 'März (2).pdf'),
    ]);
  });

  it('and names the likeliest one if there is none', async () => {
    expect(await resolveTypedPaths(String.raw`/none/My\ photo\ \(2\).jpg`)).toEqual([
      '/none/My photo (2).jpg',
    ]);
    expect(await resolveTypedPaths('/none/My photo.jpg')).toEqual(['/none/My photo.jpg']);
  });
});

it('without a file, or somebody to send it to, /send says what is missing', () => {
  expect(readTypedLine('/send', situation)).toMatchObject({ kind: 'explain' });
  expect(readTypedLine('/send a.txt', { ...situation, partner: null })).toMatchObject({ kind: 'explain' });
});
