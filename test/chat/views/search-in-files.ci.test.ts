/*
 * Search in messages with files. Such a message is stored as one line for each file, whose text ends with the
 * file's address, as in `/files/ID/name.png?bytes=300&type=image/png`. A search matches the caption and the
 * file names, but not the rest of an address.
 *
 * `FileChat` is one state machine. `type` applies protocol lines as a user, and returns the newest message
 * ID. `restartWith` reloads the chat with its messages in memory or in a history file. Messages are stored in
 * blocks called slabs, and only full ones move to the file.
 */

import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { messageId } from '../../../src/chat/ids.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { foldForSearch } from '../../../src/chat/text/search-terms.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { FileChat } from './file-chat.ts';
import { STORAGES } from './query-chat.ts';

const CAPTIONS = ['', 'our dog', 'Größe', 'dog and cat', 'plan 2026'];
const NAMES = ['dog.png', 'März 2026.png', '猫.png', 'route.png', 'cat 50%.png'];
const WORDS = ['dog', 'our', 'grosse', 'cat', '2026', 'marz', '猫', 'route.png', '50%', 'png'];
/** Texts that occur in the address of a file, but not in its name. */
const IN_ADDRESSES = [
  'size',
  'type',
  'bytes',
  'files',
  'file',
  'FILE',
  '6085',
  'age',
  '8x6',
  '%c3',
  '/files/',
];

describe.each(STORAGES)('search in messages with files, stored in %s', (storage) => {
  it.each(IN_ADDRESSES)('does not match "%s" in the address of a file', (word) => {
    const chat = new FileChat();
    const id = chat.post('our dog', ['März.png']);
    chat.pad().restartWith(storage);

    expect(chat.find(word)).toEqual([]);
    expect(chat.find('marz')).toEqual([id]);
    expect(chat.find('has:file')).toEqual([id]);
  });

  it('does not match the addresses of a forwarded message, but a link in its text', () => {
    const chat = new FileChat();
    const address = (name: string): string => `/files/${'b'.repeat(32)}/${name}?bytes=3&type=text/plain`;
    const text = `see https://example.org/tea https://chat.test${address('a.txt')} ${address('b.txt')}`;
    const id = chat.type('ann', `3|#hall|${text}`);
    chat.pad().restartWith(storage);

    expect(chat.find('a.txt b.txt example.org')).toEqual([id]);
    expect(chat.find('chat.test')).toEqual([]);
    expect(chat.find('plain')).toEqual([]);
  });

  it('finds each message once whose caption and file names have all words, at any page size', async () => {
    // `budgets` is global. It sets the size of a page of results, and how much a search does in one request.
    const before = { ...budgets };
    onTestFinished(() => void Object.assign(budgets, before));

    const message = fc.record({
      caption: fc.constantFrom(...CAPTIONS),
      names: fc.array(fc.constantFrom(...NAMES), { maxLength: 10, size: 'small' }),
    });
    const query = fc.record({ words: fc.subarray(WORDS, { maxLength: 3 }), hasFile: fc.boolean() });
    const size = fc.integer({ min: 1, max: 6 });

    await fc.assert(
      fc.property(
        fc.array(message, { maxLength: 12 }),
        fc.array(query, { minLength: 5 }),
        size,
        size,
        (messages, queries, page, step) => {
          const chat = new FileChat();
          const posted = messages.map((one) => ({ ...one, id: chat.post(one.caption, one.names) }));
          chat.pad().restartWith(storage);
          Object.assign(budgets, {
            foundLines: page,
            searchedBytes: 4_000 * step,
            unfilteredBytes: 0,
          });

          for (const { words, hasFile } of queries) {
            const expected = posted.filter(({ caption, names }) => {
              const text = foldForSearch([caption, ...names].join('\n'));
              return words.every((word) => text.includes(word)) && (!hasFile || names.length > 0);
            });
            const found = chat.find(`from:ann ${words.join(' ')} ${hasFile ? 'has:file' : ''}`);

            // A result may be any line of its message.
            const foundMessages = found.map((id) => posted.findLast((one) => one.id <= id));
            expect(foundMessages).toEqual(expected.toReversed());
          }
        },
      ),
      { numRuns: randomRuns(150) },
    );
  });

  it('matches the files that are left after single lines were edited or deleted', () => {
    const chat = new FileChat();
    const id = chat.post('trip', ['hut.png', 'lake.png', 'summit.png']);
    // Deleting the second line removes lake.png. The edit replaces the text that named hut.png.
    chat.do('ann', { kind: 'erase', message: messageId(id + 1) });
    chat.type('ann', `edit|${id}|wonderful trip`);
    chat.pad().restartWith(storage);

    expect(chat.find('wonderful summit')).toEqual([id]);
    expect(chat.find('trip summit')).toEqual([id + 2]);
    expect(chat.find('trip lake')).toEqual([]);
    expect(chat.find('hut')).toEqual([]);
  });

  it('reads the other lines of a message without blocking', () => {
    const chat = new FileChat();
    const ids = Array.from({ length: 20 }, () =>
      chat.post('x'.repeat(900), ['hut.png', 'lake.png', 'summit.png']),
    );
    chat.pad().restartWith(storage);

    const { blockingReads } = chat.disk.file.status;
    expect(chat.find('hut summit')).toEqual(ids.map((id) => id + 2).toReversed());
    expect(chat.disk.file.status.blockingReads).toBe(blockingReads);
  });
});
