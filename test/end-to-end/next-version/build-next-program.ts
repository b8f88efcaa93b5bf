import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleProgram } from '../../releases/recording/bundle-program.ts';

const PROJECT = fileURLToPath(new URL('../../..', import.meta.url));
/** An entry point that runs the current code as `NEXT_RELEASE`. */
const PROGRAM = `
  import { main } from './src/cli/main.ts';
  import { NEXT_RELEASE } from './test/end-to-end/next-version/next-release.ts';
  await main(process.argv, NEXT_RELEASE);
`;

/** Bundles a made-up next release of `conclave` into a folder, for upgrade tests. Returns the file to run. */
export async function buildNextProgram(folder: string): Promise<string> {
  const file = join(folder, 'bin/conclave.js');
  mkdirSync(join(folder, 'bin'), { recursive: true });
  writeFileSync(file, await bundleProgram(PROJECT, PROGRAM));
  copyFileSync(join(PROJECT, 'package.json'), join(folder, 'package.json'));
  return file;
}
