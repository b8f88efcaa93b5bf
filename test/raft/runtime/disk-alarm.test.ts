/*
 * An alarm reports that a write lacks disk space, file descriptors or its folder, or that this is over
 * ('…-again'). `about` is what could not be written. A "note" is an update of the folder's identity file.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { diskAlarm, reportDiskAlarm, type DiskAlarm } from '../../../src/raft/runtime/raft-folder.ts';

describe('disk alarms', () => {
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
  ] as const)('%s is cleared by %s', (raisedCode, clearedCode, about) => {
    expect(diskAlarm(raisedCode)).toMatchObject({ code: raisedCode, about, state: 'begun' });
    expect(diskAlarm(clearedCode)).toMatchObject({ code: clearedCode, about, state: 'over' });
  });

  it('include the remedy in their message', () => {
    expect(diskAlarm('no-space').message).toContain('Free disk space');
    expect(diskAlarm('no-files-for-snapshot').message).toContain('ulimit -n');
  });

  it('go to the given listener, or become a process warning without one', () => {
    const received: DiskAlarm[] = [];
    reportDiskAlarm('no-space', (alarm) => received.push(alarm));
    reportDiskAlarm('room-again', (alarm) => received.push(alarm));
    expect(received.map(({ state }) => state)).toEqual(['begun', 'over']);

    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    reportDiskAlarm('no-space');
    expect(warn.mock.calls).toEqual([[received[0]!.message, 'ConclaveDiskWarning']]);
  });
});
