// Reads vitest's JSON reports. Reports the skipped tests, repeats the failures, because a log is often cut to
// its end, and prints `N passed, N failed`.
import { readFileSync } from 'node:fs';
import { basename, relative } from 'node:path';
import process from 'node:process';

const SHOWN_SKIPS = 30;
const SHOWN_FAILURES = 8;
const SHOWN_LINES = 8;
const SHOWN_COLUMNS = 300;

let passed = 0;
const failures = [];
for (const report of process.argv.slice(2)) {
  const { numPassedTests, testResults } = JSON.parse(readFileSync(report, 'utf8'));
  const run = basename(report, '.json');
  if (numPassedTests === 0) failures.push({ title: run, error: 'no test ran' });
  passed += numPassedTests;
  const skipped = [];
  for (const { name, status, message, assertionResults } of testResults) {
    const file = `${run}: ${relative(process.cwd(), name)}`;
    const failed = assertionResults.filter((test) => test.status === 'failed');
    for (const { fullName, duration = 0, failureMessages } of failed)
      failures.push({
        title: `${file}: ${fullName} (${Math.round(duration / 1_000)} s)`,
        error: failureMessages.join('\n'),
      });
    for (const test of assertionResults)
      if (!['passed', 'failed'].includes(test.status)) skipped.push(`${file}: ${test.fullName}`);
    // The file failed to load, or one of its hooks failed.
    if (status === 'failed' && failed.length === 0) failures.push({ title: file, error: message });
  }
  console.log(`${run}: ${skipped.length} tests skipped`);
  // Only the deep run should run every test. The others skip hundreds of slow ones.
  if (run.startsWith('deep'))
    for (const title of skipped.slice(0, SHOWN_SKIPS)) console.log(`SKIPPED ${title}`);
}

for (const { title, error } of failures.slice(0, SHOWN_FAILURES)) {
  console.log(`FAILED ${title}`);
  for (const line of error.split('\n').slice(0, SHOWN_LINES))
    console.log(`    ${line.slice(0, SHOWN_COLUMNS)}`);
}
console.log(`${passed} passed, ${failures.length} failed`);
if (failures.length > 0) process.exitCode = 1;
