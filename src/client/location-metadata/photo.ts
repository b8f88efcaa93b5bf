import { cleanEmbeddedVideos } from './video.ts';
import { cleanXmp } from './xmp.ts';

/*
 * Removes the location from a photo before it is sent. Cameras store it in Exif (which uses the TIFF layout),
 * in IPTC, and in XMP (which is text). JPEG, PNG, WebP and HEIC each embed these differently, so the whole
 * file is searched for their signatures. Locations are overwritten in place, so no offset changes and the
 * image stays intact. Each `clean…` function returns whether it found a location.
 */

/** The Exif tag that points to the GPS table. */
const GPS_TABLE_TAG = 0x8825;
/** The tags within the GPS table are numbered from 0 to this. */
const LAST_GPS_TAG = 0x1f;
const MAX_GPS_VALUE_BYTES = 1_000;
const TIFF_HEADER_BYTES = 8;
const ENTRY_BYTES = 12;
/** The size of each TIFF value type, indexed by type number. */
const BYTES_OF_TYPE = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8];
/** A limit against damaged files. Real tables have a few dozen entries. */
const MAX_ENTRIES = 500;
/** The limit on entries examined across all tables. A real photo has only a few tables. */
const MAX_TOTAL_ENTRIES = 100_000;
/** The signatures of a little-endian and a big-endian TIFF header. */
const TIFF_LITTLE_ENDIAN = [0x49, 0x49, 0x2a, 0];
const TIFF_BIG_ENDIAN = [0x4d, 0x4d, 0, 0x2a];
/** The signature of the Photoshop resource that holds IPTC data. */
const IPTC = [0x38, 0x42, 0x49, 0x4d, 4, 4];
/**
 * The IPTC fields for city, sublocation, state, country code and name, and content location code and name.
 */
const IPTC_LOCATION_FIELDS = new Set([90, 92, 95, 100, 101, 26, 27]);
const IPTC_FIELD_MARKER = 0x1c;
const IPTC_FIELD_HEADER_BYTES = 5;
/** The IPTC record that holds descriptions, which include the location. */
const IPTC_DESCRIPTIONS = 2;
const SPACE = 0x20;
const PNG = [0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a];
/**
 * The keywords that start a PNG text chunk. Programs store encoded Exif, IPTC or XMP data as a "raw profile".
 * The XMP keyword is followed by a flag, which is 1 if the text is compressed.
 */
const RAW_PROFILE = 'Raw profile type ';
const XMP = 'XML:com.adobe.xmp\0';
const COMMENT = 'Comment\0';

const startsWith = (bytes: Uint8Array, at: number, signature: readonly number[]): boolean =>
  signature.every((expected, index) => bytes[at + index] === expected);

/** Yields each offset at which the byte sequence occurs. */
function* offsetsOf(bytes: Uint8Array, signature: readonly number[]): Generator<number, void> {
  const [first = 0] = signature;
  for (let at = bytes.indexOf(first); at !== -1; at = bytes.indexOf(first, at + 1))
    if (startsWith(bytes, at, signature)) yield at;
}

/** Overwrites the photo's location metadata in place. @returns whether there was any. */
export function removePhotoLocation(bytes: Uint8Array): boolean {
  const isPng = startsWith(bytes, 0, PNG);
  let found = isPng && blankEncodedTexts(bytes);

  const budget = { left: MAX_TOTAL_ENTRIES };
  for (const at of offsetsOf(bytes, TIFF_LITTLE_ENDIAN))
    found = cleanExif(bytes.subarray(at), true, budget) || found;
  for (const at of offsetsOf(bytes, TIFF_BIG_ENDIAN))
    found = cleanExif(bytes.subarray(at), false, budget) || found;
  for (const at of offsetsOf(bytes, IPTC)) found = cleanIptc(bytes, at + IPTC.length) || found;
  found = cleanXmp(bytes) || found;
  found = cleanEmbeddedVideos(bytes) || found;

  if (found && isPng) updateChecksums(bytes);
  return found;
}

/**
 * Erases the Exif GPS table, which an entry of the first table points to. A table is a 2-byte count followed
 * by entries. An entry has a tag (2 bytes), a type (2), a number of values (4), and the value or its offset
 * (4).
 * @param tiff starts at the TIFF header, which all offsets are relative to.
 */
