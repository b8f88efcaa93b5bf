/* Figures in `/status` that are expensive to compute are cached for a second. */

import { pino } from 'pino';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { NodeHistory } from '../../../src/node/history/node-history.ts';
import { Alarms } from '../../../src/node/monitoring/operator-log.ts';
import { DiskWatch } from '../../../src/node/monitoring/process-and-disk.ts';
import { Chat, send } from '../../chat/harness.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

describe('refreshing of cached status figures', () => {
  it('recounts the history lines of a large chat once a second, and no more often', () => {
    const chat = new Chat();
    const ann = chat.createUser('ann');
    // `found` creates a room. Ann's join is the first line of its history.
    chat.do(ann, { kind: 'found', room: '#tea', entry: 'open', shows: 'all' });
    // Make the chat look large.
    vi.spyOn(chat.machine, 'counts').mockReturnValue({ ...chat.machine.counts(), messages: 1_000_000 });
    const now = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => now.mockRestore());
    const history = new NodeHistory({
      folderPath: temporaryFolder(),
      machine: () => chat.machine,
      wallTimeMs: Date.now,
      isSnapshotOpen: () => false,
      alarms: new Alarms(pino({ enabled: false })),
      halt: () => undefined,
    });
    onTestFinished(() => history.close());
    expect(history.status.lines).toBe(1);
    chat.do(ann, send('#tea', 'hello'));
    expect(history.status.lines).toBe(1);
    now.mockReturnValue(1_000);
    expect(history.status.lines).toBe(2);
  });

  it('measures the disk again after a second', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const watch = new DiskWatch(temporaryFolder());
    onTestFinished(() => watch.close());
    while (watch.status === null) await new Promise(setImmediate);
    vi.advanceTimersByTime(1_000);
    // The next timer is set only when the measurement has ended.
    expect(vi.getTimerCount()).toBe(0);
  });
});
