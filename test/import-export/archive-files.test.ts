import { mkdirSync, symlinkSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { linesOf, openFiles } from '../../src/import-export/archive-files.ts';
import { openArchive } from '../../src/import-export/survey.ts';
import { READ_BYTES, Workplace, linesIn, slackWith, type Contents } from './made-archives.ts';

let place: Workplace;
beforeEach(() => (place = new Workplace()));
afterEach(() => place.remove());

const textsIn = async (path: string): Promise<readonly string[]> => {
  const archive = await openArchive(path, READ_BYTES);
  try {
    return (await linesIn(archive)).map(({ text }) => text);
  } finally {
    await archive.close();
  }
};

const HELLO = ['hello', 'hi @U1'];

/** The same files as somebody's computer has packed them again. */
const within = (folder: string, contents: Contents): Contents =>
  Object.fromEntries(Object.entries(contents).map(([name, content]) => [`${folder}/${name}`, content]));

describe('an archive', () => {
  it('is read from a zip file, and from the folder into which it was unpacked', async () => {
    expect(await textsIn(await place.zip('slack.zip', slackWith()))).toEqual(HELLO);
    expect(await textsIn(place.unpacked('slack', slackWith()))).toEqual(HELLO);
  });

  it('may have been unpacked and packed again on a Mac', async () => {
    const path = await place.zip('again.zip', {
      '__MACOSX/Our export/._users.json': 'Mac OS X',
      '__MACOSX/Our export/general/._2020-09-13.json': 'Mac OS X',
      'Our export/.DS_Store': 'Bud1',
      ...within('Our export', slackWith()),
    });
    expect(await textsIn(path)).toEqual(HELLO);
  });

  it('has umlauts in names, written in either way', async () => {
    const name = 'büro';
    const contents = slackWith({
      'channels.json': [{ id: 'C1', name, members: [] }],
      [`${name.normalize('NFD')}/2020-09-14.json`]: [{ user: 'U1', text: 'grüß dich', ts: '1600084800.1' }],
    });
    expect(await textsIn(await place.zip('a.zip', contents))).toEqual(['grüß dich']);
    expect(await textsIn(place.unpacked('a', contents))).toEqual(['grüß dich']);
  });

  it('leads nowhere: names with dots are names, and links are passed over', async () => {
    const folder = place.unpacked('slack', slackWith());
    mkdirSync(join(place.folder, 'outside'));
    writeFileSync(
      join(place.folder, 'outside', '2020-09-15.json'),
      '[{"text":"secret","ts":"1600100000.1"}]',
    );
    symlinkSync(join(place.folder, 'outside'), join(folder, 'linked'));
    symlinkSync(join(place.folder, 'outside', '2020-09-15.json'), join(folder, 'general', '2020-09-15.json'));
    const files = await openFiles(folder);
    expect([...files.names].sort()).toEqual(['channels.json', 'general/2020-09-13.json', 'users.json']);
    expect(await textsIn(folder)).toEqual(HELLO);
  });

  it('says that a folder has names which are no text', async () => {
    const folder = place.unpacked('slack', slackWith());
    writeFileSync(Buffer.concat([Buffer.from(`${folder}/b`), Buffer.from([0xfc]), Buffer.from('ro')]), '');
    await expect(textsIn(folder)).rejects.toThrow(/is not written in UTF-8\. Import the zip file/);
  });

  it.each(['slack.z01', 'slack.zip.001'])('says how to join parts: %s', async (name) => {
    await expect(openFiles(await place.zip(name, {}))).rejects.toThrow(
      /is one part of an archive.* whole\.zip/,
    );
  });

  it('says what it needs when it is something else', async () => {
    const other = await place.zip('photos.zip', { 'a.jpg': 'a' });
    await expect(textsIn(other)).rejects.toThrow(
      'it has neither channels.json nor a file that ends with .jsonl',
    );
    const nested = await place.zip('outer.zip', { 'slack.zip': 'PK' });
    await expect(textsIn(nested)).rejects.toThrow('and import slack.zip');
    const odd = await place.zip('odd.zip', { '\u{1b}[2Jslack.zip': 'PK' });
    await expect(textsIn(odd)).rejects.toThrow('and import \\u{1b}[2Jslack.zip');
    writeFileSync(join(place.folder, 'half.zip'), 'PK but not really');
    await expect(textsIn(join(place.folder, 'half.zip'))).rejects.toThrow('is not a zip file, or is damaged');
    await expect(textsIn(join(place.folder, 'none.zip'))).rejects.toThrow('there is no file');
  });

  it('says how to convert other formats', async () => {
    const dump = place.unpacked('dump', { 'channels.json': [], 'C012ABCDE.json': {} });
    await expect(textsIn(dump)).rejects.toThrow('slackdump convert -f export');
    writeFileSync(join(place.folder, 'zulip.tar.gz'), '');
    await expect(textsIn(join(place.folder, 'zulip.tar.gz'))).rejects.toThrow(/Unpack it.*Zulip/);
  });

  it('names a compression method that it cannot read', async () => {
    const path = await place.zip('slack.zip', { 'channels.json': [] });
    const bytes = readFileSync(path);
    // The method in the central directory.
    bytes.writeUInt16LE(9, bytes.indexOf('PK\x01\x02') + 10);
    writeFileSync(path, bytes);
    await expect(textsIn(path)).rejects.toThrow(/Deflate64.*Unpack it, and import the folder/);
  });

  it('is read a part at a time, and names the option for a larger one', async () => {
    const path = await place.zip(
      'slack.zip',
      slackWith({
        'general/2020-09-14.json': [{ user: 'U1', text: 'x'.repeat(READ_BYTES), ts: '1600084800.1' }],
      }),
    );
    const archive = await openArchive(path, READ_BYTES);
    expect((await linesIn(archive)).map(({ text }) => text)).toEqual(HELLO);
    expect(archive.notes.malformedSamples).toEqual([
      'general/2020-09-14.json is larger than the read limit of 0 MB: add --read-mb 1 to read it',
    ]);
    await archive.close();
  });

  it('gives lines of any length, and no more of one than is read at once', async () => {
    const long = 'y'.repeat(200_000);
    const files = await openFiles(
      await place.zip('lines.zip', { 'a.jsonl': `\ufeffone\n\n${long}\n${'z'.repeat(300_000)}\nlast` }),
    );
    const lines: unknown[] = [];
    for await (const line of linesOf(files, 'a.jsonl', 250_000))
      lines.push(typeof line === 'string' ? line : line.constructor.name);
    expect(lines).toEqual(['one', '', long, 'TooLargeError', 'last']);
    files.close();
  });
});
