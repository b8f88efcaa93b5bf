/* `prepare` removes the location from imperfect photos and videos, and damages nothing else. */

import { describe, expect, it } from 'vitest';
import { prepare } from '../../../../src/web/chat/session/prepare-file.ts';
import { box } from '../../../uploads/heic-bytes.ts';
import { LATITUDE, withPhoneExif } from '../../media-bytes.ts';

const PLACE = '+52.5200+013.4050/';
const PIXELS = Buffer.alloc(900, 'pixels');
const PHOTO = withPhoneExif(Buffer.concat([Buffer.from('ffd8', 'hex'), PIXELS]));
const FTYP = box('ftyp', Buffer.from('isom'));
const MDAT = box('mdat', PIXELS);
const MOOV = box(
  'moov',
  Buffer.concat([box('mvhd', Buffer.alloc(8)), box('udta', Buffer.from(`${PLACE} phone`))]),
);

/** Prepares a file that has no extension and no type. */
async function prepared(...parts: readonly Buffer[]): Promise<string> {
  const { original } = await prepare(new File([Buffer.concat(parts)], 'download'));
  return original.text();
}

describe('prepare', () => {
  it.each([
    ['a photo', [PHOTO]],
    ['a motion photo', [PHOTO, FTYP, MDAT, MOOV]],
    ['a video with trailing bytes', [FTYP, MDAT, MOOV, Buffer.from('some trailer')]],
    ['a truncated video', [FTYP, MDAT, MOOV.subarray(0, -3)]],
    ['a video with a wrong length', [FTYP, MDAT, Buffer.from('abc'), MOOV]],
    [
      'an edited video',
      [FTYP, MOOV, box('uuid', Buffer.from(`<x:xmpmeta exif:GPSLatitude="${LATITUDE}">`)), MDAT],
    ],
  ])('removes the location from %s', async (_, parts) => {
    const sent = await prepared(...parts);
    expect(sent).not.toContain(PLACE);
    expect(sent).not.toContain(LATITUDE);
    expect(sent).toContain(PIXELS.toString());
  });

  it.each([0, 200])('leaves a photo intact whose GPS pointer has the stale value %i', async (offset) => {
    const photo = Buffer.from(PHOTO);
    photo.writeUInt32BE(offset, photo.indexOf('8825', 0, 'hex') + 8);
    expect(await prepared(photo)).toBe(photo.toString());
  });
});
