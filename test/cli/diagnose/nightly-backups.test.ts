import { describe, expect, it } from 'vitest';
import { checkNightlyBackups } from '../../../src/cli/diagnose/nightly-backups.ts';
import type { NightlyBackupStatus } from '../../../src/status/nightly-backup.ts';
import { statusWith } from '../../transport/http/stub-status.ts';

const SAVED: NightlyBackupStatus = {
  at: '2026-12-30T03:00:00.000Z',
  outcome: 'saved',
  folder: '/mnt/b',
  sharesDisk: false,
  isCopiedElsewhere: false,
  overdue: null,
};

/** Checks three machines: n1 has saved its backup, n2 has these changes, and n3 makes no backups. */
const check = (changes: Partial<NightlyBackupStatus>) =>
  checkNightlyBackups(
    [
      statusWith({ node: 'n1', nightlyBackup: SAVED }),
      statusWith({ node: 'n2', nightlyBackup: { ...SAVED, ...changes } }),
      statusWith({ node: 'n3', nightlyBackup: null }),
    ],
    Date.parse('2026-12-30T12:00:00Z'),
  );

describe('the checks of doctor on nightly backups', () => {
  it('find nothing after a run that has saved its backup, and one missed copy', () => {
    expect(check({ copiedAt: '2026-12-28T07:00:00.000Z' })).toEqual({ toDo: [], unknown: [] });
  });

  it.each<[Partial<NightlyBackupStatus>, RegExp]>([
    [{ outcome: 'no-space' }, /^n2: .* skipped.* reserve\. Free up space for \/mnt\/b/],
    [{ outcome: 'no-folder' }, /^n2: .* \/mnt\/b is missing or not writable\. Mount its disk/],
    [{ outcome: 'failed' }, /^n2: .* failed\. .*journalctl -u conclave-backup/],
    [{ at: '2026-12-27T12:00:00.000Z' }, /^n2: .* has not run to its end for 3 days.* If you turned it off/],
    [{ outcome: 'failed', wasKilled: true }, /^n2: .* was killed\. .*memory/],
    [{ at: '2027-12-30T03:00:00.000Z' }, /^n2: .* dated in the future \(2027-12-30.* Check the clocks/],
    [{ future: 'next.backup' }, /^n2: \/mnt\/b\/next\.backup is dated in the future/],
    [{ overdue: 'old.backup' }, /^n2: \/mnt\/b\/old\.backup keeps deleted text beyond a week/],
    [{ copiedAt: '2026-12-27T07:00:00.000Z' }, /^n2: .* last copied .* 2026-12-27.* \/mnt\/b\/last-copy/],
  ])('warn about the one machine with %j, and give the fix', (changes, warning) => {
    expect(check(changes).toDo).toEqual([expect.stringMatching(warning)]);
  });
});
