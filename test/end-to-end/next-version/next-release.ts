/* A made-up next release for upgrade tests. Its rules differ visibly from the current ones. */

import { FLOOR } from '../../../src/chat/version-table.ts';
import { RULES, type Rules } from '../../../src/chat/versions.ts';
import type { Release } from '../../../src/node/release.ts';
import { programOf } from '../../support/next-program.ts';

/**
 * The current rules refuse a message to `OLD_NAME`, which has no account. The next rules deliver it to
 * `NEW_NAME`.
 */
export const [OLD_NAME, NEW_NAME] = ['departed', 'heir'] as const;

const redirectingRules: Rules = (state, from, command) => {
  const decide = RULES.at(-1);
  if (decide === undefined) throw new Error('there are no rules');
  const { body } = command;
  const redirected = body.kind === 'send' && body.to === OLD_NAME ? { ...body, to: NEW_NAME } : body;
  return decide(state, from, { ...command, body: redirected });
};

/** Changes both the format of log batches and the result of a command. */
export const NEXT_RELEASE: Release = {
  version: '99.0.0',
  program: { ...programOf(RULES.length + 1), floor: FLOOR },
  rules: [...RULES, redirectingRules],
};
