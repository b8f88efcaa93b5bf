/** Builds an ISO 14496-12 box: its length, its type and its contents. */
export function box(name: string, ...parts: readonly Uint8Array[]): Buffer {
  const header = Buffer.alloc(8);
  header.writeUInt32BE(8 + parts.reduce((sum, { length }) => sum + length, 0));
  header.write(name, 4, 'latin1');
  return Buffer.concat([header, ...parts]);
}

const uint32s = (...values: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(values.length * 4);
  values.forEach((value, index) => bytes.writeUInt32BE(value, index * 4));
  return bytes;
};

/** The size of one image in the file: a tile, the whole image or a thumbnail. */
export const ispe = (width: number, height: number): Buffer => box('ispe', uint32s(0, width, height));

/** The rotation, in counterclockwise quarter turns. */
export const irot = (turns: number): Buffer => box('irot', Buffer.from([turns]));

/** Builds a minimal HEIC file, as a phone writes it, whose primary item has all these properties. */
export function heic(properties: readonly Uint8Array[]): Buffer {
  const indexes = properties.map((_, index) => index + 1);
  const associations = Buffer.from([0, 1, indexes.length, ...indexes]);
  return Buffer.concat([
    box('ftyp', Buffer.from('heic\0\0\0\0mif1heic')),
    box(
      'meta',
      uint32s(0),
      box('pitm', uint32s(0), Buffer.from([0, 1])),
      box('iprp', box('ipco', ...properties), box('ipma', uint32s(0, 1), associations)),
    ),
    box('mdat', Buffer.alloc(100)),
  ]);
}
