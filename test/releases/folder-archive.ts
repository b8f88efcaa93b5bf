import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

/**
 * Packs the files below a folder whose relative path passes `isKept`. The format is one JSON line of
 * `[path, length]` pairs, then the files' bytes. It is compressed as a whole, so data that several nodes
 * share is stored once.
 */
export function packFolder(folder: string, isKept: (path: string) => boolean = () => true): Uint8Array {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1))
    .filter(isKept)
    .sort()
    .map((path) => ({ path, bytes: readFileSync(join(folder, path)) }));
  const lengths = JSON.stringify(files.map(({ path, bytes }) => [path, bytes.length]));
  const whole = Buffer.concat([Buffer.from(`${lengths}\n`), ...files.map(({ bytes }) => bytes)]);
  return compress(whole);
}

export function compress(bytes: Uint8Array): Uint8Array {
  return brotliCompressSync(bytes, {
    params: {
      [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS,
      [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length,
    },
  });
}

/** Unpacks the result of `packFolder` into a folder, which is created if needed. */
export function unpackFolder(archive: Uint8Array, folder: string): void {
  const whole = brotliDecompressSync(archive);
  let at = whole.indexOf('\n') + 1;
  for (const [path, length] of JSON.parse(whole.toString('utf8', 0, at)) as [string, number][]) {
    const file = join(folder, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, whole.subarray(at, at + length));
    at += length;
  }
}
