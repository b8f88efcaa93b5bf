import { RULES, rulesOfVersion, type Rules } from '../../src/chat/versions.ts';
import { NEWEST } from '../../src/chat/version-table.ts';

/** The unreleased version of the chat rules that is in development. Real nodes don't use it yet. */
export const NEXT = NEWEST + 1;

/** All released rules and the next ones. */
export const NEXT_RULES: readonly Rules[] = [...RULES, rulesOfVersion(NEXT)];
