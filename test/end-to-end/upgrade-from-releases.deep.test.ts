/* Upgrades from every stored release except the recent ones, which CI covers. */

import { describe } from 'vitest';
import { RECENT_RELEASES, RELEASES } from '../releases/stored-release.ts';
import { testUpgradeFrom } from './upgrade-from-release.ts';

describe.each(RELEASES.filter((version) => !RECENT_RELEASES.includes(version)))(
  'upgrade from release %s',
  testUpgradeFrom,
);
