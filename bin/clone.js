/*
 * Chooses what a clone runs. The build in `dist/` is used only while it is complete and matches the sources,
 * because loading the sources costs each process a second and 50 MiB. After a source file changes, the
 * sources run directly, without a build.
 */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import module from 'node:module';
import { join } from 'node:path';
import { PROGRAM, SOURCE } from './program.js';

/**
 * The build's manifest, written last. It lists the `sources` with their digest (`of`), and the output `files`
 * with theirs (`made`).
 */
export const currentFile = (root) => join(root, 'dist/current.json');

/** Returns the file to import. Registers the TypeScript loader if that is a source file. */
export async function programInClone(root) {
  // The compile cache's default folder is not used, because other users can create that folder first. A node
  // has its own folder, because it compiles the same files with other flags than a command.
  const cache = process.argv[2] === 'node' ? 'conclave/node' : 'conclave/command';
  module.enableCompileCache(join(root, 'node_modules/.cache', cache));
  if (isBuilt(root)) return join(root, PROGRAM);
  (await import('./typescript.js')).registerTypeScript();
  return join(root, SOURCE);
}

/** Whether `dist/` is complete and was built from the current sources. */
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
 * A hash of file metadata that changes whenever one of these files is written, moved or replaced. It is much
 * faster than a digest of the contents, which every process would have to compute. `newestMs` is the time of
 * the latest change.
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

/** A digest of `[name, bytes]` pairs, independent of their order. */
export function digestOf(files) {
  const hash = createHash('sha256');
  for (const [name, bytes] of [...files].sort(([a], [b]) => (a < b ? -1 : 1)))
    hash.update(`${name}\n${bytes.length}\n`).update(bytes);
  return hash.digest('hex');
}

export const read = (root, names) => names.map((name) => [name, readFileSync(join(root, name))]);