function cleanExif(tiff: Uint8Array, isLittle: boolean, budget: { left: number }): boolean {
  const view = new DataView(tiff.buffer, tiff.byteOffset, tiff.byteLength);
  const uint16 = (at: number): number => (at + 2 <= tiff.length ? view.getUint16(at, isLittle) : 0);
  const uint32 = (at: number): number => (at + 4 <= tiff.length ? view.getUint32(at, isLittle) : 0);

  // The header gives the first table's offset. Search that table for the pointer to the GPS table.
  const firstTable = uint32(4);
  const entries = Math.min(uint16(firstTable), MAX_ENTRIES, budget.left);
  let gpsTable: number | null = null;
  for (let entry = 0; entry < entries && gpsTable === null; entry++) {
    budget.left -= 1;
    const at = firstTable + 2 + entry * ENTRY_BYTES;
    if (uint16(at) === GPS_TABLE_TAG) gpsTable = uint32(at + 8);
  }
  if (gpsTable === null || gpsTable < TIFF_HEADER_BYTES) return false;

  let found = false;
  const count = Math.min(uint16(gpsTable), MAX_ENTRIES);
  for (let index = 0; index < count; index++) {
    // An editor may leave a stale pointer or count. It then leads into the picture, which must stay intact.
    const gpsEntry = gpsTable + 2 + index * ENTRY_BYTES;
    const typeBytes = BYTES_OF_TYPE[uint16(gpsEntry + 2)] ?? 0;
    const size = typeBytes * uint32(gpsEntry + 4);
    if (uint16(gpsEntry) > LAST_GPS_TAG || typeBytes === 0 || size >= MAX_GPS_VALUE_BYTES) continue;

    // A value of more than four bytes is stored outside the table, and the entry holds its offset.
    const valueOffset = uint32(gpsEntry + 8);
    if (size > 4) tiff.fill(0, valueOffset, valueOffset + size);
    tiff.fill(0, gpsEntry, gpsEntry + ENTRY_BYTES);
    found = true;
  }

  // Zeroing the count leaves a valid, empty table.
  if (found) tiff.fill(0, gpsTable, gpsTable + 2);
  return found;
}

/**
 * Overwrites the IPTC location fields with spaces. The resource has a name (a length byte and text, padded to
 * an even length), a data length (4 bytes), and then fields. A field has a marker, a record number, a field
 * number, a length (2 bytes) and the value.
 */
function cleanIptc(bytes: Uint8Array, nameOffset: number): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const nameBytes = 1 + (bytes[nameOffset] ?? 0);
  const padding = nameBytes % 2;
  const lengthOffset = nameOffset + nameBytes + padding;
  const start = lengthOffset + 4;
  if (start > bytes.length) return false;
  const end = Math.min(bytes.length, start + view.getUint32(lengthOffset));

  let found = false;
  let at = start;
  while (at + IPTC_FIELD_HEADER_BYTES <= end && bytes[at] === IPTC_FIELD_MARKER) {
    const record = view.getUint8(at + 1);
    const field = view.getUint8(at + 2);
    const valueStart = at + IPTC_FIELD_HEADER_BYTES;
    const valueEnd = valueStart + view.getUint16(at + 3);

    if (record === IPTC_DESCRIPTIONS && IPTC_LOCATION_FIELDS.has(field) && valueEnd <= end) {
      found ||= bytes.subarray(valueStart, valueEnd).some((byte) => byte !== SPACE);
      bytes.fill(SPACE, valueStart, valueEnd);
    }
    at = valueEnd;
  }
  return found;
}

/** A PNG chunk. `start` and `end` are the offsets of its content. */
interface Chunk {
  readonly type: string;
  readonly start: number;
  readonly end: number;
}

/**
 * Yields the chunks of a PNG. Each consists of a length (4 bytes), a type (4), the content and a checksum
 * (4).
 */
function* chunksOf(png: Uint8Array): Generator<Chunk, void> {
  const view = new DataView(png.buffer, png.byteOffset, png.byteLength);
  for (let at = PNG.length; at + 12 <= png.length;) {
    const start = at + 8;
    // The last chunk of a truncated file is shorter than it claims.
    const end = Math.min(start + view.getUint32(at), png.length - 4);
    yield { type: String.fromCharCode(...png.subarray(at + 4, start)), start, end };
    at = end + 4;
  }
}

/** Replaces encoded or compressed metadata chunks with empty comments, because they cannot be searched. */
function blankEncodedTexts(png: Uint8Array): boolean {
  let found = false;
  for (const { type, start, end } of chunksOf(png)) {
    if (!['zTXt', 'tEXt', 'iTXt'].includes(type)) continue;
    const keyword = String.fromCharCode(...png.subarray(start, Math.min(end, start + XMP.length)));
    const isCompressedXmp = keyword === XMP && png[start + XMP.length] === 1;
    if (!keyword.startsWith(RAW_PROFILE) && !isCompressedXmp) continue;

    // Fill the content with spaces. Then write the new type, in the four bytes before it, and the keyword.
    png.fill(SPACE, start, end);
    png.set(new TextEncoder().encode(`tEXt${COMMENT}`), start - 4);
    found = true;
  }
  return found;
}

function updateChecksums(png: Uint8Array): void {
  const view = new DataView(png.buffer, png.byteOffset, png.byteLength);
  for (const { type, start, end } of chunksOf(png))
    if (['eXIf', 'iTXt', 'tEXt'].includes(type)) view.setUint32(end, crc32(png.subarray(start - 4, end)));
}

/** The lookup table of CRC-32, the checksum of PNG chunks. */
const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = (value >>> 1) ^ (value & 1 ? 0xedb88320 : 0);
  return value;
});

function crc32(bytes: Uint8Array): number {
  let value = 0xffffffff;
  for (const byte of bytes) value = (value >>> 8) ^ (CRC_TABLE[(value ^ byte) & 0xff] ?? 0);
  return ~value >>> 0;
}
