/*
 * A Vitest setup file that records the processor time of each test file, for the reporter in file-times.ts.
 */

import { readFileSync } from 'node:fs';
import { afterAll } from 'vitest';

const TICKS_A_SECOND = 100;

/**
 * Returns the processor time of this process in milliseconds. On Linux, it includes children that have
 * exited.
 */
function usedMs(): number {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1_000;
  try {
    // The process name may contain anything, so skip to the last parenthesis. Fields 16 and 17 are the
    // children's times.
    const fields = readFileSync('/proc/self/stat', 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ');
    return own + ((Number(fields[13]) + Number(fields[14])) * 1_000) / TICKS_A_SECOND;
  } catch {
    return own;
  }
}

const globals = globalThis as { processorMsBefore?: number };

// Runs after each test file. All time since the previous file counts for this one, including its imports.
// oxlint-disable-next-line no-empty-pattern -- vitest reads the pattern to find out what to hand over.
afterAll(({}, file) => {
  const now = usedMs();
  Object.assign(file.meta, { processorMs: now - (globals.processorMsBefore ?? 0) });
  globals.processorMsBefore = now;
});
