// Fails if a node's code reads the wall clock with `new Date()`. The linter forbids `Date.now` in the same
// files, but has no rule for this form.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';

const EXEMPT = /^src\/(cli|client|import-export|web)\/|^src\/node\/clocks\.ts$/;

const files = readdirSync('src', { recursive: true }).map((it) => join('src', it));
for (const file of files.filter((it) => it.endsWith('.ts') && !EXEMPT.test(it))) {
  for (const [at, line] of readFileSync(file, 'utf8').split('\n').entries()) {
    // Prettier adds the parentheses to `new Date`. A call without `new` reads the clock too.
    if (!/\bDate\(\)/.test(line)) continue;
    process.stderr.write(`${file}:${at + 1}: A node reads its wall clock only in src/node/clocks.ts.\n`);
    process.exitCode = 1;
  }
}
