/* Generated floods, which together try every choice. `floods.ci.test.ts` has the overview. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NEWEST } from '../../src/chat/version-table.ts';
import { FIXED_SEED } from '../support/seed.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { GROUPS } from './entries/index.ts';
import { describeFlood } from './flood.ts';
import { buildNode } from './node/build.ts';
import { planFloods, untriedChoices } from './plan.ts';
import { Series } from './series.ts';

/** The generated floods, besides the hardest ones. */
const COUNT = 157;
const FLOODS = planFloods(COUNT, FIXED_SEED);

/**
 * No flood loads these meters, so other tests have to. They need other nodes, except for `redirects`, which
 * needs a site, and the last, which needs a disk that does not report its free space.
 */
const UNLOADED_METERS = [
  'irc-events',
  'password-resets',
  'peer-frames',
  'peer-http',
  'peers',
  'redirects',
  'reset-messages',
  'upload-checks',
  'upload-tickets',
];

describe(`floods with the seed ${FIXED_SEED}`, () => {
  const folder = temporaryFolder();
  let series: Series;
  beforeAll(async () => {
    series = new Series(await buildNode(folder));
  });
  afterAll(async () => {
    await series.close();
  });

  it.each(FLOODS.map((flood) => [describeFlood(flood), flood] as const))(
    'leave the node bounded, and serving others: %s',
    async (_title, flood) => {
      await series.play(flood);
    },
  );

  describe('together', () => {
    it('have tried every credential, body, pace and trouble on each group', () => {
      expect(untriedChoices(FLOODS)).toEqual([]);
    });

    it('have got through every route that needs a credential', () => {
      const guarded = GROUPS.flatMap((group) => group.entries([])).filter(
        ({ name, needs, sinceVersion = NEWEST }) =>
          needs !== undefined && sinceVersion <= NEWEST && /^[A-Z]+ \//.test(name),
      );
      expect(guarded.map(({ name }) => name).filter((name) => !series.accepted.has(name))).toEqual([]);
    });

    it('have loaded every meter of a single node', () => {
      const unloaded = [...series.loadedMeters].flatMap(([name, isLoaded]) => (isLoaded ? [] : name));
      expect(unloaded.filter((name) => !UNLOADED_METERS.includes(name))).toEqual([]);
    });

    it('have emailed invitations', () => {
      expect(series.invitations).toBeGreaterThan(0);
    });
  });
});
