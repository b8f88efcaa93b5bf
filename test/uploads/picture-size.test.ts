/*
 * The size that `inspectBytes` reports must cover everything that a decoder would draw, or else be unknown
 * (null), so that a small header cannot hide a huge picture.
 *
 * In a GIF, the byte 2c starts a frame, 21f9 a control block and 21fe a comment, and 3b is the trailer that
 * ends the file. The fixtures use 3b as filler to catch a parser that stops early. A JPEG starts with ffd8.
 * One with a multi-picture segment may be followed by a gain map, a second picture for HDR displays.
 */

import { describe, expect, it } from 'vitest';
import { inspectBytes } from '../../src/uploads/file-look.ts';

const hex = (text: string): Buffer => Buffer.from(text, 'hex');
/** The values as little-endian 16-bit integers. */
const shorts = (...values: readonly number[]): Buffer =>
  Buffer.from(values.flatMap((value) => [value & 255, value >> 8]));

/** A GIF of 16 by 16 pixels. Its color table consists of trailer bytes. */
const gif = (...blocks: readonly Buffer[]): Buffer =>
  Buffer.concat([Buffer.from('GIF89a'), shorts(16, 16), hex('8000003b3b3b3b3b3b'), ...blocks, hex('3b')]);
/** A frame with its own color table. */
const frame = (width: number, height: number, left = 0, top = 0): Buffer =>
  Buffer.concat([hex('2c'), shorts(left, top, width, height), hex('803b3b3b3b3b3b02023b3b013b00')]);
const CONTROL_BLOCK = hex('21f9043b3b3b3b00');
const SMALL_FRAME = frame(16, 16);
const LARGE_FRAME = frame(4_096, 2_048);

/** A square JPEG up to its dimensions. `segments` are hex digits to insert before them. */
const jpeg = (side: number, segments = ''): Buffer =>
  hex(`ffd8${segments}ffc0001108${side.toString(16).padStart(4, '0').repeat(2)}03012200021101031101`);
const MULTI_PICTURE = `ffe20006${Buffer.from('MPF\0').toString('hex')}`;

async function sizeOf(...parts: readonly Buffer[]): Promise<readonly (number | null)[]> {
  const { width, height } = await inspectBytes(Buffer.concat(parts));
  return [width, height];
}

describe('the size of a GIF', () => {
  it.each([
    ['a first frame beyond the header', gif(LARGE_FRAME), [4_096, 2_048]],
    [
      'a later frame beyond the header',
      gif(CONTROL_BLOCK, SMALL_FRAME, CONTROL_BLOCK, LARGE_FRAME, SMALL_FRAME),
      [4_096, 2_048],
    ],
    // The frame ends at 4,080 + 16 and 2,032 + 16.
    ['a frame at an offset', gif(frame(16, 16, 4_080, 2_032)), [4_096, 2_048]],
    ['a frame after stray bytes', gif(SMALL_FRAME, hex('0001'), LARGE_FRAME), [4_096, 2_048]],
    // The header and color table have 19 bytes, and the frame's descriptor has 10.
    ['a frame without data', gif(LARGE_FRAME).subarray(0, 29), [4_096, 2_048]],
  ])('includes %s', async (_, bytes, size) => {
    expect(await sizeOf(bytes)).toEqual(size);
  });

  it('is that of the header if all frames fit, wherever the file is cut off', async () => {
    // The large frame appears only inside a comment and after the trailer, where no decoder draws it.
    const comment = Buffer.concat([hex('21fe'), Buffer.from([LARGE_FRAME.length]), LARGE_FRAME, hex('00')]);
    const bytes = Buffer.concat([
      gif(comment, CONTROL_BLOCK, frame(8, 8, 8, 8), CONTROL_BLOCK, SMALL_FRAME),
      LARGE_FRAME,
    ]);
    // The first 10 bytes are the signature and the size.
    for (let length = 10; length <= bytes.length; length++)
      expect(await sizeOf(bytes.subarray(0, length))).toEqual([16, 16]);
  });

  it('is unknown after a short control block, whose end decoders disagree about', async () => {
    expect(await sizeOf(gif(hex('21f90100003b0000'), LARGE_FRAME))).toEqual([null, null]);
  });

  it.each(['00', '21fe00', '21fe0101', SMALL_FRAME.toString('hex')])(
    'is found despite 512 KiB of the repeated block %s',
    async (block) => {
      expect(await sizeOf(gif(LARGE_FRAME, Buffer.alloc(512 * 1_024, block, 'hex')))).toEqual([4_096, 2_048]);
    },
  );
});

describe('the size of a JPEG', () => {
  it('is that of the photo if its gain map is no larger, or if it only has a thumbnail', async () => {
    expect(await sizeOf(jpeg(64, MULTI_PICTURE), jpeg(16), jpeg(64))).toEqual([64, 64]);
    expect(await sizeOf(jpeg(64), jpeg(160))).toEqual([64, 64]);
  });

  it('is unknown if its gain map is larger, or may be hidden among many', async () => {
    expect(await sizeOf(jpeg(64, MULTI_PICTURE), jpeg(4_096))).toEqual([null, null]);
    const starts = Buffer.alloc(512 * 1_024, 'ffd8', 'hex');
    expect(await sizeOf(jpeg(64, MULTI_PICTURE), starts)).toEqual([null, null]);
  });
});
