import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { shortChecksum, continueChecksum, joinChecksums } from '../../../src/raft/codec/bytes.ts';

describe('a checksum', () => {
  it('goes on with further bytes, or with what stands for them, as if they had been summed together', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), fc.uint8Array({ maxLength: 300 }), (one, other) => {
        const together = crc32(Buffer.concat([one, other]));
        expect(continueChecksum(crc32(one), other)).toBe(together);
        expect(joinChecksums(crc32(one), crc32(other), other.length)).toBe(together);
        expect(shortChecksum(Buffer.concat([one, other]), 0, one.length + other.length)).toBe(together);
      }),
    );
  });

  it('is joined over any number of bytes', () => {
    const large = Buffer.alloc(5_000_011, 'some text');
    expect(joinChecksums(crc32('before'), crc32(large), large.length)).toBe(
      crc32(Buffer.concat([Buffer.from('before'), large])),
    );
  });
});
