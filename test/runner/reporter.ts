import { relative } from 'node:path';
import type { Reporter, TestModule, TestSpecification } from 'vitest/node';
import { SEED } from '../support/seed.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { ROOT } from './test-files.ts';

/** The most lines of progress in a run, so that its output fits on a screen. */
const PROGRESS_LINES = 8;

/** Adds to Vitest's minimal reporter a few lines of progress, and the command that repeats each failure. */
export default class ProgressReporter implements Reporter {
  #files = 0;
  #ended = 0;

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#files = files.length;
    this.#ended = 0;
  }

  onTestModuleEnd(): void {
    this.#ended += 1;

    const isDue = this.#ended % Math.ceil(this.#files / PROGRESS_LINES) === 0;
    if (isDue && this.#ended < this.#files) console.log(` ${this.#ended} of ${this.#files} files`);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    // A file stays pending if its worker process has died.
    const failed = modules.filter((module) => ['failed', 'pending'].includes(module.state()));
    if (failed.length === 0) return;

    console.log(`To repeat, on Node ${process.versions.node}:`);
    for (const command of new Set(failed.map(commandOf))) console.log(`  ${command}`);
  }
}

function commandOf({ moduleId, project }: TestModule): string {
  const depth = IS_DEEP || project.name === 'full-depth' ? 'TEST_DEPTH=deep ' : '';
  return `${depth}TEST_SEED=${SEED} npm test -- ${relative(ROOT, moduleId)}`;
}
