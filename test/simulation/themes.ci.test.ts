/*
 * Runs every theme of `faults/themes.ts` until its situations have occurred. A situation is a counter of the
 * run, mostly from `oracle/rare-event-counter.ts`. `driver.ci.test.ts` does the same for the driver's themes.
 */

import { describe, expect, it } from 'vitest';
import { IS_DEEP } from '../support/test-depth.ts';
import { expectThemeReaches } from './expect-passes.ts';
import { DRIVER_THEMES } from './faults/driver-themes.ts';
import { THEMES } from './faults/themes.ts';

const LENGTH = IS_DEEP ? { minRuns: 3, steps: 12_000 } : { minRuns: 1, steps: 6_000 };

const SITUATIONS_OF_THEME: Readonly<Record<string, readonly string[]>> = {
  overtaken: ['leaderChanges', 'installed', 'overConflicts'],
  'left behind': ['snapshotsSent', 'installed'],
  'dies over snapshots': ['snapshotsSent', 'installed'],
  'members come and go': ['added', 'promoted', 'removed'],
  upgraded: ['raised', 'installed'],
  rooms: ['shownToDevices', 'installed', 'importedLines'],
  quiet: ['snapshots by request', 'installed'],
  'no room': ['short', 'notDone'],
  'disks that forget': ['doubts', 'readmitted'],
  'the power of all': ['crashesInMidBatch', 'doubts'],
  suspected: ['hints', 'leaderChanges'],
  contested: ['leaderChanges', 'inDoubt'],
  'restless people': ['shown'],
  'power cuts': ['crashesInMidBatch'],
  'disks mixed up': ['leaderChanges'],
  'late disks': ['leaderChanges', 'inDoubt'],
  'absent successors': ['leaderChanges'],
  'last words': ['leaderChanges'],
  'turns too short': ['snapshotsTaken'],
  'grown from one': ['added', 'promoted'],
  alone: ['refusals', 'crashesInMidBatch'],
  'disks that go back in time': ['wentBack', 'forgot'],
  'syncs that fail': ['crashesInMidBatch'],
  'no room to write over anything': ['short'],
  'falls behind': ['leaderChanges'],
  history: ['shownToDevices', 'installed'],
  purged: ['snapshots by request'],
  'long frames': ['overtakingFrames'],
  'shrunk to one': ['removed'],
  'unreadable logs': ['snapshots by repair'],
  'long logs': ['longStarts'],
  'stalled files': ['heldCalls'],
  'stalled backlogs': ['heldCalls'],
  'stalled history': ['heldCalls'],
  'overtaken in mid-entry': ['snapshotsSent', 'installed'],
  'repeated heartbeats': ['doubts', 'readmitted'],
  departures: ['shownToDevices', 'installed'],
  administrators: ['shownToDevices', 'leaderChanges'],
  webhooks: ['post-parts'],
  'webhook floods': ['trimmedWebhookLines'],
  retention: ['shownToDevices', 'installed'],
  'full chats': [
    'spaceRefusals',
    'installed',
    'restoredRooms',
    'deletedRooms',
    'fullPurges',
    'purgedLines',
    'purgedWebhooks',
    'purgedRooms',
  ],
};

describe('simulated cluster with the faults of one theme', () => {
  it('has situations to reach in each theme', () => {
    const names = THEMES.filter((theme) => !DRIVER_THEMES.includes(theme)).map(({ name }) => name);
    expect(Object.keys(SITUATIONS_OF_THEME)).toEqual(names);
  });

  it.each(Object.entries(SITUATIONS_OF_THEME))(
    'holds all invariants in the theme %s',
    (theme, situations) => {
      expectThemeReaches(theme, situations, LENGTH);
    },
  );
});
