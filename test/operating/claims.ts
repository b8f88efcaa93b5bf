/* Small tools for the checks: failing with a sentence, waiting, and looking at files. */

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Damage } from './plan.ts';

/** The product has broken a promise. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

/** @param broken says what is wrong if the condition is false. */
export function check(condition: boolean, broken: string): asserts condition {
  if (!condition) throw new Violation(broken);
}

/** Fails if the list has items, and names them after `broken`. */
export function checkNone(items: readonly string[], broken: string): void {
  check(items.length === 0, `${broken}: ${items.join(', ')}`);
}

const POLL_MS = 200;
/** Together, these polls last longer than any pause of the product, on the clock of `host/clock.ts`. */
const MAX_POLLS = 450;

/** Polls until `probe` returns something other than `undefined` or `false`, and resolves with that. */
export async function eventually<Found>(
  what: string,
  probe: () => Promise<Found | false | undefined> | Found | false | undefined,
): Promise<Found> {
  for (let poll = 0; poll < MAX_POLLS; poll += 1) {
    const found = await probe();
    if (found !== undefined && found !== false) return found;
    await sleep(POLL_MS);
  }
  throw new Violation(`it never happened that ${what}`);
}

/** Picks one of the candidates by a number of the plan. Undefined if there are none. */
export const picked = <Item>(candidates: readonly Item[], number: number): Item | undefined =>
  candidates[number % candidates.length];

export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;

export const contentOf = (path: string): Buffer | null => (existsSync(path) ? readFileSync(path) : null);

export const hasContent = (path: string, content: Buffer): boolean =>
  contentOf(path)?.equals(content) === true;

/** Whether only its owner has access to a file. */
export const isPrivate = (path: string): boolean => (statSync(path).mode & 0o077) === 0;

/** The checksum of every file below a folder, by its relative path. */
export type Tree = ReadonlyMap<string, string>;

export function treeOf(folder: string): Tree {
  const entries = existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
  const paths = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

  const checksumOf = (path: string): string => createHash('sha1').update(readFileSync(path)).digest('hex');
  return new Map(paths.map((path) => [relative(folder, path), checksumOf(path)]));
}

/** The files of `before` that `after` lacks, or has with another content. */
export const lostFrom = (before: Tree, after: Tree): readonly string[] =>
  [...before].filter(([path, checksum]) => after.get(path) !== checksum).map(([path]) => path);

/** Damages a file in place, and so every hard link to it. A missing or empty file stays as it is. */
export function damageFile(path: string, damage: Damage): void {
  const content = contentOf(path);
  if (content === null || content.length === 0) return;

  const middle = Math.floor(content.length / 2);
  switch (damage) {
    case 'changed':
      return writeFileSync(path, content.fill((content[middle]! + 1) % 256, middle, middle + 1));
    case 'rotted': {
      // Unlike `utimesSync`, `touch` restores the nanoseconds too.
      const { mtimeNs } = statSync(path, { bigint: true });
      damageFile(path, 'changed');
      const seconds = String(mtimeNs).replace(/\d{9}$/, '.$&');
      return void execFileSync('touch', ['-m', '-d', `@${seconds}`, path]);
    }
    case 'cut-off':
      return writeFileSync(path, content.subarray(0, middle));
    case 'emptied':
      return writeFileSync(path, '');
    case 'extended':
      return writeFileSync(path, 'more', { flag: 'a' });
    case 'removed':
      return rmSync(path);
    default:
      return damage satisfies never;
  }
}
