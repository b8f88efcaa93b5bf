/* `fileInForm` extracts an uploaded file from a `multipart/form-data` request as a stream. */

import { PassThrough } from 'node:stream';
import type { IncomingMessage } from 'node:http';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fileInForm } from '../../../src/transport/http/file-routes.ts';

const BOUNDARY = '----------------------------d74496d66958873e';
/** The text of a form before and after the content of its file. */
const FRAME = [
  `--${BOUNDARY}\r\nContent-Disposition: form-data; name="file"; filename="dot.png"\r\nContent-Type: image/png\r\n\r\n`,
  `\r\n--${BOUNDARY}--\r\n`,
] as const;

/**
 * Streams these chunks of a multipart form to `fileInForm`. Returns the bytes of the file, or the kind of
 * failure.
 */
async function read(chunks: readonly Uint8Array[]): Promise<Buffer | 'no file' | 'broken'> {
  const stream = new PassThrough();
  const headers = { 'content-type': `multipart/form-data; boundary=${BOUNDARY}` };
  const found = fileInForm(Object.assign(stream, { headers }) as unknown as IncomingMessage);
  for (const piece of chunks) stream.write(piece);
  stream.end();
  const file = await found;
  if (file === null) return 'no file';
  const parts: Uint8Array[] = [];
  try {
    for await (const part of file.body) parts.push(part);
  } catch {
    return 'broken';
  }
  return Buffer.concat(parts);
}

/** Splits bytes into chunks of the given size. */
const toChunks = (bytes: Buffer, size: number): readonly Buffer[] =>
  Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
    bytes.subarray(index * size, (index + 1) * size),
  );

describe('fileInForm', () => {
  // Random file contents, with pieces that resemble the boundary but never the boundary itself.
  const bytes = fc
    .array(fc.oneof(fc.uint8Array(), fc.constantFrom('\r\n', '--', BOUNDARY, `\r\n--${BOUNDARY.slice(1)}`)))
    .map((parts) => Buffer.concat(parts.map((part) => Buffer.from(part))))
    .filter((content) => !content.includes(`--${BOUNDARY}`));

  it('returns the exact bytes of the file for any chunk size', async () => {
    await fc.assert(
      fc.property(bytes, fc.integer({ min: 1, max: 300 }), async (content, size) => {
        const form = Buffer.concat([Buffer.from(FRAME[0]), content, Buffer.from(FRAME[1])]);
        expect(await read(toChunks(form, size))).toEqual(content);
      }),
      { numRuns: 1_000 },
    );
  });

  it('never accepts a truncated form, and never crashes on a malformed one', async () => {
    const form = Buffer.from(FRAME.join('what was sent'));
    // The file is complete once the closing boundary has arrived, even without the dashes after it.
    const end = form.length - '--\r\n'.length;
    for (let length = 0; length < end; length++)
      expect([length, await read([form.subarray(0, length)])]).toEqual([
        length,
        expect.stringMatching(/no file|broken/),
      ]);

    // A malformed form may have any result, as long as `read` returns one.
    const formFragment = fc.constantFrom(
      '\r\n',
      '--',
      BOUNDARY,
      `--${BOUNDARY}\r\n`,
      FRAME[0],
      FRAME[1],
      'Content-Disposition: form-data; name=a; filename=b\r\n',
      'Content-Disposition: form-data; filename="\r\n',
      'Content-Type: ;;;\r\n',
      ': \r\n',
    );
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(formFragment, fc.string()), { maxLength: 40 }),
        fc.integer({ min: 1, max: 300 }),
        async (lines, size) => {
          expect(await read(toChunks(Buffer.from(lines.join('')), size))).toBeDefined();
        },
      ),
      { numRuns: 3_000 },
    );
  });
});
