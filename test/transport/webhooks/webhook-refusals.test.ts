/* The notice and the report of a post that is refused for its destination. Nodes share one real chat. */

import type { FastifyRequest } from 'fastify';
import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/base/units.ts';
import { MAX_BURST } from '../../../src/chat/state/settings-and-hooks.ts';
import { REFUSAL_NOTICE } from '../../../src/chat/views/refusal-notices.ts';
import type { ClientAddresses } from '../../../src/transport/http/http-gate.ts';
import type { HookError } from '../../../src/transport/webhooks/webhook-errors.ts';
import { hookServices } from '../../../src/transport/webhooks/webhook-services.ts';
import { PostingChat } from '../../chat/conversations/posting-chat.ts';
import { until } from '../../support/until.ts';

class Cluster {
  readonly chat = new PostingChat();
  readonly warnings: string[] = [];

  constructor() {
    this.chat.asNode({ kind: 'clock', wallTimeMs: this.chat.wallTimeMs });
    this.chat.createRoom('#payroll', 'ann');
  }

  set(room: string, setting: 'entry' | 'writes', to: string): void {
    expect(this.chat.do('ann', { kind: 'room', room, setting, to }).kind).toBe('done');
  }

  pass(ms: number): void {
    this.chat.advanceTime(ms);
  }

  /** A node that has just started. Its `post` resolves with the refusal, or with `posted`. */
  startNode() {
    const views = () => this.chat.machine.integrations();
    const { poster, refusals } = hookServices(
      {
        views,
        isCurrentWithin: async () => true,
        wallTimeMs: () => this.chat.wallTimeMs,
        warn: (event) => this.warnings.push(event),
        nodeCommands: { submit: (body, done) => setImmediate(() => done('done', this.chat.asNode(body))) },
      },
      {} as ClientAddresses,
    );
    const post = (channel: string): Promise<string> =>
      poster
        .post(
          { ...views().hook('k')!, key: 'k', request: {} as FastifyRequest },
          { text: 'salaries', channel, namedChannels: [channel] },
        )
        .then(
          () => 'posted',
          (error: HookError) => `${error.hookStatus} ${error.message}`,
        );
    return { post, refusals };
  }
}

describe('a refused post', () => {
  it.each(['#payroll', '#nowhere', '@ann', 'U04ANN0X1YZ', 'C0000000002'])(
    "for %s leaves only the notice in the webhook's room",
    async (channel) => {
      const cluster = new Cluster();
      expect(await cluster.startNode().post(channel)).toMatch(/^400 Nothing was posted/);
      expect(cluster.chat.texts).toEqual([REFUSAL_NOTICE]);
    },
  );

  it('gets the same answer for a private room as for one that does not exist', async () => {
    const cluster = new Cluster();
    cluster.set('#payroll', 'entry', 'invited');
    const { post } = cluster.startNode();
    expect(await post('#payroll')).toBe(await post('#nowhere'));
  });

  it('causes one notice an hour, across nodes, restarts and other messages', async () => {
    const cluster = new Cluster();
    const nodes = [cluster.startNode(), cluster.startNode()];
    const notices = () => cluster.chat.texts.filter((text) => text === REFUSAL_NOTICE).length;

    await Promise.all([...nodes, ...nodes].map(({ post }) => post('#payroll')));
    expect([notices(), cluster.warnings]).toEqual([1, ['webhook-refused', 'webhook-refused']]);

    // The notice is now several pages back.
    cluster.chat.say('bob', '#hall', 250);
    cluster.pass(59 * MINUTE_MS);
    for (const { post } of [...nodes, cluster.startNode()]) await post('#payroll');
    expect(cluster.chat.history('bob').at(-1)?.from).toBe('bob');
  });

  it('causes another notice after an hour', async () => {
    const cluster = new Cluster();
    const nodes = [cluster.startNode(), cluster.startNode()];
    for (const ms of [0, HOUR_MS - MINUTE_MS, 2 * MINUTE_MS, 10 * MINUTE_MS]) {
      cluster.pass(ms);
      for (const { post } of nodes) await post('#payroll');
    }
    expect(cluster.chat.texts).toEqual([REFUSAL_NOTICE, REFUSAL_NOTICE]);
  });

  it("is announced although a member has posted the notice's text", async () => {
    const cluster = new Cluster();
    cluster.chat.post(['up']);
    cluster.chat.say('bob', '#hall', 1, REFUSAL_NOTICE);
    await cluster.startNode().post('#payroll');
    expect(cluster.chat.texts).toEqual(['up', REFUSAL_NOTICE]);
  });

  it("is announced once the webhook's rate limit allows it", async () => {
    const cluster = new Cluster();
    for (let count = 0; count < MAX_BURST; count += 1) cluster.chat.post(['up']);
    expect(await cluster.startNode().post('#payroll')).toMatch(/^400/);
    expect(cluster.chat.texts).not.toContain(REFUSAL_NOTICE);

    cluster.pass(MINUTE_MS);
    await until('the notice is posted', () => cluster.chat.texts.includes(REFUSAL_NOTICE));
  });

  it("for an archived room is announced in another of the webhook's rooms", async () => {
    const cluster = new Cluster();
    cluster.chat.hook('ci', 'k', '#payroll');
    cluster.set('#payroll', 'writes', 'nobody');
    expect(await cluster.startNode().post('#payroll')).toMatch(/^403/);
    expect(cluster.chat.texts).toEqual([REFUSAL_NOTICE]);
  });

  it('is reported by its node even if no room can take a notice', async () => {
    const cluster = new Cluster();
    cluster.set('#hall', 'writes', 'nobody');
    const { post, refusals } = cluster.startNode();
    await post('#payroll');

    expect([cluster.chat.texts, cluster.warnings]).toEqual([[], ['webhook-refused']]);
    expect(await refusals.list()).toEqual([{ bot: 'ci-bot', room: 'hall', agoMs: 0 }]);
  });

  it('is reported for a day, also after a restart', async () => {
    const cluster = new Cluster();
    const first = cluster.startNode();
    expect([await first.post('#hall'), await first.refusals.list()]).toEqual(['posted', []]);
    await first.post('#payroll');

    const lists = () => Promise.all([first, cluster.startNode()].map(({ refusals }) => refusals.list()));
    cluster.pass(DAY_MS - MINUTE_MS);
    expect(await lists()).toMatchObject([[{ bot: 'ci-bot' }], [{ bot: 'ci-bot' }]]);
    cluster.pass(2 * MINUTE_MS);
    expect(await lists()).toEqual([[], []]);
  });
});
