/*
 * Chooses what a clone runs. The build in `dist/` is used only while it is complete and matches the sources, because loading the sources
 * costs each process a second and 50 MiB. After a source file changes, the sources run directly, without a build.
 */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import module from 'node:module';
import { join } from 'node:path';
import { PROGRAM, SOURCE } from './program.js';

/** Says of which sources `dist/` was made, what they were, and which files belong to it. Written last. */
export const currentFile = (root) => join(root, 'dist/current.json');

/** The file to import. */
export async function programInClone(root) {
  // Node 20 has no compile cache. Its default folder is not used, because other users can create that folder first.
  module.enableCompileCache?.(join(root, 'node_modules/.cache/conclave'));
  if (isBuilt(root)) return join(root, PROGRAM);
  (await import('./typescript.js')).registerTypeScript();
  return join(root, SOURCE);
}

/** Whether `dist/` is whole, and of these sources. */
export function isBuilt(root) {
  try {
    const { sources, of, files, made, stamp } = JSON.parse(readFileSync(currentFile(root), 'utf8'));
    if (stamp !== null && stampOf(root, [...sources, ...files]).text === stamp) return true;
    return digestOf(read(root, sources)) === of && digestOf(read(root, files)) === made;
  } catch {
    return false;
  }
}

/**
 * Changes whenever one of these files is written, moved or replaced: much faster than their digest, which every process would have to make.
 * `newestMs`: when the newest of them changed.
 */
export function stampOf(root, names) {
  const hash = createHash('sha256');
  let newestMs = 0;
  for (const name of names) {
    const { dev, ino, size, mtimeNs, ctimeNs } = statSync(join(root, name), { bigint: true });
    hash.update(`${name}\n${dev} ${ino} ${size} ${mtimeNs} ${ctimeNs}\n`);
    newestMs = Math.max(newestMs, Number(ctimeNs / 1_000_000n));
  }
  return { text: hash.digest('hex'), newestMs };
}

/** Of these files' names and contents: pairs, in any order. */
export function digestOf(files) {
  const hash = createHash('sha256');
  for (const [name, bytes] of [...files].sort(([a], [b]) => (a < b ? -1 : 1)))
    hash.update(`${name}\n${bytes.length}\n`).update(bytes);
  return hash.digest('hex');
}

export const read = (root, names) => names.map((name) => [name, readFileSync(join(root, name))]);
