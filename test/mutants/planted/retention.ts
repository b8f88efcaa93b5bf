import { plantedByUs, type Mutant } from '../mutant.ts';

/** Planted bugs in the retention rules of version 7: pins, floods and deletion by date. */
export const retentionBugs: readonly Mutant[] = [
  {
    name: 'retention-pin-protects-one-file',
    origin: plantedByUs,
    breaks: 'A pin protects only the line that it names, so the other files of its message are deleted.',
    file: 'src/chat/state/pinned-lines.ts',
    find: 'if (rules < VERSION_WITH.wholePins) return [id];',
    replace: 'if (rules > 0) return [id];',
  },
  {
    name: 'retention-flood-deletes-others',
    origin: plantedByUs,
    breaks: "A flood deletes the oldest lines of all users, and not the flooder's own.",
    file: 'src/chat/state/retention.ts',
    find: 'head?.share !== share ||',
    replace: 'head === undefined ||',
  },
  {
    name: 'retention-deletion-ignores-the-day',
    origin: plantedByUs,
    breaks: 'A deletion by date removes every message that its node names, even a newer one.',
    file: 'src/chat/commands/administration/purge-messages.ts',
    find: 'messages.filter(isOld)',
    replace: 'messages',
  },
  {
    name: 'retention-flooder-loses-pinned-parts',
    origin: plantedByUs,
    breaks: "A flooder's pinned message with several files keeps only its first line.",
    file: 'src/chat/state/retention.ts',
    find: 'isProtected(state, head.conversation, id))\n',
    replace: '(isProtected(state, head.conversation, id) && linesPinnedWith(state, id)[0] === id))\n',
    heldBy: 'test/chat/retention/floods.ci.test.ts',
  },
];
