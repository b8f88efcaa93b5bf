// Reads vitest's JSON reports. Repeats the failures, because a log is often cut to its end, and prints
// `N passed, N failed`. A skipped test counts as failed, so that a missing tool cannot go unnoticed.
import { existsSync, readFileSync } from 'node:fs';
import { basename, relative } from 'node:path';
import process from 'node:process';

const SHOWN_FAILURES = 12;
const SHOWN_LINES = 8;
const SHOWN_COLUMNS = 300;

let passed = 0;
const failures = [];
const skips = [];

function countFile(run, { name, status, message, assertionResults: tests }) {
  const file = `${run}: ${relative(process.cwd(), name)}`;

  for (const test of tests) {
    const title = `${file}: ${test.fullName}`;
    if (test.status === 'passed') passed += 1;
    else if (test.status === 'failed') failures.push({ title, error: test.failureMessages.join('\n') });
    else skips.push({ title, error: 'Skipped. It needs a tool, root, or an earlier step that failed.' });
  }

  // The file failed to load, or one of its hooks failed.
  if (status === 'failed' && tests.every((test) => test.status !== 'failed'))
    failures.push({ title: file, error: message });
}

for (const report of process.argv.slice(2)) {
  const run = basename(report, '.json');
  const files = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')).testResults : [];

  if (files.length === 0) failures.push({ title: run, error: 'No test ran.' });
  for (const file of files) countFile(run, file);
}

// Skips come last, because a failure often causes them.
const problems = [...failures, ...skips];
for (const { title, error } of problems.slice(0, SHOWN_FAILURES)) {
  console.log(`FAILED ${title}`);
  for (const line of error.split('\n').slice(0, SHOWN_LINES))
    console.log(`    ${line.slice(0, SHOWN_COLUMNS)}`);
}
console.log(`${passed} passed, ${problems.length} failed`);
if (problems.length > 0) process.exitCode = 1;
