import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const heldBy = 'test/chat/fairness/fairness.ci.test.ts';

/** Planted loops by which one account stalls a node. None has a test of its own. */
export const fairnessBugs: readonly Mutant[] = [
  {
    name: 'stall-edit-rewrites-later-rows',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks: 'Indexing an edit rewrites every later row of the Activity index, so a few edits stall a node.',
    file: 'src/chat/views/activity-index.ts',
    find: "    if (kind === 'edit' || kind === 'deletion') return this.#indexNames(",
    replace:
      "    for (let row = kind === 'edit' ? this.#rowOf(messageId(about)) : 0; row > 0 && row <= this.#rowCount; row++)\n      this.#scanFilter.set(row, this.#scanFilter.get(row));\n    if (kind === 'edit' || kind === 'deletion') return this.#indexNames(",
    heldBy,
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
    heldBy,
  },
  {
    name: 'stall-thread-climbs-in-one-turn',
    origin: plantedByUs,
    breaks: 'A thread that is read from a cursor follows a whole chain of replies in one turn.',
    file: 'src/chat/views/thread-views.ts',
    find: 'while (turn.isOver()) yield;\n      const parent',
    replace: 'while (chain.length === 1 && turn.isOver()) yield;\n      const parent',
    heldBy,
  },
  {
    name: 'stall-pins-scan-the-history',
    origin: plantedByUs,
    breaks: '`pins` looks for pinned messages among all lines of the conversation.',
    file: 'src/chat/views/room-views.ts',
    find: 'yield* reader.lines(pinsOf(reader.state, access.conversation.index));',
    replace:
      'yield* reader.lines([...reader.state.conversations.lines.of(access.conversation.index)].filter((id) => pinsOf(reader.state, access.conversation.index).includes(id)));',
    heldBy,
  },
  {
    name: 'stall-history-skips-hidden-lines',
    origin: plantedByUs,
    breaks: '`history` passes over all lines of a blocked user in one turn.',
    file: 'src/chat/views/history-views.ts',
    find: '    cursor = readable[max - 1] ?? cursor;',
    replace:
      '    cursor = readable[max - 1] ?? cursor;\n    for (const id of lines[direction](cursor, Infinity)) if (reader.head(id)) break; else cursor = id;',
    heldBy,
  },
  {
    name: 'stall-reactions-list-the-whole-range',
    origin: plantedByUs,
    breaks: '`reactions` lists the IDs of all later lines before it applies its limit.',
    file: 'src/chat/views/room-views.ts',
    find: 'lines.after(between.first - 1, budgets.reactionLines).filter((id) => id <= between.last)',
    replace:
      'lines.after(between.first - 1, Infinity).filter((id) => id <= between.last).slice(0, budgets.reactionLines)',
    heldBy,
  },
  {
    name: 'stall-members-sorted-in-one-turn',
    origin: plantedByUs,
    breaks: '`members` sorts a whole room in one turn, and charges nothing for it.',
    file: 'src/chat/views/room-views.ts',
    find: 'yield* sortInSteps(members, byName)',
    replace: 'members.sort(byName)',
    heldBy,
  },
  {
    name: 'stall-outsiders-listed-in-one-turn',
    origin: plantedByUs,
    breaks: '`outsiders` sorts all invitations and bans in one turn.',
    file: 'src/chat/views/room-views.ts',
    find: 'yield* sortInSteps(outsiders, byName)',
    replace: 'outsiders.sort(byName)',
    heldBy,
  },
  {
    name: 'stall-chats-search-for-duplicates',
    origin: plantedByUs,
    breaks: '`chats` compares each conversation with all earlier ones, and charges nothing for it.',
    file: 'src/chat/commands/activity/chats.ts',
    find: 'if (summary !== null) summaries.push(summary);',
    replace: 'if (summary !== null && !summaries.includes(summary)) summaries.push(summary);',
    heldBy,
  },
  {
    name: 'stall-threads-list-all-replies',
    origin: plantedByUs,
    breaks: '`threads` collects every reply of a thread to show its last three.',
    file: 'src/chat/views/activity-index.ts',
    find: 'row !== 0 && ids.length < max; row = this.#previousReplies.get(row))\n      ids.unshift(messageId(this.#ids.get(row)));\n    return ids;',
    replace:
      'row !== 0; row = this.#previousReplies.get(row))\n      ids.push(messageId(this.#ids.get(row)));\n    return ids.slice(0, max).reverse();',
    heldBy,
  },
  {
    name: 'stall-activity-scans-until-a-match',
    origin: plantedByUs,
    breaks: 'A batch of the Activity index ends only when it has enough candidates.',
    file: 'src/chat/views/activity-index.ts',
    find: 'left > 0 && row > above &&',
    replace: 'row > above &&',
    heldBy,
  },
  {
    name: 'stall-merge-sorts-each-source',
    origin: plantedByUs,
    breaks: 'The merge of conversations keeps its sources sorted by scanning them, which is quadratic.',
    file: 'src/chat/views/merge-line-ids.ts',
    find: 'sources.push({ next: sign * first.value, rest });',
    replace:
      'sources.splice(sources.findLastIndex((it) => it.next < sign * first.value) + 1, 0, { next: sign * first.value, rest });',
    heldBy,
  },
  {
    name: 'stall-search-reads-without-loading',
    origin: plantedByUs,
    breaks: '`search` does not load its shortlist, so it blocks on the disk.',
    file: 'src/chat/state/messages/cold-messages.ts',
    find: '    yield* this.load(ids);\n',
    replace: '',
    heldBy,
  },
  {
    name: 'stall-notification-scans-all-later-lines',
    origin: plantedByUs,
    breaks: 'A notification looks for a response in all later lines of the conversation.',
    file: 'src/chat/views/integration-views.ts',
    find: '.after(id, RESPONSE_WINDOW)',
    replace: '.after(id, RESPONSE_WINDOW * Infinity)',
    heldBy,
  },
  {
    name: 'stall-pushes-skip-hidden-lines',
    origin: plantedByUs,
    breaks: 'Pushes yield only after a visible line, so hidden lines are skipped in one turn.',
    file: 'src/chat/views/next-lines.ts',
    find: '      while (reader.turn.isOver()) yield;\n      const line = pushedLine(',
    replace:
      '      while (lines.at(-1)?.id === upTo && reader.turn.isOver()) yield;\n      const line = pushedLine(',
    heldBy,
  },
  {
    name: 'stall-blocks-scanned-for-each-line',
    origin: plantedByUs,
    breaks: 'Each line is compared with all blocks of its reader.',
    file: 'src/chat/views/visibility.ts',
    find: 'message >= readsFrom && !isHidden(blocks, sender, message);',
    replace:
      'message >= readsFrom && !blocks.some((it) => it.blocked === sender && it.after < message && message <= (it.upTo ?? Infinity));',
    heldBy,
  },
  {
    name: 'stall-file-status-scans-all-files',
    origin: plantedByUs,
    breaks: 'A line with a file is checked against all stored files.',
    file: 'src/chat/views/visibility.ts',
    find: 'files.messageWith(file);',
    replace: 'Array.from(files.entries()).find(([it]) => it === file)?.[1];',
    heldBy,
  },
  {
    name: 'stall-receipts-found-in-one-turn',
    origin: plantedByUs,
    breaks: 'The delivery receipt of a direct conversation is searched for in one turn.',
    file: 'src/chat/views/history-views.ts',
    find: '    while (reader.turn.isOver()) yield;\n    const [id]',
    replace: '    const [id]',
    heldBy,
  },
  {
    name: 'stall-index-restarts-each-batch',
    origin: plantedByUs,
    breaks: 'The Activity index finds each batch by counting from the first line, which is quadratic.',
    file: 'src/chat/views/activity-index.ts',
    find: '      const ids = idsAfter(state, index.upTo);\n',
    replace:
      '      for (let id = 1; id < index.upTo; id++) {\n        state.messages.has(messageId(id));\n        while (turn.isOver()) yield;\n      }\n      const ids = idsAfter(state, index.upTo);\n',
    heldBy,
  },
  {
    name: 'stall-muted-thread-sought-without-limit',
    origin: plantedByUs,
    breaks:
      'A push notification follows a chain of replies to its start in one turn, to find a muted thread.',
    file: 'src/chat/views/integration-views.ts',
    find: 'const MAX_DEPTH = 100;',
    replace: 'const MAX_DEPTH = Infinity;',
    heldBy,
  },
];
