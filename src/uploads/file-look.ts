import { parentPort } from 'node:worker_threads';
import { fileTypeFromBuffer } from 'file-type';
import probe from 'probe-image-size/sync.js';
import { looksLikeText } from '../base/looks-like-text.ts';
import { decodeText } from '../base/text-encoding.ts';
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

/** A GIF is a header, followed by blocks. Each block begins with one of these bytes. */
const GIF_MARKER = { extension: 0x21, frame: 0x2c, trailer: 0x3b };

/* The offsets of the fields in each part of a GIF. `end` is where its fixed fields end. */
const GIF_HEADER = { flags: 10, end: 13 };
const GIF_FRAME = { left: 1, top: 3, width: 5, height: 7, flags: 9, end: 10 };
const GIF_EXTENSION = { label: 1, end: 2 };

/** The label and the regular data length of the extension that sets a frame's delay and transparency. */
const GRAPHIC_CONTROL = { label: 0xf9, dataBytes: 4 };
/** A frame's data is preceded by the code size of its compression. */
const CODE_SIZE_BYTES = 1;

/** The size of the optional table of RGB colors that follows a GIF's header or a frame's fields. */
function colorTableBytes(flags: number): number {
  const hasTable = (flags & 0b1000_0000) !== 0;
  const bitsPerPixel = (flags & 0b111) + 1;
  return hasTable ? 3 * (1 << bitsPerPixel) : 0;
}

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

  // A block's data is a chain of pieces that each start with their length. A length of 0 ends it.
  const endOfData = (start: number): number => {
    let at = start;
    while (byte(at) > 0) at += 1 + byte(at);
    return at + 1;
  };

  let at = GIF_HEADER.end + colorTableBytes(byte(GIF_HEADER.flags));
  while (at < firstBytes.length && byte(at) !== GIF_MARKER.trailer) {
    if (byte(at) === GIF_MARKER.frame) {
      size.width = Math.max(size.width, u16(at + GIF_FRAME.left) + u16(at + GIF_FRAME.width));
      size.height = Math.max(size.height, u16(at + GIF_FRAME.top) + u16(at + GIF_FRAME.height));

      const tableBytes = colorTableBytes(byte(at + GIF_FRAME.flags));
      at = endOfData(at + GIF_FRAME.end + tableBytes + CODE_SIZE_BYTES);
    } else if (byte(at) === GIF_MARKER.extension) {
      // Decoders disagree about where a short control block ends, so it could hide a frame.
      const dataStart = at + GIF_EXTENSION.end;
      const isControl = byte(at + GIF_EXTENSION.label) === GRAPHIC_CONTROL.label;
      const isShort = dataStart < firstBytes.length && byte(dataStart) < GRAPHIC_CONTROL.dataBytes;
      if (isControl && isShort) return null;

      at = endOfData(dataStart);
    } else {
      // A stray byte between blocks.
      at += 1;
    }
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

  let at = bytes.indexOf(JPEG_START, 1);
  for (let checked = 0; at !== -1; checked += 1) {
    if (checked === MAX_EMBEDDED_PICTURES) return null;

    const { width = 0, height = 0 } = jpeg(firstBytes.subarray(at)) ?? {};
    if (Math.max(width, height) > Math.max(size.width, size.height)) return null;
    at = bytes.indexOf(JPEG_START, at + 1);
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

/** The beginnings of formats that are written as text, and have a type of their own. */
const TEXT_FORMAT =
  /^(?:%PDF-|%!PS|\{\\rtf|<\?xml |BEGIN:V|WEBVTT|-----BEGIN PGP|!<arch>|Windows Registry|REGEDIT4|solid .*[\r\n]\s*facet)/;
/** Binary formats have a zero or another small number within their first characters. */
// oxlint-disable-next-line no-control-regex
const BINARY_HEADER = /^[^]{0,512}[\0-\x06]/;
const TEXT_SAMPLE_BYTES = 4_096;

/**
 * Text is recognized first, because many signatures are so short that texts have them by chance. `BMW` begins
 * like a bitmap, and the byte order mark of UTF-16 like MPEG audio.
 */
async function detectType(firstBytes: Uint8Array): Promise<string> {
  const sample = firstBytes.subarray(0, TEXT_SAMPLE_BYTES);
  const text = decodeText(sample);
  const isPlainText =
    sample.length > 0 && !BINARY_HEADER.test(text) && !TEXT_FORMAT.test(text) && looksLikeText(text);
  if (isPlainText) return 'text/plain';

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
