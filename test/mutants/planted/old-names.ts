import { plantedByUs, type Mutant } from '../mutant.ts';

const ROOMS = 'src/chat/views/hook-rooms.ts';
const NAMES = 'src/chat/views/hook-names.ts';
const POSTS = 'src/chat/views/hook-posts.ts';
const WEBHOOKS = 'src/transport/webhooks';

const VIEW_TEST = 'test/chat/views/hook-rooms.test.ts';
const ROUTE_TEST = 'test/transport/webhooks/webhook-old-ids.ci.test.ts';
const PRIVACY_TEST = 'test/chat/privacy/omissions/omissions.ci.test.ts';

const bugs: readonly Omit<Mutant, 'origin'>[] = [
  // ---- leaks to the holder of a code ----
  {
    name: 'leak-old-ids-of-other-rooms',
    breaks: "A webhook gets another refusal for another room's old ID than for an unknown one.",
    file: ROOMS,
    find: '  return found ?? findByOldName(',
    replace: '  return found ?? state.conversations.bySlackId.of(channel)[0] ?? findByOldName(',
    heldBy: PRIVACY_TEST,
  },
  {
    name: 'leak-other-room-by-ambiguous-id',
    breaks: "A private room of others makes the old ID of a webhook's own room ambiguous.",
    file: ROOMS,
    find: 'bySlackId.of(channel).filter(isOwn)',
    replace: 'bySlackId.of(channel)',
    heldBy: PRIVACY_TEST,
  },
  {
    name: 'leak-old-names-of-other-rooms',
    breaks: "A webhook gets another refusal for another room's old name than for an unknown one.",
    file: ROOMS,
    find: 'findByOldName(roomsOfHook(state, hook), channel)',
    replace:
      "findByOldName([...state.conversations.table.values()].filter((it) => it.kind === 'room'), channel)",
    heldBy: PRIVACY_TEST,
  },
  {
    name: 'leak-open-rooms-in-list',
    breaks: "The list of a webhook's rooms has all open rooms.",
    file: ROOMS,
    find: '  roomsOfHook(state, hook).map((room) => ({',
    replace:
      "  [...state.conversations.table.values()].filter((it) => it.kind === 'room').filter((it) => it.entry === 'open' || servesRoom(state, hook, it.index)).map((room) => ({",
    heldBy: PRIVACY_TEST,
  },
  {
    name: 'leak-private-room-in-reference',
    breaks: "A reference in a webhook's post names a private room of others.",
    file: NAMES,
    find: "isOwn(it) || it.entry === 'open'",
    replace: 'it !== undefined',
    heldBy: PRIVACY_TEST,
  },
  {
    name: 'leak-private-room-by-index-in-reference',
    breaks: "A reference in a webhook's post names any room by its index.",
    file: NAMES,
    find: 'roomAt(roomIndexIn(id)).find(isOwn)',
    replace: 'roomAt(roomIndexIn(id))[0]',
    heldBy: PRIVACY_TEST,
  },
  {
    name: 'leak-resolved-names-in-response',
    breaks: 'A response has the converted text, and so the names behind the IDs that a code has guessed.',
    file: `${WEBHOOKS}/slack/slack-chat.ts`,
    find: 'echoOf({ ...message, ...texts })',
    replace: 'echoOf({ ...message, text })',
    heldBy: PRIVACY_TEST,
  },
  {
    name: 'leak-stored-text-in-edit',
    breaks: "The response to an edit has the post's earlier text.",
    file: POSTS,
    find: 'parent: head.about }',
    replace: 'parent: line.text as never }',
    heldBy: PRIVACY_TEST,
  },
  {
    name: 'leak-messages-of-other-rooms-in-edit',
    breaks: 'An edit gets another refusal for a message in any room than for a missing one.',
    file: POSTS,
    find: '    if (head === undefined || line === null) return undefined;',
    replace:
      "    if (head === undefined && state.messages.line(id)?.kind === 'text') throw new Error('not yours');\n    if (head === undefined || line === null) return undefined;",
    heldBy: PRIVACY_TEST,
  },

  // ---- the choice of a room or user ----
  {
    name: 'ambiguous-old-name-finds-first-room',
    breaks: "A post for one team's town-square can appear in that of another team.",
    file: ROOMS,
    find: 'items.length === 1 ?',
    replace: 'items.length >= 1 ?',
    heldBy: VIEW_TEST,
  },
  {
    name: 'old-name-precedes-present-name',
    breaks: 'A post for a room goes to another one, which had that name before the import.',
    file: ROOMS,
    find: '[state.conversations.findRoom(name), withOldId',
    replace:
      '[findByOldName(roomsOfHook(state, hook), channel), state.conversations.findRoom(name), withOldId',
    heldBy: VIEW_TEST,
  },
  {
    name: 'direct-conversation-id-finds-room',
    breaks: "A post for a direct conversation's ID appears in a room.",
    file: 'src/chat/state/origins.ts',
    find: "id === null || id.startsWith('D')",
    replace: 'id === null',
    heldBy: VIEW_TEST,
  },
  {
    name: 'references-resolved-by-lagging-node',
    breaks: 'A lagging node misses a mention, or names a room that has become private.',
    file: `${WEBHOOKS}/webhook-names.ts`,
    find: '  await senders.catchUp(sender.request);\n',
    replace: '',
    heldBy: ROUTE_TEST,
  },
  {
    name: 'rooms-listed-for-replaced-code',
    breaks: 'A lagging node lists the rooms for a code that has been replaced.',
    file: `${WEBHOOKS}/webhook-rooms.ts`,
    find: 'if (hook === sender) throw',
    replace: 'if (hook === undefined) throw',
    heldBy: ROUTE_TEST,
  },

  // ---- storing old names ----
  {
    name: 'old-name-without-limit',
    breaks: 'An old name can have any length.',
    file: 'src/chat/commands/imports/import-batch.ts',
    find: ' || oldName.length > MAX_OLD_NAME_LENGTH',
    replace: '',
    heldBy: VIEW_TEST,
  },
  {
    name: 'old-name-before-its-version',
    breaks: 'A new node stores an old name under rules whose older nodes cannot.',
    file: 'src/chat/commands/imports/import-batch.ts',
    find: 'sinceVersion: VERSION_WITH.oldRoomNames,',
    replace: 'sinceVersion: VERSION_WITH.importUpdates,',
    heldBy: VIEW_TEST,
  },
];

/** Planted bugs in how webhooks use the IDs and names from an imported chat. */
export const oldNameBugs: readonly Mutant[] = bugs.map((bug) => ({ ...bug, origin: plantedByUs }));
