/*
 * Removes the tracks of an MP4 video that can reveal a location. Action cameras and drones record their
 * position in a separate track beside video and audio: GoPro (`gpmd`), DJI (`djmd`, or subtitles), Sony
 * (`rtmd`), phones (`camm`, `mebx`).
 *
 * An MP4 file is a tree of boxes with four-letter types. `moov` has a `trak` for each track, whose `mdia`
 * (media) box holds `hdlr` (the track's type) and `minf` > `stbl` (its sample tables). The samples themselves
 * are elsewhere in the file, in runs called chunks. Players ignore a box of the type `free`.
 */

/** A byte range of the video file. */
export interface Range {
  readonly start: number;
  readonly end: number;
}

interface Box extends Range {
  /** The offset of the content, after the box's length and type. */
  readonly content: number;
}

const BOX_HEADER_BYTES = 8;
/** A row of `stsc` has three 4-byte numbers: its first chunk, the samples per chunk, and their format. */
const STSC_ROW_BYTES = 12;
/**
 * The track types that are always kept: video, audio and timecode. Any other type except subtitles holds
 * metadata.
 */
const KEPT_TRACKS = new Set(['vide', 'soun', 'tmcd']);
const SUBTITLE_TRACKS = new Set(['text', 'sbtl', 'subt', 'clcp']);
/** Matches the locations that drones write into subtitles. */
const GPS = /GPS|latitude/i;
/** How much of a subtitle track is checked for locations. */
const SUBTITLE_PEEK_BYTES = 1_000;

/**
 * Turns metadata tracks, and subtitle tracks that contain locations, into `free` boxes.
 * @param moov the video's `moov` box, which describes its tracks.
 * @param read reads a range of the file as text.
 * @returns the file ranges that hold the samples of the dropped tracks.
 */
export async function dropTracks(
  moov: Uint8Array,
  read: (range: Range) => Promise<string>,
): Promise<readonly Range[]> {
  const boxes = new Boxes(moov);
  const dropped: Range[] = [];

  for (const track of boxes.children({ start: 0, content: BOX_HEADER_BYTES, end: moov.length }, 'trak')) {
    const [media] = boxes.children(track, 'mdia');
    if (media === undefined) continue;
    const [handler] = boxes.children(media, 'hdlr');
    if (handler === undefined) continue;

    // `hdlr` has the track's type after 8 other bytes.
    const trackType = boxes.fourCc(handler.content + 8);
    if (KEPT_TRACKS.has(trackType)) continue;

    const ranges = boxes.chunks(media);
    const [first] = ranges;
    if (SUBTITLE_TRACKS.has(trackType)) {
      if (first === undefined) continue;
      const end = Math.min(first.end, first.start + SUBTITLE_PEEK_BYTES);
      if (!GPS.test(await read({ start: first.start, end }))) continue;
    }

    // Overwriting the box's type hides the track, and moves no byte.
    moov.set(new TextEncoder().encode('free'), track.start + 4);
    for (const range of ranges) dropped.push(range);
  }
  return dropped;
}

/** Parses MP4 boxes. Each starts with its length and its type. */
class Boxes {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /** Returns the child boxes of this type. */
  children({ content, end }: Box, name: string): readonly Box[] {
    const found: Box[] = [];
    for (let start = content; start + BOX_HEADER_BYTES <= end;) {
      const next = start + this.#view.getUint32(start);
      if (next < start + BOX_HEADER_BYTES || next > end) break;
      if (this.fourCc(start + 4) === name)
        found.push({ start, content: start + BOX_HEADER_BYTES, end: next });
      start = next;
    }
    return found;
  }

  /** Reads a four-character code. */
  fourCc(at: number): string {
    return String.fromCharCode(...this.#bytes.subarray(at, at + 4));
  }

  /**
   * Returns the file ranges of a track's chunks. Tables give each chunk's offset and sample count, and each
   * sample's size.
   */
  chunks(media: Box): readonly Range[] {
    const [mediaInfo] = this.children(media, 'minf');
    const [sampleTables] = mediaInfo === undefined ? [] : this.children(mediaInfo, 'stbl');
    if (sampleTables === undefined) return [];

    // `stsz` has the sample sizes, `stsc` the samples per chunk, and `stco` or `co64` the 32-bit or 64-bit
    // chunk offsets.
    const sizes = this.#table(sampleTables, 'stsz', 8);
    const counts = this.#table(sampleTables, 'stsc', 4);
    const [co64] = this.children(sampleTables, 'co64');
    const offsets = this.#table(sampleTables, co64 === undefined ? 'stco' : 'co64', 4);
    if (sizes === null || counts === null || offsets === null) return [];
    const offsetBytes = co64 === undefined ? 4 : 8;

    // A table has its version and flags at byte 0, its number of entries at 4, and the entries from 8 on.
    // `stsz` has one more field, at 4: the size that all samples share, or 0 if they differ. Only with 0 does
    // it list each sample's size, from byte 12 on.
    const uniformSize = this.#uint32(sizes.content + 4);
    const chunkCount = this.#uint32(offsets.content + 4);
    const sizeOffsetOf = (sample: number): number => sizes.content + 12 + sample * 4;
    const rowOffsetOf = (row: number): number => counts.content + 8 + row * STSC_ROW_BYTES;

    // A row of `stsc` applies from its first chunk up to the next row's. The file counts chunks from 1, and
    // this code from 0. Past the last row, `firstChunkOf` returns -1, which matches no chunk.
    const firstChunkOf = (row: number): number => this.#uint32(rowOffsetOf(row), counts.end) - 1;
    const samplesPerChunkOf = (row: number): number => this.#uint32(rowOffsetOf(row) + 4, counts.end);

    const ranges: Range[] = [];
    let nextSample = 0;
    let currentRow = 0;

    for (let chunk = 0; chunk < chunkCount; chunk++) {
      const at = offsets.content + 8 + chunk * offsetBytes;
      if (at + offsetBytes > offsets.end) break;
      while (firstChunkOf(currentRow + 1) === chunk) currentRow += 1;
      const sampleCount = samplesPerChunkOf(currentRow);

      // The chunk's length is the sum of its samples' sizes.
      const start = offsetBytes === 4 ? this.#uint32(at) : Number(this.#view.getBigUint64(at));
      let end = start;
      if (uniformSize > 0) end += sampleCount * uniformSize;
      else {
        for (let index = 0; index < sampleCount; index++, nextSample++) {
          const sizeOffset = sizeOffsetOf(nextSample);
          if (sizeOffset + 4 > sizes.end) break;
          end += this.#uint32(sizeOffset);
        }
      }

      ranges.push({ start, end });
    }
    return ranges;
  }

  /** Returns a table's box; null unless it has at least `minBytes` bytes after its version and flags. */
  #table(samples: Box, name: string, minBytes: number): Box | null {
    const [table] = this.children(samples, name);
    return table === undefined || table.content + 4 + minBytes > table.end ? null : table;
  }

  /** Reads a number; 0 if it would extend past `end`. */
  #uint32(at: number, end = this.#bytes.length): number {
    return at + 4 <= end ? this.#view.getUint32(at) : 0;
  }
}
