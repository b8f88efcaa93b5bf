import { parentPort } from 'node:worker_threads';
import { fileTypeFromBuffer } from 'file-type';
import probe from 'probe-image-size/sync.js';
import { UNKNOWN_FILE_INFO, type FileInfo } from './upload.ts';

/* The worker thread of `FileInspector`, which detects an upload's type and dimensions. It is a thread because a decoder can be slow, or never return. */

const { avif, bmp, gif, jpeg, png, webp } = probe.parsers;
/** The parsers of picture dimensions, for the types that browsers show. */
const PARSERS = new Map([
  ['image/png', png],
  ['image/apng', png],
  ['image/jpeg', jpeg],
  ['image/gif', gif],
  ['image/webp', (start: Uint8Array) => webp(start) ?? webp(webpHeaderAsFile(start))],
  ['image/bmp', bmp],
  ['image/avif', avif],
  ['image/heic', avif],
  ['image/heif', avif],
]);
/**
 * Turns the first 30 bytes of a WebP file, which hold its dimensions, into a complete file. The parser otherwise reads to the end to find the
 * orientation, and only the beginning of a large file is available.
 */
function webpHeaderAsFile(start: Uint8Array): Uint8Array {
  const header = Uint8Array.from(start.subarray(0, 30));
  const lengths = new DataView(header.buffer);
  lengths.setUint32(4, 22, true);
  lengths.setUint32(16, 10, true);
  return header;
}

/** From this Exif orientation on, width and height are swapped. */
const FIRST_ROTATED_ORIENTATION = 5;

/** Detects the type and dimensions from a file's first bytes. Never throws, whatever the content. */
export async function inspectBytes(start: Uint8Array): Promise<FileInfo> {
  const type = await typeOf(start);
  return { type, ...sizeOf(type, start) };
}

async function typeOf(start: Uint8Array): Promise<string> {
  try {
    const found = await fileTypeFromBuffer(start);
    return found?.mime.split(';')[0]?.trim() ?? UNKNOWN_FILE_INFO.type;
  } catch {
    return UNKNOWN_FILE_INFO.type;
  }
}

function sizeOf(type: string, start: Uint8Array): Pick<FileInfo, 'width' | 'height'> {
  try {
    const { width = 0, height = 0, orientation = 0 } = PARSERS.get(type)?.(start) ?? {};
    if (!isSize(width) || !isSize(height)) return { width: null, height: null };
    return orientation < FIRST_ROTATED_ORIENTATION ? { width, height } : { width: height, height: width };
  } catch {
    return { width: null, height: null };
  }
}

const isSize = (pixels: number): boolean => Number.isInteger(pixels) && pixels > 0 && pixels < 1_000_000;

parentPort?.on('message', (start: Uint8Array) => {
  void inspectBytes(start).then((info) => parentPort?.postMessage(info, []));
});
