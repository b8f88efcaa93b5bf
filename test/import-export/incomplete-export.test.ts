/*
 * Tests exports with missing, damaged or unexpected parts. The default Slack export (`slackWith`) lists ann
 * (U1), ben (U2) and the deactivated cem (U3). Authors without an account get a "~" after their name.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { planFor } from '../../src/import-export/plan.ts';
import { dryRunReport } from '../../src/import-export/report.ts';
import { openArchive, survey } from '../../src/import-export/survey.ts';
import { Chat, n1 } from '../chat/harness.ts';
import { importInto } from './import-target.ts';
import { READ_BYTES, ScratchFolder, mattermostWith, slackWith, type Contents } from './export-fixtures.ts';

let scratch: ScratchFolder;
beforeEach(() => (scratch = new ScratchFolder()));

/** The report that a dry run prints for this export. */
async function reportFor(contents: Contents): Promise<string> {
  const archive = await openArchive(await scratch.zip('export.zip', contents), READ_BYTES);
  const facts = new Chat().machine.exportViews().facts();
  const plan = planFor(archive, facts, { samePersonNames: null, takeNames: false });
  const surveyed = await survey(archive, plan, () => undefined);
  const lines = dryRunReport(archive, surveyed, plan, facts, 0);
  surveyed.lines.close();
  await archive.close();
  return lines.join('\n');
}

const message = (second: number, user: string, text: string, more: object = {}): object => ({
  user,
  text,
  ts: `${1_600_000_000 + second}.1`,
  ...more,
});

describe('import report', () => {
  it('lists channels without a folder, and folders without a channel', async () => {
    const report = await reportFor(slackWith({ 'channels.json': [{ id: 'C1', name: 'renamed' }] }));
    expect(report).toMatch(/empty +The export has no messages for #renamed\./);
    expect(report).toContain('the folder general belongs to no room');
  });

  it.each([
    ['NFC', 'NFD'],
    ['NFD', 'NFC'],
  ])(
    'counts the messages of a katakana channel in %s whose folder is in %s',
    async (channelForm, folderForm) => {
      const report = await reportFor({
        'channels.json': [{ id: 'C1', name: 'プロジェクト'.normalize(channelForm) }],
        [`${'プロジェクト'.normalize(folderForm)}/2020-09-13.json`]: [message(1, 'U1', 'hi')],
      });
      expect(report).toMatch(/1 room, 1 message/);
      expect(report).not.toMatch(/empty|unreadable/);
    },
  );

  it('reports a day file that is not a JSON list', async () => {
    const report = await reportFor(slackWith({ 'general/2020-09-14.json': message(1, 'U1', 'alone') }));
    expect(report).toContain('general/2020-09-14.json is not a JSON list');
  });

  it('reports an empty day file, and counts records of an unknown type', async () => {
    const unknown = [message(1, 'U1', 'hi', { type: 'post' })];
    const report = await reportFor(
      slackWith({ 'general/2020-09-14.json': '', 'general/2020-09-15.json': unknown }),
    );
    expect(report).toContain('general/2020-09-14.json is empty');
    expect(report).toContain('records that are not messages: 1');
  });

  it('reports a second Mattermost export file, but not an attached .jsonl file', async () => {
    const report = await reportFor({ ...mattermostWith(), 'import2.jsonl': '', 'data/a/log.jsonl': '' });
    expect(report).toMatch(/1 record is skipped\.\n.*import2\.jsonl is another export/);
  });

  it('counts messages that are truncated', async () => {
    const report = await reportFor(mattermostWith({ message: 'x'.repeat(100_001) }));
    expect(report).toContain('ends of messages above 100,000 characters: 1');
  });
});

describe('import of a Slack user who is missing from users.json', () => {
  async function runImport(contents: Contents) {
    const chat = new Chat();
    chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: Date.now() });
    await importInto(chat, scratch.unpacked('export', slackWith(contents)), { guests: ['all'] });
    const view = chat.machine.exportViews();
    const general = view.rooms().find(({ name }) => name === '#general')!;
    const lines = Array.from(view.textsIn(general.index), ({ from, text }) => `${from}: ${text}`);
    return { lines, topics: view.rooms().map(({ topic }) => topic), accounts: chat.names() };
  }

  it('takes the name from any message, uses it everywhere, and creates no account', async () => {
    const { lines, topics, accounts } = await runImport({
      'general/2020-09-13.json': [
        message(1, 'U9', 'hi'),
        message(2, 'U8', 'hi <@U9> <@U7>'),
        message(3, 'U8', '<@U8|yan> has joined', { subtype: 'channel_join' }),
      ],
      'dms.json': [{ id: 'D1', members: ['U1', 'U9'] }],
      'D1/2020-09-14.json': [message(4, 'U9', 'psst', { user_profile: { name: 'zoe' } })],
    });

    // U9 and U8 are named by later messages. U7 is named nowhere, and keeps the ID, as literal text.
    expect(lines).toEqual(['zoe~: hi', 'yan~: hi @zoe @\u034fU7']);
    expect(topics).toContain('from Slack, with zoe~');
    expect(accounts).toEqual(['ann', 'ben']);
  });

  it('does not confuse the user with a listed person of the same name', async () => {
    const { lines } = await runImport({
      'general/2020-09-13.json': [
        message(1, 'U9', 'hi', { user_profile: { name: 'ann' } }),
        message(2, 'U8', '<@U9>', { user_profile: { name: 'cem' } }),
        message(3, 'U3', 'bye'),
      ],
    });
    // U9 is not the listed ann, and U8 is not the former member cem (U3).
    expect(lines).toEqual(['ann~: hi', 'cem2~: @ann~', 'cem~: bye']);
  });
});
