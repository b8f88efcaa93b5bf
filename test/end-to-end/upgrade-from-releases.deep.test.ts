/* Upgrades from every stored release except the previous one, which CI covers. */

import { describe } from 'vitest';
import { PREVIOUS_RELEASE, RELEASES } from '../releases/stored-release.ts';
import { testUpgradeFrom } from './upgrade-from-release.ts';

describe.each(RELEASES.filter((version) => version !== PREVIOUS_RELEASE))(
  'upgrade from release %s',
  testUpgradeFrom,
);
