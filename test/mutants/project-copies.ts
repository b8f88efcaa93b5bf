import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { plant, type Mutant } from './mutant.ts';

/** The root of this project. */
export const PROJECT = fileURLToPath(new URL('../..', import.meta.url));

/** The files that a simulator run or a test file needs. */
const COPIED = ['src', 'test', 'docs', 'package.json', 'tsconfig.json', 'vitest.config.ts'];

/** A copy of the project in a temporary folder, with or without a planted bug. */
export interface Copy {
  readonly folder: string;
  /** Removes the bug and frees the folder for reuse. */
  release(): void;
}

/**
 * A pool of project copies in which bugs are planted, so the project itself is never changed. All copies hold
 * the source as it was when the pool was created. Folders are reused, so that unchanged files are not
 * compiled again for every bug.
 */
export class Copies {
  readonly #root = mkdtempSync(join(tmpdir(), 'conclave-mutants-'));
  readonly #free: string[] = [];
  #made = 0;

  constructor() {
    this.#fill(PROJECT, this.#pristine);
  }

  /** Returns a copy with this bug planted, or an unchanged copy for null. */
  take(mutant: Mutant | null): Copy {
    const folder = this.#free.pop() ?? this.#make();
    if (mutant === null) return { folder, release: () => this.#free.push(folder) };
    const file = join(folder, mutant.file);
    const source = readFileSync(file, 'utf8');
    writeFileSync(file, plant(mutant, source));
    return {
      folder,
      release: () => {
        writeFileSync(file, source);
        this.#free.push(folder);
      },
    };
  }

  remove(): void {
    rmSync(this.#root, { recursive: true, force: true });
  }

  get #pristine(): string {
    return join(this.#root, 'pristine');
  }

  #make(): string {
    this.#made += 1;
    const folder = join(this.#root, `copy-${this.#made}`);
    this.#fill(this.#pristine, folder);
    return folder;
  }

  #fill(from: string, to: string): void {
    for (const part of COPIED) cpSync(join(from, part), join(to, part), { recursive: true });
    symlinkSync(join(PROJECT, 'node_modules'), join(to, 'node_modules'), 'dir');
  }
}
