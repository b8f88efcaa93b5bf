/*
 * An import converts emoji names, mentions and markup in prose, but must leave code and URLs unchanged. In
 * these tests it appends "2" to every username, and renames every room to #lobby.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import type { NameLookup } from '../../src/import-export/archive.ts';
import { openArchive } from '../../src/import-export/survey.ts';
import { codeIn } from '../../src/chat/text/code-spans.ts';
import {
  READ_BYTES,
  ScratchFolder,
  linesIn,
  mattermostText,
  mattermostWith,
  slackWith,
  type Contents,
} from './export-fixtures.ts';

let scratch: ScratchFolder;
beforeEach(() => (scratch = new ScratchFolder()));

const NAMES: NameLookup = { person: (id) => `${id}2`, room: () => 'lobby' };

async function textOf(contents: Contents): Promise<string> {
  const archive = await openArchive(scratch.unpacked('export', contents), READ_BYTES);
  return (await linesIn(archive, NAMES)).map(({ text }) => text).join('');
}

const fromMattermost = (message: string): Promise<string> => textOf(mattermostWith({ message }));
const fromSlack = (text: string): Promise<string> =>
  textOf(slackWith({ 'general/2020-09-13.json': [{ user: 'U1', ts: '1600000000.1', text }] }));

describe('text of a Mattermost post', () => {
  // Outside code, this would be converted as an emoji (:lock:), a room and a mention.
  const CONVERTIBLE = 'app:lock:1 ~docs @ann';

  it.each([
    'https://example.org/~docs/a',
    'https://example.org/?q=user:id:7&by=@ann',
    'redis://db/app:lock:1',
    'www.example.org?q=user:id:7',
    'example.org/?q=user:id:7',
    '/home/~docs',
    '[page](/search?q=user:id:7)',
    '<mailto:ann@example.org?subject=a:id:7>',
    `\`${CONVERTIBLE}\``,
    `\`\`a \` ${CONVERTIBLE}\`\``,
    `\`a\n${CONVERTIBLE}\``,
    `run\`${CONVERTIBLE}\``,
    `don\`t\n\`${CONVERTIBLE}\``,
    `see \`\`\`a\n\n${CONVERTIBLE}\`\`\``,
    `\`\`\`sh\n${CONVERTIBLE}\n\`\`\``,
    `\`\`\`\n${CONVERTIBLE}\`\`\``,
    `\`\`\`\`\n\`\`\`\n${CONVERTIBLE}\n\`\`\`\n\`\`\`\``,
    `~~~\n${CONVERTIBLE}\n~~~`,
    `~~~ text\n\`\`\`\n  | ~~~\n     ~~~\n\n${CONVERTIBLE}\n~~~~`,
    `> ~~~\n> ${CONVERTIBLE}\n> ~~~`,
    `- ~~~\n  ${CONVERTIBLE}\n  ~~~`,
    `    ${CONVERTIBLE}\n\n    - ${CONVERTIBLE}`,
    `try:\n\t${CONVERTIBLE}`,
    `>     ${CONVERTIBLE}`,
    `1. run\n\n       ${CONVERTIBLE}`,
  ])('keeps %j unchanged, and converts the prose around it', async (verbatim) => {
    const text = await fromMattermost(`:tada:\n${verbatim}\n:tada: ~docs @ann`);
    expect(text).toBe(`🎉\n${verbatim}\n🎉 #lobby @ann2`);
  });

  it.each(['```', '~~~'])('keeps code unchanged if its fence %s is never closed', async (fence) => {
    expect(await fromMattermost(`${fence}\n${CONVERTIBLE}`)).toBe(`${fence}\n${CONVERTIBLE}`);
  });

  it('recognizes fences in a text with CRLF', async () => {
    expect(await fromMattermost(`~~~\r\n${CONVERTIBLE}\r\n~~~\r\n:tada:`)).toBe(
      `~~~\n${CONVERTIBLE}\n~~~\n🎉`,
    );
  });

  it.each(['- a\n    - ', '[a](https://example.org) ', '~~gone~~ ', '```a``` ', 'don`t\n\nwon`t '])(
    'converts prose after %j',
    async (before) => {
      expect(await fromMattermost(`${before}:tada:`)).toBe(`${before}🎉`);
    },
  );

  it('removes ANSI color sequences completely', async () => {
    expect(await fromMattermost('\u001b[1;31mFAILED\u001b[0m a[1m]')).toBe('FAILED a[1m]');
  });

  it('keeps the code of an attachment unchanged', async () => {
    const text = `~~~\nls *a* &amp; ${CONVERTIBLE}\n~~~`;
    expect(await textOf(mattermostWith({ props: { attachments: [{ text }] } }))).toBe(text);
  });

  it.each(['`', '` ``', '`a\n', '> ', '- ', ' ', '~', '](', 'a.b', '://', '1'])(
    'is parsed at nearly the limit of 100,000 characters if it only repeats %j',
    async (unit) => {
      expect(await fromMattermost(`${unit.repeat(99_000 / unit.length)}x`)).toMatch(/x$/);
    },
  );
});

describe('text of a Conclave export', () => {
  it('renames mentioned people only outside code and URLs', async () => {
    const text = mattermostText({ message: '@ann `@ann` https://example.org/?by=@ann' });
    const conclaveText = text.replace('"version":1', '"version":1,"info":{"generator":"conclave"}');
    expect(await textOf({ 'import.jsonl': conclaveText })).toBe('@ann2 `@ann` https://example.org/?by=@ann');
  });
});

describe('text of a Slack message', () => {
  it.each(['SELECT\n  name FROM users', '---\na: 1', 'json\n{}', 'a b\nc', 'one'])(
    'keeps every line of the code block %j',
    async (code) => {
      expect(codeIn(await fromSlack(`\`\`\`${code}\`\`\``))).toMatchObject([{ text: code }]);
    },
  );

  it.each([
    ['https://example.org/?q=user:id:7&amp;a=-*b*-~c~/', 'https://example.org/?q=user:id:7&a=-*b*-~c~/'],
    ['*see https://example.org/a:id:7*', '**see https://example.org/a:id:7**'],
    ['<https://example.org/a:id:7|`abc`>', '[`abc`](https://example.org/a:id:7)'],
    ['*run `a:id:7` now*', '**run `a:id:7` now**'],
    ['``a:id:7 *b*``', '`a:id:7 *b*`'],
  ])('keeps the URL or code in %j', async (slackText, conclaveText) => {
    expect(await fromSlack(slackText)).toBe(conclaveText);
  });
});
