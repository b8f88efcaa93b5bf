/*
 * `connectionBounds(configuredClients, openFilesLimit)` returns how many client and HTTP connections a node
 * may accept without running out of file descriptors.
 */

import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { connectionBounds, openFilesLimit } from '../../../src/node/monitoring/process-and-disk.ts';

describe('connectionBounds', () => {
  it('allows the configured number if the open file limit is high or absent', () => {
    expect(connectionBounds(20_000, 1_048_576)).toEqual({ clients: 20_000, http: 512 });
    expect(connectionBounds(20_000, null)).toEqual({ clients: 20_000, http: 512 });
  });

  it.each([256, 1_024, 4_096, 20_000])(
    'reserves file descriptors for the log under a limit of %i',
    (openFiles) => {
      const { clients, http } = connectionBounds(1_000_000, openFiles);
      expect(clients).toBeGreaterThan(openFiles / 2);
      expect(openFiles - clients - http).toBeGreaterThanOrEqual(Math.min(512, openFiles / 4));
    },
  );
});

describe('openFilesLimit', () => {
  it('matches `ulimit -n` in a child shell', () => {
    const ulimit = execFileSync('/bin/sh', ['-c', 'ulimit -n'], { encoding: 'utf8' }).trim();
    expect(openFilesLimit()).toBe(ulimit === 'unlimited' ? null : Number(ulimit));
  });
});
