import { execFile } from 'node:child_process';
import { join } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';
import { build } from 'esbuild';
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

/** A bundle starts faster than the sources, and needs no loader on any version of Node. */
async function bundledProbe(): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, 'heap-probe.ts')],
    bundle: true,
    write: false,
    platform: 'node',
    format: 'esm',
  });
  return outputFiles[0]!.text;
}

/** Runs heap-probe.ts in a child process, and returns its result for each shape. */
export async function measure<Result>(probe: Probe): Promise<readonly Result[]> {
  const program = await bundledProbe();
  const flags = [`--max-old-space-size=${HEAP_MB}`, ...(probe.kind === 'meters' ? EXACT_HEAP : [])];
  const fromStdin = ['--input-type=module', '-'];
  const running = promisify(execFile)(process.execPath, [...flags, ...fromStdin, JSON.stringify(probe)], {
    timeout: 900_000,
  });
  running.child.stdin!.end(program);

  const results = (await running).stdout.trim().split('\n');
  expect(results).toHaveLength(probe.shapes.length);
  return results.map((line) => JSON.parse(line) as Result);
}
