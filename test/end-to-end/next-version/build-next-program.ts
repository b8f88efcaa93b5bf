import { buildProgram } from '../../support/build-program.ts';

/** An entry point that runs the current code as `NEXT_RELEASE`. */
const PROGRAM = `
  import { main } from './src/cli/main.ts';
  import { NEXT_RELEASE } from './test/end-to-end/next-version/next-release.ts';
  await main(process.argv, NEXT_RELEASE);
`;

/** Bundles a made-up next release of `conclave` into a folder, for upgrade tests. Returns the file to run. */
export const buildNextProgram = (folder: string): Promise<string> => buildProgram(folder, PROGRAM);
