/* Prepares a photo or video for its upload. The content decides what it is, because names can be wrong. */

import { removePhotoLocation } from '../../../client/location-metadata/photo.ts';
import { withoutVideoLocation } from '../../../client/location-metadata/video.ts';

/** The formats that cameras produce. Only these are scaled down, so screenshots stay unchanged. */
const PHOTOS = new Set(['image/jpeg', 'image/webp', 'image/heic', 'image/heif']);
const HEIC = /^image\/hei[cf]$/;
const VIDEOS = /^video\/(mp4|quicktime|3gpp|x-m4v)$/;
/** The first bytes of the formats that can hold a location. The first match counts. */
// oxlint-disable no-control-regex
const SIGNATURES = [
  ['image/jpeg', /^\xff\xd8\xff/],
  ['image/png', /^\x89PNG/],
  ['image/gif', /^GIF8[79]a/],
  ['image/webp', /^RIFF.{4}WEBP/s],
  ['image/tiff', /^(?:II\*\0|MM\0\*)/],
  ['image/avif', /^.{4}ftypavi/s],
  ['image/heic', /^.{4}ftyp(?:he[iv]|m[is]f1)/s],
  ['image/x-canon-cr3', /^.{4}ftypcrx/s],
  ['video/mp4', /^\0.{3}(?:ftyp|moov|mdat|wide)/s],
] as const;
/** A picture is cleaned in memory. */
const MAX_PICTURE_BYTES = 2 ** 30;
/** The longest side of a scaled photo, in pixels. It is enough for a large screen. */
const LONGEST_SIDE = 2_560;
/** A photo of this size is encoded again, even if its sides are short enough. */
const LARGE_BYTES = 1_500_000;
const QUALITY = 0.85;

export interface Prepared {
  readonly original: Blob;
  readonly smaller: Blob | null;
}

/** Removes the location from photos and videos, and makes a smaller version of large photos. */
export async function prepare(file: File): Promise<Prepared> {
  const start = String.fromCharCode(...new Uint8Array(await file.slice(0, 12).arrayBuffer()));
  const type = SIGNATURES.find(([, signature]) => signature.test(start))?.[0] ?? file.type;
  if (VIDEOS.test(type)) return { original: await withoutVideoLocation(file), smaller: null };
  if (!type.startsWith('image/') || type === 'image/svg+xml') return { original: file, smaller: null };
  if (file.size > MAX_PICTURE_BYTES) throw new RangeError('The picture does not fit into memory.');

  // `removePhotoLocation` changes the bytes in place, and returns whether it did.
  const bytes = new Uint8Array(await file.arrayBuffer());
  const original = removePhotoLocation(bytes) || file.type !== type ? new Blob([bytes], { type }) : file;
  return { original, smaller: PHOTOS.has(type) && !isAnimated(bytes) ? await scaleDown(original) : null };
}

/**
 * Whether this is an animated WebP, of which a canvas would keep only one frame. Bytes 8 to 15 name the
 * format and its first chunk (`VP8X`). Byte 20 has that chunk's flags, in which the value 2 means animation.
 */
const isAnimated = (bytes: Uint8Array): boolean =>
  String.fromCharCode(...bytes.subarray(8, 16)) === 'WEBPVP8X' && ((bytes[20] ?? 0) & 2) !== 0;

/**
 * Returns a scaled-down JPEG; null if the photo is small already, cannot be decoded, or would shrink by less
 * than 20%.
 */
async function scaleDown(photo: Blob): Promise<Blob | null> {
  let picture: ImageBitmap;
  try {
    picture = await createImageBitmap(photo, { imageOrientation: 'from-image' });
  } catch {
    // Most browsers cannot read HEIC.
    return null;
  }

  const { width, height } = picture;
  const scale = Math.min(1, LONGEST_SIDE / Math.max(width, height));
  // HEIC is always converted to JPEG here, because most other browsers cannot decode it.
  const isHeic = HEIC.test(photo.type);
  if (scale === 1 && photo.size < LARGE_BYTES && !isHeic) {
    picture.close();
    return null;
  }

  const canvas = document.createElement('canvas');
  canvas.width = Math.round(width * scale);
  canvas.height = Math.round(height * scale);
  const context = canvas.getContext('2d');
  if (context !== null) {
    // JPEG would turn transparent areas black.
    context.fillStyle = '#fff';
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.drawImage(picture, 0, 0, canvas.width, canvas.height);
  }
  picture.close();

  const smaller = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, 'image/jpeg', QUALITY));
  if (smaller === null) return null;

  const savesEnough = smaller.size < 0.8 * photo.size;
  return isHeic || savesEnough ? smaller : null;
}
