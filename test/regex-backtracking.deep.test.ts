/* Checks the regex literals with recheck. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync } from 'oxc-parser';
import { checkSync } from 'recheck';
import { expect, it } from 'vitest';

/**
 * The folders of `src` whose regular expressions run on untrusted input: texts, names, replies of nodes, and
 * files.
 */
const FOLDERS = ['chat', 'client', 'web', 'transport', 'node', 'status', 'uploads', 'import-export'];
const SOURCE = join(import.meta.dirname, '../src');

/**
 * By default, recheck's fuzzer also counts a slow match as an attack, and so fails linear patterns on a busy
 * machine. Without these timeouts, it judges by the number of steps alone.
 */
const STEPS_ONLY = { seedingTimeout: null, incubationTimeout: null, attackTimeout: null };

interface Pattern {
  readonly pattern: string;
  readonly flags: string;
  readonly file: string;
}

interface AstNode {
  readonly type?: string;
  readonly regex?: Omit<Pattern, 'file'>;
}

/** Returns a file's regex literals. `JSON.stringify` only serves to visit every node of the syntax tree. */
function patternsIn(file: string): readonly Pattern[] {
  const result: Pattern[] = [];
  JSON.stringify(parseSync(file, readFileSync(file, 'utf8')).program, (_, node: AstNode | null) => {
    if (node?.type === 'Literal' && node.regex !== undefined) result.push({ ...node.regex, file });
    return typeof node === 'bigint' ? 0 : node;
  });
  return result;
}

/** Says what is wrong with a literal. Null if it is safe. */
function problemOf({ pattern, flags }: Omit<Pattern, 'file'>): string | null {
  const result = checkSync(pattern, flags, { timeout: 60_000, ...STEPS_ONLY });
  if (result.status === 'safe') return null;
  return result.status === 'vulnerable' ? `vulnerable, as with ${result.attack.pattern}` : result.status;
}

it('the checker reports a regular expression with nested repetition as vulnerable', () => {
  expect(problemOf({ pattern: '^(a+)+$', flags: '' })).toMatch(/^vulnerable/);
});

it('no regular expression on untrusted input can backtrack catastrophically (ReDoS)', () => {
  const files = FOLDERS.flatMap((folder) =>
    readdirSync(join(SOURCE, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(tsx?|js)$/.test(name))
      .map((name) => join(SOURCE, folder, name)),
  );
  const patterns = new Map(
    files.flatMap(patternsIn).map((regex) => [`/${regex.pattern}/${regex.flags}`, regex] as const),
  );
  expect(patterns.size).toBeGreaterThan(200);

  const slow = [...patterns].flatMap(([literal, regex]) => {
    const problem = problemOf(regex);
    return problem === null ? [] : [`${regex.file}: ${literal} is ${problem}`];
  });
  expect(slow).toEqual([]);
});
