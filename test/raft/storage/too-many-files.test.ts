import { describe, expect, it } from 'vitest';
import { diskErrorCode } from '../../../src/disk/disk.ts';
import { memberFolder, metaOf } from './folder-lab.ts';
import { batchOf, LogLab, votes } from './log-lab.ts';

const SEGMENT_BYTES = 32_768;

describe('a process that may open no more files', () => {
  it('takes no commands while the next segment cannot be reserved, says why, and goes on when it can', () => {
    const lab = new LogLab(SEGMENT_BYTES);
    lab.open();
    lab.append(batchOf({ hardState: votes(1, 'n1') }));
    while (lab.acknowledged === 0) lab.disk.complete(lab.disk.pending.length - 1);
    for (let tries = 0; tries < 2; tries += 1) {
      lab.disk.failNext('reserve', 'too-many-files');
      lab.store.retryReserve();
      lab.disk.completeAll();
    }
    expect([lab.alarms, lab.failures]).toEqual([['no-files'], []]);
    expect([lab.store.roomBytes, lab.store.lacks]).toEqual([0, 'files']);
    lab.appendDurably(batchOf({ hardState: votes(2, 'n2') }));
    expect(lab.acknowledged).toBe(2);
    lab.store.retryReserve();
    lab.disk.completeAll();
    expect(lab.alarms).toEqual(['no-files', 'room-again']);
    expect(lab.store.roomBytes).toBeGreaterThan(SEGMENT_BYTES);
  });

  it.each(['EMFILE', 'ENFILE'])('is known by %s', (code) => {
    expect(diskErrorCode(Object.assign(new Error('too many open files'), { code }))).toBe('too-many-files');
  });

  it('writes no snapshot, with an alarm of its own, and goes on with the next one', () => {
    const lab = memberFolder();
    lab.disk.failNext('create', 'too-many-files');
    lab.folder.snapshots.write(metaOf(3, 1)).add([new Uint8Array(1000)], () => undefined);
    lab.disk.completeAll();
    lab.takeSnapshot(6, 1);
    expect([lab.alarms, lab.failures]).toEqual([['no-files-for-snapshot', 'snapshot-written-again'], []]);
  });
});
