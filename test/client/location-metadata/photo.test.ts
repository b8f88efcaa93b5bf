/*
 * Before an upload, `removePhotoLocation` erases the location from a photo's metadata (Exif, XMP and IPTC) in
 * place. It returns whether it changed anything.
 */

import { crc32 } from 'node:zlib';
import { describe, expect, it, vi } from 'vitest';
import { removePhotoLocation } from '../../../src/client/location-metadata/photo.ts';

const TIFF_BYTES = 120;

/**
 * Builds an Exif (TIFF) block with the camera's name and a latitude of 59°. Tag 0x010f is the camera's make,
 * and tag 0x8825 points to the GPS table at offset 40, whose values end at 84.
 */
function exif(isLittleEndian: boolean): Buffer {
  const tiff = Buffer.alloc(TIFF_BYTES);
  const writeShort = (offset: number, value: number): unknown =>
    isLittleEndian ? tiff.writeUInt16LE(value, offset) : tiff.writeUInt16BE(value, offset);
  const writeLong = (offset: number, value: number): unknown =>
    isLittleEndian ? tiff.writeUInt32LE(value, offset) : tiff.writeUInt32BE(value, offset);
  /** An entry has 12 bytes. Its types are 2 for text, 4 for a 32-bit number, and 5 for a fraction. */
  const writeEntry = (offset: number, tag: number, type: number, count: number, value: number): void => {
    writeShort(offset, tag);
    writeShort(offset + 2, type);
    writeLong(offset + 4, count);
    writeLong(offset + 8, value);
  };

  // The header: byte order, magic number, and the offset of the first table.
  tiff.write(isLittleEndian ? 'II' : 'MM');
  writeShort(2, 42);
  writeLong(4, 8);

  // The first table has two entries.
  writeShort(8, 2);
  writeEntry(10, 0x010f, 2, 6, 90);
  writeEntry(22, 0x8825, 4, 1, 40);

  // The GPS table has one entry: the latitude, as three fractions at offset 60.
  writeShort(40, 1);
  writeEntry(42, 2, 5, 3, 60);
  [59, 1, 54, 1, 30, 1].forEach((value, index) => writeLong(60 + 4 * index, value));

  tiff.write('Nokia', 90);
  return tiff;
}

/** Embeds metadata between other bytes, as in a photo. The prefix imitates the TIFF byte order marks. */
const photoWith = (...parts: readonly Buffer[]): Uint8Array<ArrayBuffer> =>
  new Uint8Array(Buffer.concat([Buffer.from('MM, II and other bytes'), ...parts, Buffer.from('pixels')]));

const textOf = (photo: Uint8Array): string => Buffer.from(photo).toString('latin1');

