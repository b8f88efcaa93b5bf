/* Decides which test files a run has, and in which of Vitest's projects each one runs. */

import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const ROOT = join(import.meta.dirname, '../..');

/** All test files, as sorted paths from the project's root. */
export function allTestFiles(): readonly string[] {
  return readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => `test/${name.replaceAll('\\', '/')}`)
    .toSorted();
}

export function tierOf(file: string): 'quick' | 'ci' | 'deep' {
  if (file.endsWith('.deep.test.ts')) return 'deep';
  return file.endsWith('.ci.test.ts') ? 'ci' : 'quick';
}

/** The files of a tier, and those that the command line names, with or without their folder or a line. */
export function filesToRun(tier: string, commandLine: readonly string[]): readonly string[] {
  const words = commandLine.map((word) => word.replace(/:\d+$/, ''));
  const isNamed = (file: string): boolean =>
    words.some((word) => `/${file}`.endsWith(`/${word}`) || resolve(word) === join(ROOT, file));

  return allTestFiles().filter((file) => tierOf(file) === tier || isNamed(file));
}

export type Project = 'isolated' | 'web' | 'processes' | 'shared';

export function projectOf(file: string): Project {
  // A mock must be set before its module loads. V8's hidden classes depend on all that a process has run.
  const source = readFileSync(join(ROOT, file), 'utf8');
  if (/vi\.(mock|doMock)\(|--allow-natives-syntax/.test(source)) return 'isolated';

  // The two simulations of the page need neither JSX nor a browser.
  if (/^test\/web\/(?!chat\/reload\/|team\/)/.test(file)) return 'web';
  return /^test\/(end-to-end|bench|deploy|package|releases)\//.test(file) ? 'processes' : 'shared';
}

/** Properties that take only seconds with all their cases. */
const CHEAP = [
  /^test\/raft\/(parts\/|core\/log\.|storage\/log-(compaction|crashes|reader))/,
  /^test\/transport\/pipe\/(access\/random-codes|later\/random-timers)/,
];

/** Whether CI repeats a file of the quick tier with all its cases. */
export const repeatsAtFullDepth = (file: string): boolean =>
  tierOf(file) === 'quick' && CHEAP.some((it) => it.test(file));

/** Whether the deep run repeats a file with nearly every message stored in a history file. */
export function repeatsWithHistoryFile(file: string): boolean {
  // These choose their own storage, or build their chats in a child process, where no mock applies.
  if (/^test\/chat\/(fairness\/|caches\/(cache-bounds|real-heap|full-chat))/.test(file)) return false;
  return /^test\/(chat|transport\/pipe)\//.test(file) && projectOf(file) === 'shared';
}
