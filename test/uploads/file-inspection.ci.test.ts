/*
 * Detection of an uploaded file's type and picture size. `inspectBytes` does the work, and `FileInspector`
 * runs it in a worker thread, because a malformed file may make a parser hang. The helpers build parts of a
 * HEIC file: `ispe` is the box with an image's size, and `irot` the one with its rotation in quarter turns.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import { inspectBytes } from '../../src/uploads/file-look.ts';
import { FileInspector } from '../../src/uploads/file-inspector.ts';
import { startInspector } from '../../src/node/node-files.ts';
import { withPhoneExif } from '../web/media-bytes.ts';
import { randomRuns } from '../support/test-depth.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { box, heic, irot, ispe } from './heic-bytes.ts';

/** The start of a 600 by 400 JPEG, up to its dimensions. */
const JPEG = Buffer.from(
  'ffd8ffe000104a46494600010100000100010000ffc0001108019002580301220002110103110100',
  'hex',
);
const UNKNOWN_FILE = { type: 'application/octet-stream', width: null, height: null };

describe('inspectBytes', () => {
  it('swaps width and height of a JPEG with a rotated orientation', async () => {
    const upright = { type: 'image/jpeg', width: 600, height: 400 };
    expect(await inspectBytes(JPEG)).toEqual(upright);
    // `withPhoneExif` adds the metadata of a phone's photo, which includes a rotation by 90 degrees.
    expect(await inspectBytes(withPhoneExif(JPEG))).toEqual({ ...upright, width: 400, height: 600 });
  });

  it('returns the full size of a tiled HEIC photo, after rotation', async () => {
    // The file lists the sizes of a tile, of the whole photo, and of a thumbnail.
    const tiles = [ispe(512, 512), ispe(4_032, 3_024), ispe(320, 240)];
    expect(await inspectBytes(heic(tiles))).toEqual({ type: 'image/heic', width: 4_032, height: 3_024 });
    for (const quarterTurns of [1, 3])
      expect(await inspectBytes(heic([...tiles, irot(quarterTurns)]))).toEqual({
        type: 'image/heic',
        width: 3_024,
        height: 4_032,
      });
    expect(await inspectBytes(heic([...tiles, irot(2)]))).toMatchObject({ width: 4_032, height: 3_024 });
  });

  it.each([
    // Each is the header of a picture of 600 by 400, in one of WebP's three formats.
    ['photo', '52494646000010005745425056503820000010003001009d012a58029001'],
    ['drawing', '5249464600001000574542505650384c000010002f57c263000000000000'],
    ['animation', '524946460000100057454250565038580a000000020000005702008f0100'],
  ])('reads the size of a large WebP %s from its first bytes', async (_, hex) => {
    const start = new Uint8Array(1_000);
    start.set(Buffer.from(hex, 'hex'));
    expect(await inspectBytes(start)).toEqual({ type: 'image/webp', width: 600, height: 400 });
  });

  it('returns no size for an empty file or an SVG, and does not throw on a truncated JPEG', async () => {
    expect(await inspectBytes(Buffer.alloc(0))).toEqual(UNKNOWN_FILE);
    expect(await inspectBytes(Buffer.from('<svg onload="alert(1)">'))).toEqual({
      ...UNKNOWN_FILE,
      type: 'text/plain',
    });
    for (let length = 0; length < JPEG.length; length++)
      await expect(inspectBytes(JPEG.subarray(0, length))).resolves.toBeDefined();
  });
});

describe('FileInspector with malformed files', () => {
  const folder = temporaryFolder();
  let inspector = new FileInspector(startInspector);
  afterEach(() => inspector.close());

  const inspect = (bytes: Uint8Array) => {
    writeFileSync(join(folder, 'file'), bytes);
    return inspector.inspect(join(folder, 'file'));
  };

  it('does not loop on a zero-length entry in an ICNS or HEIC file', async () => {
    inspector = new FileInspector(startInspector);
    /** An ICNS header, and one entry whose length is 0. */
    const icon = Buffer.from('69636e730000001049434e2300000000', 'hex');
    expect(await inspect(icon)).toMatchObject({ width: null, height: null });

    // A box starts with its length, which is overwritten with 0.
    const empty = ispe(600, 400);
    empty.writeUInt32BE(0, 0);
    expect(await inspect(heic([empty]))).toMatchObject({ width: null });

    // The inspector still works afterwards.
    expect(await inspect(JPEG)).toEqual({ type: 'image/jpeg', width: 600, height: 400 });
  });

  it('replaces a worker thread that hangs or throws, and inspects the next file', async () => {
    const hanging = `require('node:worker_threads').parentPort.on('message', (bytes) => { for (;;); });`;
    const throwing = `require('node:worker_threads').parentPort.on('message', () => { throw new Error('broken'); });`;
    const working = `require('node:worker_threads').parentPort.on('message', () => { require('node:worker_threads').parentPort.postMessage('seen'); });`;
    const workerScripts = [hanging, throwing, working];
    // Each new worker runs the next script. The last argument shortens the timeout.
    inspector = new FileInspector(() => new Worker(workerScripts.shift() ?? '', { eval: true }), 1);
    expect(await inspect(JPEG)).toEqual(UNKNOWN_FILE);
    expect(await inspect(JPEG)).toEqual(UNKNOWN_FILE);
    expect(await inspect(JPEG)).toBe('seen');
  });

  it('returns a type for random bytes after any known file signature (property)', async () => {
    const signatures = [
      'icns',
      'GIF89a',
      'BM',
      'II*\0',
      'ID3',
      'OggS',
      'PK\x03\x04',
      'RIFF\xff\xff\0\0WEBPVP8X',
    ];
    const starts = [
      ...signatures.map((signature) => Buffer.from(signature, 'latin1')),
      heic([]),
      JPEG,
      // The starts of a PNG, a WebM video and an AVIF picture.
      Buffer.from('89504e470d0a1a0a0000000d49484452000000010000000108060000001f15c489', 'hex'),
      Buffer.from('\x1a\x45\xdf\xa3', 'latin1'),
      box('ftyp', Buffer.from('avif\0\0\0\0avif')),
    ];

    // A part is random bytes, or the header of a box with a known name and an extreme length.
    const lengths = fc.constantFrom(0, 1, 7, 8, 255, 0x7fff, 0xffff, 0x7fffffff, 0xffffffff);
    const part = fc.oneof(
      fc.uint8Array({ maxLength: 40 }),
      fc
        .tuple(lengths, fc.constantFrom('meta', 'iprp', 'ipco', 'ispe', 'irot', 'ICN#', 'Exif'))
        .map(([length, name]) => {
          const header = Buffer.alloc(8);
          header.writeUInt32BE(length);
          header.write(name, 4);
          return header;
        }),
    );
    inspector = new FileInspector(startInspector);
    await fc.assert(
      fc.property(
        fc.constantFrom(...starts),
        fc.array(part, { maxLength: 12 }),
        fc.integer({ min: 1, max: 2_000 }),
        async (start, parts, repetitions) => {
          const body = Buffer.concat(parts);
          const info = await inspect(Buffer.concat([start, ...Array<Buffer>(repetitions).fill(body)]));
          expect(info.type).toMatch(/^[a-z]+\/.+/);
        },
      ),
      { numRuns: randomRuns(2_000) },
    );
  });
});
