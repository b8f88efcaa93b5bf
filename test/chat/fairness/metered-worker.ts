/*
 * Runs `measure.ts` in a worker, on a build of `src` in which every function and loop counts its steps. So a
 * loop shows even if it touches nothing that charges `base/work.ts`.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { build } from 'esbuild';
import { Visitor, parseSync, type Span } from 'oxc-parser';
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
function withSteps(path: string, source: string): string {
  const openers: [at: number, text: string][] = [];
  const closers: typeof openers = [];
  const wrap = ({ start, end }: Span, before: string, after: string): void => {
    openers.push([start, before]);
    // Outer nodes are visited first, and must be closed last.
    closers.unshift([end, after]);
  };
  const inLoop = ({ body }: { readonly body: Span }): void => wrap(body, `{${STEP};`, '}');
  const inFunction = ({ body }: { readonly body: (Span & { readonly type: string }) | null }): void => {
    if (body?.type === 'BlockStatement') openers.push([body.start + 1, `${STEP};`]);
    else if (body !== null) wrap(body, `(${STEP},`, ')');
  };

  new Visitor({
    ForStatement: inLoop,
    ForOfStatement: inLoop,
    ForInStatement: inLoop,
    WhileStatement: inLoop,
    DoWhileStatement: inLoop,
    FunctionDeclaration: inFunction,
    FunctionExpression: inFunction,
    ArrowFunctionExpression: inFunction,
    SpreadElement: ({ argument }) => wrap(argument, '$copied(', ')'),
    NewExpression({ callee, arguments: [first] }) {
      if (callee.type === 'Identifier' && COLLECTIONS.has(callee.name) && first) wrap(first, '$copied(', ')');
    },
  }).visit(parseSync(path, source).program);

  // Insert the texts in order of position. At the same position, closers come first.
  let from = 0;
  const parts = [...closers, ...openers]
    .toSorted(([a], [b]) => a - b)
    .map(([at, text]) => source.slice(from, (from = at)) + text);
  return parts.join('') + source.slice(from);
}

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
