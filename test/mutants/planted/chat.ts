import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in the chat's state machine, which must be deterministic, bounded and fair. */
export const chatBugs: readonly Mutant[] = [
  {
    name: 'apply-reads-the-clock',
    origin: shippedBy('nomad', '#13725'),
    breaks: 'A message gets its timestamp from the local clock when it is applied, so replicas diverge.',
    file: 'src/chat/commands/messages/send.ts',
    find: 'clockUpdateFor(state, source.at.node, wallTimeMs)',
    replace: 'clockUpdateFor(state, source.at.node, Date.now())',
  },
  {
    name: 'apply-takes-chances',
    origin: shippedBy('rabbitmq/ra', '#163 (floating point)'),
    breaks: 'Applying a command depends on a random number, so replicas diverge.',
    file: 'src/chat/state/changes/mailbox.ts',
    find: '  if (pushTo !== null) {',
    replace: '  if (pushTo !== null && Math.random() < 0.9) {',
  },
  {
    name: 'flood-drowns-history',
    origin: plantedByUs,
    breaks:
      'Trimming history does not start with a flooded conversation, so a flood evicts the history of all others.',
    file: 'src/chat/state/retention.ts',
    find: 'if (people.countedFrom === NO_MESSAGE) return 0;',
    replace: 'if (people.countedFrom >= NO_MESSAGE) return 0;',
    heldBy: 'test/chat/conversations/history-and-devices.test.ts',
  },
  {
    name: 'cache-of-mentions-unmetered',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks: "Activity's index keeps a list for each room and mentioned account, which no bound counts.",
    file: 'src/chat/views/activity-index.ts',
    find: '      const hash = hashOf(name);\n',
    replace:
      '      const hash = hashOf(name);\n\n      const lists: Map<string, number[]> = ((this as any).lists ??= new Map());\n      const key = [this.#rooms.get(row), name].join();\n      lists.set(key, [...(lists.get(key) ?? []), row]);\n',
    heldBy: 'test/chat/caches/real-heap.ci.test.ts',
  },
  {
    name: 'cache-of-mentions-metered',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks:
      "Activity's index has an entry for each room and mentioned account, so hidden mentions decide when it is full.",
    file: 'src/chat/views/activity-index.ts',
    find: '      const hash = hashOf(name);\n',
    replace:
      '      const hash = hashOf(name);\n\n      ((this as any).pairs ??= new PairIndex(this.memory)).add(this.#rooms.get(row), hash >>> 1);\n',
    heldBy: 'test/chat/caches/cache-bounds.ci.test.ts',
  },
  {
    name: 'stall-edit-rewrites-later-rows',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks: 'Indexing an edit rewrites every later row of the Activity index, so a few edits stall a node.',
    file: 'src/chat/views/activity-index.ts',
    find: "    if (kind === 'edit' || kind === 'deletion') return this.#indexNames(",
    replace:
      "    for (let row = kind === 'edit' ? this.#rowOf(messageId(about)) : 0; row > 0 && row <= this.#rowCount; row++)\n      this.#namesLow.set(row, this.#namesLow.get(row));\n    if (kind === 'edit' || kind === 'deletion') return this.#indexNames(",
    heldBy: 'test/chat/fairness/fairness.ci.test.ts',
  },
  {
    name: 'stall-unread-count-skips-comments',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks:
      'The unread count passes over comments without yielding, so `chats` stalls behind a long run of them.',
    file: 'src/chat/views/unread-texts.ts',
    find: 'Math.max(downTo, this.#readUpTo))) {\n      yield ids;',
    replace:
      'Math.max(downTo, this.#readUpTo))) {\n      if (!ids.every((id) => reader.head(id)?.flags === 0x40)) yield ids;',
    heldBy: 'test/chat/fairness/fairness.ci.test.ts',
  },
];
