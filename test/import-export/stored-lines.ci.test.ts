/*
 * Imports a Slack export again after a release that made other lines of it. That release is imitated by an
 * export in which long texts have another length, and messages with a lost file are absent.
 *
 * All messages of one second have the same millisecond, as in Slack's older exports. Each text repeats one
 * word, by which its lines are recognized.
 */

import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { Chat, n1 } from '../chat/harness.ts';
import { ScratchFolder, slackWith, type Contents } from './export-fixtures.ts';
import { dryRunIn, importInto, type ImportChoices } from './import-target.ts';
import { Situations } from '../support/generated-runs.ts';
import { assertCoveringAsync } from '../support/assert-covering.ts';

let scratch: ScratchFolder;
let chat: Chat;
let exportCount = 0;

function startChat(): void {
  chat = new Chat();
  chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: Date.now() });
}

beforeEach(() => {
  scratch = new ScratchFolder();
  startChat();
});

/** Text lengths in bytes, just below and just above what fits into one line. */
const ONE_LINE = 7_980;
const TWO_LINES = 8_060;

const tsOf = (second: number): string => `${1_600_000_000 + second}.000100`;
const message = (second: number, word: string, bytes = word.length, more: object = {}): object => ({
  user: 'U1',
  ts: tsOf(second),
  text: `${word} `.repeat(Math.ceil(bytes / (word.length + 1))).trim(),
  ...more,
});
const lostFile = (second: number, more: object = {}): object =>
  message(second, '', 0, { files: [{ id: 'F0', mode: 'tombstone' }], ...more });
const replyTo = (second: number): object => ({ thread_ts: tsOf(second) });
const withFiles = (count: number): object => ({
  files: Array.from({ length: count }, (_, at) => ({ id: `F${at}`, url_private: 'https://files.example/a' })),
});

const folderWith = (contents: Contents): string => scratch.unpacked(`export${(exportCount += 1)}`, contents);
const exportOf = (...messages: readonly object[]): string =>
  folderWith(slackWith({ 'general/2020-09-13.json': messages }));
const runImport = (path: string, choices: ImportChoices = {}) => importInto(chat, path, choices);
const interruptAfter = (maxLines: number, path: string) =>
  expect(runImport(path, { maxLines })).rejects.toThrow('the cable is out');

/** The first word of each stored line, followed by that of its parent if it is a reply. */
function storedWords(): readonly string[] {
  const view = chat.machine.exportViews();
  const wordOf = (text = ''): string => /[a-z]+\d*/.exec(text)?.[0] ?? '';
  return Array.from(view.textsIn(view.rooms()[0]!.index), ({ text, about }) =>
    about === 0 ? wordOf(text) : `${wordOf(text)} in ${wordOf(view.text(about)?.text)}`,
  );
}

function postHere(): void {
  const zoe = chat.createUser('zoe');
  chat.do(zoe, { kind: 'join', room: '#general' });
  chat.do(zoe, { kind: 'send', to: '#general', text: 'here', wallTimeMs: Date.now() });
}

