import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { connectionBounds, openFilesLimit } from '../../../src/node/monitoring/process-and-disk.ts';

describe('the connections that a node takes', () => {
  it('are as many as are configured where files enough may be open', () => {
    expect(connectionBounds(20_000, 1_048_576)).toEqual({ clients: 20_000, http: 512 });
    expect(connectionBounds(20_000, null)).toEqual({ clients: 20_000, http: 512 });
  });

  it.each([256, 1_024, 4_096, 20_000])('leave the log a part of %i files', (openFiles) => {
    const { clients, http } = connectionBounds(1_000_000, openFiles);
    expect(clients).toBeGreaterThan(openFiles / 2);
    expect(openFiles - clients - http).toBeGreaterThanOrEqual(Math.min(512, openFiles / 4));
  });
});

describe('the limit of open files', () => {
  it('is what a shell that this process starts says', () => {
    const told = execFileSync('/bin/sh', ['-c', 'ulimit -n'], { encoding: 'utf8' }).trim();
    expect(openFilesLimit()).toBe(told === 'unlimited' ? null : Number(told));
  });
});
