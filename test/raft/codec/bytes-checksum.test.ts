import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { shortChecksum, continueChecksum, joinChecksums } from '../../../src/raft/codec/bytes.ts';

describe('incremental CRC-32', () => {
  it('continueChecksum, joinChecksums and shortChecksum match the CRC of the joined bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), fc.uint8Array({ maxLength: 300 }), (first, second) => {
        const together = crc32(Buffer.concat([first, second]));
        expect(continueChecksum(crc32(first), second)).toBe(together);
        expect(joinChecksums(crc32(first), crc32(second), second.length)).toBe(together);
        expect(shortChecksum(Buffer.concat([first, second]), 0, first.length + second.length)).toBe(together);
      }),
    );
  });

  it('joinChecksums is correct for an input of 5 MB', () => {
    const large = Buffer.alloc(5_000_011, 'some text');
    expect(joinChecksums(crc32('before'), crc32(large), large.length)).toBe(
      crc32(Buffer.concat([Buffer.from('before'), large])),
    );
  });
});
