import { relative } from 'node:path';
import type { Reporter, TestCase, TestModule } from 'vitest/node';

const SHOWN_FILES = 15;
const SHOWN_CHARACTERS = 2_000;

/**
 * A Vitest reporter that lists the slowest test files after a run. Files run in parallel, so their times
 * include waiting for each other.
 */
export default class FileTimes implements Reporter {
  /** Prints a failure at once. Vitest prints it only at the end, which can be many minutes later. */
  onTestCaseResult(test: TestCase): void {
    const { state, errors } = test.result();
    if (state !== 'failed') return;
    const file = relative(process.cwd(), test.module.moduleId);
    console.log(`\nFailed: ${file}: ${test.fullName}\n${errors[0]?.message.slice(0, SHOWN_CHARACTERS)}\n`);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    // A file stays unfinished if its worker process died.
    const unfinished = modules.filter((module) => ['queued', 'pending'].includes(module.state()));
    for (const module of unfinished) {
      const left = [...module.children.allTests('pending')].map(({ fullName }) => fullName);
      console.log(`\nNever ended: ${relative(process.cwd(), module.moduleId)}\n  ${left.join('\n  ')}`);
    }
    // A run of a few files needs no ranking.
    if (modules.length <= SHOWN_FILES) return;
    const times = modules.map((module) => {
      const { duration, collectDuration, setupDuration } = module.diagnostic();
      const { processorMs = 0 } = module.meta() as { readonly processorMs?: number };
      const file = relative(process.cwd(), module.moduleId);
      return { file, ms: duration + collectDuration + setupDuration, processorMs };
    });
    console.log(`\nLongest of ${modules.length} files:\n${longest(times, 'ms')}`);
    console.log(`\nMost processor time:\n${longest(times, 'processorMs')}`);
  }
}

interface FileTime {
  readonly file: string;
  readonly ms: number;
  /** Includes child processes (see `processor-time.ts`). */
  readonly processorMs: number;
}

function longest(times: readonly FileTime[], measure: 'ms' | 'processorMs'): string {
  const all = times.reduce((sum, it) => sum + it[measure], 0);
  const slowest = times.toSorted((a, b) => b[measure] - a[measure]).slice(0, SHOWN_FILES);
  return [...slowest.map((it) => [it[measure], it.file] as const), [all, 'all files together'] as const]
    .map(([ms, what]) => `${seconds(ms).padStart(9)}  ${what}`)
    .join('\n');
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
