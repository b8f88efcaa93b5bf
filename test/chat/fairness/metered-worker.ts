/*
 * Runs `measure.ts` in a worker, on a build of `src` in which every function and loop counts its steps. So a
 * loop shows even if it touches nothing that charges `base/work.ts`.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { build } from 'esbuild';
import { countingSteps, instrument } from '../../support/instrument.ts';
import type { Measurement, Trial } from './measure.ts';

const SOURCE = join(import.meta.dirname, '../../../src');
const STEP = '$meter.steps++';
/** The constructors that copy a collection. */
const COLLECTIONS: ReadonlySet<string> = new Set(['Map', 'Set', 'Float64Array']);

const MAIN = `
  import { parentPort } from 'node:worker_threads';
  import { measure } from './measure.ts';
  import { meterBuiltIns } from './step-meter.ts';
  meterBuiltIns();
  parentPort.on('message', (trial) => parentPort.postMessage(measure(trial)));
`;

/** Inserts the calls to `step-meter.ts` into a module. */
const withSteps = (path: string, source: string): string =>
  instrument(path, source, (insertions) => ({
    ...countingSteps(insertions, { call: STEP, round: STEP }),
    SpreadElement: ({ argument }) => insertions.wrap(argument, '$copied(', ')'),
    NewExpression({ callee, arguments: [first] }) {
      if (callee.type === 'Identifier' && COLLECTIONS.has(callee.name) && first)
        insertions.wrap(first, '$copied(', ')');
    },
  }));

export class MeteredWorker {
  readonly #worker: Worker;

  private constructor(code: string) {
    this.#worker = new Worker(code, { eval: true, resourceLimits: { maxYoungGenerationSizeMb: 96 } });
  }

  static async start(): Promise<MeteredWorker> {
    const { outputFiles } = await build({
      stdin: { contents: MAIN, resolveDir: import.meta.dirname },
      inject: [join(import.meta.dirname, 'step-meter.ts')],
      bundle: true,
      write: false,
      platform: 'node',
      plugins: [
        {
          name: 'steps',
          setup: (bundler) =>
            bundler.onLoad({ filter: /\.ts$/ }, ({ path }) =>
              path.startsWith(SOURCE)
                ? { contents: withSteps(path, readFileSync(path, 'utf8')), loader: 'ts' }
                : null,
            ),
        },
      ],
    });
    return new MeteredWorker(outputFiles[0]!.text);
  }

  /** Runs one trial. Call it again only after it has finished. */
  async measure(trial: Trial): Promise<readonly Measurement[]> {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin.
    this.#worker.postMessage(trial);
    const [measurements] = (await once(this.#worker, 'message')) as [readonly Measurement[]];
    return measurements;
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}
