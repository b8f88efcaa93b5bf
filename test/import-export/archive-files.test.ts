/*
 * Tests how an import opens an export as a zip file or a folder. `slackWith` builds a small Slack export,
 * with optional extra files. `READ_BYTES` is the size limit for reading one file.
 */

import { mkdirSync, symlinkSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { openFiles } from '../../src/import-export/archive-files.ts';
import { linesOf, readText } from '../../src/import-export/archive-text.ts';
import { openArchive } from '../../src/import-export/survey.ts';
import {
  READ_BYTES,
  ScratchFolder,
  linesIn,
  mattermostWith,
  slackWith,
  type Contents,
} from './export-fixtures.ts';

let scratch: ScratchFolder;
beforeEach(() => (scratch = new ScratchFolder()));

const textsIn = async (path: string): Promise<readonly string[]> => {
  const archive = await openArchive(path, READ_BYTES);
  try {
    return (await linesIn(archive)).map(({ text }) => text);
  } finally {
    await archive.close();
  }
};

/** The texts of the two messages in that export. */
const DEFAULT_TEXTS = ['hello', 'hi @\u034fU1'];

/** Moves all files into a top-level folder, as unpacking and zipping an export again does. */
const inFolder = (folder: string, contents: Contents): Contents =>
  Object.fromEntries(Object.entries(contents).map(([name, content]) => [`${folder}/${name}`, content]));

describe('reading the files of an export', () => {
  it('reads a zip file or an unpacked folder', async () => {
    expect(await textsIn(await scratch.zip('slack.zip', slackWith()))).toEqual(DEFAULT_TEXTS);
    expect(await textsIn(scratch.unpacked('slack', slackWith()))).toEqual(DEFAULT_TEXTS);
  });

  it('reads an export that was zipped again on macOS', async () => {
    const path = await scratch.zip('again.zip', {
      '__MACOSX/Our export/._users.json': 'Mac OS X',
      '__MACOSX/Our export/general/._2020-09-13.json': 'Mac OS X',
      'Our export/.DS_Store': 'Bud1',
      ...inFolder('Our export', slackWith()),
    });
    expect(await textsIn(path)).toEqual(DEFAULT_TEXTS);
  });

  it('matches folder names in another Unicode normalization form', async () => {
    const name = 'büro';
    const contents = slackWith({
      'channels.json': [{ id: 'C1', name, members: [] }],
      [`${name.normalize('NFD')}/2020-09-14.json`]: [{ user: 'U1', text: 'grüß dich', ts: '1600084800.1' }],
    });
    expect(await textsIn(await scratch.zip('a.zip', contents))).toEqual(['grüß dich']);
    expect(await textsIn(scratch.unpacked('a', contents))).toEqual(['grüß dich']);
  });

  it('does not follow symbolic links out of the folder', async () => {
    const folder = scratch.unpacked('slack', slackWith());
    mkdirSync(join(scratch.folder, 'outside'));
    writeFileSync(
      join(scratch.folder, 'outside', '2020-09-15.json'),
      '[{"text":"secret","ts":"1600100000.1"}]',
    );
    symlinkSync(join(scratch.folder, 'outside'), join(folder, 'linked'));
    symlinkSync(
      join(scratch.folder, 'outside', '2020-09-15.json'),
      join(folder, 'general', '2020-09-15.json'),
    );

    const files = await openFiles(folder);
    expect([...files.names].sort()).toEqual(['channels.json', 'general/2020-09-13.json', 'users.json']);
    expect(await textsIn(folder)).toEqual(DEFAULT_TEXTS);
  });

  it('rejects a folder with file names that are not UTF-8', async () => {
    const folder = scratch.unpacked('slack', slackWith());
    writeFileSync(Buffer.concat([Buffer.from(`${folder}/b`), Buffer.from([0xfc]), Buffer.from('ro')]), '');
    await expect(textsIn(folder)).rejects.toThrow(/is not written in UTF-8\. Import the zip file/);
  });

  it.each(['slack.z01', 'slack.zip.001'])(
    'explains how to join the parts of a split zip file: %s',
    async (name) => {
      await expect(openFiles(await scratch.zip(name, {}))).rejects.toThrow(
        /is one part of an archive.* whole\.zip/,
      );
    },
  );

  it('explains the problem with an unrelated, nested, damaged or missing zip file', async () => {
    const other = await scratch.zip('photos.zip', { 'a.jpg': 'a' });
    await expect(textsIn(other)).rejects.toThrow(
      'it has neither channels.json nor a file that ends with .jsonl',
    );

    const nested = await scratch.zip('outer.zip', { 'slack.zip': 'PK' });
    await expect(textsIn(nested)).rejects.toThrow('and import slack.zip');

    const withControlCharacters = await scratch.zip('odd.zip', { '\u{1b}[2Jslack.zip': 'PK' });
    await expect(textsIn(withControlCharacters)).rejects.toThrow('and import \\u{1b}[2Jslack.zip');

    writeFileSync(join(scratch.folder, 'half.zip'), 'PK but not really');
    await expect(textsIn(join(scratch.folder, 'half.zip'))).rejects.toThrow(
      'is not a zip file, or is damaged',
    );

    await expect(textsIn(join(scratch.folder, 'none.zip'))).rejects.toThrow('there is no file');
  });

  it.each([
    ['checksum', 16],
    ['size', 24],
    ['position', 42],
  ])('reports a file in a zip as damaged if its %s is wrong', async (_field, offset) => {
    const path = await scratch.zip('mattermost.zip', mattermostWith({ message: 'hello' }));
    const zip = readFileSync(path);
    // The offset counts from the file's entry in the zip's central directory.
    zip[zip.lastIndexOf('PK\x01\x02') + offset]! ^= 1;
    writeFileSync(path, zip);

    await expect(textsIn(path)).rejects.toThrow(/import\.jsonl cannot be read.*download it again/);

    const files = await openFiles(path);
    await expect(readText(files, 'import.jsonl', READ_BYTES)).rejects.toThrow(/checksum|bytes|signature/);
    files.close();
  });

  it('reads a small file in a zip at once, and streams a large one', async () => {
    const large = 'x'.repeat(2_000_000);
    const files = await openFiles(await scratch.zip('sizes.zip', { small: 'grüß dich', empty: '', large }));

    expect(files.readSmall?.('small')?.toString()).toBe('grüß dich');
    expect(files.readSmall?.('large')).toBeNull();
    expect(await readText(files, 'empty', Infinity)).toBe('');
    expect(await readText(files, 'large', Infinity)).toBe(large);
    files.close();
  });

  it('explains how to convert slackdump and Zulip exports', async () => {
    const dump = scratch.unpacked('dump', { 'channels.json': [], 'C012ABCDE.json': {} });
    await expect(textsIn(dump)).rejects.toThrow('slackdump convert -f export');
    writeFileSync(join(scratch.folder, 'zulip.tar.gz'), '');
    await expect(textsIn(join(scratch.folder, 'zulip.tar.gz'))).rejects.toThrow(/Unpack it.*Zulip/);
  });

  it('names a compression method that it cannot read', async () => {
    const path = await scratch.zip('slack.zip', { 'channels.json': [] });
    const bytes = readFileSync(path);
    // Sets the compression method in the zip's central directory to 9 (Deflate64).
    bytes.writeUInt16LE(9, bytes.indexOf('PK\x01\x02') + 10);
    writeFileSync(path, bytes);
    await expect(textsIn(path)).rejects.toThrow(/Deflate64.*Unpack it, and import the folder/);
  });

  it('skips a file above the read limit, and suggests --read-mb', async () => {
    const path = await scratch.zip(
      'slack.zip',
      slackWith({
        'general/2020-09-14.json': [{ user: 'U1', text: 'x'.repeat(READ_BYTES), ts: '1600084800.1' }],
      }),
    );
    const archive = await openArchive(path, READ_BYTES);
    expect((await linesIn(archive)).map(({ text }) => text)).toEqual(DEFAULT_TEXTS);
    // The limit of 1,000,000 bytes is less than a whole MB, so it is shown as 0.
    expect(archive.notes.malformedSamples).toEqual([
      'general/2020-09-14.json is larger than the read limit of 0 MB: add --read-mb 1 to read it',
    ]);
    await archive.close();
  });

  it('streams long lines, and yields an error in place of a line above the limit', async () => {
    const long = 'y'.repeat(200_000);
    const files = await openFiles(
      await scratch.zip('lines.zip', { 'a.jsonl': `\ufeffone\n\n${long}\n${'z'.repeat(300_000)}\nlast` }),
    );
    const lines: unknown[] = [];
    for await (const line of linesOf(files, 'a.jsonl', 250_000))
      lines.push(typeof line === 'string' ? line : line.constructor.name);
    expect(lines).toEqual(['one', '', long, 'TooLargeError', 'last']);
    files.close();
  });
});
