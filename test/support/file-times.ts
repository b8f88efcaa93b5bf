import { relative } from 'node:path';
import type { Reporter, TestCase, TestModule } from 'vitest/node';

const SHOWN = 15;
const SHOWN_CHARACTERS = 2_000;

/** Says at the end of a run which files took longest. They run side by side, so each waits for the others, too. */
export default class FileTimes implements Reporter {
  /** Prints a failure at once. Vitest prints it only at the end, which can be many minutes later. */
  onTestCaseResult(test: TestCase): void {
    const { state, errors } = test.result();
    if (state !== 'failed') return;
    const file = relative(process.cwd(), test.module.moduleId);
    console.log(`\nFailed: ${file}: ${test.fullName}\n${errors[0]?.message.slice(0, SHOWN_CHARACTERS)}\n`);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    // The process that ran them is gone.
    const unfinished = modules.filter((module) => ['queued', 'pending'].includes(module.state()));
    for (const module of unfinished) {
      const left = [...module.children.allTests('pending')].map(({ fullName }) => fullName);
      console.log(`\nNever ended: ${relative(process.cwd(), module.moduleId)}\n  ${left.join('\n  ')}`);
    }
    // Who runs a few files sees them anyway.
    if (modules.length <= SHOWN) return;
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
  /** Of the processes that it starts, too (`processor-time.ts`). */
  readonly processorMs: number;
}

function longest(times: readonly FileTime[], by: 'ms' | 'processorMs'): string {
  const all = times.reduce((sum, it) => sum + it[by], 0);
  const most = times.toSorted((a, b) => b[by] - a[by]).slice(0, SHOWN);
  return [...most.map((it) => [it[by], it.file] as const), [all, 'all files together'] as const]
    .map(([ms, what]) => `${seconds(ms).padStart(9)}  ${what}`)
    .join('\n');
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
