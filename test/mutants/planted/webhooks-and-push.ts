import { plantedByUs, type Mutant } from '../mutant.ts';

const WEBHOOKS_AND_PUSH_TEST = 'test/chat/conversations/webhooks-and-push.test.ts';

/** Planted bugs in webhooks and push notifications. */
export const webhookAndPushBugs: readonly Mutant[] = [
  {
    name: 'old-code-still-posts',
    origin: plantedByUs,
    breaks: "Replacing a webhook's code leaves the old one in the index, so a leaked code can still post.",
    file: 'src/chat/state/containers/stored-tables.ts',
    find: '    keys?.delete(this.#keyOf(record));\n',
    replace: '',
    heldBy: WEBHOOKS_AND_PUSH_TEST,
  },
  {
    name: 'bots-inherit-rooms',
    origin: plantedByUs,
    breaks: "A webhook's bot can inherit a room when the owner leaves, so no user can manage the room.",
    file: 'src/chat/rules/rooms.ts',
    find: ' || state.hooks.has(account)',
    replace: '',
    heldBy: WEBHOOKS_AND_PUSH_TEST,
  },
  {
    name: 'bots-keep-rooms-alive',
    origin: plantedByUs,
    breaks:
      "A webhook's bot counts as a remaining member, so a room that all users have left is never deleted.",
    file: 'src/chat/rules/rooms.ts',
    find: 'if (bots.length === room.members - 1)',
    replace: 'if (bots.length === room.members)',
    heldBy: WEBHOOKS_AND_PUSH_TEST,
  },
  {
    name: 'webhook-posts-without-end',
    origin: plantedByUs,
    breaks: 'Webhooks have no rate limit, so a runaway script can flood a room.',
    file: 'src/chat/state/settings-and-hooks.ts',
    find: 'return nextBusyUntilMs - nowMs > MAX_BURST * POST_INTERVAL_MS ? null : nextBusyUntilMs;',
    replace: 'return nextBusyUntilMs;',
    heldBy: WEBHOOKS_AND_PUSH_TEST,
  },
  {
    name: 'notices-after-logging-out',
    origin: plantedByUs,
    breaks: 'Logging out everywhere keeps the push subscriptions, so a lost phone still gets notifications.',
    file: 'src/chat/rules/logins.ts',
    find: "    { kind: 'dropSubscriptions', account: index },\n",
    replace: '',
    heldBy: WEBHOOKS_AND_PUSH_TEST,
  },
];
