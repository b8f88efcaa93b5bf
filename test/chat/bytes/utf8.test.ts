import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isUtf8 } from '../../../src/chat/bytes/byte-reader.ts';

const strictDecoder = new TextDecoder('utf-8', { fatal: true });

function decodes(bytes: Uint8Array): boolean {
  try {
    strictDecoder.decode(bytes);
    return true;
  } catch {
    return false;
  }
}

const isValid = (bytes: Uint8Array): boolean => isUtf8(new DataView(bytes.buffer), 0, bytes.length);

it('isUtf8 agrees with a strict TextDecoder on random bytes', async () => {
  /** In hexadecimal, the byte values at which UTF-8's rules for lead and continuation bytes change. */
  const boundaryBytes = '417f808f909fa0bfc0c1c2dfe0e1ecedeeeff0f1f3f4f5ff';
  const boundaryByte = fc.constantFrom(...Buffer.from(boundaryBytes, 'hex'));
  const bytes = fc.oneof(
    fc.array(boundaryByte, { maxLength: 12 }).map((sample) => Uint8Array.from(sample)),
    fc.string({ unit: 'binary', maxLength: 20 }).map((sample) => new TextEncoder().encode(sample)),
  );
  await fc.assert(
    fc.property(bytes, (sample) => {
      expect(isValid(sample)).toBe(decodes(sample));
    }),
    { numRuns: 3_000 },
  );
});

it('isUtf8 rejects a multi-byte character that is cut off at any byte', () => {
  for (const text of ['abcé', 'ab€', 'a😀b', '\u{10ffff}', '\u{ffff}\u{d7ff}']) {
    const bytes = new TextEncoder().encode(text);
    for (let end = 0; end <= bytes.length; end++) {
      const part = bytes.slice(0, end);
      expect(isValid(part)).toBe(decodes(part));
    }
  }
});