describe('removePhotoLocation', () => {
  it.each([true, false])(
    'erases the Exif GPS data and nothing else (little-endian: %s)',
    (isLittleEndian) => {
      const photo = photoWith(exif(isLittleEndian));
      const length = photo.length;
      expect(removePhotoLocation(photo)).toBe(true);

      // The GPS table and its values take the bytes 40 to 84 of the Exif block, which follows the prefix.
      const start = 'MM, II and other bytes'.length;
      expect(Buffer.from(photo.subarray(start + 40, start + 84)).every((byte) => byte === 0)).toBe(true);
      expect(Buffer.from(photo).toString('latin1')).toMatch(/Nokia.*pixels$/s);
      expect(photo).toHaveLength(length);

      // A second pass finds nothing left to erase.
      expect(removePhotoLocation(photo)).toBe(false);
    },
  );

  it('blanks the GPS attributes and elements in XMP', () => {
    const xmp =
      '<x:xmpmeta exif:GPSLatitude="59,54.5N" tiff:Make="Nokia"><exif:GPSLongitude>10,44E</exif:GPSLongitude></x:xmpmeta>';
    const photo = photoWith(Buffer.from(xmp));
    expect(removePhotoLocation(photo)).toBe(true);
    const remaining = Buffer.from(photo).toString('latin1');
    expect(remaining).toContain('exif:GPSLatitude="        " tiff:Make="Nokia"');
    expect(remaining).not.toContain('10,44E');
  });

  it.each([
    [
      'of drones',
      'drone-dji:GpsLatitude="+59.9" drone-dji:GpsLongtitude="+10.7" drone-dji:AbsoluteAltitude=\'+20\'',
    ],
    ['of IPTC', 'Iptc4xmpCore:Location="Majorstuen" photoshop:City="Oslo" photoshop:Country="Norway"'],
  ])('blanks the XMP location attributes %s', (_, attributes) => {
    const photo = photoWith(
      Buffer.from(`<x:xmpmeta><rdf:Description tiff:Make="Nokia" ${attributes}/></x:xmpmeta>`),
    );
    const original = textOf(photo);
    expect(removePhotoLocation(photo)).toBe(true);
    const remaining = textOf(photo);
    expect(remaining).toContain('<rdf:Description tiff:Make="Nokia" ');
    expect(remaining).not.toMatch(/59|10|20|Oslo|Norway|Majorstuen/);

    // Nothing around the attributes has changed or moved.
    const start = original.indexOf(attributes);
    expect(remaining.slice(0, start)).toBe(original.slice(0, start));
    expect(remaining.slice(start + attributes.length)).toBe(original.slice(start + attributes.length));
  });

  it('blanks nested XMP location elements, and keeps the other text', () => {
    const location = `<Iptc4xmpExt:LocationShown><rdf:Bag><rdf:li Iptc4xmpExt:City="Oslo"><Iptc4xmpExt:LocationName><rdf:Alt><rdf:li xml:lang="x-default">Frogner park</rdf:li></rdf:Alt></Iptc4xmpExt:LocationName></rdf:li></rdf:Bag></Iptc4xmpExt:LocationShown>`;
    const title = '<dc:title>My holiday</dc:title>';
    const first = `<x:xmpmeta>${title}</x:xmpmeta>`;
    const photo = photoWith(Buffer.from(`${first}<x:xmpmeta>${location}${title}</x:xmpmeta>`));
    expect(removePhotoLocation(photo)).toBe(true);
    const remaining = textOf(photo);
    expect(remaining).not.toMatch(/Oslo|Frogner/);
    expect(remaining.match(/My holiday/g)).toHaveLength(2);
    expect(remaining).toContain('xml:lang="x-default"');
  });

  it('erases the IPTC city and country, and keeps the other fields', () => {
    // IPTC datasets: 5 is the title, 80 the author, 90 the city and 101 the country.
    const field = (dataset: number, text: string): Buffer =>
      Buffer.concat([Buffer.from([0x1c, 2, dataset, 0, text.length]), Buffer.from(text)]);
    const fields = Buffer.concat([
      field(5, 'Title'),
      field(90, 'Oslo'),
      field(101, 'Norway'),
      field(80, 'Ann'),
    ]);

    // The fields are inside a Photoshop resource (8BIM), whose name is padded to an even length.
    for (const name of ['', 'odd', 'even']) {
      const paddedName = Buffer.from([
        name.length,
        ...Buffer.from(name),
        ...(name.length % 2 === 0 ? [0] : []),
      ]);
      const length = Buffer.from([0, 0, 0, fields.length]);
      const photo = photoWith(Buffer.from('8BIM\u0004\u0004'), paddedName, length, fields);
      expect(removePhotoLocation(photo)).toBe(true);
      expect(textOf(photo)).toMatch(/Title.*Ann/s);
      expect(textOf(photo)).not.toMatch(/Oslo|Norway/);
      expect(removePhotoLocation(photo)).toBe(false);
    }
  });

  it('erases compressed Exif and XMP chunks in a PNG, and keeps the checksums valid', () => {
    /** A PNG chunk: the length, the type, the content, and a checksum of the last two. */
    const chunk = (type: string, content: string): Buffer => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(content.length);
      const body = Buffer.from(type + content, 'latin1');
      const sum = Buffer.alloc(4);
      sum.writeUInt32BE(crc32(body));
      return Buffer.concat([length, body, sum]);
    };

    // The PNG signature, a title, and two chunks in which "packed" stands for compressed metadata.
    const png = new Uint8Array(
      Buffer.concat([
        Buffer.from('89504e470d0a1a0a', 'hex'),
        chunk('tEXt', 'Title\0My holiday'),
        chunk('zTXt', 'Raw profile type exif\0\0packed'),
        chunk('iTXt', 'XML:com.adobe.xmp\0\u0001\0\0\0packed'),
      ]),
    );

    expect(removePhotoLocation(png)).toBe(true);
    expect(textOf(png)).toContain('My holiday');
    expect(textOf(png)).not.toMatch(/packed|zTXt|iTXt/);
    expect(removePhotoLocation(png)).toBe(false);

    // After the 8-byte signature, each chunk is a length, a type, the content and a checksum.
    const view = new DataView(png.buffer);
    for (let offset = 8; offset < png.length;) {
      const end = offset + 8 + view.getUint32(offset);
      expect(view.getUint32(end)).toBe(crc32(png.subarray(offset + 4, end)));
      offset = end + 4;
    }
  });

  it('does a bounded amount of work on a file full of Exif headers', () => {
    // Reads stand for work. Each header claims a table with 65,535 entries.
    const read = vi.spyOn(DataView.prototype, 'getUint16');
    const exifHeader = Buffer.from('49492a0008000000ffff', 'hex');
    removePhotoLocation(new Uint8Array(Buffer.alloc(2 ** 21, exifHeader)));
    expect(read.mock.calls.length).toBeLessThan(1_000_000);
    read.mockRestore();
  });

  it('does not throw on a truncated photo', () => {
    const whole = photoWith(exif(true));
    for (let length = 0; length < whole.length; length++)
      expect(() => removePhotoLocation(whole.slice(0, length))).not.toThrow();
  });
});
