import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'esbuild';
import { bundleProgram } from '../releases/recording/bundle-program.ts';

const PROJECT = fileURLToPath(new URL('../..', import.meta.url));

/** Switches on the unreleased version of the rules, for nodes and for commands such as `backup`. */
export const withNextRules: Plugin = {
  name: 'with-next-rules',
  setup: (bundle) => {
    bundle.onLoad({ filter: /chat\/version-table\.ts$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace('isReleased: false,', 'isReleased: true,'),
      loader: 'ts',
    }));
  },
};

/**
 * Bundles `conclave` with another entry point into a folder, and returns the file to run. The imports in
 * `entry` are relative to the project. Threads and pages come from the project's own build.
 */
export async function buildProgram(
  folder: string,
  entry?: string,
  plugins: readonly Plugin[] = [],
): Promise<string> {
  const file = join(folder, 'bin/conclave.js');
  mkdirSync(join(folder, 'bin'), { recursive: true });
  writeFileSync(file, await bundleProgram(PROJECT, entry, plugins));
  copyFileSync(join(PROJECT, 'package.json'), join(folder, 'package.json'));
  symlinkSync(join(PROJECT, 'dist'), join(folder, 'dist'));
  return file;
}
