import { RULES, rulesOfVersion, type Rules } from '../../src/chat/versions.ts';
import { NEWEST } from '../../src/chat/newest-version.ts';

/** The version of the rules that is being built. Nodes of this project do not go by it. */
export const NEXT = NEWEST + 1;

/** All released rules and the next ones. */
export const NEXT_RULES: readonly Rules[] = [...RULES, rulesOfVersion(NEXT)];
