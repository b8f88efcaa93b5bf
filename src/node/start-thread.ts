import { Worker } from 'node:worker_threads';
import { programFile } from '../config/folders.ts';

/**
 * Starts a worker thread, from the TypeScript source or from the build, whichever this process runs.
 * @param entry its path in `src` without the extension. It must be in `THREADS` in `bin/program.js`.
 */
export function startThread(entry: string): Worker {
  const resourceLimits = { maxOldGenerationSizeMb: 128 };
  return import.meta.url.endsWith('.ts')
    ? new Worker(programFile('bin/thread.js'), { workerData: `src/${entry}.ts`, resourceLimits })
    : new Worker(programFile(`dist/${entry}.js`), { resourceLimits });
}
