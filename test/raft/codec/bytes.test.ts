import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ByteReader, ByteWriter, CodecError } from '../../../src/raft/codec/bytes.ts';

describe('ByteWriter and ByteReader', () => {
  it('round-trip every field type, whatever the initial capacity', async () => {
    const fields = fc.tuple(
      fc.nat({ max: 255 }),
      fc.nat({ max: 0xffff_ffff }),
      fc.maxSafeNat(),
      fc.double(),
      fc.uint8Array(),
      fc.string({ unit: 'grapheme' }),
    );
    await fc.assert(
      fc.property(fields, fc.nat({ max: 40 }), ([u8, u32, u64, f64, blob, text], capacity) => {
        const bytes = new ByteWriter(capacity)
          .u8(u8)
          .u32(u32)
          .u64(u64)
          .f64(f64)
          .bytes(blob)
          .string(text)
          .raw(blob)
          .finish();
        const reader = new ByteReader(bytes);
        expect([reader.u8(), reader.u32(), reader.u64(), reader.f64()]).toEqual([u8, u32, u64, f64]);
        expect(reader.bytes(1000)).toEqual(blob);
        expect(reader.string(1000)).toBe(text);
        expect(reader.raw(blob.byteLength)).toEqual(blob);
        reader.end();
      }),
    );
  });

  it.each([-1, 0.5, 2 ** 53, Number.NaN])('throw when writing %s as a u64', (value) => {
    expect(() => new ByteWriter().u64(value)).toThrow(CodecError);
  });

  it('reject a length above the limit or beyond the end of the input', () => {
    const bytes = new ByteWriter().u32(1_000_000_000).finish();
    expect(() => new ByteReader(bytes).bytes(100)).toThrow(/limit of 100/);
    expect(() => new ByteReader(bytes).bytes(2_000_000_000)).toThrow(/cut short/);
  });

  it('reject invalid UTF-8, and a boolean byte other than 0 or 1', () => {
    const bytes = new ByteWriter().bytes(Uint8Array.of(0xff)).finish();
    expect(() => new ByteReader(bytes).string(10)).toThrow(/UTF-8/);
    expect(() => new ByteReader(Uint8Array.of(2)).boolean()).toThrow(CodecError);
  });
});
