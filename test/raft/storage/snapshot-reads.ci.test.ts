/* Properties of reading a stored snapshot: its pieces for the state machine, and its bytes for a follower. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_PIECE_BYTES } from '../../../src/raft/storage/snapshot-file.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { Situations } from '../../support/generated-runs.ts';
import { FolderFixture } from './folder-fixture.ts';

function storedSnapshot(pieces: readonly string[]) {
  const fixture = new FolderFixture();
  fixture.open();
  const stored = fixture.takeSnapshot(5, 1, pieces);
  return { fixture, stored, name: fixture.disk.list().at(-1)! };
}

describe('reading a stored snapshot', () => {
  it('yields its pieces, which stay valid during the next call', async () => {
    const size = fc.oneof(
      fc.nat({ max: 30 }),
      fc.nat({ max: MAX_PIECE_BYTES }),
      fc.nat({ max: 30 }).map((less) => MAX_PIECE_BYTES - less),
    );
    const situations = new Situations('three blocks');

    const property = fc.property(fc.array(size, { maxLength: 7 }), (sizes) => {
      const pieces = sizes.map((bytes, at) => `${at}`.repeat(bytes));
      const { fixture, stored } = storedSnapshot(pieces);
      const reader = fixture.folder.snapshots.read(stored);

      const found: string[] = [];
      const blocks: (readonly Uint8Array[] | null)[] = [];
      while (blocks.at(-1) !== null) {
        const previous = blocks.at(-1) ?? [];
        reader.next((error, block) => {
          expect(error).toBeNull();
          blocks.push(block);
        });
        fixture.disk.completeAll();
        found.push(...previous.map((piece) => Buffer.from(piece).toString()));
      }

      expect(found.join() === pieces.join(), 'the pieces are unchanged').toBe(true);
      situations.note('three blocks', blocks.length > 3);
    });
    await assertCovering(property, 100, situations.reached);
  });

  it('refuses to send it exactly if it is damaged, however often a transfer repeats or restarts', async () => {
    const transfer = fc.record({
      chunkBytes: fc.integer({ min: 1, max: 120 }),
      repeatsChunks: fc.boolean(),
      /** The transfer breaks off at this offset, if the file is that long. */
      end: fc.nat({ max: 200 }),
      /** The byte that is wrong during this transfer. */
      damaged: fc.option(fc.nat(), { freq: 2 }),
    });
    const situations = new Situations('a refusal after a restart', 'a success after a restart');

    const property = fc.property(fc.array(transfer, { minLength: 1, maxLength: 3 }), (transfers) => {
      const { fixture, stored, name } = storedSnapshot(['a', 'b']);
      const file = fixture.folder.snapshots.open(stored);

      for (const [number, { chunkBytes, repeatsChunks, end, damaged }] of transfers.entries()) {
        const flip = () => damaged !== null && fixture.flip(name, damaged % stored.bytes);
        let isRefused = false;
        flip();
        for (let from = 0; from < Math.min(end, stored.bytes); from += chunkBytes) {
          for (let reads = repeatsChunks ? 2 : 1; reads > 0; reads -= 1) {
            file.read(
              from,
              Math.min(chunkBytes, stored.bytes - from),
              (error) => (isRefused ||= error !== null),
            );
            fixture.disk.completeAll();
          }
        }
        flip();

        const isWhole = end >= stored.bytes;
        if (isWhole || damaged === null) expect(isRefused).toBe(damaged !== null);
        situations.note(
          isRefused ? 'a refusal after a restart' : 'a success after a restart',
          isWhole && number > 0,
        );
      }
    });
    await assertCovering(property, 300, situations.reached);
  });
});
