/* Small media files for upload tests, built byte by byte. */

import { crc32, deflateSync } from 'node:zlib';

/** A WAV file with twenty seconds of silence. */
export function silence(): Buffer {
  const rate = 8_000;
  // Each sample is one unsigned byte, so silence is the middle value.
  const samples = Buffer.alloc(20 * rate, 0x80);

  const header = Buffer.alloc(44);
  header.write('RIFF');
  header.writeUInt32LE(36 + samples.length, 4);
  header.write('WAVEfmt ', 8);

  // The format: its length, PCM, one channel, samples and bytes per second, bytes and bits per sample.
  header.writeUInt32LE(16, 16);
  header.writeUInt16LE(1, 20);
  header.writeUInt16LE(1, 22);
  header.writeUInt32LE(rate, 24);
  header.writeUInt32LE(rate, 28);
  header.writeUInt16LE(1, 32);
  header.writeUInt16LE(8, 34);

  header.write('data', 36);
  header.writeUInt32LE(samples.length, 40);
  return Buffer.concat([header, samples]);
}

/** The location in `withPhoneExif`, as text, so that a test can search a file for it. */
export const LATITUDE = 'N 52 31 12';

/** Adds the Exif data of a phone that is held upright to a JPEG: a rotation by 90°, and a GPS latitude. */
export function withPhoneExif(jpeg: Buffer): Buffer {
  const tiff = Buffer.alloc(80);
  /** Writes a table's entry, except for its value, which follows at `at + 8`. */
  const entry = (at: number, tag: number, type: number, count: number): void => {
    tiff.writeUInt16BE(tag, at);
    tiff.writeUInt16BE(type, at + 2);
    tiff.writeUInt32BE(count, at + 4);
  };

  // The header: big-endian, the magic number, and the offset of the first table.
  tiff.write('MM');
  tiff.writeUInt16BE(42, 2);
  tiff.writeUInt32BE(8, 4);

  // That table has two entries: the orientation (6 is a turn by 90°), and the offset of the GPS table.
  tiff.writeUInt16BE(2, 8);
  entry(10, 0x0112, 3, 1);
  tiff.writeUInt16BE(6, 18);
  entry(22, 0x8825, 4, 1);
  tiff.writeUInt32BE(40, 30);

  // The GPS table has one entry: the latitude, as text at offset 60.
  tiff.writeUInt16BE(1, 40);
  entry(42, 2, 2, LATITUDE.length);
  tiff.writeUInt32BE(60, 50);
  tiff.write(LATITUDE, 60);

  // The block becomes an APP1 segment, directly after the two bytes that start a JPEG.
  const exif = Buffer.concat([Buffer.from('Exif\0\0'), tiff]);
  const marker = Buffer.from([0xff, 0xe1, 0, 2 + exif.length]);
  return Buffer.concat([jpeg.subarray(0, 2), marker, exif, jpeg.subarray(2)]);
}

/** A grey picture, as a PNG. */
export function picture(width = 48, height = 32): Buffer {
  /** A PNG chunk: the length, the name, the content, and a checksum of the last two. */
  const chunk = (name: string, content: Buffer): Buffer => {
    const body = Buffer.concat([Buffer.from(name), content]);
    const numbers = Buffer.alloc(8);
    numbers.writeUInt32BE(content.length, 0);
    numbers.writeUInt32BE(crc32(body), 4);
    return Buffer.concat([numbers.subarray(0, 4), body, numbers.subarray(4)]);
  };

  // The header has the width, the height, and 8 bits of grey. Each row starts with a 0, for "no filter".
  const header = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0]);
  header.writeUInt32BE(width, 0);
  header.writeUInt32BE(height, 4);
  const rows = Buffer.concat(
    Array.from({ length: height }, () => Buffer.concat([Buffer.alloc(1), Buffer.alloc(width, 99)])),
  );
  return Buffer.concat([
    Buffer.from('\x89PNG\r\n\x1a\n', 'latin1'),
    chunk('IHDR', header),
    chunk('IDAT', deflateSync(rows)),
    chunk('IEND', Buffer.alloc(0)),
  ]);
}
