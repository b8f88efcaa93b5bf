import { plantedByUs, type Mutant } from '../mutant.ts';

const RECONNECTS_TEST = 'test/transport/irc/reconnects.ci.test.ts';
const GUEST_QUIT_TEST = 'test/transport/irc/guest-quit.test.ts';

/** Planted bugs that make the IRC server lose or repeat messages, or mishandle a guest's QUIT. */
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
  {
    name: 'irc-quit-closes-before-deletion',
    origin: plantedByUs,
    breaks: "A guest's connection closes before its account is deleted, so its nick is still in use.",
    file: 'src/transport/irc/session.ts',
    find: "this.close(why, quitMessage, 'after-chat')",
    replace: 'this.close(why, quitMessage)',
    heldBy: GUEST_QUIT_TEST,
  },
  {
    name: 'irc-quit-waits-for-leader',
    origin: plantedByUs,
    breaks: "Without a leader, a guest's connection stays open after its QUIT.",
    file: 'src/transport/irc/irc-server.ts',
    find: 'nowMs >= this.#closeByMs',
    replace: 'nowMs >= this.#closeByMs * Infinity',
    heldBy: GUEST_QUIT_TEST,
  },
  {
    name: 'irc-nick-in-use-on-stale-node',
    origin: plantedByUs,
    breaks: 'A node that is behind refuses the nick of a guest who has just quit on another node.',
    file: 'src/transport/irc/registration.ts',
    find: '  #hasCaughtUp = false;',
    replace: '  #hasCaughtUp = true;',
    heldBy: GUEST_QUIT_TEST,
  },
];
