/*
 * No flood makes a node hold more than its bounds, answer with an internal error, or fail other users.
 *
 * - `flood.ts` says what a flood is, `entries/` writes its requests, and `plan.ts` generates the floods.
 * - `stalls.ts` lists those that fill the node's shared budgets.
 * - `play.ts` sends one at size N and at 10 N, and `bounds.ts` has what must hold.
 * - `node/` runs the real node in a thread, with a clock that the test controls.
 *
 * The node listens on loopback, and has mock push, mail and sign-on services. A flood combines a group of
 * entry points, a credential, a body, a pace, one or many addresses, and a "trouble" such as a stalled disk
 * or a silent service. The operators' routes come from Fastify's table, and the protocol's words from their
 * declarations. A route without an entry in `test/floods/entries` fails the test.
 *
 * These must hold at both sizes:
 * - Beyond a small margin, retained memory and the tables grow only by what the meters, the open sockets and
 *   the stored messages account for.
 * - Every meter is within its limit, and the limits count exactly the sockets that are open.
 * - A turn counts at most 50,000 units of work. A flood of protocol lines may add the work for the 2,048
 *   lines that a turn reads, or for twice as many if its lines are dense. The open files, the calls to
 *   outside services and the log's lines have bounds too.
 * - Each HTTP connection whose headers or body drip is closed, unless it is in the middle of a file. So is
 *   each silent connection that may not idle.
 * - No response has status 500.
 * - A bystander's message, webhook post, upload and notification arrive. So do a retried and a deferred
 *   notification that waited during a flood of notifications.
 * - Once the clients have gone, the queues are empty, and no table or class has gained more than a few
 *   entries. `bounds.ts` exempts what outlives a request, such as caches and unsent uploads.
 *
 * A second property floods through one member's webhooks, and checks that another user's oldest message and
 * file survive. The rules give all of a member's webhooks one share of the space. CI floods with files, and
 * the deep run also with texts. `test/chat/retention/webhook-shares.ci.test.ts` generates what one user and
 * their webhooks can do in a full chat. Others may lose only the documented shares, and a bystander must be
 * able to upload.
 *
 * CI runs the groups' hardest floods, and those in `stalls.ts`. There, many users send valid, large requests
 * that stall in one phase: the head, the body, the parser, the disk or the response. Such a flood fails
 * unless its shared budget overflows. These floods cover webhooks, both APIs, uploads and downloads.
 *
 * The deep run adds generated floods. It fails if a group never gets one of its choices, or if a meter of a
 * single node is never loaded. A failure's title describes the flood, and `-t` repeats it alone. A node gets
 * up to 55 floods in a row. The test needs the addresses of 127.0.0.0/8, as on Linux.
 */

import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { seededRandom } from '../../src/raft/core/random.ts';
import { RawClient } from '../support/raw-client.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { LOOPBACK } from './clients.ts';
import { GROUPS } from './entries/index.ts';
import { OTHER_LINES, PIPE_COMMANDS, RIGHT_CODE_INDEX } from './entries/pipe.ts';
import { WEB_SOCKET_PATHS, handshake } from './entries/web-sockets.ts';
import { describeFlood } from './flood.ts';
import { buildNode } from './node/build.ts';
import { planFloods } from './plan.ts';
import { newUser, secretsOf } from './secrets.ts';
import { Series } from './series.ts';
import { Stage } from './stage.ts';
import { STALL_CONNECTIONS, missedSituations, planStalls } from './stalls.ts';
import { CONTENT_KINDS, WebhookShares, hookFloods } from './webhook-shares.ts';
import { FIXED_SEED } from '../support/seed.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The hardest floods of each group. `floods.deep.test.ts` adds generated ones. */
const FLOODS = planFloods(0, FIXED_SEED);

const folder = temporaryFolder();
let program: string;

beforeAll(async () => {
  program = await buildNode(folder);
});

describe(`floods with the seed ${FIXED_SEED}`, () => {
  let series: Series;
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

  it.each(OTHER_LINES)('have a line for $syntax that the node accepts', async ({ protocol, line }) => {
    const stage = await series.stage();
    const user = await newUser(stage);
    const secrets = await secretsOf(stage, user, new Set([protocol.needs]), 'valid');
    const flood = FLOODS.find(({ group }) => group === PIPE_COMMANDS)!;
    const sender = { flood, user, secret: secrets.get(protocol.needs)![0]!, random: seededRandom(1) };

    const context = { ...sender, connection: 0, round: 0, index: RIGHT_CODE_INDEX };
    await stage.chat(...protocol.logIn(context), line(context));
  });

  it.each(FLOODS.map((flood) => [describeFlood(flood), flood] as const))(
    'leave the node bounded, and serving others: %s',
    async (_title, flood) => {
      await series.play(flood);
    },
  );
});

describe('valid, large requests that stall', () => {
  let series: Series;
  beforeAll(() => void (series = new Series(program, { httpConnections: STALL_CONNECTIONS })));
  afterAll(() => series.close());

  it.each(
    planStalls(FIXED_SEED).map((stall) => [stall.fills, stall.flood.group.name, stall.phase, stall] as const),
  )(
    'fill the budget %s, and leave the node serving others: %s, at the %s',
    async (_budget, _routes, _phase, stall) => {
      const readings = await series.play(stall.flood);
      expect(missedSituations(stall, readings)).toEqual([]);
    },
  );
});

describe("a flood through one member's webhooks", () => {
  let stage: Stage;
  let shares: WebhookShares;
  beforeAll(async () => {
    stage = await Stage.open(program);
    shares = new WebhookShares(stage);
    await shares.prepare();
  });
  afterAll(() => stage.close());

  // It takes far fewer files than texts to exceed a share.
  it.each(IS_DEEP ? CONTENT_KINDS : (['files'] as const))(
    "displaces no other user's messages or files with %s",
    async (content) => {
      // Each run leaves its posts behind, so a failure cannot be shrunk.
      const isHarmless = fc.property(hookFloods(content), (flood) => shares.play(flood));
      const numRuns = IS_DEEP ? 3 : 1;
      await fc.assert(isHarmless, {
        numRuns,
        seed: FIXED_SEED,
        endOnFailure: true,
        plugins: [fc.defaultReporter({ includeErrorInReport: true })],
      });
    },
  );
});
