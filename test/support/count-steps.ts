import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { build } from 'esbuild';

/**
 * The source of a worker that runs the function on each text, and sums V8's coverage counters for its
 * branches and loop bodies.
 */
const COUNTING = `
  const { Session } = require('node:inspector');
  const { parentPort, workerData: { code, name, texts } } = require('node:worker_threads');
  const session = new Session();
  session.connect();
  const ask = (method, params) => {
    let answer;
    session.post(method, params, (error, result) => { answer = result; });
    return answer;
  };
  ask('Profiler.enable');
  ask('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  const work = require('node:vm').runInThisContext(code, { filename: 'counted.js' })[name];
  const stepsOf = (text) => {
    ask('Profiler.takePreciseCoverage');
    work(text);
    const { result } = ask('Profiler.takePreciseCoverage');
    const [{ functions = [] } = {}] = result.filter(({ url }) => url === 'counted.js');
    return functions.flatMap(({ ranges }) => ranges).reduce((sum, { count }) => sum + count, 0);
  };
  parentPort.postMessage(texts.map(stepsOf));
`;

/**
 * Counts the steps that a module's function takes for each text. Unlike a timing, the count does not depend
 * on the machine's load. Work inside the engine, such as matching a regular expression, is not counted.
 */
export async function stepsOf(
  module: URL,
  name: string,
  texts: readonly string[],
): Promise<readonly number[]> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(module)],
    bundle: true,
    write: false,
    format: 'iife',
    globalName: 'counted',
    footer: { js: 'counted;' },
  });
  const code = outputFiles[0]?.text ?? '';
  return new Promise((resolve, reject) => {
    new Worker(COUNTING, { eval: true, workerData: { code, name, texts } })
      .once('message', resolve)
      .once('error', reject);
  });
}
