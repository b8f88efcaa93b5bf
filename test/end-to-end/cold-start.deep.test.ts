/* Every release below the floor. */

import { describe } from 'vitest';
import { RELEASES_BELOW_FLOOR, testColdStart, testDeathAtSwitch } from './cold-start.ts';

describe.each(RELEASES_BELOW_FLOOR)('a cold start on the data of release %s', testColdStart);
testDeathAtSwitch(RELEASES_BELOW_FLOOR);
