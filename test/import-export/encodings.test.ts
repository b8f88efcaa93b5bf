/*
 * An export may have been saved again in another text encoding. The import must decode it correctly or refuse
 * it. `slack` and `mattermost` build an export with one message in the given encoding.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { openArchive } from '../../src/import-export/survey.ts';
import { Chat } from '../chat/harness.ts';
import { importInto } from './import-target.ts';
import {
  READ_BYTES,
  ScratchFolder,
  linesIn,
  mattermostText,
  slackWith,
  type Contents,
} from './export-fixtures.ts';

let scratch: ScratchFolder;
beforeEach(() => (scratch = new ScratchFolder()));

type Encode = (text: string) => Buffer;

const SLACK_DAY_FILE = 'general/2020-09-13.json';
const slack = (encode: Encode, text: string): Contents => {
  const files = Object.entries(slackWith({ [SLACK_DAY_FILE]: [{ user: 'U1', ts: '1600000000.1', text }] }));
  return Object.fromEntries(files.map(([name, content]) => [name, encode(JSON.stringify(content))]));
};
const mattermost = (encode: Encode, message: string): Contents => ({
  'import.jsonl': encode(mattermostText({ message }).replaceAll('\n', '\r\n')),
});

async function textsIn(contents: Contents): Promise<readonly string[]> {
  const archive = await openArchive(scratch.unpacked('export', contents), READ_BYTES);
  return (await linesIn(archive)).map(({ text }) => text);
}

const utf32: Encode = (text) =>
  Buffer.from(Uint32Array.from(text, (character) => character.codePointAt(0) ?? 0).buffer);

describe.each([
  ['Slack', slack, SLACK_DAY_FILE],
  // The post follows the records of the version, the channel and the user.
  ['Mattermost', mattermost, 'import.jsonl, line 4'],
])('encoding of a %s export', (_, exportOf, location) => {
  it.each<[string, Encode]>([
    ['UTF-8 with a byte order mark', (text) => Buffer.from(`\ufeff${text}`)],
    ['UTF-16LE with a byte order mark', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16BE with a byte order mark', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ])('is decoded if it is %s', async (_name, encode) => {
    // In UTF-16, 上 contains a line feed byte. The text is long enough to span two reads.
    const text = `Grüße上\ufffd${'🎉'.repeat(18_000)}`;
    expect((await textsIn(exportOf(encode, text))).join('')).toBe(text);
  });

  it.each<[string, Encode, string]>([
    [
      'Windows-1252',
      (text) => Buffer.from(text, 'latin1'),
      `${location} is not UTF-8.*iconv -f WINDOWS-1252`,
    ],
    ['UTF-16LE without a byte order mark', (text) => Buffer.from(text, 'utf16le'), 'is not UTF-8'],
    ['UTF-16BE without one', (text) => Buffer.from(text, 'utf16le').swap16(), 'is not UTF-8'],
    ['UTF-32LE', (text) => utf32(`\ufeff${text}`), 'is not UTF-8'],
    ['UTF-32BE', (text) => utf32(text).swap32(), 'is not UTF-8'],
  ])('is refused before anything is stored if it is %s', async (_name, encode, message) => {
    const chat = new Chat();
    const hash = chat.machine.stateHash();
    const path = scratch.unpacked('export', exportOf(encode, 'Grüße'));
    await expect(importInto(chat, path)).rejects.toThrow(new RegExp(message));
    expect(chat.machine.stateHash()).toBe(hash);
  });
});

describe('lines of a Mattermost export', () => {
  it('are read if each has a byte order mark, as in concatenated files', async () => {
    const text = mattermostText({ message: 'hi' }).replaceAll(/^/gm, '\ufeff');
    expect(await textsIn({ 'import.jsonl': text })).toEqual(['hi']);
  });

  it('are read up to the last whole line if the file ends inside a character', async () => {
    const bytes = Buffer.from(mattermostText({ message: 'hi' }, { message: '🎉' }));
    // The text ends with the emoji's four bytes and `"}}`, so this cuts the emoji in half.
    expect(await textsIn({ 'import.jsonl': bytes.subarray(0, -5) })).toEqual(['hi']);
  });
});
