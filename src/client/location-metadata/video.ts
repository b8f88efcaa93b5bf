import { MIB } from '../../base/units.ts';
import { cleanXmp } from './xmp.ts';
import { type Range, dropTracks } from './tracks.ts';

/*
 * Removes the location from an MP4 or QuickTime video before it is sent. Such a file consists of boxes, each
 * starting with its length (4 bytes) and its type (4 letters). The metadata is in the small `moov` box, so
 * the video data itself is not read. Players ignore a box of the type `free`.
 */

/**
 * Matches a location such as `+52.5200+013.4050/` (latitude, longitude, optional altitude), which is how most
 * phones store it.
 */
const ISO_6709 =
  /[+-]\d{2}(?:\d{2}){0,2}(?:\.\d+)?[+-]\d{3}(?:\d{2}){0,2}(?:\.\d+)?(?:[+-]\d+(?:\.\d+)?)?(?:CRS[\w]*)?\//g;
/**
 * Matches the type of a `loci` box, in which 3GPP stores the location in binary. The box's length precedes
 * it, and zeroed flags follow.
 */
const LOCI = /(?<=[^]{4})loci(?=\0{4})/g;
const FREE = new TextEncoder().encode('free');
/** The four letters `moov` as a number. */
const MOOV = 0x6d6f6f76;
/** The longest box header: length, type and 64-bit length. */
const HEADER_BYTES = 16;
/** The size limit for the `moov` box. An hour of video needs a few megabytes. */
const MAX_MOOV_BYTES = 64 * MIB;

const ZEROS = new Uint8Array(64 * 1_024);

/**
 * Returns the video without its location metadata. Returns the same Blob if there is none, or if the format
 * is not recognized.
 */
export async function withoutVideoLocation(video: Blob): Promise<Blob> {
  const moovRange = await findMoov(video);
  if (moovRange === null) return video;

  const moov = new Uint8Array(await video.slice(moovRange.start, moovRange.end).arrayBuffer());
  const dropped = await dropTracks(moov, ({ start, end }) => video.slice(start, end).text());
  const found = [cleanMoov(moov), cleanXmp(moov), dropped.length > 0];
  if (!found.includes(true)) return video;

  return new Blob([...cleanedParts(dropped, video, moovRange, moov)], { type: video.type });
}

/** Yields the parts of the video, with the `moov` box replaced and the samples of dropped tracks zeroed. */
function* cleanedParts(
  dropped: readonly Range[],
  video: Blob,
  moov: Range,
  cleanedMoov: Uint8Array<ArrayBuffer>,
): Generator<Blob | Uint8Array<ArrayBuffer>, void> {
  const changes = [...dropped.map((range) => ({ ...range, isMoov: false })), { ...moov, isMoov: true }];
  let at = 0;
  for (const { start, end, isMoov } of changes.toSorted((one, other) => one.start - other.start)) {
    const stop = Math.min(end, video.size);
    // The tables of a damaged file may point anywhere.
    if (start < at || stop <= start) continue;

    yield video.slice(at, start);
    if (isMoov) yield cleanedMoov;
    // Reusing one buffer of zeros takes no extra memory.
    else for (let left = stop - start; left > 0; left -= ZEROS.length) yield ZEROS.subarray(0, left);
    at = stop;
  }
  yield video.slice(at);
}

/** Finds the `moov` box. The file is a sequence of boxes, each starting with its length and its type. */
async function findMoov(video: Blob): Promise<Range | null> {
  for (let start = 0; start + 8 <= video.size;) {
    const header = new DataView(await video.slice(start, start + HEADER_BYTES).arrayBuffer());
    const type = header.getUint32(4);
    const length32 = header.getUint32(0);

    // A length of 1 means that a 64-bit length follows. A length of 0 means that the box extends to the end
    // of the file.
    const isLong = length32 === 1 && header.byteLength === HEADER_BYTES;
    const shortLength = length32 === 0 ? video.size - start : length32;
    const length = isLong ? Number(header.getBigUint64(8)) : shortLength;

    const end = start + length;
    if (length < 8 || end > video.size) return null;
    if (type === MOOV) return length > MAX_MOOV_BYTES ? null : { start, end };
    start = end;
  }
  return null;
}

/** Erases locations in place, and turns `loci` boxes into `free` boxes. Returns whether there were any. */
function cleanMoov(moov: Uint8Array): boolean {
  const text = new TextDecoder('latin1').decode(moov);
  let isFound = false;

  for (const { index, 0: location } of text.matchAll(ISO_6709)) {
    // Spaces erase the location and keep the length.
    moov.fill(0x20, index, index + location.length);
    isFound = true;
  }

  for (const { index } of text.matchAll(LOCI)) {
    // The box starts with its length, four bytes before the matched type.
    const end = index - 4 + new DataView(moov.buffer).getUint32(index - 4);
    if (end > moov.length) continue;
    moov.set(FREE, index);
    moov.fill(0, index + FREE.length, end);
    isFound = true;
  }
  return isFound;
}
