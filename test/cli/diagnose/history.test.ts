/*
 * Tests what `conclave status` prints about the stored messages (lines): their size, the retention limits
 * that delete old ones, and the forecast of when space runs out. `limits history=keep` is the command that
 * raises those limits.
 */

import { describe, expect, it } from 'vitest';
import {
  historyFull,
  historyRetention,
  historySize,
  keepChanges,
} from '../../../src/cli/diagnose/history.ts';
import { examine } from '../../../src/cli/diagnose/examine.ts';
import { report } from '../../../src/cli/diagnose/findings.ts';
import { nearLimits } from '../../../src/cli/diagnose/near-limits.ts';
import { KEEP_HISTORY } from '../../../src/config/limits-schema.ts';
import type { HistoryStatus, NodeStatus } from '../../../src/status/node-status.ts';
import { up } from './node-answers.ts';

const HISTORY: HistoryStatus = {
  lines: 412_345,
  linesLeft: 456_789,
  limitedBy: 'memoryMB',
  historyDays: 36_500,
  historyLines: 1_000_000,
  fullConversations: 0,
  addedPerDay: 2_000,
  deletedPerDay: 0,
  fileBytes: 80_000_000,
  unwrittenBytes: 0,
  unpreparedBytes: 0,
  unindexedLines: 0,
  reads: 0,
  blockingReads: 0,
};

/**
 * The status of a one-node cluster, with these overrides of `HISTORY`. With null, the node reports no history
 * at all.
 */
function statusesWith(
  history: Partial<HistoryStatus> | null,
  rest: Partial<NodeStatus> = {},
): readonly NodeStatus[] {
  const room = { usedBytes: 90 * 2 ** 20, limitBytes: 360 * 2 ** 20 };
  const answer = up('n1', { room, ...rest, ...(history && { history: { ...HISTORY, ...history } }) });
  return answer.kind === 'up' ? [answer.status] : [];
}

describe('status lines about message history', () => {
  it('show only the size if all history is kept', () => {
    // The space is `linesLeft`, rounded. The chat uses 90 of its 360 MiB.
    expect(historySize(statusesWith({}))).toEqual([
      'History: 412,345 lines, space for about 460,000 more; memory limit 25 % used; history file 80.0 MB (not shown by du)',
    ]);
    expect([...historyRetention(statusesWith({})), ...historyFull(statusesWith({}))]).toEqual([]);
  });

  it('are empty if no node reports its history yet', () => {
    for (const report of [historySize, historyRetention, historyFull])
      expect(report(statusesWith(null))).toEqual([]);
  });

  it("show an older cluster's retention limits, daily deletions and the command to stop them", () => {
    const olderLimits = { historyDays: 365, historyLines: 20_000, fullConversations: 2, deletedPerDay: 437 };
    expect(historyRetention(statusesWith(olderLimits))).toEqual([
      'Messages are deleted after 365 days and beyond 20,000 lines in a conversation (reached by 2): about 440 a day. To keep them: npx --no conclave limits history=keep',
    ]);
  });

  it('suggest a higher limit if a conversation has reached the limit of history=keep', () => {
    // The suggestion is twice the present limit.
    expect(historyRetention(statusesWith({ fullConversations: 1 }))[0]).toMatch(
      /limits historyLines=2000000$/,
    );
  });

  it('warn eight weeks before memory is full, unless deletions offset the growth', () => {
    // 100,000 lines last 50 days at 2,000 a day. The suggestion is twice the present limit of 360 MiB.
    expect(historyFull(statusesWith({ linesLeft: 100_000 }))[0]).toMatch(
      /reach memoryMB in about 50 days.*memoryMB=720$/,
    );
    expect(historyFull(statusesWith({ linesLeft: 100_000, deletedPerDay: 2_100 }))).toEqual([]);
    // While the growth is unknown, there is no forecast.
    expect(historyFull(statusesWith({ linesLeft: 100_000, addedPerDay: null }))).toEqual([]);
  });

  it('report deletions for lack of space even if the forecast is turned off', () => {
    const full = statusesWith({ linesLeft: 0, limitedBy: 'storedMessages', deletedPerDay: 2_000 });
    // The second argument is how far the forecast looks ahead.
    expect(historyFull(full, 0)[0]).toMatch(/oldest messages are deleted: about 2,000 a day/);
  });

  it('advise raising only storedMessages for lack of space, so that historyDays stays', () => {
    const full = statusesWith({ linesLeft: 0, limitedBy: 'storedMessages', historyDays: 365 });

    expect(historyFull(full)[0]).toMatch(/conclave limits storedMessages=50000000$/);
  });

  it.each([
    { lines: 24_900_000, linesLeft: 100_000 },
    // A remainder below a thousandth is reported as 0.
    { lines: 24_980_000, linesLeft: 0 },
  ])('do not advise raising storedMessages at its maximum, with $linesLeft lines left', (size) => {
    const [warning] = historyFull(statusesWith({ ...size, limitedBy: 'storedMessages' }));

    expect(warning).toMatch(/This limit is at its maximum\. To keep the oldest messages, keep a backup\.$/);
  });
});