describe('importing again after a release that made other lines', () => {
  it('does not repeat the last message if a text of the same millisecond has more parts now', async () => {
    await runImport(exportOf(message(1, 'long', ONE_LINE), message(1, 'next')));
    const again = exportOf(message(1, 'long', TWO_LINES), message(1, 'next'));

    expect(await dryRunIn(chat, again)).toMatch(/^ +check +#general: 1 long message \(2020-09-13\)/);
    expect(await runImport(again)).toMatchObject({ lines: 0 });
    expect(storedWords()).toEqual(['long', 'next']);
  });

  it.each([
    [ONE_LINE, TWO_LINES],
    [TWO_LINES, ONE_LINE],
  ])('reports nothing as missing if an older text had %i bytes, and has %i now', async (before, now) => {
    await runImport(exportOf(message(1, 'long', before), message(1, 'next'), message(2, 'last')));
    const again = exportOf(message(1, 'long', now), message(1, 'next'), message(2, 'last'));
    expect(await dryRunIn(chat, again)).toBe('');
  });

  it('does not repeat a last file whose text no longer fits beside it', async () => {
    await runImport(exportOf(message(1, 'text', 6_480, withFiles(1))));
    expect(await runImport(exportOf(message(1, 'text', 6_520, withFiles(1))))).toMatchObject({ lines: 0 });
  });

  it('adds nothing to a last message whose layout has much more text now', async () => {
    const withFooter = (footer: string): string =>
      exportOf(message(1, 'text', 4, { ...withFiles(1), attachments: [{ footer }] }));
    await runImport(withFooter(''));
    expect(await runImport(withFooter('long '.repeat(4_000)))).toMatchObject({ lines: 0 });
  });

  it.each([
    ['is the last one', []],
    ['is followed by one of the same millisecond', [message(1, 'next')]],
    ['is followed by a later one', [message(2, 'next')]],
  ])("recognizes a message that was stored in parts with an app's preview, and %s", async (_, others) => {
    // Without its mark, the preview is kept, as releases up to 1.1.0 did.
    const withPreview = (mark: object): object =>
      message(1, 'link', 4, { attachments: [{ text: 'code '.repeat(4_000), ...mark }] });
    await runImport(exportOf(withPreview({}), ...others));
    const before = storedWords();
    expect(before.slice(0, 3)).toEqual(['link', 'code', 'code']);

    const again = exportOf(withPreview({ is_app_unfurl: true }), ...others, message(3, 'a', 1, replyTo(1)));
    expect(await dryRunIn(chat, again)).toBe('');
    await runImport(again);
    expect(storedWords()).toEqual([...before, 'a in link']);
  });

  it('links a new reply to a parent that was stored at another millisecond', async () => {
    await runImport(exportOf(message(1, 'long', ONE_LINE), message(1, 'root', 4, replyTo(1))));
    await runImport(
      exportOf(
        message(1, 'long', TWO_LINES),
        message(1, 'root', 4, replyTo(1)),
        message(2, 'a', 1, replyTo(1)),
      ),
    );
    expect(storedWords()).toEqual(['long', 'root', 'a in root']);
  });

  it('reports a dropped message with a lost file, and continues its thread at the first reply', async () => {
    await runImport(exportOf(message(2, 'a', 1, replyTo(1))));
    const again = exportOf(
      lostFile(1, replyTo(1)),
      message(2, 'a', 1, replyTo(1)),
      message(3, 'b', 1, replyTo(1)),
    );

    expect(await dryRunIn(chat, again)).toMatch(/#general: 1 older message .*\n +1 of these had only a file/);
    await runImport(again);
    expect(storedWords()).toEqual(['a', 'b in a']);
  });

  it('adds a dropped message only if nothing was imported after it', async () => {
    await runImport(exportOf(message(1, 'last')));
    await runImport(exportOf(lostFile(1), message(1, 'last'), lostFile(1, { user: 'U2' })));
    expect(storedWords()).toEqual(['last', 'file']);
  });

  it('repeats nothing that was appended after a post', async () => {
    await runImport(exportOf(message(1, 'first')));
    postHere();
    await runImport(exportOf(message(1, 'first'), message(2, 'long', ONE_LINE), message(2, 'next')));

    const again = [message(1, 'first'), lostFile(2), message(2, 'long', TWO_LINES), message(2, 'next')];
    await runImport(exportOf(...again, message(3, 'new')));
    expect(storedWords()).toEqual(['first', 'here', 'long', 'next', 'new']);
  });

  it('stores each message once, wherever the earlier export ended', async () => {
    const shapes = fc.array(
      fc.record({ isLater: fc.boolean(), kind: fc.constantFrom('short', 'grows', 'files', 'lost') }),
      { minLength: 1, maxLength: 8 },
    );
    const situations = new Situations<string>(
      ...['short', 'grows', 'files', 'lost'].map((kind) => `the earlier export ends with: ${kind}`),
      'the earlier export ends with several messages in one second',
    );
    const property = fc.property(shapes, fc.nat(), async (list, cut) => {
      let second = 0;
      const all = list.map(({ isLater, kind }, at) => {
        second += isLater ? 1 : 0;
        const build = (bytes: number): object =>
          message(second, `m${at}`, kind === 'grows' ? bytes : 1, withFiles(kind === 'files' ? 2 : 0));
        const lost = lostFile(second, { files: [{ id: `F${at}`, mode: 'tombstone' }] });
        return kind === 'lost'
          ? { second, before: [], now: lost, words: [] }
          : { second, before: [build(ONE_LINE)], now: build(TWO_LINES), words: [`m${at}`] };
      });
      const earlier = all.filter((it) => it.second <= cut % (second + 1));
      const last = list[earlier.length - 1];
      if (last !== undefined && earlier.length < all.length) {
        situations.note(`the earlier export ends with: ${last.kind}`);
        situations.note(
          'the earlier export ends with several messages in one second',
          earlier.length > 1 && !last.isLater,
        );
      }

      startChat();
      await runImport(exportOf(...earlier.flatMap(({ before }) => before)));
      const whole = exportOf(...all.map(({ now }) => now));
      await runImport(whole);
      expect(await runImport(whole)).toMatchObject({ lines: 0 });

      // A long message has one line if the earlier release imported it, and otherwise two.
      const expected = all.flatMap((it, at) =>
        list[at]?.kind === 'grows' && !earlier.includes(it) ? [...it.words, ...it.words] : it.words,
      );
      expect(storedWords().filter((word) => word.startsWith('m'))).toEqual(expected);
    });
    await assertCoveringAsync(property, 24, situations.reached);
  });
});

describe('resuming an interrupted import', () => {
  it('adds the remaining files of a message, and the next message of the same millisecond', async () => {
    const path = exportOf(message(1, 'text', 4, withFiles(2)), message(1, 'next'));
    await interruptAfter(2, path);
    await runImport(path);
    expect(storedWords()).toEqual(['text', 'files', 'files', 'next']);
  });

  it('adds the remaining parts of a long message, and asks to check it', async () => {
    const path = exportOf(message(1, 'long', 20_000), message(2, 'next'));
    await interruptAfter(1, path);
    expect(await dryRunIn(chat, path)).toMatch(/check +#general: 1 long message/);
    await runImport(path);
    expect(storedWords()).toEqual(['long', 'long', 'long', 'next']);
  });

  it.each([1, 2, 4])('completes a long attachment with files after %i of its lines', async (lines) => {
    const attachments = [{ text: 'long '.repeat(4_000) }];
    const path = exportOf(message(1, 'long', 4, { attachments, ...withFiles(2) }), message(1, 'next'));
    await interruptAfter(lines, path);
    await runImport(path);
    expect(storedWords()).toEqual(['long', 'long', 'long', 'files', 'files', 'next']);
  });

  it('asks to check a message of which the earlier release may have made more parts', async () => {
    await interruptAfter(1, exportOf(message(1, 'long', TWO_LINES)));
    expect(await dryRunIn(chat, exportOf(message(1, 'long', ONE_LINE)))).toMatch(/check +#general: 1 long/);
  });

  it('finds whole messages, because a batch does not end within one', async () => {
    // The first line of the ninth long message brings the batch to 65,536 characters.
    const long = Array.from({ length: 9 }, (_, at) => message(at, `m${at}`, TWO_LINES));
    const path = exportOf(...long, message(9, 'next'));
    await expect(runImport(path, { maxBatches: 1 })).rejects.toThrow('the cable is out');
    expect(storedWords()).toHaveLength(18);
    expect(await runImport(path)).toMatchObject({ lines: 1 });
  });
});

describe('a channel that an earlier release imported empty', () => {
  const withoutFolder = (): string => exportOf();

  it('gets its messages with their times', async () => {
    await runImport(withoutFolder());
    expect(await runImport(exportOf(message(1, 'found')))).toMatchObject({ lines: 1 });
    expect(storedWords()).toEqual(['found']);
  });

  it('gets them after the posts that were made here', async () => {
    await runImport(withoutFolder());
    postHere();
    const path = exportOf(message(1, 'found'));
    expect(await dryRunIn(chat, path)).toMatch(/appends +#general: 1 newer message/);
    await runImport(path);
    expect(storedWords()).toEqual(['here', 'found']);
  });
});
