import { plantedByUs, type Mutant } from '../mutant.ts';

/** Planted bugs that show only with two of something, such as subscriptions, jumps of the date or rooms. */
export const secondRoundBugs: readonly Mutant[] = [
  {
    name: 'sign-out-keeps-second-subscription',
    origin: plantedByUs,
    breaks: 'A device that was signed out still gets notifications, if its sign-in had two subscriptions.',
    file: 'src/chat/rules/end-logins.ts',
    find: '.of(account.index).filter(ends).map(dropSubscription)',
    replace: '.of(account.index).filter(ends).slice(0, 1).map(dropSubscription)',
    heldBy: 'test/transport/pipe/access/random-sign-ins.ci.test.ts',
  },
  {
    name: 'date-keeps-corrected-candidate',
    origin: plantedByUs,
    breaks: 'A wrong date that returns after its correction is trusted at once, so posts go out early.',
    file: 'src/node/settled-date.ts',
    find: '    this.#candidate = null;\n    this.#settledOffsetMs = offsetMs;',
    replace: '    this.#settledOffsetMs = offsetMs;',
    heldBy: 'test/node/settled-date.test.ts',
  },
  {
    name: 'revocation-stops-at-first-login',
    origin: plantedByUs,
    breaks: 'A client whose login had ended does not learn of a ban, if an older client is still logged in.',
    file: 'src/chat/state/changes/accounts.ts',
    find: '?.loggedOutBecause ?? null) === null) continue;',
    replace: '?.loggedOutBecause ?? null) === null) break;',
    heldBy: 'test/transport/pipe/access/random-sign-ins.ci.test.ts',
  },
  {
    name: 'alarm-email-blocks-other-administrators',
    origin: plantedByUs,
    breaks: 'One address that the mail server postpones holds back the alarms of all administrators.',
    file: 'src/node/alarms/alarm-watch.ts',
    find: 'if (postponed.has(account)) continue;',
    replace: 'if (postponed.has(account)) break;',
    heldBy: 'test/node/alarms/several-faults.ci.test.ts',
  },
  {
    name: 'leaver-known-only-as-first-recipient',
    origin: plantedByUs,
    breaks: 'A leaver can sign up again with an invitation that was sent to somebody else first.',
    file: 'src/chat/state/invited-addresses.ts',
    find: 'addressesOf(invitation).some((it) => it === confirmed',
    replace: 'addressesOf(invitation).slice(0, 1).some((it) => it === confirmed',
    heldBy: 'test/chat/people/random-leavers.ci.test.ts',
  },
  {
    name: 'webhook-moves-at-second-removal',
    origin: plantedByUs,
    breaks: 'A webhook that is deleted in a second room forgets which room was its first.',
    file: 'src/chat/state/changes/accounts.ts',
    find: 'strictRoom: hook.strictRoom ?? hook.room }',
    replace: 'strictRoom: hook.room }',
    heldBy: 'test/chat/conversations/last-members.ci.test.ts',
  },
];
