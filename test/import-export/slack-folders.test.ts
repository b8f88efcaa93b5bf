/* Tests which room gets a folder of a Slack export. Each folder has one message, whose text is its name. */

import { beforeEach, describe, expect, it } from 'vitest';
import { planFor } from '../../src/import-export/plan.ts';
import { lossSections } from '../../src/import-export/report.ts';
import { openArchive, survey } from '../../src/import-export/survey.ts';
import { READ_BYTES, ScratchFolder, linesIn } from './export-fixtures.ts';

let scratch: ScratchFolder;
beforeEach(() => (scratch = new ScratchFolder()));

/** Returns `FOLDER in ROOM` for each folder that is imported, and the report on the others. */
async function read(channels: readonly object[], ...folders: readonly string[]) {
  const path = await scratch.zip('slack.zip', {
    'channels.json': channels.map((channel, at) => ({ id: `C${at}`, ...channel })),
    ...Object.fromEntries(folders.map((text) => [`${text}/2020-09-13.json`, [{ text, ts: '1600000000.1' }]])),
  });
  const archive = await openArchive(path, READ_BYTES);
  const plan = planFor(archive, { people: [], rooms: [] }, { samePersonNames: null, takeNames: false });
  const surveyed = await survey(archive, plan, () => undefined);
  const report = lossSections(archive, surveyed, plan).join('\n');
  const found = (await linesIn(archive)).map(({ text, room }) => `${text} in ${room}`);
  surveyed.lines.close();
  await archive.close();
  return { found, report };
}

const PRIVATE = { is_private: true };

describe("a Slack channel's folder", () => {
  it.each([
    ['its normalized name', { name: 'büro', name_normalized: 'buro' }, 'buro'],
    ['half-width katakana', { name: 'ガイド', name_normalized: 'ｶﾞｲﾄﾞ' }, 'ｶﾞｲﾄﾞ'],
    ['half-width katakana that the list lacks', { name: 'ガイド' }, 'ｶﾞｲﾄﾞ'],
    ['another case', { name: 'dev' }, 'Dev'],
    ['its ID', { name: 'dev' }, 'C0'],
  ])('is found under %s', async (_, channel, folder) => {
    expect(await read([channel], folder)).toEqual({ found: [`${folder} in ${channel.name}`], report: '' });
  });

  it('is reported with advice if a zip program has garbled its name', async () => {
    const { found, report } = await read([{ name: 'büro' }], 'b├╝ro');
    expect(found).toEqual([]);
    expect(report).toMatch(/b├╝ro belongs to no room.*import Slack's original zip file/);
  });

  it('is kept apart from that of a channel with a similar name', async () => {
    const channels = [{ name: 'ガイド', name_normalized: 'ｶﾞｲﾄﾞ', ...PRIVATE }, { name: 'ｶﾞｲﾄﾞ' }];
    expect((await read(channels, 'ガイド', 'ｶﾞｲﾄﾞ')).found).toEqual(['ガイド in ガイド', 'ｶﾞｲﾄﾞ in ｶﾞｲﾄﾞ']);
  });

  it('goes to the private channel alone if a public one claims it too', async () => {
    const channels = [{ name: 'buro' }, { name: 'büro', name_normalized: 'buro', ...PRIVATE }];
    const { found, report } = await read(channels, 'buro');
    expect(found).toEqual(['buro in büro']);
    expect(report).toContain('The folder buro is imported into büro, although another room');
  });

  it('goes to neither of two private channels', async () => {
    const channels = ['dev', 'DEV'].map((name) => ({ name, ...PRIVATE }));
    const { found, report } = await read(channels, 'dev');
    expect(found).toEqual([]);
    expect(report).toContain('the folder dev belongs to several private rooms');
  });

  it('does not go to a public channel if it resembles the name of a private one', async () => {
    const channels = [{ name: 'dev', ...PRIVATE }, { name: 'DEV' }];
    expect((await read(channels, 'dev', 'Dev')).found).toEqual(['dev in dev']);
  });

  it('is not found under a previous name, which an unlisted private channel may have now', async () => {
    const { found, report } = await read([{ name: 'new', previous_names: ['old'] }], 'old');
    expect(found).toEqual([]);
    expect(report).toContain('the folder old belongs to no room');
  });
});

describe('folders without a channel', () => {
  it('are all named in the report', async () => {
    const folders = Array.from({ length: 15 }, (_, at) => `stray${at}`);
    const { report } = await read([{ name: 'dev' }], 'dev', ...folders);
    for (const folder of folders) expect(report).toContain(`the folder ${folder} belongs to no room`);
  });

  it('are not malformed if they have the comments on a canvas', async () => {
    const { report } = await read([{ name: 'dev' }], 'dev', 'FC:F07ABCDEF:Plan 1/2', 'FC_F07ABCDEG_Notes');
    expect(report).toMatch(/^ +not imported +folders with comments on canvases: 2$/);
  });
});
