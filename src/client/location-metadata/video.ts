import { MIB } from '../../base/units.ts';
import { cleanXmp, indexOfText } from './xmp.ts';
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
/** The outermost boxes that can hold a location. Editors put XMP into a `uuid` box. */
const METADATA_BOXES = new Set(['moov', 'uuid', 'meta', 'udta']);
/** The offset, within a box, of its first child's type. */
const CHILD_TYPE_AT = 12;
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
  let cleaned = video;
  for await (const range of metadataBoxes(video)) {
    const box = new Uint8Array(await video.slice(range.start, range.end).arrayBuffer());
    const dropped = await dropTracks(box, ({ start, end }) => video.slice(start, end).text());
    const found = [cleanMoov(box), cleanXmp(box), dropped.length > 0];
    if (found.includes(true))
      cleaned = new Blob([...cleanedParts(dropped, cleaned, range, box)], { type: video.type });
  }
  return cleaned;
}

/** Cleans, in place, the video that a phone appends to a motion photo. Returns whether it had a location. */
export function cleanEmbeddedVideos(photo: Uint8Array): boolean {
  return [...searchMoovs(photo)]
    .map(({ start, end }) => cleanMoov(photo.subarray(start, end)))
    .includes(true);
}

/** Yields the parts of the video, with one box replaced and the samples of dropped tracks zeroed. */
function* cleanedParts(
  dropped: readonly Range[],
  video: Blob,
  box: Range,
  cleanedBox: Uint8Array<ArrayBuffer>,
): Generator<Blob | Uint8Array<ArrayBuffer>, void> {
  // The tables of a damaged file may point anywhere, even into the box.
  const samples = dropped.filter(({ start, end }) => end <= box.start || start >= box.end);

  let at = 0;
  for (const range of [...samples, box].toSorted((one, other) => one.start - other.start)) {
    const { start } = range;
    const stop = Math.min(range.end, video.size);
    if (start < at || stop <= start) continue;

    yield video.slice(at, start);
    if (range === box) yield cleanedBox;
    // Reusing one buffer of zeros takes no extra memory.
    else for (let left = stop - start; left > 0; left -= ZEROS.length) yield ZEROS.subarray(0, left);
    at = stop;
  }
  yield video.slice(at);
}

/** Yields the boxes with metadata, including one that the end of a truncated file cuts off. */
async function* metadataBoxes(video: Blob): AsyncGenerator<Range, void> {
  let hasMoov = false;
  for (let start = 0; start + 8 <= video.size;) {
    const header = new DataView(await video.slice(start, start + HEADER_BYTES).arrayBuffer());
    const type = new TextDecoder().decode(header.buffer.slice(4, 8));
    const length32 = header.getUint32(0);

    // A length of 1 means that a 64-bit length follows. A length of 0 means that the box extends to the end
    // of the file.
    const isLong = length32 === 1 && header.byteLength === HEADER_BYTES;
    const shortLength = length32 === 0 ? video.size - start : length32;
    const length = isLong ? Number(header.getBigUint64(8)) : shortLength;
    // A recording in fragments (`moof`) has thousands of them, after its metadata.
    if (length < 8 || type === 'moof') break;

    if (METADATA_BOXES.has(type))
      yield { start, end: Math.min(video.size, start + length, start + MAX_MOOV_BYTES) };
    hasMoov ||= type === 'moov';
    start += length;
  }
  if (hasMoov) return;

  // One wrong length hides all later boxes. Cameras write `moov` last, so the end of the file is searched.
  const offset = Math.max(0, video.size - MAX_MOOV_BYTES);
  const tail = new Uint8Array(await video.slice(offset).arrayBuffer());
  for (const { start, end } of searchMoovs(tail)) yield { start: offset + start, end: offset + end };
}

/** Finds `moov` boxes anywhere in the bytes. */
function* searchMoovs(bytes: Uint8Array): Generator<Range, void> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = indexOfText(bytes, 'moov', 4); at !== -1; at = indexOfText(bytes, 'moov', at + 1)) {
    const start = at - 4;
    const firstChild = String.fromCharCode(
      ...bytes.subarray(start + CHILD_TYPE_AT, start + CHILD_TYPE_AT + 4),
    );
    if (!['mvhd', 'udta', 'meta'].includes(firstChild)) continue;

    const end = Math.min(bytes.length, start + view.getUint32(start));
    yield { start, end };
    at = Math.max(at, end);
  }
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
    const end = index - 4 + new DataView(moov.buffer, moov.byteOffset).getUint32(index - 4);
    if (end > moov.length) continue;
    moov.set(FREE, index);
    moov.fill(0, index + FREE.length, end);
    isFound = true;
  }
  return isFound;
}
