import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const ACTIVITY_INDEX = 'src/chat/views/activity-index.ts';
const KNOWN_NAME = '      if (mentioned === undefined) continue;\n';

/** Planted bugs in the bounds and meters of indexes and caches. */
export const cacheBugs: readonly Mutant[] = [
  {
    name: 'cache-of-mentions-unmetered',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks: "Activity's index keeps a list for each room and mentioned account, which no bound counts.",
    file: ACTIVITY_INDEX,
    find: KNOWN_NAME,
    replace: `${KNOWN_NAME}
      const lists: Map<string, number[]> = ((this as any).lists ??= new Map());
      const key = [this.#rooms.get(row), mentioned].join();
      lists.set(key, [...(lists.get(key) ?? []), row]);
`,
    heldBy: 'test/chat/caches/real-heap.ci.test.ts',
  },
  {
    name: 'cache-of-mentions-metered',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks:
      "Activity's index has an entry for each room and mentioned account, so hidden mentions decide when it is full.",
    file: ACTIVITY_INDEX,
    find: KNOWN_NAME,
    replace: `${KNOWN_NAME}
      ((this as any).pairs ??= new PairIndex(this.memory)).add(this.#rooms.get(row), Number(mentioned) || 0);
`,
    heldBy: 'test/chat/caches/cache-bounds.ci.test.ts',
  },
  {
    name: 'cache-never-evicts',
    origin: plantedByUs,
    breaks: 'A full cache evicts nothing, so it grows beyond its bound.',
    file: 'src/base/caches.ts',
    find: 'while (this.#meter.bytes > this.#meter.limitBytes) {',
    replace: 'while (this.#meter.bytes < 0) {',
    heldBy: 'test/chat/caches/cache-bounds.ci.test.ts',
  },
  {
    name: 'cache-of-edits-skips-aborted-line',
    origin: plantedByUs,
    breaks: 'A scan for old edits skips the line whose read aborts it, so text from during a block is shown.',
    file: 'src/chat/views/last-edits.ts',
    find: '        const head =',
    replace: '        cached.upTo = id;\n        const head =',
    heldBy: 'test/chat/views/who-sees.ci.test.ts',
  },
];
