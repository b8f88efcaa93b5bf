import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { unpackFolder } from './folder-archive.ts';
import type { Contents } from './release-contents.ts';

/** The releases whose data is stored in this folder, oldest first. */
export const RELEASES = [
  '0.1.0',
  '0.2.0',
  '0.3.0',
  '0.4.0',
  '0.4.1',
  '0.5.0',
  '0.5.1',
  '0.6.0',
  '0.6.1',
  '0.7.0',
  '0.7.1',
  '0.8.0',
  '0.8.1',
  '0.9.0',
  '1.0.0',
  '1.1.0',
  '1.2.0',
  '2.0.0',
] as const;

/** The releases that can run beside the current one. The programs of those below the floor are deleted. */
export const RELEASES_WITH_PROGRAM: readonly string[] = RELEASES.filter((it) =>
  existsSync(releaseOf(it).program),
);

/** The release from which users upgrade one node at a time. */
export const PREVIOUS_RELEASE = '1.2.0';

/** The entry point of a release, relative to the folder that it was unpacked into. */
export const PROGRAM = 'bin/conclave.js';

/** Returns the paths of a stored release's files. */
export function releaseOf(version: string) {
  const folder = fileURLToPath(new URL(version, import.meta.url));
  const file = (name: string): string => join(folder, `${name}.br`);
  return {
    folder,
    program: file('program'),
    data: file('data'),
    contents: file('contents'),
    logs: file('logs'),
    backup: file('backup'),
  };
}

/** Returns the description of a release's stored data. */
export function contentsOf(version: string): Contents {
  return JSON.parse(brotliDecompressSync(readFileSync(releaseOf(version).contents)).toString()) as Contents;
}

/**
 * Unpacks a release's program, and the configuration that its data was recorded with. Returns the file to
 * run.
 */
export function unpackProgram(version: string, folder: string): string {
  unpackFolder(readFileSync(releaseOf(version).program), folder);
  return join(folder, PROGRAM);
}

/**
 * Unpacks a release's data into `<folder>/data`. Each node's folder is as the node left it when it was
 * killed.
 */
export function unpackData(version: string, folder: string): void {
  unpackFolder(readFileSync(releaseOf(version).data), folder);
}
