/*
 * A dry run of an import warns if the export does not fit the cluster's limits. `storedMessages` is the limit
 * on the total number of messages.
 */

import { beforeEach, expect, it } from 'vitest';
import { planFor } from '../../src/import-export/plan.ts';
import { dryRunReport } from '../../src/import-export/report.ts';
import { openArchive, survey, type Survey } from '../../src/import-export/survey.ts';
import { Chat, n1 } from '../chat/harness.ts';
import { READ_BYTES, ScratchFolder, slackWith } from './export-fixtures.ts';

let scratch: ScratchFolder;
beforeEach(() => {
  scratch = new ScratchFolder();
});

/**
 * The import report for an export with two messages, on a cluster with the given limit. `size` overrides the
 * measured size of the export.
 */
async function reportFor(
  storedMessages: number,
  size: Partial<Survey> = {},
  chat = new Chat({ storedMessages }),
  takeNames = false,
  samePersonNames: readonly string[] | null = null,
): Promise<string> {
  const archive = await openArchive(await scratch.zip('a.zip', slackWith()), READ_BYTES);
  const facts = chat.machine.exportViews().facts();
  const plan = planFor(archive, facts, { samePersonNames, takeNames });
  const surveyed = await survey(archive, plan, () => undefined);
  const lines = dryRunReport(archive, { ...surveyed, ...size }, plan, facts, 0);
  surveyed.lines.close();
  await archive.close();
  return lines.join('\n');
}

it('suggests a higher storedMessages limit if the import would reach or approach it', async () => {
  expect(await reportFor(2)).toMatch(
    /2 messages, and the cluster has space for 1\. The oldest are skipped\.\n.*storedMessages=6/,
  );
  expect(await reportFor(4)).toContain('will soon displace the oldest');
  expect(await reportFor(6)).not.toContain('storedMessages');
});

it('names each room that --take-names renames', async () => {
  const chat = new Chat();
  chat.do(chat.createUser('zoe'), { kind: 'found', room: '#general', entry: 'open', shows: 'all' });

  expect(await reportFor(100, {}, chat, true)).toContain('#general exists here, and becomes #general.old.');
});

it('names the person whom --same matches by an email address', async () => {
  const chat = new Chat();
  chat.createUser('ann');
  chat.createUser('cat');
  const command = { kind: 'address', name: 'cat', mail: 'ben@example.org' } as const;
  chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });

  const report = await reportFor(100, {}, chat, false, ['ann', 'cat']);
  expect(report).toContain('cat gets the messages of ben, because both have the address ben@example.org.');
  expect(report).not.toContain('ann gets the messages');
});

it('shows the disk space that a large import needs, and the command to keep its history', async () => {
  const report = await reportFor(100, { textBytes: 2 ** 30 });
  expect(report).toMatch(/needs +up to 7(\.\d)? GB of disk space on each node/);
  expect(report).toMatch(/kept for 365 days.*\n.*limits history=keep/);
  expect(report).not.toContain('memoryMB');
  expect(await reportFor(100)).not.toContain('disk space');
});

it('suggests at most the maximum of a limit, and names that maximum', async () => {
  const report = await reportFor(100, { largestFile: 2 ** 40 });
  expect(report).toMatch(/The largest file .* fileMB can be at most 100,000\.\n.*limits fileMB=100000$/m);
});

it('warns that a file above the allowance of its sender stops the import', async () => {
  const report = await reportFor(100, { largestFile: 2 ** 31 });
  expect(report).toMatch(
    /A larger file stops the import, unless fileMB or filesMB already excludes it\.\n.*filesOfSenderMB=/,
  );
});

it('suggests no command for a limit that is at its maximum', async () => {
  const report = await reportFor(50_000_000, { lines: { size: 30_000_000 } as Survey['lines'] });
  expect(report).toContain('The oldest are skipped. storedMessages can be at most 50,000,000.');
  expect(report).not.toContain('storedMessages=');
});

it('measures texts in bytes', async () => {
  const day = { 'general/2020-09-13.json': [{ user: 'U1', text: '日本語', ts: '1600000000.1' }] };
  const archive = await openArchive(scratch.unpacked('a', slackWith(day)), READ_BYTES);
  const { lines, textBytes } = await survey(archive, { person: String, room: String }, () => undefined);
  lines.close();
  expect(textBytes).toBe(9);
});

it('predicts no deletions under whenFull=refuse, and ignores historyLines', async () => {
  const chat = new Chat({ storedMessages: 4 });
  chat.do({ node: n1, number: 0 }, { kind: 'when-full', mode: 'refuse' });

  const report = await reportFor(4, { linesPerRoom: [10 ** 9], largestSenderBytes: 2 ** 31 }, chat);
  expect(report).toContain('Their next upload is refused.');
  expect(report).not.toMatch(/displace|historyLines/);
});
