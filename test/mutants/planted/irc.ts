import { plantedByUs, type Mutant } from '../mutant.ts';

const LINES = 'test/transport/irc/reconnects.test.ts';

/** Bugs of the IRC door that lose or repeat what was said. */
export const ircBugs: readonly Mutant[] = [
  {
    name: 'irc-receipt-for-unread-lines',
    origin: plantedByUs,
    breaks: 'A client confirms some lines, and those that were sent since count as received, too.',
    file: 'src/transport/irc/receipts.ts',
    find: 'const confirmed = this.#pingedUpTo;',
    replace: 'const confirmed = this.#sentUpTo;',
    heldBy: LINES,
  },
  {
    name: 'irc-place-begins-with-news',
    origin: plantedByUs,
    breaks:
      'A client comes back while its dead connection looks alive, is cut off again, and misses what lies between.',
    file: 'src/transport/pipe/device-logins.ts',
    find: 'proof, device.receivedUpTo as MessageId | 0',
    replace: 'proof, 0',
    heldBy: LINES,
  },
  {
    name: 'irc-missed-lines-again',
    origin: plantedByUs,
    breaks:
      'A client that comes back is shown what it has read, because the place that it takes now was not used for long.',
    file: 'src/transport/irc/feed.ts',
    find: 'const seen = Math.max(after, this.#sentUpTo);',
    replace: 'const seen = after;',
    heldBy: LINES,
  },
];
