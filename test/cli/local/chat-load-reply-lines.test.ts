/*
 * `ReplyLines` splits a server's output into lines, and classifies each as an acknowledgement, a refusal or
 * neither.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ReplyLines, classifyByPrefix, type LineMeaning } from '../../../src/cli/local/chat-load.ts';

const classify = classifyByPrefix([
  ['message from ', 'acknowledged'],
  ['Sender ', 'acknowledged'],
  ['b7', 'other'],
  ['', 'refused'],
]);

describe('ReplyLines', () => {
  it('classifies each line by the first prefix that matches', () => {
    const meanings: LineMeaning[] = [];
    new ReplyLines(classify).push(
      Buffer.from('message from a\nSender b\nb7x: hi\nThe mailbox is full\n\n'),
      (meaning) => meanings.push(meaning),
    );
    expect(meanings).toEqual(['acknowledged', 'acknowledged', 'other', 'refused', 'refused']);
  });

  it('gives the same result however the bytes are split into chunks', async () => {
    const texts = fc.array(fc.constantFrom('message from x', 'Sender', 'Sender y', 'b', ''), {
      maxLength: 20,
    });
    await fc.assert(
      fc.property(texts, fc.array(fc.nat({ max: 200 }), { maxLength: 10 }), (lines, cuts) => {
        const bytes = Buffer.from(lines.map((line) => `${line}\n`).join(''));
        const fromOneChunk: LineMeaning[] = [];
        new ReplyLines(classify).push(bytes, (meaning) => fromOneChunk.push(meaning));
        const fromManyChunks: LineMeaning[] = [];
        const reader = new ReplyLines(classify);
        const chunkBoundaries = [
          0,
          ...cuts.filter((cut) => cut < bytes.length).toSorted((a, b) => a - b),
          bytes.length,
        ];
        chunkBoundaries.forEach((edge, index) => {
          const end = chunkBoundaries[index + 1];
          if (end !== undefined)
            reader.push(bytes.subarray(edge, end), (meaning) => fromManyChunks.push(meaning));
        });
        expect(fromManyChunks).toEqual(fromOneChunk);
        expect(fromOneChunk).toHaveLength(lines.length);
      }),
    );
  });
});
