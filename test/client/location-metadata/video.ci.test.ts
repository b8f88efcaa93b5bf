/*
 * Before an upload, `withoutVideoLocation` erases the location from an MP4 file. Such a file is a tree of
 * boxes, each with a 4-byte length and a 4-byte name. `mdat` holds the media data, `moov` the metadata and
 * the tracks (`trak`), and `free` is padding. The tests build small files as latin1 strings.
 */

import { describe, expect, it } from 'vitest';
import { withoutVideoLocation } from '../../../src/client/location-metadata/video.ts';

const box = (name: string, content: string): string => {
  const header = Buffer.alloc(8);
  header.writeUInt32BE(8 + content.length);
  header.write(name, 4);
  return header.toString('latin1') + content;
};
const video = (...boxes: readonly string[]): Blob => new Blob([Buffer.from(boxes.join(''), 'latin1')]);
const textOf = async (blob: Blob): Promise<string> =>
  Buffer.from(await blob.arrayBuffer()).toString('latin1');

/** Media data that happens to look like a location, and must not change. */
const MEDIA_DATA = box('mdat', 'pictures +11.1111+011.1111/');

describe('withoutVideoLocation', () => {
  it.each([
    '+52.5200+013.4050/',
    '+52.5200+013.4050+034.000/',
    '-3351-07040/',
    '+40.20361-075.00417CRSWGS_84/',
  ])('blanks the ISO 6709 location %s and changes nothing else', async (location) => {
    const cleaned = await textOf(
      await withoutVideoLocation(video(MEDIA_DATA, box('moov', `Phone ${location} 2026`))),
    );
    expect(cleaned).toBe(MEDIA_DATA + box('moov', `Phone ${' '.repeat(location.length)} 2026`));
  });

  it('replaces a binary location box (loci) with padding', async () => {
    const location = box('loci', '\0\0\0\0\x15\xc7Berlin\0\0\0\x0d\x67\xae\0\x34\x85\x1e\0\0\0\0earth\0\0');
    const cleaned = await textOf(
      await withoutVideoLocation(video(MEDIA_DATA, box('moov', `Phone ${location} 2026`))),
    );
    const padding = box('free', '\0'.repeat(location.length - 8));
    expect(cleaned).toBe(MEDIA_DATA + box('moov', `Phone ${padding} 2026`));
  });

  describe('GPS tracks of action cameras and drones', () => {
    const uint32s = (...values: readonly number[]): string =>
      values
        .map((value) => {
          const bytes = Buffer.alloc(4);
          bytes.writeUInt32BE(value);
          return bytes.toString('latin1');
        })
        .join('');
    /**
     * A track with samples of these sizes: two in the first chunk, and one in each later chunk. `handler` is
     * the track's type, such as `vide` for video. Its tables are `stco` or `co64` (the chunks' file offsets),
     * `stsc` (samples per chunk) and `stsz` (sample sizes).
     */
    const track = (
      handler: string,
      sizes: readonly number[],
      chunkOffsets: readonly number[],
      is64Bit = false,
    ): string => {
      const starts = is64Bit
        ? box('co64', uint32s(0, chunkOffsets.length, ...chunkOffsets.flatMap((offset) => [0, offset])))
        : box('stco', uint32s(0, chunkOffsets.length, ...chunkOffsets));

      // Each table starts with a version of 0. `stsc` has two rows of (first chunk, samples per chunk,
      // format). In `stsz`, a common size of 0 means that the sizes are listed.
      const samples =
        box('stsc', uint32s(0, 2, 1, 2, 1, 2, 1, 1)) +
        box('stsz', uint32s(0, 0, sizes.length, ...sizes)) +
        starts;
      const media =
        box('hdlr', `${uint32s(0, 0)}${handler}${uint32s(0, 0, 0)}`) + box('minf', box('stbl', samples));
      return box('trak', box('mdia', media));
    };
    /** Video frames interleaved with location samples. The data starts at offset 8, after the box header. */
    const interleavedData = box('mdat', 'PICTURE59.9N10.7EPICTURE60.0N');
    /** The two words "PICTURE". A second sample of 0 bytes fills the first chunk. */
    const videoTrack = track('vide', [7, 0, 7], [8, 25]);
    /** Three samples of five bytes: "59.9N" and "10.7E" from offset 15, and "60.0N" at 32. */
    const locationTrack = (handler: string, is64Bit = false): string =>
      track(handler, [5, 5, 5], [15, 32], is64Bit);

    it.each([false, true])('are erased while the video track stays (64-bit offsets: %s)', async (is64Bit) => {
      // The track types that can carry locations. A text track counts only if it mentions GPS.
      for (const handler of ['meta', 'camm', 'text']) {
        const mediaData = handler === 'text' ? interleavedData.replaceAll('59.9N', 'GPS59') : interleavedData;
        const cleaned = await textOf(
          await withoutVideoLocation(
            video(mediaData, box('moov', videoTrack + locationTrack(handler, is64Bit))),
          ),
        );

        expect(cleaned.slice(0, interleavedData.length)).toBe(
          interleavedData.replace('59.9N10.7E', '\0'.repeat(10)).replace('60.0N', '\0'.repeat(5)),
        );

        // The location track has become padding of the same length.
        expect(cleaned.match(/trak|free/g)).toEqual(['trak', 'free']);
        expect(cleaned).toHaveLength(
          Buffer.from(mediaData + box('moov', videoTrack + locationTrack(handler, is64Bit)), 'latin1').length,
        );
      }
    });

    it('are erased if the metadata precedes the media data, but ordinary subtitles stay', async () => {
      // With the metadata in front, the samples' offsets grow by its length.
      const metadata = (shift: number): string =>
        box('moov', videoTrack + track('meta', [5, 5, 5], [15 + shift, 32 + shift]));
      const cleaned = await textOf(
        await withoutVideoLocation(video(metadata(metadata(0).length), interleavedData)),
      );
      expect(cleaned.slice(metadata(0).length)).not.toMatch(/59|10|60/);

      const subtitled = video(interleavedData, box('moov', videoTrack + locationTrack('text')));
      expect(await withoutVideoLocation(subtitled)).toBe(subtitled);
    });

    it('are erased from a track with more chunks than a function call can take as arguments', async () => {
      const chunks = 200_000;
      // Each chunk has one sample of 10 bytes, and all start at offset 15, where "59.9N10.7E" is.
      const offsets = box('stco', uint32s(0, chunks) + uint32s(15).repeat(chunks));
      const samples = box('stsc', uint32s(0, 1, 1, 1, 1)) + box('stsz', uint32s(0, 10, chunks)) + offsets;
      const media = box('hdlr', `${uint32s(0, 0)}meta`) + box('minf', box('stbl', samples));
      const cleaned = await withoutVideoLocation(
        video(interleavedData, box('moov', box('trak', box('mdia', media)))),
      );
      expect(await textOf(cleaned.slice(0, interleavedData.length))).not.toContain('59.9N');
    });

    it('cause no error if their tables point outside the file', async () => {
      // A sample's size and a chunk's offset are too large. The replacement does the same to the first
      // chunk's number of samples.
      const oversizedTrack = track('meta', [0xffffffff, 5], [4_000_000_000, 9, 1]).replace(
        uint32s(1, 2, 1),
        uint32s(1, 0xffffffff, 1),
      );
      const whole = video(interleavedData, box('moov', oversizedTrack));
      expect((await withoutVideoLocation(whole)).size).toBe(whole.size);
    });
  });

  it('returns other files, videos without a location and videos cut before its end unchanged', async () => {
    const whole = video(MEDIA_DATA, box('moov', '+52.5200+013.4050/'));
    for (const other of [new Blob(['+52.5200+013.4050/']), new Blob([]), video(box('moov', 'Phone'))])
      expect(await withoutVideoLocation(other)).toBe(other);
    for (let length = 0; length < whole.size; length++) {
      const broken = whole.slice(0, length);
      expect(await withoutVideoLocation(broken)).toBe(broken);
    }
  });
});
