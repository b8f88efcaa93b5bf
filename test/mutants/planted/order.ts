import { plantedByUs, type Mutant } from '../mutant.ts';

const WRITERS = 'test/chat/conversations/write-permissions.test.ts';
const MARKS = 'test/chat/conversations/unread-marks-and-stars.test.ts';
const UNSAYING = 'test/node/history/purge-messages.test.ts';
const TALKS = 'test/chat/conversations/group-conversations.test.ts';
const BESIDE = 'test/chat/import-preserves-messages.test.ts';

/** Bugs of who writes in a room, of talks, of marks that go back, and of what operators delete. */
export const orderBugs: readonly Mutant[] = [
  {
    name: 'answers-in-a-silent-room',
    origin: plantedByUs,
    breaks: 'Where only operators write, everybody may answer them.',
    file: 'src/chat/commands/reply.ts',
    find: '  const refusal = refusePosting(conversation, caller);\n  if (refusal !== null) return refusal;\n',
    replace: '',
    heldBy: WRITERS,
  },
  {
    name: 'voice-kept-outside',
    origin: plantedByUs,
    breaks: 'Who was made an operator by mistake may go on speaking as a member.',
    file: 'src/chat/commands/rank.ts',
    find: "  const speaks = requested === 'speaker' && membership.rank !== 'operator';",
    replace:
      "  const speaks = membership.speaks || (requested === 'speaker' && membership.rank !== 'operator');",
    heldBy: WRITERS,
  },
  {
    name: 'mark-ended-by-an-old-read',
    origin: plantedByUs,
    breaks: 'Another device repeats what was read long ago, and the mark that went back is gone.',
    file: 'src/chat/state/changes/conversations.ts',
    find: '  const isAdvancing = before.readUpTo < upTo;',
    replace: '  const isAdvancing = before.readUpTo <= upTo;',
    heldBy: MARKS,
  },
  {
    name: 'unread-up-to-the-own-answer',
    origin: plantedByUs,
    breaks: 'What was marked as unread stays read if the person has answered it.',
    file: 'src/chat/views/unread-texts.ts',
    find: 'if (unreadFrom !== 0 || head.about !== 0) continue;',
    replace: 'if (head.about !== 0) continue;',
    heldBy: MARKS,
  },
  {
    name: 'talk-with-who-blocks',
    origin: plantedByUs,
    breaks: 'Who blocks somebody is put into their talks all the same.',
    file: 'src/chat/commands/talk.ts',
    find: '!isBlocked(state, it.index, caller.index)',
    replace: '!isBlocked(state, caller.index, it.index)',
    heldBy: TALKS,
  },
  {
    name: 'talk-forgotten-when-it-ends',
    origin: plantedByUs,
    breaks: 'After everybody has left a talk, its people are told that they are in a room that is gone.',
    file: 'src/chat/state/conversation-tables.ts',
    find: 'this.#groups.get(groupAccounts.join())?.filter((it) => it !== index) ?? NONE',
    replace: 'this.#groups.get(groupAccounts.join()) ?? NONE',
    heldBy: TALKS,
  },
  {
    name: 'operators-silence-operators',
    origin: plantedByUs,
    breaks: 'An operator of a room deletes what the owner wrote.',
    file: 'src/chat/commands/erase.ts',
    find: '  if (isOperatorOf(room, line.sender) && room.owner !== caller.index)',
    replace: '  if (isOperatorOf(room, line.sender) && !isOperatorOf(room, caller.index))',
    heldBy: 'test/chat/conversations/deletion-by-room-operators.test.ts',
  },
  {
    name: 'import-brought-twice',
    origin: plantedByUs,
    breaks: 'An import that goes on after it broke off brings some lines again.',
    file: 'src/chat/commands/import-batch.ts',
    find: '    if (lastMs !== after || (lines.length > 0 && lastMs !== importedMs))\n      return batchDecision(state, origin, lastMs, []);\n',
    replace: '',
    heldBy: 'test/chat/commands/import-batch.test.ts',
  },
  {
    name: 'import-displaces-files',
    origin: plantedByUs,
    breaks:
      'Where an import brings more files than there is space for, those go that people sent here before.',
    file: 'src/chat/commands/import-batch.ts',
    find: 'const isKept = isNew && file.bytes <= spaceForFiles;',
    replace: 'const isKept = isNew;',
    heldBy: BESIDE,
  },
  {
    name: 'undone-with-what-was-written',
    origin: plantedByUs,
    breaks: 'Who takes an import back removes what people have written there since.',
    file: 'src/chat/commands/undo-import.ts',
    find: ' || hasLocalPosts(state, index)) continue;',
    replace: ') continue;',
    heldBy: BESIDE,
  },
  {
    name: 'removed-and-delivered',
    origin: plantedByUs,
    breaks: 'What an operator has removed waits on in mailboxes, and is read at the next login.',
    file: 'src/chat/commands/purge-messages.ts',
    find: "        { kind: 'dropMail', mail: unread },\n",
    replace: '',
    heldBy: UNSAYING,
  },
  {
    name: 'removed-with-the-flood',
    origin: plantedByUs,
    breaks: 'A node that names messages by an old copy of the chat removes what others wrote.',
    file: 'src/chat/commands/purge-messages.ts',
    find: 'if (head === undefined || !isAuthoredBy(head, author.index)) continue;',
    replace: 'if (head === undefined) continue;',
    heldBy: UNSAYING,
  },
];
