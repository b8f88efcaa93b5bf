import { plantedByUs, type Mutant } from '../mutant.ts';

const RECONNECTS_TEST = 'test/transport/irc/reconnects.test.ts';

/** Planted bugs that make the IRC server lose or repeat messages. */
export const ircBugs: readonly Mutant[] = [
  {
    name: 'irc-receipt-for-unread-lines',
    origin: plantedByUs,
    breaks:
      "A client's receipt also covers lines sent after the PING that it answers, so those lines can be lost.",
    file: 'src/transport/irc/receipts.ts',
    find: 'const confirmed = this.#pingedUpTo;',
    replace: 'const confirmed = this.#sentUpTo;',
    heldBy: RECONNECTS_TEST,
  },
  {
    name: 'irc-place-begins-with-news',
    origin: plantedByUs,
    breaks:
      'A device login ignores the last received line, so a client that reconnects twice in quick succession misses messages.',
    file: 'src/transport/pipe/device-logins.ts',
    find: 'proof, device.receivedUpTo as MessageIdOrNone',
    replace: 'proof, 0',
    heldBy: RECONNECTS_TEST,
  },
  {
    name: 'irc-missed-lines-again',
    origin: plantedByUs,
    breaks:
      'The replay of missed lines ignores what was already sent, so a client that reuses an old device gets lines twice.',
    file: 'src/transport/irc/feed.ts',
    find: 'const sentUpTo = Math.max(after, this.#sentUpTo);',
    replace: 'const sentUpTo = after;',
    heldBy: RECONNECTS_TEST,
  },
];
