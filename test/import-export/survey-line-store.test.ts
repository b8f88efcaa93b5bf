/*
 * `LineStore` holds the messages (lines) of an export in a temporary file, and sorts them for the import into
 * ranges, each of one room. Its constructor takes the target number of lines in a range. `add` takes a room
 * number, the line, and the index of the line that it replies to (-1 for none).
 */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { LineStore } from '../../src/import-export/survey.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { line } from './export-fixtures.ts';

let store: LineStore;
beforeEach(() => (store = new LineStore(1)));
afterEach(() => store.close());

const AUGUST = Date.UTC(2020, 7, 31, 23, 59);
const SEPTEMBER = Date.UTC(2020, 8, 1);

/** Each range of the store as its room number followed by its texts. */
const textsByRange = () =>
  [...store.ranges()].map(({ room, start, end }) => [
    room,
    ...Array.from({ length: end - start }, (_, offset) => store.lineAt(start + offset).text),
  ]);

it('orders lines by month, then by room, then by time', () => {
  store.add(1, line('d', { atMs: SEPTEMBER }), -1);
  store.add(0, line('c', { atMs: SEPTEMBER + 5 }), -1);
  store.add(1, line('b', { atMs: AUGUST }), -1);
  store.add(0, line('a', { atMs: AUGUST + 1 }), -1);
  store.add(0, line('A', { atMs: AUGUST }), -1);
  store.finish();
  expect(textsByRange()).toEqual([
    [0, 'A', 'a'],
    [1, 'b'],
    [0, 'c'],
    [1, 'd'],
  ]);
});

it('merges months that have few lines into one range for each room', () => {
  const storeWithLargeRanges = new LineStore();
  for (const room of [0, 1, 0]) storeWithLargeRanges.add(room, line('a', { atMs: AUGUST }), -1);
  storeWithLargeRanges.add(0, line('b', { atMs: SEPTEMBER }), -1);
  storeWithLargeRanges.finish();
  expect([...storeWithLargeRanges.ranges()]).toEqual([
    { room: 0, start: 0, end: 3 },
    { room: 1, start: 3, end: 4 },
  ]);
  storeWithLargeRanges.close();
});

it('makes timestamps unique within a room, and keeps the order of ties', () => {
  for (const text of ['a', 'b', 'c']) store.add(0, line(text, { atMs: AUGUST }), -1);
  store.add(1, line('d', { atMs: AUGUST }), -1);
  store.finish();
  expect(textsByRange()).toEqual([
    [0, 'a', 'b', 'c'],
    [1, 'd'],
  ]);
  expect([0, 1, 2, 3].map((index) => store.timeAt(index) - AUGUST)).toEqual([0, 1, 2, 0]);
});

it("resolves a reply to its parent's timestamp, whatever order they were added in", () => {
  // `between` replies to the later line `later`, so it gets no parent. `later` replies to `first`.
  store.add(0, line('later', { atMs: AUGUST + 9 }), 1);
  store.add(0, line('first', { atMs: AUGUST }), -1);
  store.add(0, line('between', { atMs: AUGUST + 1 }), 0);
  store.finish();

  // In time order, the lines are `first`, `between` and `later`.
  expect([0, 1, 2].map((index) => store.lineAt(index).replyToMs)).toEqual([0, 0, AUGUST]);
});

it('round-trips long texts, files, pins and reactions', () => {
  const long = 'é'.repeat(50_000);
  const file = { id: 'F1', name: 'a.png', bytes: 5, from: 'archive', at: 'x/a.png' } as const;
  const fullLine = line(long, {
    file,
    isPinned: true,
    reactions: [{ emoji: '👍', by: ['U1'] }],
    kind: 'notice',
  });
  for (let offset = 0; offset < 40; offset += 1) store.add(0, { ...fullLine, atMs: AUGUST + offset }, -1);
  store.finish();
  expect(store.lineAt(0)).toEqual({ ...fullLine, atMs: AUGUST, replyToMs: 0 });
  expect(store.lineAt(39).text).toBe(long);
  expect(store.size).toBe(40);
});

it('has no visible temporary file, even while in use', () => {
  // Other processes use the shared temporary folder, so this store gets its own.
  const folder = temporaryFolder();
  onTestFinished(() => {
    vi.unstubAllEnvs();
  });

  // The store does use `TMPDIR`, because it fails if that folder is missing.
  vi.stubEnv('TMPDIR', join(folder, 'missing'));
  expect(() => new LineStore()).toThrow('ENOENT');

  vi.stubEnv('TMPDIR', folder);
  const ownStore = new LineStore();
  onTestFinished(() => ownStore.close());
  ownStore.add(0, line('a'), -1);
  expect(readdirSync(folder)).toEqual([]);
});
