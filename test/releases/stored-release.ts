import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { unpackFolder } from './archive.ts';
import type { Contents } from './contents.ts';

/** Every release that was kept, the oldest first. */
export const RELEASES = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.4.1', '0.5.0', '0.5.1', '0.6.0'] as const;

/** The file of a release to run with `node`, from the folder that it was put into. */
export const PROGRAM = 'bin/conclave.js';

/** Where a release is kept. */
export function releaseOf(version: string) {
  const folder = fileURLToPath(new URL(version, import.meta.url));
  const file = (name: string): string => join(folder, `${name}.br`);
  return { folder, program: file('program'), data: file('data'), contents: file('contents') };
}

/** What its data hold. */
export function contentsOf(version: string): Contents {
  return JSON.parse(brotliDecompressSync(readFileSync(releaseOf(version).contents)).toString()) as Contents;
}

/** Puts the program of a release into a folder, with the configuration of the nodes that stored its data. Returns the file to start it with. */
export function unpackProgram(version: string, folder: string): string {
  unpackFolder(readFileSync(releaseOf(version).program), folder);
  return join(folder, PROGRAM);
}

/** Puts what it stored into `data` below a folder: a folder for each node, as if each had just been killed. */
export function unpackData(version: string, folder: string): void {
  unpackFolder(readFileSync(releaseOf(version).data), folder);
}
