import { plantedByUs, type Mutant } from '../mutant.ts';

/**
 * Planted bugs in comments (replies shown only in their thread), messages with several files, read marks in
 * Activity, the names and limits of rooms, invitations, blocks and profiles.
 */
export const threadRoomAndProfileBugs: readonly Mutant[] = [
  {
    name: 'comment-loses-its-flag',
    origin: plantedByUs,
    breaks: 'Editing a comment clears its flags, so it becomes an ordinary reply.',
    file: 'src/chat/state/messages/message-codec.ts',
    find: 'sender, about, flags, share, from, wallTimeMs',
    replace: 'sender, about, flags: flags & 0, share, from, wallTimeMs',
    heldBy: 'test/transport/pipe/comments.test.ts',
  },
  {
    name: 'comment-is-unread',
    origin: plantedByUs,
    breaks: 'Comments count as unread messages, so a comment marks its room as unread.',
    file: 'src/chat/views/unread-texts.ts',
    find: '      if (head.flags !== 0) continue;\n',
    replace: '',
    heldBy: 'test/transport/pipe/comments.test.ts',
  },
  {
    name: 'flags-for-older-clients',
    origin: plantedByUs,
    breaks:
      'Flags are sent to clients that did not request them, so those clients skip the lines as unknown kinds.',
    file: 'src/transport/pipe/feeds.ts',
    find: 'devicePushLine(line, connection.wantsFlags)',
    replace: 'devicePushLine(line, true)',
    heldBy: 'test/transport/pipe/comments.test.ts',
  },
  {
    name: 'files-overfill-a-mailbox',
    origin: plantedByUs,
    breaks:
      'The mailbox check ignores the number of files, so a message with several files can exceed the limit.',
    file: 'src/chat/commands/files/files.ts',
    find: 'recipient, parts.length)',
    replace: 'recipient)',
    heldBy: 'test/transport/pipe/several-files.test.ts',
  },
  {
    name: 'file-twice-in-one-message',
    origin: plantedByUs,
    breaks:
      'A message can list one file twice, so deleting the first of its lines deletes the file that the other still uses.',
    file: 'src/chat/commands/files/file.ts',
    find: 'id === attachment.id) < position',
    replace: 'id === attachment.id) > position',
    heldBy: 'test/transport/pipe/several-files.test.ts',
  },
  {
    name: 'activity-mark-falls',
    origin: plantedByUs,
    breaks: 'The read mark of Activity can decrease, so a slow device moves it back.',
    file: 'src/chat/commands/activity/activity-marks.ts',
    find: 'messageId(Math.max(marks.readUpTo, id))',
    replace: 'id',
    heldBy: 'test/transport/pipe/activity-marks.test.ts',
  },
  {
    name: 'display-name-shared',
    origin: plantedByUs,
    breaks:
      'Display names of rooms are not checked for duplicates, so restored replicas may resolve one to different rooms.',
    file: 'src/chat/commands/rooms/room.ts',
    find: "  if (other !== undefined && other !== room.index) return refuse('room-taken', `#${displayName}`);\n",
    replace: '',
    heldBy: 'test/transport/pipe/room-display-names.test.ts',
  },
  {
    name: 'inviter-stored-too-early',
    origin: plantedByUs,
    breaks:
      'An invitation stores its sender already in version 5, so older nodes compute a different state hash.',
    file: 'src/chat/commands/rooms/invite.ts',
    find: 'state.rules >= VERSION_WITH.roomInviters',
    replace: 'state.rules >= VERSION_WITH.roomInviters - 1',
    heldBy: 'test/transport/pipe/room-memberships.test.ts',
  },
  {
    name: 'users-invite-without-limit',
    origin: plantedByUs,
    breaks:
      'The limit is off by one, so a user can create more sign-up invitations than the operator allows.',
    file: 'src/chat/commands/accounts/invitation.ts',
    find: 'ownInvitations.length >= limit',
    replace: 'ownInvitations.length > limit',
    heldBy: 'test/chat/people/user-invitations.test.ts',
  },
  {
    name: 'others-use-up-talks',
    origin: plantedByUs,
    breaks: "Group conversations created by others count against a user's limit, so others can use it up.",
    file: 'src/chat/rules/rooms.ts',
    find: 'state.rules >= VERSION_WITH.groupLimitByCreator',
    replace: 'state.rules > VERSION_WITH.groupLimitByCreator',
    heldBy: 'test/transport/pipe/room-memberships.test.ts',
  },
  {
    name: 'blocks-forgotten',
    origin: plantedByUs,
    breaks: 'Ended blocks are dropped to stay within the limit, so the messages that they hid reappear.',
    file: 'src/chat/rules/blocks.ts',
    find: 'keepsEndedBlocks ? Infinity : activeLimit',
    replace: 'activeLimit',
    heldBy: 'test/transport/pipe/lifted-blocks.test.ts',
  },
  {
    name: 'picture-outlives-account',
    origin: plantedByUs,
    breaks: 'A deleted account keeps its picture, so later snapshots cannot be loaded.',
    file: 'src/chat/state/changes/accounts.ts',
    find: '  setPicture(state, { account: index, file: null });\n  state.tables.deleteOwnedBy(index);\n',
    replace:
      '  const picture = state.pictures.get(index);\n  state.tables.deleteOwnedBy(index);\n  if (picture !== undefined) state.pictures.set(picture);\n',
    heldBy: 'test/transport/pipe/profile-pictures.test.ts',
  },
  {
    name: 'invitations-outlive-account',
    origin: plantedByUs,
    breaks: 'A deleted account keeps its sign-up invitations, which use up the limit that all users share.',
    file: 'src/chat/state/people.ts',
    find: 'this.invitations.indexedByOwner(',
    replace: 'this.invitations.indexedBy(',
    heldBy: 'test/chat/people/user-invitations.test.ts',
  },
  {
    name: 'history-text-unbounded',
    origin: plantedByUs,
    breaks:
      'The limit on the text of history is 1,000 times too high, so one account can fill the disks with long messages.',
    file: 'src/chat/state/retention.ts',
    find: 'MAX_EXEMPT_FACTOR = 8;',
    replace: 'MAX_EXEMPT_FACTOR = 8_000;',
    heldBy: 'test/chat/history-beyond-memory.test.ts',
  },
  {
    name: 'status-inherits-an-end',
    origin: plantedByUs,
    breaks: 'Setting a status keeps the expiry time of the previous one, so the new status expires with it.',
    file: 'src/chat/commands/people/profile.ts',
    find: '{ status: words, statusUntilMs: NO_TIME }',
    replace: '{ status: words }',
    heldBy: 'test/transport/pipe/status-and-quiet-hours.test.ts',
  },
];
