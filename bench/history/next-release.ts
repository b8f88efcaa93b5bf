import { VERSION_WITH_HISTORY_ON_DISK } from '../../src/chat/newest-rules.ts';
import { RULES, rulesOfVersion } from '../../src/chat/rules.ts';
import { THIS_RELEASE, type Release } from '../../src/node/release.ts';

const VERSION = Math.max(RULES.length, VERSION_WITH_HISTORY_ON_DISK);

/** This program with the unreleased rules under which history does not count against memory. */
export const NEXT_RELEASE: Release = {
  version: 'next',
  program: { ...THIS_RELEASE.program, reads: { lowest: 1, highest: VERSION }, behaviour: VERSION },
  rules: Array.from({ length: VERSION }, (_, at) => RULES[at] ?? rulesOfVersion(at + 1)),
};
