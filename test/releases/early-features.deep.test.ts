/*
 * Proves that the recorded logs notice a change of the old rules. Each feature is switched on one version too
 * early, which must change a recorded hash.
 */

import { beforeAll, describe, expect, it } from 'vitest';
import { VERSIONS, type ReplayedFeature } from '../../src/chat/version-table.ts';
import { compileMachine } from './early-features.ts';
import { firstDifference, readRecordedLogs, type RecordedLog } from './recorded-logs.ts';

/** The features that change nothing that is stored, with the reason. */
const NOT_STORED: Partial<Record<ReplayedFeature, string>> = {
  presence: 'it is the query `who`',
  activity: 'it is the queries `activity` and `threads`',
  statusExpiry: 'the rules accept `profile|until` together with `quietHours`',
  roomPreviews: 'it is the query `preview`',
  reportedVersion: 'it is a notice to devices',
  teamName: 'older rules store that shared setting too, and only devices and emails show it',
  visiblePauses: 'it is a field in the replies about a user',
  webhookCounts: 'it is a field in the list of rooms',
  abandonedRooms: 'its operator commands need an abandoned room, which only `whenFull` keeps',
  fileLogins: 'it is the query `file-key`, and a shared setting that only downloads check',
};

const RECORDED = readRecordedLogs();

/** The recorded logs of a version, and those of the next one, which may begin under it. Shortest first. */
function logsUnder(version: number): readonly RecordedLog[] {
  return RECORDED.filter((it) => it.version === version || it.version === version + 1)
    .flatMap(({ logs }) => logs)
    .filter(({ entries }) => entries.some((it) => it.kind === 'version' && it.version === version))
    .sort((a, b) => a.entries.length - b.entries.length);
}

let loadMachine: Awaited<ReturnType<typeof compileMachine>>;
beforeAll(async () => {
  loadMachine = await compileMachine();
});

/** The title of a log that gets another hash with this feature too early, or null if none does. */
function noticingLog(early: ReplayedFeature | null, logs: readonly RecordedLog[]): string | null {
  const Machine = loadMachine(early);
  return logs.find((log) => firstDifference(new Machine(), log) !== null)?.title ?? null;
}

// The logs of a version are recorded after its release. Those of the version before lack its commands.
describe.each(VERSIONS.slice(1, RECORDED.length))(
  'the features of version $version',
  ({ version, features }) => {
    const logs = logsUnder(version - 1);

    it('change no hash while they are on time', () => {
      expect(logs).not.toEqual([]);
      expect(noticingLog(null, logs)).toBeNull();
    });

    for (const feature of features) {
      const reason = NOT_STORED[feature];

      if (reason === undefined)
        it(`${feature} changes a recorded hash if it is too early`, () => {
          expect(noticingLog(feature, logs), 'add a scene to recording/scenes.ts').not.toBeNull();
        });
      else
        it(`${feature} changes no hash if it is too early, because ${reason}`, () => {
          expect(noticingLog(feature, logs)).toBeNull();
        });
    }
  },
);
