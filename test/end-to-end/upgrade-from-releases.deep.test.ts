/*
 * Upgrades from every stored release except the previous one, which CI covers.
 *
 * The upgrade runs under load, and may lose or duplicate no message. `test/web/before-upgrade.deep.test.ts`
 * checks that the page and the operator's commands work before `conclave upgrade`, and that the page can stay
 * open during it.
 */

import { describe } from 'vitest';
import { PREVIOUS_RELEASE, RELEASES } from '../releases/stored-release.ts';
import { testUpgradeFrom } from './upgrade-from-release.ts';

describe.each(RELEASES.filter((version) => version !== PREVIOUS_RELEASE))(
  'upgrade from release %s',
  testUpgradeFrom,
);
