/*
 * `MessageStore` packs messages into slabs outside the JavaScript heap, and compacts sparse slabs. An index,
 * in pages of 64 IDs, locates them. `length` is the highest ID so far, and `live` the number of stored
 * messages. A frozen version is what a snapshot reads, as "runs" of adjacent records.
 *
 * A message's "fact" is its contribution to the state hash (`low` and `high`, its digest) and size (`bytes`).
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { accountIndex, conversationIndex, messageId } from '../../../../src/chat/ids.ts';
import type { Message } from '../../../../src/chat/state/result.ts';
import { textInPlace, type BytesInPlace } from '../../../../src/chat/bytes/byte-writer.ts';
import { messageFact } from '../../../../src/chat/state/records.ts';
import { encodeMessage } from '../../../../src/chat/state/messages/message-codec.ts';
import { MessageStore } from '../../../../src/chat/state/messages/message-store.ts';
import { randomRuns } from '../../../support/test-depth.ts';

const text = fc.oneof(
  { weight: 6, arbitrary: fc.string({ unit: 'grapheme', maxLength: 30 }) },
  { weight: 2, arbitrary: fc.nat(900).map((length) => 'x'.repeat(length)) },
  { weight: 1, arbitrary: fc.nat(3_000).map((length) => 'é'.repeat(length)) },
);
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('append' as const), text }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('remove' as const), at: fc.nat() }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('freeze' as const) }) },
);

const message = (id: number, text: string): Message => ({
  id: messageId(id),
  from: `user${id % 7}`,
  wallTimeMs: 1_700_000_000_000 + id,
  text,
});

const append = (store: MessageStore, { from, wallTimeMs, text }: Message) =>
  store.append(from, wallTimeMs, textInPlace(text));

const sorted = (messages: Iterable<Message>): Message[] => [...messages].sort((a, b) => a.id - b.id);

describe('MessageStore', () => {
  it('behaves like a Map, never changes a frozen version, and returns the fact on removal', async () => {
    await fc.assert(
      fc.property(fc.array(step, { size: 'max', maxLength: 400 }), (steps) => {
        const store = new MessageStore();
        const model = new Map<number, Message>();
        const facts = new Map<number, readonly number[]>();
        const frozen: [ReturnType<typeof store.freeze>, Map<number, Message>][] = [];

        for (const operation of steps) {
          if (operation.kind === 'freeze') {
            frozen.push([store.freeze(), new Map(model)]);
          } else if (operation.kind === 'append') {
            const appended = message(store.length + 1, operation.text);
            const { low, high, bytes } = append(store, appended);
            facts.set(appended.id, [low, high, bytes]);
            model.set(appended.id, appended);
          } else {
            const id = messageId((operation.at % (store.length + 1)) + 1);
            const fact = store.remove(id);
            expect(fact === undefined).toBe(!model.delete(id));
            if (fact !== undefined) expect([fact.low, fact.high, fact.bytes]).toEqual(facts.get(id));
          }
        }

        // The store matches the model, and each frozen version matches the model of its time.
        frozen.push([store.freeze(), model]);
        expect(store.live).toBe(model.size);
        for (let id = 1; id <= store.length; id++) {
          expect(store.get(messageId(id))).toEqual(model.get(id));
          expect(store.has(messageId(id))).toBe(model.has(id));
        }
        for (const [version, expected] of frozen) {
          expect(sorted(version.values())).toEqual([...expected.values()]);
        }
      }),
      { numRuns: randomRuns(60) },
    );
  });

  it('stores and hashes a text the same at any buffer offset and length', () => {
    const offsets = Array.from({ length: 9 }, (_, i) => i);
    for (const length of [...Array.from({ length: 24 }, (_, i) => i), 99, 600, 70_000]) {
      for (const offset of offsets) {
        const sample = message(1, 'äbcdefg'.repeat(length).slice(0, length));
        // Surrounding bytes must make no difference.
        const embedded = (bytes: Uint8Array): BytesInPlace => {
          const memory = new Uint8Array(offset + bytes.length + 5).fill(0xa5);
          memory.set(bytes, offset);
          return { view: new DataView(memory.buffer), start: offset, end: offset + bytes.length };
        };
        const { low, high, bytes } = messageFact(sample.id, encodeMessage(sample));
        const store = new MessageStore();
        const fact = store.append(
          sample.from,
          sample.wallTimeMs,
          embedded(new TextEncoder().encode(sample.text)),
        );
        expect([fact.low, fact.high, fact.bytes]).toEqual([low, high, bytes]);
        expect(store.get(sample.id)).toEqual(sample);
      }
    }
  });

  it("restores from another store's records, without its removed messages", () => {
    const text = (id: number) => `text ${id} ${'x'.repeat(id % 400)}`;
    const [source, restored] = [new MessageStore(), new MessageStore()];
    for (let id = 1; id <= 5_000; id++) append(source, message(id, text(id)));
    // Leave holes throughout, and at the end.
    for (let id = 1; id <= 5_000; id++) if (id % 7 < 2 || id > 4_990) source.remove(messageId(id));

    restored.extendTo(5_000);
    const accepted: number[] = [];
    for (const run of source.freeze().runs())
      restored.restoreRun(run, ({ id }, { low, high, bytes }) => {
        const fact = messageFact(id, encodeMessage(message(id, text(id))));
        expect([low, high, bytes]).toEqual([fact.low, fact.high, fact.bytes]);
        accepted.push(id);
        return null;
      });

    expect(accepted).toHaveLength(source.live);
    expect(sorted(restored.freeze().values())).toEqual(sorted(source.freeze().values()));
    expect([restored.length, restored.live, restored.chunkBytes]).toEqual([
      source.length,
      source.live,
      source.chunkBytes,
    ]);

    // Removing a message returns the same digest from both stores.
    for (const id of accepted) {
      const { low } = source.remove(messageId(id)) ?? {};
      expect(restored.remove(messageId(id))?.low).toBe(low);
    }
    expect([restored.live, source.live]).toEqual([0, 0]);
  });

  it("keeps a message's digest through compaction, even if its text is corrupted", () => {
    const [source, store] = [new MessageStore(), new MessageStore()];
    const long = 'x'.repeat(10_000);
    const { low } = append(source, message(1, 'a text'));

    // Copy the message into the other store with one byte corrupted.
    store.extendTo(1);
    for (const run of source.freeze().runs()) {
      run.view.setUint8(run.end - 4, 0xff); // invalid UTF-8 within the text
      store.restoreRun(run, () => null);
    }

    // Add and remove 40 MB of messages, so that the first one's slab is compacted.
    for (let id = 2; id <= 4_000; id++) append(store, message(id, long));
    const before = store.heapBytes;
    for (let id = 2; id <= 4_000; id++) store.remove(messageId(id));
    expect(store.heapBytes).toBeLessThan(before / 10);

    // The text is still corrupted, and the digest is still that of the original text.
    expect(store.get(messageId(1))?.text).toContain('\u{fffd}');
    expect(store.remove(messageId(1))?.low).toBe(low);
  });

  it('frees the memory of the texts that edits replace, although no message is removed', () => {
    const store = new MessageStore();
    const [conversation, sender] = [conversationIndex(1), accountIndex(1)];
    const head = { kind: 'notice', conversation, sender, share: sender, about: 0, flags: 0 } as const;
    const long = 'x'.repeat(10_000);
    store.appendLine(head, 'ann', 1, textInPlace('first'), 'received');

    // Each edit adds a short event, so no slab ever becomes empty. The replaced texts take 30 MB.
    for (let id = 2; id <= 3_000; id++) {
      store.rewrite({ ...head, id: messageId(1), from: 'ann', wallTimeMs: 1 }, textInPlace(`${id} ${long}`));
      append(store, message(id, 'event'));
    }

    expect(store.heapBytes).toBeLessThan(10_000_000);
    expect(store.get(messageId(1))?.text).toBe(`3000 ${long}`);
    expect(store.get(messageId(2))).toEqual(message(2, 'event'));
    expect([...store.freeze().values()]).toHaveLength(3_000);
  });

  it('frees the memory of removed messages, and keeps the others intact', () => {
    const store = new MessageStore();
    const long = 'x'.repeat(10_000);
    for (let id = 1; id <= 4_000; id++) append(store, message(id, `${id} ${long}`));

    const frozen = store.freeze();
    const before = store.heapBytes;
    // Remove nine of every ten messages. The frozen version keeps them, such as message 3,999.
    for (let id = 1; id <= 4_000; id++) if (id % 10 !== 0) store.remove(messageId(id));
    expect(store.heapBytes).toBeLessThan(before / 2);
    for (let id = 10; id <= 4_000; id += 10) expect(store.get(messageId(id))?.text).toBe(`${id} ${long}`);
    expect(sorted(frozen.values())[3_998]?.text).toBe(`3999 ${long}`);

    // Remove the rest. At most one slab of 256 KiB remains, and the store is still usable.
    for (let id = 10; id <= 4_000; id += 10)
      expect(store.remove(messageId(id))?.bytes).toBeGreaterThan(10_000);
    expect(store.heapBytes).toBeLessThan(300_000);
    append(store, message(4_001, 'next'));
    expect(store.get(messageId(4_001))?.text).toBe('next');
    expect([...frozen.values()]).toHaveLength(4_000);
  });

  it('iterates a frozen version fully while messages are added, removed and compacted', () => {
    const store = new MessageStore();
    const long = 'x'.repeat(10_000);
    for (let id = 1; id <= 4_000; id++) append(store, message(id, `${id} ${long}`));
    for (let id = 1; id <= 4_000; id += 4) store.remove(messageId(id));

    const seen: number[] = [];
    for (const { id } of store.freeze().values()) {
      seen.push(id);
      // Remove three messages for each one added, so that compaction reuses memory. Counting in steps of
      // seven, and wrapping around at 4,000, scatters the removals over all slabs.
      for (let nth = 0; nth < 3; nth++) {
        const removal = 3 * seen.length + nth;
        store.remove(messageId(1 + ((7 * removal) % 4_000)));
      }
      append(store, message(store.length + 1, long));
    }

    const frozen = Array.from({ length: 4_000 }, (_, i) => i + 1).filter((id) => id % 4 !== 1);
    expect(seen.sort((a, b) => a - b)).toEqual(frozen);
    expect(store.live).toBeLessThan(4_000);
  });

  it('keeps a frozen version intact when compaction moves messages of an untouched page', () => {
    const store = new MessageStore();
    const ids = (messages: Iterable<{ readonly id: number }>) =>
      Array.from(messages, ({ id }) => id).sort((a, b) => a - b);
    // A slab of 256 KiB holds 26 of these messages, so 3,978 are in full slabs. Compaction begins when more
    // than half of those are removed. Removing 1,980 stops ten short of that.
    for (let id = 1; id <= 4_000; id++) append(store, message(id, 'x'.repeat(10_000)));
    for (let id = 1; id <= 3_960; id += 2) store.remove(messageId(id));
    const frozen = store.freeze();
    const stored = ids(frozen.values());
    const bytes = store.heapBytes;

    // One slab has the IDs 2,549 to 2,574, and an index page begins in its middle, at 2,561. Remove messages
    // from that page only, until the store shrinks because the slab was compacted. That also moves the
    // messages up to 2,560, whose page has not been touched since the freeze.
    const first = 2_562;
    let next = first;
    for (; store.heapBytes >= bytes; next += 2) store.remove(messageId(next));
    expect(next, 'compaction began within one index page').toBeLessThan(first + 64);

    // The frozen version has all its messages, and the store lacks only the even IDs that were just removed.
    expect(ids(frozen.values())).toEqual(stored);
    expect(ids(store.freeze().values())).toEqual(
      stored.filter((id) => id < first || id >= next || id % 2 !== 0),
    );
  });

  it('frees index chunks that become empty', () => {
    const store = new MessageStore();
    for (let id = 1; id <= 1_000; id++) append(store, message(id, 'x'));
    const full = store.chunkBytes;

    for (let id = 1; id <= 1_000; id++) store.remove(messageId(id));
    expect(store.chunkBytes).toBeLessThan(full / 10);
    expect([store.length, store.live]).toEqual([1_000, 0]);
  });

  it('skips long gaps in the IDs without missing a stored message', async () => {
    const lengths = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 2, maxLength: 12 });
    await fc.assert(
      fc.property(lengths, (gaps) => {
        const store = new MessageStore();
        // Each message is followed by a gap of whole index pages.
        const stored = gaps.map((pages, at) => {
          append(store, message(store.length + 1, `${at}`));
          const id = store.length;
          store.skip(pages * 64);
          return id;
        });

        expect(store.newest).toBe(stored.at(-1));
        const found: number[] = [];
        // Continue from the last visited ID, as trimming does.
        for (let last = 0; last < store.length;) {
          const before = last;
          last = store.skipGap(messageId(last + 1));
          expect(stored.some((id) => id > before && id < last)).toBe(false);
          if (store.has(messageId(last))) found.push(last);
        }
        expect(found).toEqual(stored);
      }),
      { numRuns: randomRuns(50) },
    );
  });
});
