import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { diskAlarm, reportDiskAlarm, type DiskAlarm } from '../../../src/raft/runtime/raft-folder.ts';

describe('an alarm of the disk', () => {
  it.each([
    ['no-space', 'room-again', 'log'],
    ['no-files', 'room-again', 'log'],
    ['no-folder', 'room-again', 'log'],
    ['no-space-for-note', 'noted-again', 'identity'],
    ['no-files-for-note', 'noted-again', 'identity'],
    ['no-folder-for-note', 'noted-again', 'identity'],
    ['no-space-for-snapshot', 'snapshot-written-again', 'snapshot'],
    ['no-files-for-snapshot', 'snapshot-written-again', 'snapshot'],
    ['no-folder-for-snapshot', 'snapshot-written-again', 'snapshot'],
  ] as const)('%s is over with %s', (begun, over, about) => {
    expect(diskAlarm(begun)).toMatchObject({ code: begun, about, state: 'begun' });
    expect(diskAlarm(over)).toMatchObject({ code: over, about, state: 'over' });
  });

  it('says what to do', () => {
    expect(diskAlarm('no-space').message).toContain('Free disk space');
    expect(diskAlarm('no-files-for-snapshot').message).toContain('ulimit -n');
  });

  it('reaches whoever asked for it, and else is a warning of the process', async () => {
    const told: DiskAlarm[] = [];
    reportDiskAlarm('no-space', (alarm) => told.push(alarm));
    reportDiskAlarm('room-again', (alarm) => told.push(alarm));
    expect(told.map(({ state }) => state)).toEqual(['begun', 'over']);
    const warned = once(process, 'warning');
    reportDiskAlarm('no-space');
    expect(await warned).toMatchObject([{ name: 'ConclaveDiskWarning', message: told[0]!.message }]);
  });
});
