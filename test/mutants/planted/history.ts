import { plantedByUs, type Mutant } from '../mutant.ts';

const HISTORY_FILE_SOURCE = 'src/disk/history-file.ts';
const COLD_MESSAGES_TEST = 'test/chat/state/messages/cold-messages.ci.test.ts';

/** Planted bugs in the history file, which stores older messages on disk. */
export const historyBugs: readonly Mutant[] = [
  {
    name: 'history-checksum-ignored',
    origin: plantedByUs,
    breaks: 'Page checksums are not verified, so corrupt bytes from one disk make that replica diverge.',
    file: HISTORY_FILE_SOURCE,
    find: 'if (crc32(bytes.subarray(at, at + pageBytes)) !== checksums[page])',
    replace: 'if (checksums[page] === undefined)',
  },
  {
    name: 'history-failed-read-goes-on',
    origin: plantedByUs,
    breaks: 'A failed read does not stop the node, so it continues with a half-applied command.',
    file: HISTORY_FILE_SOURCE,
    find: '    this.#onFailure(error);\n    throw error;',
    replace: '    throw error;',
  },
  {
    name: 'history-dropped-on-a-full-disk',
    origin: plantedByUs,
    breaks: 'Messages are evicted from memory although writing them to disk failed, so they are lost.',
    file: HISTORY_FILE_SOURCE,
    find: '      this.#writes.add(extent);\n      return;\n    }\n\n    const first',
    replace: '      this.#dropBytes(extent);\n      return;\n    }\n\n    const first',
  },
  {
    name: 'history-in-use-is-released',
    origin: plantedByUs,
    breaks: 'The sweep frees pages that are still in use, so stored messages get overwritten.',
    file: 'src/node/history/history-keeper.ts',
    find: '      messages().retain();\n',
    replace: '',
  },
  {
    name: 'history-erases-what-is-stored',
    origin: plantedByUs,
    breaks: 'Erasing deleted text also erases the first message of the slab (a block of messages).',
    file: 'src/chat/state/messages/message-slab.ts',
    find: 'if (!isStored(record.id, at))',
    replace: 'if (at === 0 || !isStored(record.id, at))',
  },
  {
    name: 'history-cache-outlives-its-pages',
    origin: plantedByUs,
    breaks: 'Freed pages stay in the cache, so reads return the old messages after the space is reused.',
    file: HISTORY_FILE_SOURCE,
    find: 'page++) this.#cache.delete(extent.firstPage + page);',
    replace: 'page++) this.#cache.has(extent.firstPage + page);',
    heldBy: 'test/disk/history-file.test.ts',
  },
  {
    name: 'history-search-trusts-old-texts',
    origin: plantedByUs,
    breaks:
      'A search skips lines in slabs that it has not scanned, so it misses lines that were edited or moved meanwhile.',
    file: 'src/chat/state/messages/cold-messages.ts',
    find: 'if (!matches) return slab !== undefined;',
    replace: 'if (!matches) return false;',
    heldBy: COLD_MESSAGES_TEST,
  },
  {
    name: 'history-search-counts-hidden-matches',
    origin: plantedByUs,
    breaks:
      'A search counts matches that the user may not read, so its cursor reveals which hidden lines contain a word.',
    file: 'src/chat/state/messages/cold-messages.ts',
    find: 'origin !== undefined && mayRead(id, origin)',
    replace: 'origin !== undefined',
    heldBy: 'test/chat/views/hidden-text.ci.test.ts',
  },
  {
    name: 'history-reuses-lent-memory',
    origin: plantedByUs,
    breaks:
      'The memory of a shared slab is reused, so a reply or snapshot that still reads it gets other messages.',
    file: 'src/chat/state/messages/message-slab.ts',
    find: 'this.#isShared ? undefined : () => onFree(bytes)',
    replace: '() => onFree(bytes)',
    heldBy: COLD_MESSAGES_TEST,
  },
  {
    name: 'history-keeps-deleted-text',
    origin: plantedByUs,
    breaks: 'Deleted text is not overwritten with zeros, so it stays in the history file.',
    file: 'src/chat/state/messages/message-slab.ts',
    find: '.fill(0, at + HEADER_BYTES, next);',
    replace: ';',
    heldBy: COLD_MESSAGES_TEST,
  },
  {
    name: 'erased-slab-replaces-its-successor',
    origin: plantedByUs,
    breaks:
      'A slab that is freed while it is read for erasing overwrites the newer slab that got its number.',
    file: 'src/chat/state/messages/cold-messages.ts',
    find: 'if (this.#heap.at(number) === slab) this.#heap.store(number, loaded);',
    replace: 'this.#heap.store(number, loaded);',
  },
  {
    name: 'read-ahead-lends-reused-memory',
    origin: plantedByUs,
    breaks:
      'The memory of an unwritten slab is reused although a reader has it, so a snapshot gets other messages.',
    file: 'src/disk/history-file.ts',
    find: '        extent.onFree = undefined;\n        if (extent.bytes !== null) return done',
    replace: '        if (extent.bytes !== null) return done',
  },
];
