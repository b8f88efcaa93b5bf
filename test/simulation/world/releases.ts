/* The two releases that simulated nodes run. Both raise a new cluster to the floor by themselves. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { RULES, rulesOfVersion, type Rules } from '../../../src/chat/versions.ts';
import type { Release } from '../../../src/node/release.ts';
import { DEFAULT_SUPPORTED_VERSIONS } from '../../../src/raft/driver/versions.ts';
import { programOf } from '../../support/next-program.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';

/** A version that follows all real ones. It has their features, and redirects some messages. */
export const MADE_UP_VERSION = NEXT + 1;

/** Rewrites a command for the rules of this version. In the made-up one, messages to `w4` go to `w3`. */
export function byRulesOf(version: number, body: CommandBody): CommandBody {
  if (version < MADE_UP_VERSION || body.kind !== 'send') return body;
  return { ...body, to: body.to.replace(/^w4(?=$|123$)/, 'w3') };
}

const newestRealRules = rulesOfVersion(NEXT);
const madeUpRules: Rules = (state, from, command) =>
  newestRealRules(state, from, { ...command, body: byRulesOf(MADE_UP_VERSION, command.body) });

/** The release whose newest version is the floor. Most simulated clusters start with it. */
export const FIRST_RELEASE: Release = {
  version: 'first',
  program: {
    ...DEFAULT_SUPPORTED_VERSIONS,
    reads: { lowest: 1, highest: FLOOR },
    behaviour: FLOOR,
    floor: FLOOR,
  },
  rules: RULES.slice(0, FLOOR),
};

/**
 * The release that clusters are upgraded to. Its made-up version has other results and another batch format,
 * to catch a node that uses the wrong rules, or is sent data that it cannot read.
 */
export const NEXT_RELEASE: Release = {
  version: 'next',
  program: { ...programOf(MADE_UP_VERSION), floor: FLOOR },
  rules: [...NEXT_RULES, madeUpRules],
};

/** The batch formats of both releases. */
export const ALL_FORMATS = NEXT_RELEASE.program.batches;
