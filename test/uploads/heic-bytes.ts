/** A box of ISO 14496-12: its length, its name, and what is in it. */
export function box(name: string, ...parts: readonly Uint8Array[]): Buffer {
  const header = Buffer.alloc(8);
  header.writeUInt32BE(8 + parts.reduce((sum, { length }) => sum + length, 0));
  header.write(name, 4, 'latin1');
  return Buffer.concat([header, ...parts]);
}

const longs = (...values: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(values.length * 4);
  values.forEach((value, place) => bytes.writeUInt32BE(value, place * 4));
  return bytes;
};

/** The size of one of the pictures in the file: of a tile, the whole, or a small one for lists. */
export const ispe = (width: number, height: number): Buffer => box('ispe', longs(0, width, height));

/** How many quarters it is turned, against the clock. */
export const irot = (turns: number): Buffer => box('irot', Buffer.from([turns]));

/** What a telephone writes before the picture: item 1, which is shown, has all these properties. */
export function heic(properties: readonly Uint8Array[]): Buffer {
  const places = properties.map((_, place) => place + 1);
  const associations = Buffer.from([0, 1, places.length, ...places]);
  return Buffer.concat([
    box('ftyp', Buffer.from('heic\0\0\0\0mif1heic')),
    box(
      'meta',
      longs(0),
      box('pitm', longs(0), Buffer.from([0, 1])),
      box('iprp', box('ipco', ...properties), box('ipma', longs(0, 1), associations)),
    ),
    box('mdat', Buffer.alloc(100)),
  ]);
}
