import { describe, expect, it } from 'vitest';
import { withoutVideoLocation } from '../../src/client/location-metadata/video.ts';

const box = (name: string, content: string): string => {
  const header = Buffer.alloc(8);
  header.writeUInt32BE(8 + content.length);
  header.write(name, 4);
  return header.toString('latin1') + content;
};
const film = (...boxes: readonly string[]): Blob => new Blob([Buffer.from(boxes.join(''), 'latin1')]);
const textOf = async (blob: Blob): Promise<string> =>
  Buffer.from(await blob.arrayBuffer()).toString('latin1');

const PICTURES = box('mdat', 'pictures +11.1111+011.1111/');

describe('where a film was made', () => {
  it.each([
    '+52.5200+013.4050/',
    '+52.5200+013.4050+034.000/',
    '-3351-07040/',
    '+40.20361-075.00417CRSWGS_84/',
  ])('is removed, and nothing else is: %s', async (place) => {
    const sent = await textOf(await withoutVideoLocation(film(PICTURES, box('moov', `Phone ${place} 2026`))));
    expect(sent).toBe(PICTURES + box('moov', `Phone ${' '.repeat(place.length)} 2026`));
  });

  it('is removed where it stands in numbers', async () => {
    const place = box('loci', '\0\0\0\0\x15\xc7Berlin\0\0\0\x0d\x67\xae\0\x34\x85\x1e\0\0\0\0earth\0\0');
    const sent = await textOf(await withoutVideoLocation(film(PICTURES, box('moov', `Phone ${place} 2026`))));
    const nothing = box('free', '\0'.repeat(place.length - 8));
    expect(sent).toBe(PICTURES + box('moov', `Phone ${nothing} 2026`));
  });

  describe('is removed with the tracks of action cameras and drones', () => {
    const long = (...values: readonly number[]): string =>
      values
        .map((value) => {
          const bytes = Buffer.alloc(4);
          bytes.writeUInt32BE(value);
          return bytes.toString('latin1');
        })
        .join('');
    /** A track with samples of these lengths, two in the first chunk and one in each further one. */
    const track = (
      handler: string,
      sizes: readonly number[],
      chunks: readonly number[],
      isLong = false,
    ): string => {
      const starts = isLong
        ? box('co64', long(0, chunks.length, ...chunks.flatMap((at) => [0, at])))
        : box('stco', long(0, chunks.length, ...chunks));
      const samples =
        box('stsc', long(0, 2, 1, 2, 1, 2, 1, 1)) + box('stsz', long(0, 0, sizes.length, ...sizes)) + starts;
      const media =
        box('hdlr', `${long(0, 0)}${handler}${long(0, 0, 0)}`) + box('minf', box('stbl', samples));
      return box('trak', box('mdia', media));
    };
    /** Picture, place, place, picture, place: the first eight bytes are the header of the box. */
    const recorded = box('mdat', 'PICTURE59.9N10.7EPICTURE60.0N');
    const pictures = track('vide', [7, 0, 7], [8, 25]);

    it.each([false, true])('and picture and sound stay (64 bits: %s)', async (isLong) => {
      for (const handler of ['meta', 'camm', 'text']) {
        const says = handler === 'text' ? recorded.replaceAll('59.9N', 'GPS59') : recorded;
        const sent = await textOf(
          await withoutVideoLocation(
            film(says, box('moov', pictures + track(handler, [5, 5, 5], [15, 32], isLong))),
          ),
        );
        expect(sent.slice(0, recorded.length)).toBe(
          recorded.replace('59.9N10.7E', '\0'.repeat(10)).replace('60.0N', '\0'.repeat(5)),
        );
        expect(sent.match(/trak|free/g)).toEqual(['trak', 'free']);
        expect(sent).toHaveLength(
          Buffer.from(says + box('moov', pictures + track(handler, [5, 5, 5], [15, 32], isLong)), 'latin1')
            .length,
        );
      }
    });

    it('also where the notes come first, and subtitles of people stay', async () => {
      const notes = (shift: number): string =>
        box('moov', pictures + track('meta', [5, 5, 5], [15 + shift, 32 + shift]));
      const sent = await textOf(await withoutVideoLocation(film(notes(notes(0).length), recorded)));
      expect(sent.slice(notes(0).length)).not.toMatch(/59|10|60/);
      const subtitled = film(recorded, box('moov', pictures + track('text', [5, 5, 5], [15, 32])));
      expect(await withoutVideoLocation(subtitled)).toBe(subtitled);
    });

    it('also from a track with more chunks than a call takes arguments', async () => {
      const chunks = 200_000;
      const offsets = box('stco', long(0, chunks) + long(15).repeat(chunks));
      const samples = box('stsc', long(0, 1, 1, 1, 1)) + box('stsz', long(0, 10, chunks)) + offsets;
      const media = box('hdlr', `${long(0, 0)}meta`) + box('minf', box('stbl', samples));
      const sent = await withoutVideoLocation(film(recorded, box('moov', box('trak', box('mdia', media)))));
      expect(await textOf(sent.slice(0, recorded.length))).not.toContain('59.9N');
    });

    it('and tables that point anywhere end nothing', async () => {
      const huge = track('meta', [0xffffffff, 5], [4_000_000_000, 9, 1]).replace(
        long(1, 2, 1),
        long(1, 0xffffffff, 1),
      );
      const whole = film(recorded, box('moov', huge));
      expect((await withoutVideoLocation(whole)).size).toBe(whole.size);
    });
  });

  it('is not looked for in what is no film, or a broken one', async () => {
    const whole = film(PICTURES, box('moov', '+52.5200+013.4050/'));
    for (const other of [new Blob(['+52.5200+013.4050/']), new Blob([]), film(box('moov', 'Phone'))])
      expect(await withoutVideoLocation(other)).toBe(other);
    for (let length = 0; length < whole.size; length++) {
      const broken = whole.slice(0, length);
      expect(await withoutVideoLocation(broken)).toBe(broken);
    }
  });
});
