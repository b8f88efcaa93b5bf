import { expect, it } from 'vitest';
import { Monitor } from '../../../src/raft/library/monitor.ts';

it('Monitor warns about a failed snapshot, unless the replica has stopped', async () => {
  const warnings: string[] = [];
  const monitor = new Monitor({ onWarning: ({ message }) => void warnings.push(message) });
  monitor.observe({ kind: 'snapshot-failed', why: 'the disk is full' });
  monitor.end();
  monitor.observe({ kind: 'snapshot-failed', why: 'the disk has been closed' });
  await Promise.resolve();
  expect(warnings).toEqual(['A snapshot failed, and will be retried: the disk is full.']);
});
