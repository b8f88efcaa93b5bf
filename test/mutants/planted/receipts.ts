import { plantedByUs, type Mutant } from '../mutant.ts';

const PINGS = 'test/transport/pipe/pings.test.ts';
const CLIENT = 'test/client/receipts.ci.test.ts';
const IRC = 'test/transport/irc/receipts.ci.test.ts';

const bug = (mutant: Omit<Mutant, 'origin'>): Mutant => ({ origin: plantedByUs, ...mutant });

/** Planted bugs in the pings that bypass the log, and in the receipts that clients postpone. */
export const receiptBugs: readonly Mutant[] = [
  bug({
    name: 'ping-answered-without-a-read',
    breaks: 'A node that is cut off answers pings, so its idle clients never leave it.',
    file: 'src/transport/pipe/greeting.ts',
    find: '    yield* reads.untilReadable(pending);\n',
    replace: '',
  }),
  bug({
    name: 'ping-swallows-a-higher-floor',
    breaks: 'A hello that raises the floor is not logged, so a command that was given up can still run.',
    file: 'src/chat/views/pings.ts',
    find: ' || floor > client.floor',
    replace: '',
  }),
  bug({
    name: 'ping-not-checked-after-its-read',
    breaks: 'A node that was behind answers ok to a client that has moved or expired.',
    file: 'src/transport/pipe/greeting.ts',
    find: "if (isPing()) return { kind: 'hello' };",
    replace: "return { kind: 'hello' };",
    heldBy: PINGS,
  }),
  bug({
    name: 'pings-of-crowded-account-not-logged',
    breaks: "A login evicts an account's oldest live device, and keeps a dead one.",
    file: 'src/chat/views/pings.ts',
    find: 'client.boundTo === null || !isCrowded(state, client.boundTo)',
    replace: 'true',
    heldBy: PINGS,
  }),
  bug({
    name: 'direct-message-acknowledged-late',
    breaks: 'A direct message stays in the mailbox of a user who has it, and its sender gets no receipt.',
    file: 'src/client/shown-messages.ts',
    find: "from === 'room' && !this.#isAfterGap",
    replace: '!this.#isAfterGap',
    heldBy: CLIENT,
  }),
  bug({
    name: 'gap-acknowledged-late',
    breaks: 'After a long absence, each reconnect skips lines again, also new ones.',
    file: 'src/client/shown-messages.ts',
    find: '    this.#isAfterGap = true;\n',
    replace: '',
    heldBy: CLIENT,
  }),
  bug({
    name: 'skipped-lines-remembered-for-ever',
    breaks: "The IDs of lines that are never pushed again pile up in a device's saved state.",
    file: 'src/client/shown-messages.ts',
    find: '    if (this.#isDevice) this.#forgetReadUpTo(Math.min(upTo, this.#cursor.last));\n',
    replace: '',
    heldBy: CLIENT,
  }),
  bug({
    name: 'lines-of-previous-account-skipped',
    breaks: 'A device does not show a line that it has shown to the account before.',
    file: 'src/client/shown-messages.ts',
    find: 'if (this.#isDevice && this.#cursor.login !== null) this.#forgetReadUpTo(Infinity);',
    replace: '',
    heldBy: CLIENT,
  }),
  bug({
    name: 'mailbox-reply-not-confirmed-by-ping',
    breaks: 'Messages that an idle client has read from the mailbox stay undelivered.',
    file: 'src/client/client-session.ts',
    find: '    if (readsMailbox(command.line)) this.#confirmSoon(command);\n',
    replace: '',
    heldBy: CLIENT,
  }),
  bug({
    name: 'irc-quit-drops-postponed-acknowledgement',
    breaks: "An account's next IRC client gets room lines again that the last one has shown.",
    file: 'src/transport/irc/session.ts',
    find: '      this.feed.receipts.acknowledgePostponed();\n',
    replace: '',
    heldBy: IRC,
  }),
  bug({
    name: 'gap-skips-later-lines',
    breaks: 'Lines that arrive while a device passes its gap are skipped without a notice.',
    file: 'src/transport/pipe/feeds.ts',
    find: 'feed.upTo = gap.end;',
    replace: 'feed.upTo = views.last;',
    heldBy: CLIENT,
  }),
];
