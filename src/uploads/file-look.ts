import { parentPort } from 'node:worker_threads';
import { fileTypeFromBuffer } from 'file-type';
import probe from 'probe-image-size/sync.js';
import { UNKNOWN_FILE_INFO, type FileInfo } from './upload.ts';

/*
 * The worker thread of `FileInspector`, which detects an upload's type and dimensions (`inspectBytes`). It is
 * a thread because a decoder can be slow, or never return.
 *
 * Libraries do the parsing. The WebP, GIF and JPEG functions here cover cases in which the library finds no
 * size, or a smaller one than a browser would decode.
 */

const { avif, bmp, gif, jpeg, png, webp } = probe.parsers;
/** The parsers of picture dimensions, for the types that browsers show. */
const PARSERS = new Map([
  ['image/png', png],
  ['image/apng', png],
  ['image/jpeg', jpegWithGainMap],
  ['image/gif', gifWithFrames],
  ['image/webp', (firstBytes: Uint8Array) => webp(firstBytes) ?? webp(webpHeaderAsFile(firstBytes))],
  ['image/bmp', bmp],
  ['image/avif', avif],
  ['image/heic', avif],
  ['image/heif', avif],
]);
/**
 * Turns the first 30 bytes of a WebP file, which hold its dimensions, into a complete file. The parser
 * otherwise reads to the end to find the orientation, and only the beginning of a large file is available.
 */
function webpHeaderAsFile(firstBytes: Uint8Array): Uint8Array {
  const header = Uint8Array.from(firstBytes.subarray(0, 30));
  const lengths = new DataView(header.buffer);
  // Set the lengths of the RIFF container and of its first chunk, so that both end at byte 30. Each length
  // counts the bytes after its own four: 30 - 8 for the one at offset 4, and 30 - 20 for the one at 16.
  lengths.setUint32(4, 22, true);
  lengths.setUint32(16, 10, true);
  return header;
}

/** The marker bytes of a GIF's blocks, and the regular length of a graphic control extension. */
const GIF = { extension: 0x21, control: 0xf9, controlBytes: 4, frame: 0x2c, trailer: 0x3b };

/**
 * The size of a GIF with all its frames, or null if it is ambiguous. Browsers enlarge the picture for a frame
 * that extends beyond the size in the header.
 */
function gifWithFrames(firstBytes: Uint8Array): ReturnType<typeof gif> {
  const header = gif(firstBytes);
  if (!header) return null;

  const size = { ...header };
  const byte = (at: number): number => firstBytes[at] ?? 0;
  const u16 = (at: number): number => byte(at) + 256 * byte(at + 1);

  // Returns the offset after an optional color table at `at`. Bit 7 of `flags` announces it, and bits 0 to 2
  // give n for its 2^(n+1) colors of 3 bytes.
  const skipColorTable = (flags: number, at: number): number => at + (flags & 0x80 ? 6 << (flags & 7) : 0);

  // The blocks follow the 13-byte header, whose flags are in byte 10.
  for (let at = skipColorTable(byte(10), 13); at < firstBytes.length && byte(at) !== GIF.trailer; at += 1) {
    if (byte(at) === GIF.frame) {
      // After its marker, a frame has its left, top, width and height (two bytes each), and its flags at byte
      // 9. Its color table and one byte of code size come before the data, hence 10 + 1.
      size.width = Math.max(size.width, u16(at + 1) + u16(at + 5));
      size.height = Math.max(size.height, u16(at + 3) + u16(at + 7));
      at = skipColorTable(byte(at + 9), at + 11);
    } else if (byte(at) === GIF.extension) {
      // Decoders disagree about where a short control block ends, so it could hide a frame.
      if (byte(at + 1) === GIF.control && (firstBytes[at + 2] ?? Infinity) < GIF.controlBytes) return null;
      at += 2;
    } else continue;

    // Skips the data, which is a chain of blocks that each start with their length.
    while (byte(at) > 0) at += byte(at) + 1;
  }

  return size;
}

const JPEG_START = Buffer.from('ffd8ff', 'hex');
const MAX_EMBEDDED_PICTURES = 16;

/**
 * The size of a JPEG. Null if it embeds a larger picture, such as a gain map, which browsers decode for HDR
 * screens. Also null if it embeds too many pictures to check.
 */
function jpegWithGainMap(firstBytes: Uint8Array): ReturnType<typeof jpeg> {
  const size = jpeg(firstBytes);
  const bytes = Buffer.from(firstBytes);
  // `MPF` marks a multi-picture file. Each embedded picture begins with its own start marker.
  if (!size || !bytes.includes('MPF\0')) return size;

  for (let count = 0, at = 0; (at = bytes.indexOf(JPEG_START, at + 1)) > 0; count += 1) {
    const { width = 0, height = 0 } = jpeg(firstBytes.subarray(at)) ?? {};
    if (count === MAX_EMBEDDED_PICTURES || Math.max(width, height) > Math.max(size.width, size.height))
      return null;
  }
  return size;
}

/** From this Exif orientation on, width and height are swapped. */
const FIRST_ROTATED_ORIENTATION = 5;

/** Detects the type and dimensions from a file's first bytes. Never throws, whatever the content. */
export async function inspectBytes(firstBytes: Uint8Array): Promise<FileInfo> {
  const type = await detectType(firstBytes);
  return { type, ...detectDimensions(type, firstBytes) };
}

async function detectType(firstBytes: Uint8Array): Promise<string> {
  try {
    const found = await fileTypeFromBuffer(firstBytes);
    return found?.mime.split(';')[0]?.trim() ?? UNKNOWN_FILE_INFO.type;
  } catch {
    return UNKNOWN_FILE_INFO.type;
  }
}

function detectDimensions(type: string, firstBytes: Uint8Array): Pick<FileInfo, 'width' | 'height'> {
  try {
    const { width = 0, height = 0, orientation = 0 } = PARSERS.get(type)?.(firstBytes) ?? {};
    if (!isValidDimension(width) || !isValidDimension(height)) return { width: null, height: null };
    return orientation < FIRST_ROTATED_ORIENTATION ? { width, height } : { width: height, height: width };
  } catch {
    return { width: null, height: null };
  }
}

const isValidDimension = (pixels: number): boolean =>
  Number.isInteger(pixels) && pixels > 0 && pixels < 1_000_000;

parentPort?.on('message', (firstBytes: Uint8Array) => {
  void inspectBytes(firstBytes).then((info) => parentPort?.postMessage(info, []));
});