describe('limits history=keep', () => {
  it('raises limits to the current defaults, and lowers none', () => {
    expect(keepChanges({ historyDays: 365, historyLines: 20_000, storedMessages: 2e6, rooms: 5 })).toEqual(
      KEEP_HISTORY,
    );
    expect(keepChanges({ historyDays: 30, historyLines: 3e6, storedMessages: 2e6 })).toEqual({
      ...KEEP_HISTORY,
      historyLines: 3e6,
    });
  });
});

describe('the advice on whenFull', () => {
  it.each([0, 100])('mentions no deletion in a chat that refuses, with space for %i lines', (linesLeft) => {
    const statuses = statusesWith(
      { linesLeft, historyLines: 5, fullConversations: 1 },
      { whenFull: 'refuse' },
    );
    expect(historyRetention(statuses)).toEqual([]);
    expect(historyFull(statuses)).toEqual([expect.stringContaining('be refused')]);
  });
});

describe("doctor's warning about a limit", () => {
  it.each([
    [null, 'When it runs out, the oldest files are deleted'],
    ['refuse', 'Files that do not fit are refused, with their messages'],
  ] as const)('begins at 80 percent, and with whenFull=%s says: %s', (whenFull, effect) => {
    const limitUsage = [
      { name: 'filesMB', limit: 10, percent: 80 },
      { name: 'rooms', limit: 100, percent: 79 },
    ] as const;
    expect(nearLimits(statusesWith({}, { whenFull, limitUsage }), {})).toEqual([
      `The chat uses 80% of the space that filesMB=10 allows. ${effect}. Raise the limit: npx --no conclave limits filesMB=20`,
    ]);
  });

  it.each([
    [null, 0],
    ['delete-oldest', 0],
    ['refuse', 1],
  ] as const)('is printed with whenFull=%s, and counts as %i problems', (whenFull, problems) => {
    const limitUsage = [{ name: 'filesMB', limit: 10, percent: 99 }] as const;
    const answers = [up('n1', { whenFull, limitUsage, history: HISTORY })];

    const findings = examine({ answers, members: [], config: null, settings: [], nowMs: 0 });

    expect(findings.toDo.filter((sentence) => sentence.includes('99%'))).toHaveLength(problems);
    expect(report(findings, answers, (_, text) => text).match(/The chat uses 99%/g)).toHaveLength(1);
  });

  it('reports a refusal that one node has seen as a problem, even in a chat that deletes', () => {
    const usage = { name: 'memoryMB', limit: 10, percent: 70 } as const;
    const refused = { ...usage, refusedAt: '2027-01-02T03:04:05.000Z' };
    const answers = [usage, refused].map((it, i) =>
      up(`n${i + 1}`, { whenFull: 'delete-oldest', limitUsage: [it], history: HISTORY }),
    );

    const { toDo } = examine({ answers, members: [], config: null, settings: [], nowMs: 0 });

    expect(toDo).toContainEqual(
      expect.stringContaining('refused. That last happened at 2027-01-02 03:04 UTC'),
    );
  });

  it('lists the bots if several webhooks may have filled the limit', () => {
    const limitUsage = [{ name: 'storedMessages', limit: 100, percent: 90 }] as const;
    const floodingBots = { storedMessages: ['a-bot', 'b-bot'], filesMB: ['c-bot'] };

    expect(nearLimits(statusesWith({}, { limitUsage, whenFull: 'refuse' }), { floodingBots })).toEqual([
      expect.stringMatching(/the bots a-bot and b-bot: npx --no conclave users purge BOT --dry-run$/),
    ]);
  });

  it('names the senders who are near it, and suggests a limit above their use', () => {
    const limitUsage = [{ name: 'filesOfSenderMB', limit: 10, percent: 300 }] as const;
    const senders = [
      { account: 'ann', isWebhooks: false, percent: 300 },
      { account: 'ben', isWebhooks: true, percent: 80 },
      { account: 'eve', isWebhooks: false, percent: 79 },
    ];
    expect(nearLimits(statusesWith({}, { limitUsage }), { senders })[0]).toMatch(
      /^The files of ann and the webhooks of ben use up to 300%.*filesOfSenderMB=60$/,
    );
  });
});
