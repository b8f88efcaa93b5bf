import { plantedByUs, type Mutant } from '../mutant.ts';

const HOOKS = 'test/chat/conversations/webhooks-and-push.test.ts';

/** Bugs of webhooks and of who is told of messages while no page is open. */
export const hookBugs: readonly Mutant[] = [
  {
    name: 'old-code-still-posts',
    origin: plantedByUs,
    breaks: 'A webhook is replaced because its code has leaked, and whoever has the old one still posts.',
    file: 'src/chat/state/containers/stored-tables.ts',
    find: '    keys?.delete(this.#keyOf(record));\n',
    replace: '',
    heldBy: HOOKS,
  },
  {
    name: 'bots-inherit-rooms',
    origin: plantedByUs,
    breaks: 'The owner leaves, and the room belongs to a bot that nobody can log in as.',
    file: 'src/chat/rules/rooms.ts',
    find: ' || state.hooks.has(account)',
    replace: '',
    heldBy: HOOKS,
  },
  {
    name: 'bots-keep-rooms-alive',
    origin: plantedByUs,
    breaks: 'A room that everybody has left stays for ever, because a webhook posts there.',
    file: 'src/chat/rules/rooms.ts',
    find: 'if (bots.length === room.members - 1)',
    replace: 'if (bots.length === room.members)',
    heldBy: HOOKS,
  },
  {
    name: 'webhook-posts-without-end',
    origin: plantedByUs,
    breaks: 'A program that has gone mad fills a room.',
    file: 'src/chat/state/settings-and-hooks.ts',
    find: 'return after - nowMs > MAX_BURST * POST_INTERVAL_MS ? null : after;',
    replace: 'return after;',
    heldBy: HOOKS,
  },
  {
    name: 'notices-after-logging-out',
    origin: plantedByUs,
    breaks: 'Somebody logs out everywhere, and a lost phone still shows their messages.',
    file: 'src/chat/rules/logins.ts',
    find: "    { kind: 'dropSubscriptions', account: index },\n",
    replace: '',
    heldBy: HOOKS,
  },
];
