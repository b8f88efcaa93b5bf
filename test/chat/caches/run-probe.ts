import { execFile } from 'node:child_process';
import { join } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import type { Probe } from './heap-probe.ts';
import { HEAP_MB } from './metered-chat.ts';

/** Without optimized code and background threads, the heap changes only by what the program keeps. */
const EXACT_HEAP = [
  '--no-opt',
  '--no-maglev',
  '--no-sparkplug',
  '--no-flush-bytecode',
  '--single-threaded-gc',
];

/** Runs heap-probe.ts in a child process, and returns its result for each shape. */
export async function measure<Result>(probe: Probe): Promise<readonly Result[]> {
  const flags = [
    `--max-old-space-size=${HEAP_MB}`,
    ...(probe.kind === 'meters' ? EXACT_HEAP : []),
    '--import',
    'tsx',
  ];
  const program = [join(import.meta.dirname, 'heap-probe.ts'), JSON.stringify(probe)];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, ...program], {
    timeout: 900_000,
  });
  const results = stdout.trim().split('\n');
  expect(results).toHaveLength(probe.shapes.length);
  return results.map((line) => JSON.parse(line) as Result);
}
