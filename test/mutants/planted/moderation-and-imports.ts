import { plantedByUs, type Mutant } from '../mutant.ts';

const WRITE_PERMISSIONS_TEST = 'test/chat/conversations/write-permissions.test.ts';
const UNREAD_MARKS_TEST = 'test/chat/conversations/unread-marks-and-stars.test.ts';
const PURGE_TEST = 'test/node/history/purge-messages.test.ts';
const GROUP_CONVERSATIONS_TEST = 'test/chat/conversations/group-conversations.test.ts';
const IMPORT_PRESERVES_MESSAGES_TEST = 'test/chat/import-preserves-messages.ci.test.ts';

/**
 * Planted bugs in write permissions, unread marks, group conversations, imports and the deletion of messages.
 */
export const moderationAndImportBugs: readonly Mutant[] = [
  {
    name: 'answers-in-a-silent-room',
    origin: plantedByUs,
    breaks:
      'Replies skip the write permission check, so any member can reply in a room where only room operators may post.',
    file: 'src/chat/commands/messages/reply.ts',
    find: '  const refusal = refusePosting(conversation, caller);\n  if (refusal !== null) return refusal;\n',
    replace: '',
    heldBy: WRITE_PERMISSIONS_TEST,
  },
  {
    name: 'voice-kept-outside',
    origin: plantedByUs,
    breaks:
      'A change of rank keeps the speaker flag, so a demoted member can still post in a restricted room.',
    file: 'src/chat/commands/rooms/rank.ts',
    find: "  const speaks = requested === 'speaker' && membership.rank !== 'operator';",
    replace:
      "  const speaks = membership.speaks || (requested === 'speaker' && membership.rank !== 'operator');",
    heldBy: WRITE_PERMISSIONS_TEST,
  },
  {
    name: 'mark-ended-by-an-old-read',
    origin: plantedByUs,
    breaks:
      'A repeated read mark counts as progress, so another device can clear a "mark as unread" without reading anything.',
    file: 'src/chat/state/changes/conversations.ts',
    find: '  const isAdvancing = before.readUpTo < upTo;',
    replace: '  const isAdvancing = before.readUpTo <= upTo;',
    heldBy: UNREAD_MARKS_TEST,
  },
  {
    name: 'unread-up-to-the-own-answer',
    origin: plantedByUs,
    breaks:
      "The unread count stops at the user's own message, so earlier messages that they marked as unread stay read.",
    file: 'src/chat/views/unread-texts.ts',
    find: 'if (this.#isMarkedUnread || isReply) continue;',
    replace: 'if (isReply) continue;',
    heldBy: UNREAD_MARKS_TEST,
  },
  {
    name: 'talk-with-who-blocks',
    origin: plantedByUs,
    breaks:
      'The block check is reversed, so a user can be added to a group conversation by a user they have blocked.',
    file: 'src/chat/commands/rooms/talk.ts',
    find: '!isBlocked(state, it.index, caller.index)',
    replace: '!isBlocked(state, caller.index, it.index)',
    heldBy: GROUP_CONVERSATIONS_TEST,
  },
  {
    name: 'talk-forgotten-when-it-ends',
    origin: plantedByUs,
    breaks:
      'An ended group conversation stays in the index, so its former members are directed to one that no longer exists.',
    file: 'src/chat/state/conversation-tables.ts',
    find: 'this.#groups.get(groupAccounts.join())?.filter((it) => it !== index) ?? NONE',
    replace: 'this.#groups.get(groupAccounts.join()) ?? NONE',
    heldBy: GROUP_CONVERSATIONS_TEST,
  },
  {
    name: 'operators-silence-operators',
    origin: plantedByUs,
    breaks: 'Any room operator can delete messages of other room operators and of the owner.',
    file: 'src/chat/commands/messages/delete-message.ts',
    find: '  if (isOperatorOf(room, line.sender) && room.owner !== caller.index)',
    replace: '  if (isOperatorOf(room, line.sender) && !isOperatorOf(room, caller.index))',
    heldBy: 'test/chat/conversations/deletion-by-room-operators.test.ts',
  },
  {
    name: 'import-brought-twice',
    origin: plantedByUs,
    breaks:
      'An import batch is not checked against earlier ones, so resuming an interrupted import duplicates lines.',
    file: 'src/chat/commands/imports/import-batch.ts',
    find: '    if (!continuesLastLine || followsNativeLines) return skipBatch(state, origin, lastLineMs);\n',
    replace: '',
    heldBy: 'test/chat/commands/imports/import-batch.test.ts',
  },
  {
    name: 'import-displaces-files',
    origin: plantedByUs,
    breaks: 'An import ignores the space left for files, so it evicts files that users uploaded earlier.',
    file: 'src/chat/commands/imports/import-batch.ts',
    find: 'const keepsFile = isNew && file.bytes <= spaceForFiles;',
    replace: 'const keepsFile = isNew;',
    heldBy: IMPORT_PRESERVES_MESSAGES_TEST,
  },
  {
    name: 'undone-with-what-was-written',
    origin: plantedByUs,
    breaks:
      'Undoing an import also removes conversations that users have posted in since, with their messages.',
    file: 'src/chat/commands/imports/undo-import.ts',
    find: ' || hasPostsSinceImport(state, index)) continue;',
    replace: ') continue;',
    heldBy: IMPORT_PRESERVES_MESSAGES_TEST,
  },
  {
    name: 'removed-and-delivered',
    origin: plantedByUs,
    breaks: 'A purge leaves messages in mailboxes, so they are delivered at the next login.',
    file: 'src/chat/commands/administration/purge-messages.ts',
    find: "        { kind: 'dropMail', mail: unread },\n",
    replace: '',
    heldBy: PURGE_TEST,
  },
  {
    name: 'removed-with-the-flood',
    origin: plantedByUs,
    breaks:
      "A purge does not check each message's author, so IDs from a node's stale state remove other users' messages.",
    file: 'src/chat/commands/administration/purge-messages.ts',
    find: 'if (head === undefined || !isAuthoredBy(head, author.index)) continue;',
    replace: 'if (head === undefined) continue;',
    heldBy: PURGE_TEST,
  },
];
