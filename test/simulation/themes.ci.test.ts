/*
 * Runs a theme of `faults/themes.ts` until its situations have occurred. A situation is a counter of the
 * run, mostly from `oracle/rare-event-counter.ts`. `driver.ci.test.ts` does the same for the driver's themes.
 *
 * Most themes select a few kinds of faults and settings, on an otherwise reliable network. For example:
 * - `history`: nodes keep nearly all messages in history files that fill up, fail, or return wrong bytes.
 * - `unreadable logs`: reads of log entries hang or fail for a while, and single entries of the leader become
 *   unreadable. Writes continue meanwhile.
 * - `long logs`: nodes take no snapshots, so they usually start on a long log.
 * - `real settings`: Raft, the log and the pipe service keep a real node's defaults.
 * - `administrators`, `webhooks`: clients and the operator choose commands from the reference model's state.
 *   They thus complete long sequences, such as an invitation, a ban of its sender, the end of that ban, and a
 *   join. Webhooks also post several parts, retry with a pending ID through random nodes, and edit.
 * - `webhook floods`: history is small, and the webhooks' posts fill it.
 * - `full chats`: a small chat has `whenFull=refuse`, and must store exactly the model's lines after each
 *   command. An operator purges accounts, and restores or deletes abandoned rooms. The model has no
 *   reactions, and takes refusals for space from the real chat.
 * - `timers`: devices set reminders and schedule posts, and leaders raise alarms, under all kinds of faults.
 * - `timer races`: two leaders fire the same timer, and cancellations and changes come before or after a
 *   `fire` in the log.
 *
 * In some runs, one file of a node stalls while its other files work, so that operations overtake each other.
 * The fault holds back reads, writes, or both. Blocking calls never stall.
 * - `stalled files`: the log, its next segment or a snapshot stalls. Commits, snapshots and the reuse of
 *   memory overtake it.
 * - `stalled backlogs`: a leader's reads of unapplied entries stall. A truncation of its log and its next
 *   term as the leader overtake them.
 * - `stalled history`: the history file stalls. Deletions and new messages overtake it, and reuse slabs and
 *   their memory.
 *
 * Themes exist because random faults rarely form a long, specific sequence. CI runs six of these, and the
 * deep run has all. `timers` and `timer races` are never drawn at random, and run only by name. They check
 * that each occurrence of a reminder or a scheduled post stores one message, or is listed as failed. Their
 * clocks never go back.
 */

import { describe, expect, it } from 'vitest';
import { IS_DEEP } from '../support/test-depth.ts';
import { expectThemeReaches } from './expect-passes.ts';
import { DRIVER_THEMES } from './faults/driver-themes.ts';
import { THEMES } from './faults/themes.ts';

const LENGTH = IS_DEEP ? { minRuns: 3, steps: 12_000 } : { minRuns: 1, steps: 6_000 };

/** The guest posts, is refused, receives lines and notices, and asks for lists that must omit something. */
const OF_THE_GUEST = ['guestPosts', 'guestRefusals', 'guestLines', 'guestNotices', 'guestSecrets'];

/** A few runs of a theme catch few bugs, so CI has only these cheap themes. The deep run has all. */
const SITUATIONS_IN_CI = {
  'dies over snapshots': ['snapshotsSent', 'installed'],
  'members come and go': ['added', 'promoted', 'removed'],
  rooms: ['shownToDevices', 'installed', 'importedLines', ...OF_THE_GUEST],
  'disks that forget': ['doubts', 'readmitted'],
  contested: ['leaderChanges', 'inDoubt'],
  'timer races': ['duplicateFires', 'firesAfterDrop', 'lateDrops'],
};

const SITUATIONS_OF_THEME = {
  ...SITUATIONS_IN_CI,
  upgraded: ['raised', 'installed'],
  quiet: ['snapshots by request', 'installed'],
  'no room': ['short', 'notDone'],
  suspected: ['hints', 'leaderChanges'],
  'power cuts': ['crashesInMidBatch'],
  overtaken: ['leaderChanges', 'installed', 'overConflicts'],
  'left behind': ['snapshotsSent', 'installed'],
  'the power of all': ['crashesInMidBatch', 'doubts'],
  'restless people': ['shown'],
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
  history: ['shownToDevices', 'installed', 'guestLines'],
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
  webhooks: ['post-parts', 'post-repeat', 'edit-post'],
  'webhook floods': ['trimmedWebhookLines'],
  retention: ['shownToDevices', 'installed', 'guestLines'],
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
  timers: ['scheduledPosts', 'alarmMessages'],
};

describe('simulated cluster with the faults of one theme', () => {
  it('has situations to reach in each theme', () => {
    const names = THEMES.filter((theme) => !DRIVER_THEMES.includes(theme)).map(({ name }) => name);
    expect(Object.keys(SITUATIONS_OF_THEME).toSorted()).toEqual(names.toSorted());
  });

  it.each(Object.entries(IS_DEEP ? SITUATIONS_OF_THEME : SITUATIONS_IN_CI))(
    'holds all invariants in the theme %s',
    (theme, situations) => {
      expectThemeReaches(theme, situations, LENGTH);
    },
  );
});
