import { plantedByUs, type Mutant } from '../mutant.ts';

const VISIBILITY_TEST = 'test/chat/views/who-sees.ci.test.ts';
const HISTORY_AND_DEVICES_TEST = 'test/chat/conversations/history-and-devices.test.ts';
const PROPERTY_TEST = 'test/chat/conversations/properties.ci.test.ts';

/** Planted bugs in rooms, message history and the feeds that send lines to devices. */
export const conversationBugs: readonly Mutant[] = [
  {
    name: 'mark-skips-what-was-not-shown',
    origin: plantedByUs,
    breaks:
      "A reconnecting device's feed starts at the newest line, so the device misses what was posted meanwhile.",
    file: 'src/transport/pipe/feeds.ts',
    find: 'newFeed(account.index, receivedUpTo, ',
    replace: 'newFeed(account.index, views.last, ',
  },
  {
    name: 'page-of-lines-cut-short',
    origin: plantedByUs,
    breaks: 'A feed skips to the end after its first page, so a device with a long backlog misses the rest.',
    file: 'src/transport/pipe/feeds.ts',
    find: '    feed.upTo = next.upTo;\n',
    replace: '    feed.upTo = Math.max(next.upTo, views.last);\n',
    heldBy: 'test/transport/pipe/conversations.test.ts',
  },
  {
    name: 'echo-lost-after-a-jump',
    origin: plantedByUs,
    breaks:
      'A feed that is several lines behind, as after a snapshot is installed, skips ahead, so the device misses lines.',
    file: 'src/transport/pipe/feeds.ts',
    find: "    if (feed.upTo >= views.last) return 'done';\n",
    replace:
      "    if (views.last - feed.upTo > 3) feed.upTo = views.last - 1;\n    if (feed.upTo >= views.last) return 'done';\n",
  },
  {
    name: 'echo-wakes-nobody',
    origin: plantedByUs,
    breaks:
      "A direct message does not wake the sender's other devices, so they show it only after the next event.",
    file: 'src/chat/state/changes/conversations.ts',
    find: '  if (sender !== to) markDevicesDirty(state, sender);\n',
    replace: '',
  },
  {
    name: 'room-shown-to-who-left',
    origin: plantedByUs,
    breaks: 'Visibility ignores room membership, so a user who has left a room still receives its messages.',
    file: 'src/chat/views/visibility.ts',
    find: 'const membership = memberOf(conversation, account);',
    replace: 'const membership = memberOf(conversation, account) ?? { since: 0, readsFrom: 0 };',
  },
  {
    name: 'joining-shows-the-past',
    origin: plantedByUs,
    breaks: "Visibility ignores when a member joined, so new members can read a room's earlier messages.",
    file: 'src/chat/views/visibility.ts',
    find: 'const readsFrom = firstReadable(conversation, membership);',
    replace: 'const readsFrom = 0;',
  },
  {
    name: 'history-trimmed-under-a-mailbox',
    origin: plantedByUs,
    breaks: 'Trimming history also removes undelivered messages, so they are lost.',
    file: 'src/chat/state/retention.ts',
    find: 'id >= conversations.firstLine && !messages.isWaiting(id) &&',
    replace: 'id >= conversations.firstLine &&',
    heldBy: PROPERTY_TEST,
  },
  {
    name: 'flood-drowns-history',
    origin: plantedByUs,
    breaks:
      'Trimming history does not start with a flooded conversation, so a flood evicts the history of all others.',
    file: 'src/chat/state/retention.ts',
    find: 'if (people.countedFrom === NO_MESSAGE) return 0;',
    replace: 'if (people.countedFrom >= NO_MESSAGE) return 0;',
    heldBy: HISTORY_AND_DEVICES_TEST,
  },
  {
    name: 'times-stand-still',
    origin: plantedByUs,
    breaks:
      'Two messages of a conversation can get the same timestamp, so a client that pages by time misses one.',
    file: 'src/chat/state/changes/lines.ts',
    find: 'Math.max(nowMs, latestMs + 1)',
    replace: 'Math.max(nowMs, latestMs)',
    heldBy: HISTORY_AND_DEVICES_TEST,
  },
  {
    name: 'device-begins-after-the-mailbox',
    origin: plantedByUs,
    breaks: "A new device's feed starts at its login, so it misses undelivered messages from before.",
    file: 'src/chat/state/changes/accounts.ts',
    find: 'after === NO_MESSAGE ? beforeOldest',
    replace: 'after === NO_MESSAGE ? messageId(Math.max(beforeOldest, state.messages.length))',
    heldBy: HISTORY_AND_DEVICES_TEST,
  },
  {
    name: 'received-mail-comes-back',
    origin: plantedByUs,
    breaks:
      'Messages that a device has received return to the mailbox when another connection closes, and arrive twice.',
    file: 'src/chat/state/changes/mailbox.ts',
    find: 'const returning = ids.filter((id) => id > receivedUpTo);',
    replace: 'const returning = ids;',
    heldBy: HISTORY_AND_DEVICES_TEST,
  },
  {
    name: 'rooms-left-in-any-order',
    origin: plantedByUs,
    breaks:
      'A deleted account leaves its rooms in unsorted order, so restored replicas give the resulting lines different IDs.',
    file: 'src/chat/rules/departures.ts',
    find: 'conversations.ascendingOf(deleted.index)',
    replace: 'conversations.of(deleted.index).slice()',
    heldBy: HISTORY_AND_DEVICES_TEST,
  },
  {
    name: 'blocked-speaks-in-rooms',
    origin: plantedByUs,
    breaks: 'Visibility ignores blocks, so a user sees the room messages of a user they have blocked.',
    file: 'src/chat/views/visibility.ts',
    find: 'message >= readsFrom && !isHidden(blocks, sender, message);',
    replace: 'message >= readsFrom;',
    heldBy: HISTORY_AND_DEVICES_TEST,
  },
  {
    name: 'newcomers-read-edits',
    origin: plantedByUs,
    breaks:
      'Visibility checks the edit instead of the original, so new members can read older messages that get edited.',
    file: 'src/chat/views/visibility.ts',
    find: 'return wasVisibleTo(viewer, about, sender) &&',
    replace: 'return wasVisibleTo(viewer, id, sender) &&',
    heldBy: VISIBILITY_TEST,
  },
  {
    name: 'blocked-speaks-by-editing',
    origin: plantedByUs,
    breaks:
      'Edits made during a block stay visible, so a blocked user can get through by editing an old room message.',
    file: 'src/chat/views/visibility.ts',
    find: "isHidden(blocks, sender, lastEdit) ? 'hidden-by-edit' : 'whole';",
    replace: "isHidden(blocks, sender, lastEdit) ? 'whole' : 'whole';",
    heldBy: VISIBILITY_TEST,
  },
  {
    name: 'deleted-waits-on',
    origin: plantedByUs,
    breaks: 'A deleted message stays in the mailbox, so it is delivered as an empty message.',
    file: 'src/chat/commands/messages/delete-message.ts',
    find: "{ kind: 'removeFromMailbox', from: recipient.account, message: id }",
    replace: '',
    heldBy: HISTORY_AND_DEVICES_TEST,
  },
  {
    name: 'history-fills-the-chat',
    origin: plantedByUs,
    breaks: 'History that could be trimmed counts fully against the limits, so new messages are refused.',
    file: 'src/chat/rules/limits.ts',
    find: 'amount < limit || (history.messages > 0 && amount < limit * (1 + HISTORY_OVERSHOOT));',
    replace: 'amount < limit;',
    heldBy: HISTORY_AND_DEVICES_TEST,
  },
  {
    name: 'gap-leaves-out-unread',
    origin: plantedByUs,
    breaks:
      'A device that was offline for long skips the whole gap, so it never gets the undelivered messages in it.',
    file: 'src/transport/pipe/feeds.ts',
    find: 'feed.gap = { from: upTo, end: views.last };',
    replace: 'feed.upTo = views.last;',
    heldBy: 'test/transport/pipe/conversations.test.ts',
  },
];
