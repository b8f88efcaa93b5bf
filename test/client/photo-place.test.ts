import { crc32 } from 'node:zlib';
import { describe, expect, it, vi } from 'vitest';
import { removePhotoLocation } from '../../src/client/location-metadata/photo.ts';

const TIFF_BYTES = 120;

/** Exif as a camera writes it, with a latitude of 59° and the name of the camera. */
function exif(isLittle: boolean): Buffer {
  const tiff = Buffer.alloc(TIFF_BYTES);
  const short = (at: number, value: number): unknown =>
    isLittle ? tiff.writeUInt16LE(value, at) : tiff.writeUInt16BE(value, at);
  const long = (at: number, value: number): unknown =>
    isLittle ? tiff.writeUInt32LE(value, at) : tiff.writeUInt32BE(value, at);
  const entry = (at: number, tag: number, type: number, count: number, value: number): void => {
    short(at, tag);
    short(at + 2, type);
    long(at + 4, count);
    long(at + 8, value);
  };
  tiff.write(isLittle ? 'II' : 'MM');
  short(2, 42);
  long(4, 8);
  short(8, 2);
  entry(10, 0x010f, 2, 6, 90);
  entry(22, 0x8825, 4, 1, 40);
  short(40, 1);
  entry(42, 2, 5, 3, 60);
  [59, 1, 54, 1, 30, 1].forEach((value, place) => long(60 + 4 * place, value));
  tiff.write('Nokia', 90);
  return tiff;
}

const around = (...parts: readonly Buffer[]): Uint8Array<ArrayBuffer> =>
  new Uint8Array(Buffer.concat([Buffer.from('MM, II and other bytes'), ...parts, Buffer.from('pixels')]));

const textOf = (photo: Uint8Array): string => Buffer.from(photo).toString('latin1');

describe('where a photo was taken', () => {
  it.each([true, false])('is removed from Exif, and nothing else is (little-endian: %s)', (isLittle) => {
    const photo = around(exif(isLittle));
    const length = photo.length;
    expect(removePhotoLocation(photo)).toBe(true);
    const start = 'MM, II and other bytes'.length;
    expect(Buffer.from(photo.subarray(start + 40, start + 84)).every((byte) => byte === 0)).toBe(true);
    expect(Buffer.from(photo).toString('latin1')).toMatch(/Nokia.*pixels$/s);
    expect(photo).toHaveLength(length);
    expect(removePhotoLocation(photo)).toBe(false);
  });

  it('is removed from XMP', () => {
    const xmp =
      '<x:xmpmeta exif:GPSLatitude="59,54.5N" tiff:Make="Nokia"><exif:GPSLongitude>10,44E</exif:GPSLongitude></x:xmpmeta>';
    const photo = around(Buffer.from(xmp));
    expect(removePhotoLocation(photo)).toBe(true);
    const left = Buffer.from(photo).toString('latin1');
    expect(left).toContain('exif:GPSLatitude="        " tiff:Make="Nokia"');
    expect(left).not.toContain('10,44E');
  });

  it.each([
    [
      'of drones',
      'drone-dji:GpsLatitude="+59.9" drone-dji:GpsLongtitude="+10.7" drone-dji:AbsoluteAltitude=\'+20\'',
    ],
    ['of IPTC', 'Iptc4xmpCore:Location="Majorstuen" photoshop:City="Oslo" photoshop:Country="Norway"'],
  ])('is removed from the attributes %s', (_, attributes) => {
    const photo = around(
      Buffer.from(`<x:xmpmeta><rdf:Description tiff:Make="Nokia" ${attributes}/></x:xmpmeta>`),
    );
    expect(removePhotoLocation(photo)).toBe(true);
    const left = textOf(photo);
    expect(left).toContain('<rdf:Description tiff:Make="Nokia" ');
    expect(left).not.toMatch(/59|10|20|Oslo|Norway|Majorstuen/);
    expect(left).toHaveLength(textOf(photo).length);
  });

  it('is removed with all that describes the place, and nothing else is', () => {
    const place = `<Iptc4xmpExt:LocationShown><rdf:Bag><rdf:li Iptc4xmpExt:City="Oslo"><Iptc4xmpExt:LocationName><rdf:Alt><rdf:li xml:lang="x-default">Frogner park</rdf:li></rdf:Alt></Iptc4xmpExt:LocationName></rdf:li></rdf:Bag></Iptc4xmpExt:LocationShown>`;
    const title = '<dc:title>My holiday</dc:title>';
    const first = `<x:xmpmeta>${title}</x:xmpmeta>`;
    const photo = around(Buffer.from(`${first}<x:xmpmeta>${place}${title}</x:xmpmeta>`));
    expect(removePhotoLocation(photo)).toBe(true);
    const left = textOf(photo);
    expect(left).not.toMatch(/Oslo|Frogner/);
    expect(left.match(/My holiday/g)).toHaveLength(2);
    expect(left).toContain('xml:lang="x-default"');
  });

  it('is removed from IPTC, and nothing else is', () => {
    const field = (which: number, text: string): Buffer =>
      Buffer.concat([Buffer.from([0x1c, 2, which, 0, text.length]), Buffer.from(text)]);
    const fields = Buffer.concat([
      field(5, 'Title'),
      field(90, 'Oslo'),
      field(101, 'Norway'),
      field(80, 'Ann'),
    ]);
    for (const name of ['', 'odd', 'even']) {
      const named = Buffer.from([name.length, ...Buffer.from(name), ...(name.length % 2 === 0 ? [0] : [])]);
      const length = Buffer.from([0, 0, 0, fields.length]);
      const photo = around(Buffer.from('8BIM\u0004\u0004'), named, length, fields);
      expect(removePhotoLocation(photo)).toBe(true);
      expect(textOf(photo)).toMatch(/Title.*Ann/s);
      expect(textOf(photo)).not.toMatch(/Oslo|Norway/);
      expect(removePhotoLocation(photo)).toBe(false);
    }
  });

  it('is removed from what other programs pack into a PNG', () => {
    const chunk = (type: string, content: string): Buffer => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(content.length);
      const body = Buffer.from(type + content, 'latin1');
      const sum = Buffer.alloc(4);
      sum.writeUInt32BE(crc32(body));
      return Buffer.concat([length, body, sum]);
    };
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
    const view = new DataView(png.buffer);
    for (let at = 8; at < png.length;) {
      const end = at + 8 + view.getUint32(at);
      expect(view.getUint32(end)).toBe(crc32(png.subarray(at + 4, end)));
      at = end + 4;
    }
  });

  it('is looked for in a bounded number of tables, however many a file has', () => {
    const read = vi.spyOn(DataView.prototype, 'getUint16');
    const head = Buffer.from('49492a0008000000ffff', 'hex');
    removePhotoLocation(new Uint8Array(Buffer.alloc(2 ** 21, head)));
    expect(read.mock.calls.length).toBeLessThan(1_000_000);
    read.mockRestore();
  });

  it('is not looked for beyond the end of a broken photo', () => {
    const whole = around(exif(true));
    for (let length = 0; length < whole.length; length++)
      expect(() => removePhotoLocation(whole.slice(0, length))).not.toThrow();
  });
});
