/*
 * The log and snapshots on a simulated disk that fails with "too many open files". `roomBytes` is how many
 * bytes of commands the log can accept.
 */

import { describe, expect, it } from 'vitest';
import { diskErrorCode } from '../../../src/disk/disk.ts';
import { memberFolder, metaOf } from './folder-fixture.ts';
import { batchOf, LogFixture, hardStateOf } from './log-fixture.ts';

const SEGMENT_BYTES = 32_768;

describe('storage at the limit of open files', () => {
  it('refuses commands, with an alarm, until the next segment can be reserved', () => {
    const fixture = new LogFixture(SEGMENT_BYTES);
    fixture.open();
    fixture.append(batchOf({ hardState: hardStateOf(1, 'n1') }));
    while (fixture.acknowledged === 0) fixture.disk.complete(fixture.disk.pending.length - 1);
    for (let tries = 0; tries < 2; tries += 1) {
      fixture.disk.failNext('reserve', 'too-many-files');
      fixture.store.retryReserve();
      fixture.disk.completeAll();
    }
    expect([fixture.alarms, fixture.failures]).toEqual([['no-files'], []]);
    expect([fixture.store.roomBytes, fixture.store.lacks]).toEqual([0, 'files']);
    fixture.appendDurably(batchOf({ hardState: hardStateOf(2, 'n2') }));
    expect(fixture.acknowledged).toBe(2);
    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect(fixture.alarms).toEqual(['no-files', 'room-again']);
    expect(fixture.store.roomBytes).toBeGreaterThan(SEGMENT_BYTES);
  });

  it.each(['EMFILE', 'ENFILE'])('maps %s to the error code too-many-files', (code) => {
    expect(diskErrorCode(Object.assign(new Error('too many open files'), { code }))).toBe('too-many-files');
  });

  it('abandons a snapshot with an alarm, which the next successful snapshot clears', () => {
    const fixture = memberFolder();
    fixture.disk.failNext('create', 'too-many-files');
    fixture.folder.snapshots.write(metaOf(3, 1)).add([new Uint8Array(1000)], () => undefined);
    fixture.disk.completeAll();
    fixture.takeSnapshot(6, 1);
    expect([fixture.alarms, fixture.failures]).toEqual([
      ['no-files-for-snapshot', 'snapshot-written-again'],
      [],
    ]);
  });
});
