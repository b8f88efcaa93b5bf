import { cleanXmp } from './xmp.ts';
import { type Range, dropTracks } from './tracks.ts';

/*
 * Phones store a video's location mostly as text like `+52.5200+013.4050/` (ISO 6709). In MP4 and QuickTime files it is in the small `moov` box, so
 * the video data itself is not read.
 */

const PLACE =
  /[+-]\d{2}(?:\d{2}){0,2}(?:\.\d+)?[+-]\d{3}(?:\d{2}){0,2}(?:\.\d+)?(?:[+-]\d+(?:\.\d+)?)?(?:CRS[\w]*)?\//g;
/** 3GPP stores the location in binary, in a `loci` box. That box is turned into a `free` box. */
const LOCI = /(?<=[^]{4})loci(?=\0{4})/g;
const FREE = new TextEncoder().encode('free');
/** `moov` as a number. */
const MOOV = 0x6d6f6f76;
const HEADER_BYTES = 16;
/** The size limit for the `moov` box. An hour of video needs a few megabytes. */
const MAX_NOTES_BYTES = 64 * 2 ** 20;

const ZEROS = new Uint8Array(64 * 1_024);

/** Returns the video without its location metadata. Returns the same Blob if there is none, or if the format is not recognized. */
export async function withoutPlace(film: Blob): Promise<Blob> {
  const place = await findNotes(film);
  if (place === null) return film;
  const notes = new Uint8Array(await film.slice(place.start, place.end).arrayBuffer());
  const dropped = await dropTracks(notes, ({ start, end }) => film.slice(start, end).text());
  const found = [cleanNotes(notes), cleanXmp(notes), dropped.length > 0];
  if (!found.includes(true)) return film;
  return new Blob([...without(dropped, film, place, notes)], { type: film.type });
}

/** Yields the parts of the video, with the `moov` box replaced and the samples of dropped tracks zeroed. */
function* without(
  dropped: readonly Range[],
  film: Blob,
  notes: Range,
  bytes: Uint8Array<ArrayBuffer>,
): Generator<Blob | Uint8Array<ArrayBuffer>, void> {
  const changes = [...dropped.map((range) => ({ ...range, isNotes: false })), { ...notes, isNotes: true }];
  let at = 0;
  for (const { start, end, isNotes } of changes.toSorted((one, other) => one.start - other.start)) {
    const last = Math.min(end, film.size);
    // The tables of a damaged file may point anywhere.
    if (start < at || last <= start) continue;
    yield film.slice(at, start);
    if (isNotes) yield bytes;
    // Reusing one buffer of zeros takes no extra memory.
    else for (let left = last - start; left > 0; left -= ZEROS.length) yield ZEROS.subarray(0, left);
    at = last;
  }
  yield film.slice(at);
}

/** Finds the `moov` box. The file is a sequence of boxes, each starting with its length and its type. */
async function findNotes(film: Blob): Promise<Range | null> {
  for (let start = 0; start + 8 <= film.size;) {
    const header = new DataView(await film.slice(start, start + HEADER_BYTES).arrayBuffer());
    const name = header.getUint32(4);
    const short = header.getUint32(0);
    const isLong = short === 1 && header.byteLength === HEADER_BYTES;
    const length = isLong ? Number(header.getBigUint64(8)) : short === 0 ? film.size - start : short;
    const end = start + length;
    if (length < 8 || end > film.size) return null;
    if (name === MOOV) return length > MAX_NOTES_BYTES ? null : { start, end };
    start = end;
  }
  return null;
}

function cleanNotes(notes: Uint8Array): boolean {
  const text = new TextDecoder('latin1').decode(notes);
  let isFound = false;
  for (const { index, 0: place } of text.matchAll(PLACE)) {
    // Spaces erase the location and keep the length.
    notes.fill(0x20, index, index + place.length);
    isFound = true;
  }
  for (const { index } of text.matchAll(LOCI)) {
    const end = index - 4 + new DataView(notes.buffer).getUint32(index - 4);
    if (end > notes.length) continue;
    notes.set(FREE, index);
    notes.fill(0, index + FREE.length, end);
    isFound = true;
  }
  return isFound;
}
