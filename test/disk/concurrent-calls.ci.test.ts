/*
 * `NodeDisk` shares one cached descriptor among the calls on a file. Here calls overlap, while files are
 * replaced and descriptors are evicted. A descriptor that is closed too early sends a call to another file.
 * One that is never closed keeps the space of a deleted file.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { NodeDisk } from '../../src/disk/node-disk.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { MAX_TRANSFER_BYTES, SystemCalls } from './failed-calls/system-calls.ts';
import { textOf } from './failed-calls/each-system-call.ts';

const CACHED_DESCRIPTORS = 8;
const NAMES = Array.from({ length: CACHED_DESCRIPTORS + 4 }, (_, at) => `file-${at}`);
/** A read of this size takes three turns, so it outlasts calls that begin after it. */
const FILE_BYTES = 2 * MAX_TRANSFER_BYTES + 1;

const step = fc.record({
  action: fc.constantFrom('read', 'write', 'sync', 'replace', 'reopen', 'wait'),
  names: fc.oneof(fc.subarray(NAMES.slice(0, 2)), fc.shuffledSubarray(NAMES)),
});

it('sends each of many overlapping calls to its own file, and closes each descriptor after its last', () =>
  fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 20 }), async (steps) => {
      const folder = temporaryFolder();
      using system = new SystemCalls(folder);
      const disk = new NodeDisk(folder);

      const texts = new Map<string, string>();
      const replace = (name: string, version: number): void => {
        texts.set(name, textOf(`${name}.${version}.`, FILE_BYTES));
        disk.replaceFile(name, Buffer.from(texts.get(name)!));
      };
      for (const name of NAMES) replace(name, -1);

      const results: Promise<unknown>[] = [];
      const expected: unknown[] = [];
      const begin = (result: unknown, call: (done: (found: unknown) => void) => void): void => {
        results.push(new Promise(call));
        expected.push(result);
      };

      const syncs: string[] = [];
      for (const [at, { action, names }] of steps.entries()) {
        if (action === 'wait') await nextTurn();

        for (const name of names) {
          const text = texts.get(name)!;
          const parts = [{ offset: 0, chunks: [Buffer.from(text)] }];
          const into = Buffer.alloc(FILE_BYTES);

          if (action === 'replace') replace(name, at);
          if (action === 'reopen') disk.reopen(name);
          if (action === 'read')
            begin(text, (done) => disk.read(name, 0, into, (error) => done(error ?? into.toString())));
          if (action === 'write') begin(null, (done) => disk.writeInOrder(name, parts, done));
          if (action === 'sync') begin(null, (done) => disk.sync(name, done));
          if (action === 'write' || action === 'sync') syncs.push(`sync ${name}`);
        }
      }

      expect(await Promise.all(results)).toEqual(expected);
      expect(system.calls.filter((call) => /^sync file-\d+$/.test(call))).toEqual(syncs);

      // The cache may overflow while its descriptors are in use. The next file that is opened trims it.
      disk.reopen(NAMES[0]!);
      for (const name of NAMES)
        expect(disk.readRange(name, 0, Buffer.alloc(FILE_BYTES)).toString()).toBe(texts.get(name));
      expect(system.descriptors.size).toBeLessThanOrEqual(CACHED_DESCRIPTORS);

      await disk.close();
      expect(system.descriptors.size).toBe(0);
    }),
    { numRuns: 60 },
  ));
