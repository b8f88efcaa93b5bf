/*
 * The entry of a worker thread when Conclave runs from its sources. `workerData` is the source file to load,
 * relative to the folder of `package.json`. A build loads its threads directly.
 */
import { workerData } from 'node:worker_threads';
import { registerTypeScript } from './typescript.js';

registerTypeScript();
await import(new URL(`../${workerData}`, import.meta.url).href);
