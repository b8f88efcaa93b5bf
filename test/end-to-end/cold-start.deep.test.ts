/* Every release below the floor, except for the cases in `cold-start.ci.test.ts`. */

import { describe } from 'vitest';
import { RELEASES_BELOW_FLOOR, testColdStart, testDeathAtSwitch } from './cold-start.ts';

describe.each(RELEASES_BELOW_FLOOR.slice(0, -1))('a cold start on the data of release %s', testColdStart);
testDeathAtSwitch(RELEASES_BELOW_FLOOR.slice(1));
