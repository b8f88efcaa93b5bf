/* Preloaded into every node. SIGUSR2 toggles a delay of some milliseconds on each `fdatasync`. */
import fs from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const { fdatasync } = fs;
const slowMs = Number(process.env.CONCLAVE_BENCH_SLOW_MS);
let isSlow = false;

if (isMainThread && slowMs > 0) {
  process.on('SIGUSR2', () => {
    isSlow = !isSlow;
  });
  fs.fdatasync = (file, done) =>
    fdatasync(file, isSlow ? (...answer) => setTimeout(done, slowMs, ...answer) : done);
}
