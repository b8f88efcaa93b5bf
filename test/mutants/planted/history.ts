import { plantedByUs, type Mutant } from '../mutant.ts';

const FILE = 'src/disk/history-file.ts';
const COLD_TEST = 'test/chat/state/messages/cold-messages.test.ts';

/** Bugs of the history file, and of the messages in it. */
export const historyBugs: readonly Mutant[] = [
  {
    name: 'history-checksum-ignored',
    origin: plantedByUs,
    breaks: 'A disk that returns wrong bytes changes what one replica decides.',
    file: FILE,
    find: 'if (crc32(bytes.subarray(at, at + size)) !== checksums[page])',
    replace: 'if (checksums[page] === undefined)',
  },
  {
    name: 'history-failed-read-goes-on',
    origin: plantedByUs,
    breaks: 'A node goes on with a half-applied command after a read has failed.',
    file: FILE,
    find: '    this.#onFailure(error);\n    throw error;',
    replace: '    throw error;',
  },
  {
    name: 'history-dropped-on-a-full-disk',
    origin: plantedByUs,
    breaks: 'Messages leave the memory although the disk did not take them.',
    file: FILE,
    find: '      this.#writes.add(extent);\n      return;\n    }\n    const first',
    replace: '      this.#dropBytes(extent);\n      return;\n    }\n    const first',
  },
  {
    name: 'history-in-use-is-released',
    origin: plantedByUs,
    breaks: 'The file overwrites messages that are still stored.',
    file: 'src/node/history/history-keeper.ts',
    find: '      messages().retain();\n',
    replace: '',
  },
  {
    name: 'history-erases-what-is-stored',
    origin: plantedByUs,
    breaks: 'Erasing deleted text also erases the first message of the slab.',
    file: 'src/chat/state/messages/message-slab.ts',
    find: 'if (!isStored(record.id, at))',
    replace: 'if (at === 0 || !isStored(record.id, at))',
  },
  {
    name: 'history-cache-outlives-its-pages',
    origin: plantedByUs,
    breaks: 'After space in the file is reused, reads return the messages that were there before.',
    file: FILE,
    find: 'page++) this.#cache.delete(extent.firstPage + page);',
    replace: 'page++) this.#cache.has(extent.firstPage + page);',
    heldBy: 'test/disk/history-file.test.ts',
  },
  {
    name: 'history-search-trusts-old-texts',
    origin: plantedByUs,
    breaks: 'A search skips every line whose slab has no search texts yet.',
    file: 'src/chat/state/messages/cold-messages.ts',
    find: 'if (!matches) return slab !== undefined;',
    replace: 'if (!matches) return false;',
    heldBy: COLD_TEST,
  },
  {
    name: 'history-search-counts-hidden-matches',
    origin: plantedByUs,
    breaks: 'The cursor of a search reveals which hidden lines contain a word.',
    file: 'src/chat/state/messages/cold-messages.ts',
    find: 'origin !== undefined && mayRead(id, origin)',
    replace: 'origin !== undefined',
    heldBy: 'test/chat/views/hidden-text.test.ts',
  },
  {
    name: 'history-reuses-lent-memory',
    origin: plantedByUs,
    breaks: 'A reply or a snapshot reads a slab whose memory now holds other messages.',
    file: 'src/chat/state/messages/message-slab.ts',
    find: 'this.#isShared ? undefined : () => onFree(bytes)',
    replace: '() => onFree(bytes)',
    heldBy: COLD_TEST,
  },
  {
    name: 'history-keeps-deleted-text',
    origin: plantedByUs,
    breaks: 'Deleted text stays in the history file.',
    file: 'src/chat/state/messages/message-slab.ts',
    find: '.fill(0, at + HEAD_BYTES, next);',
    replace: ';',
    heldBy: COLD_TEST,
  },
];
