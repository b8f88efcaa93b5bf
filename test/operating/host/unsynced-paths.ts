import { existsSync } from 'node:fs';
import { dirname, sep } from 'node:path';

/** Returns where `path` is after `from` was renamed to `to`. `from` may be a folder above it. */
export const movedPath = (path: string, from: string, to: string): string =>
  path === from || path.startsWith(from + sep) ? to + path.slice(from.length) : path;

/**
 * What a power cut could still take from the work of one process. The content of a file is safe once the file
 * is synced, and its name once its folder is.
 */
export class UnsyncedPaths {
  #contents = new Set<string>();
  #names = new Set<string>();

  written(path: string): void {
    this.#contents.add(path);
  }

  named(path: string): void {
    this.#names.add(path);
  }

  renamed(from: string, to: string): void {
    const moved = (paths: ReadonlySet<string>) => new Set([...paths].map((it) => movedPath(it, from, to)));
    this.#contents = moved(this.#contents);
    this.#names = moved(this.#names).add(to);
  }

  synced(path: string): void {
    this.#contents.delete(path);
    for (const name of this.#names) if (dirname(name) === path) this.#names.delete(name);
  }

  /** Describes what is at risk. Files that have been removed again do not matter. */
  list(): readonly string[] {
    return [
      ...[...this.#contents].filter(existsSync).map((path) => `the content of ${path}`),
      ...[...this.#names].filter(existsSync).map((path) => `the name ${path}`),
    ];
  }
}
