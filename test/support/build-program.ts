import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleProgram } from '../releases/recording/bundle-program.ts';

const PROJECT = fileURLToPath(new URL('../..', import.meta.url));

/**
 * Bundles `conclave` with another entry point into a folder, and returns the file to run. The imports in
 * `entry` are relative to the project. Threads and pages come from the project's own build.
 */
export async function buildProgram(folder: string, entry: string): Promise<string> {
  const file = join(folder, 'bin/conclave.js');
  mkdirSync(join(folder, 'bin'), { recursive: true });
  writeFileSync(file, await bundleProgram(PROJECT, entry));
  copyFileSync(join(PROJECT, 'package.json'), join(folder, 'package.json'));
  symlinkSync(join(PROJECT, 'dist'), join(folder, 'dist'));
  return file;
}
