import { describe } from 'vitest';
import { RECENT_RELEASES } from '../releases/stored-release.ts';
import { testUpgradeFrom } from './upgrade-from-release.ts';

describe.each(RECENT_RELEASES)('upgrade from release %s', testUpgradeFrom);
