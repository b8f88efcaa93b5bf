/*
 * No flood makes a node hold more than its bounds, answer with an internal error, or fail other users.
 * docs/testing.md describes the method.
 *
 * - `flood.ts` says what a flood is, `entries/` writes its requests, and `plan.ts` generates the floods.
 * - `play.ts` sends one at size N and at 10 N, and `bounds.ts` has what must hold.
 * - `node/` runs the real node in a thread, with a clock that the test controls.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { NEWEST, VERSION_WITH } from '../../src/chat/version-table.ts';
import { RawClient } from '../support/raw-client.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { LOOPBACK } from './clients.ts';
import { GROUPS } from './entries/index.ts';
import { WEB_SOCKET_PATHS, handshake } from './entries/web-sockets.ts';
import { describeFlood } from './flood.ts';
import { buildNode } from './node/build.ts';
import { planFloods, untriedChoices } from './plan.ts';
import { Series } from './series.ts';
import { Stage } from './stage.ts';
import { CONTENT_KINDS, WebhookShares, hookFloods } from './webhook-shares.ts';
import { SEED } from '../support/seed.ts';

/** The generated floods of a deep run, besides the hardest ones. */
const DEEP_COUNT = 157;
const COUNT = Number(process.env['FLOOD_COUNT'] ?? (IS_DEEP ? DEEP_COUNT : 0));
/** Without generated floods, as in `npm test`, only the hardest ones of these groups are sent. */
const SHORT_GROUPS = ['webhooks', 'uploads', 'IRC commands', 'push'];
const FLOODS = planFloods(COUNT, SEED).filter(({ group }) => COUNT > 0 || SHORT_GROUPS.includes(group.name));

/**
 * No flood loads these meters, so `test/queues` has to. They need other nodes, except for the last, which
 * needs a disk that does not report its free space.
 */
const UNLOADED_METERS = [
  'irc-events',
  'password-resets',
  'peer-frames',
  'peer-http',
  'peers',
  'reset-messages',
  'upload-checks',
  'upload-tickets',
];

let folder: string;
let program: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-floods-'));
  program = await buildNode(folder);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe(`floods with the seed ${SEED}`, () => {
  let series: Series;
  let played = 0;
  beforeAll(() => void (series = new Series(program)));
  afterAll(() => series.close());

  it('have an entry for every HTTP route', async () => {
    const { routes } = await series.stage();
    const entries = GROUPS.flatMap((group) => group.entries(routes)).map(({ name }) => name.split(',')[0]);

    // Fastify answers HEAD with the handler for GET.
    const names = routes.map(({ method, url }) => `${method === 'HEAD' ? 'GET' : method} ${url}`);
    expect(names.length).toBeGreaterThan(0);
    expect(names.filter((name) => !entries.includes(name))).toEqual([]);
  });

  it('have an entry for every path of a WebSocket', async () => {
    const { ports } = await series.stage();
    const client = new RawClient({ host: LOOPBACK, port: ports.http });
    client.write(handshake('/missing'));

    // The refusal lists the paths.
    const refusal = await client.untilReceived(/only at .*\.$/).finally(() => client.destroy());
    expect(refusal.slice(refusal.indexOf('only at')).match(/\/\w+/g)).toEqual(WEB_SOCKET_PATHS);
  });

  it.each(FLOODS.map((flood) => [describeFlood(flood), flood] as const))(
    'leave the node bounded, and serving others: %s',
    async (_title, flood) => {
      await series.play(flood);
      played += 1;
    },
  );

  describe.runIf(COUNT >= DEEP_COUNT)('together', () => {
    beforeEach(({ skip }) => skip(played < FLOODS.length, 'it needs all floods to have passed'));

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

const WITH_SHARES = VERSION_WITH.sharesByCreator;
const SHARE_VERSIONS = IS_DEEP ? [WITH_SHARES - 1, WITH_SHARES] : [WITH_SHARES - 1];

describe.each(SHARE_VERSIONS)("a flood through one member's webhooks, under version %i", (version) => {
  let stage: Stage;
  let shares: WebhookShares;
  beforeAll(async () => {
    stage = await Stage.open(program, version);
    shares = new WebhookShares(stage);
    await shares.prepare();
  });
  afterAll(() => stage.close());

  // It takes far fewer files than texts to exceed a share. The node limits texts alike under both versions.
  it.each(IS_DEEP && version < WITH_SHARES ? CONTENT_KINDS : (['files'] as const))(
    "displaces no other user's messages or files with %s",
    async (content) => {
      // Each run leaves its posts behind, so a failure cannot be shrunk.
      const isHarmless = fc.asyncProperty(hookFloods(content), (flood) => shares.play(flood));
      const numRuns = IS_DEEP ? 3 : 1;
      await fc.assert(isHarmless, { numRuns, seed: SEED, endOnFailure: true, includeErrorInReport: true });
    },
  );
});
