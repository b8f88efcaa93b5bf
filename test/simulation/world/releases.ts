import type { ChatCommand, CommandBody } from '../../../src/chat/commands/index.ts';
import { RULES, type Rules } from '../../../src/chat/versions.ts';
import type { Release } from '../../../src/node/release.ts';
import { DEFAULT_SUPPORTED_VERSIONS } from '../../../src/raft/driver/versions.ts';
import { NEXT_PROGRAM } from '../../support/next-program.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';

/** Rewrites a command for the made-up rules: in their version 2, messages to `w4` go to `w3`. */
export function byRulesOf(version: number, body: CommandBody): CommandBody {
  if (version < 2 || body.kind !== 'send') return body;
  return { ...body, to: body.to.replace(/^w4(?=$|123$)/, 'w3') };
}

const [first] = RULES;
const nextRules: Rules = (state, from, command: ChatCommand) => {
  if (first === undefined) throw new Error('there are no rules');
  return first(state, from, { ...command, body: byRulesOf(2, command.body) });
};

/** The release that knows only version 1. Simulated clusters start with it. */
export const FIRST_RELEASE: Release = {
  version: 'first',
  program: DEFAULT_SUPPORTED_VERSIONS,
  rules: RULES.slice(0, 1),
};

/** A made-up next release, with another batch format and different results for some commands. */
export const NEXT_RELEASE: Release = {
  version: 'next',
  program: NEXT_PROGRAM,
  rules: [...FIRST_RELEASE.rules, nextRules],
};

/**
 * A release with the real rules up to this version. Its batch format differs from the first release's, to
 * catch an old release that is sent data it cannot read. Peers learn its rules from the formats it reads.
 */
export const releaseWithRules = (newest: number): Release => ({
  version: `rules ${newest}`,
  program: { ...NEXT_PROGRAM, reads: { lowest: 1, highest: newest }, behaviour: newest },
  rules: NEXT_RULES.slice(0, newest),
});

/** The release with the newest rules for rooms, history, devices and operator commands. */
export const RELEASE_WITH_ROOMS = releaseWithRules(NEXT);

/** The batch formats of all these releases. */
export const ALL_FORMATS = NEXT_RELEASE.program.batches;
