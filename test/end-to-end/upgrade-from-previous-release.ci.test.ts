import { describe } from 'vitest';
import { PREVIOUS_RELEASE } from '../releases/stored-release.ts';
import { testUpgradeFrom } from './upgrade-from-release.ts';

describe.each([PREVIOUS_RELEASE])('upgrade from release %s', testUpgradeFrom);
