/*
 * The chat rules (the commands of the replicated state machine) have a version, which `/status` reports as
 * `versions.behaviour`. A cluster stays at its version until all nodes support a newer one and
 * `conclave upgrade` is run. `conclave people unsay` purges a user's messages.
 */

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { COMMANDS, QUERIES } from '../../src/chat/commands/index.ts';
import { commandWordOf } from '../../src/chat/schema/line.ts';
import { RULES } from '../../src/chat/versions.ts';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import { unpackProgram } from '../releases/stored-release.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const MEGABYTE = 2 ** 20;

/** The newest version of the chat rules that release 0.4.0 supports. */
const OLD_RULES_VERSION = 4;

/** n1 and n2 run release 0.4.0, and n3 runs the current version. The tests run in order. */
describe('a cluster in which one node supports newer rules', () => {
  let cluster: RealCluster;
  let oldProgram: string;

  beforeAll(async () => {
    cluster = await RealCluster.prepare();
    oldProgram = unpackProgram('0.4.0', join(cluster.folder, 'old'));
    for (const id of cluster.ids) cluster.start(id, oldProgram);
    await cluster.untilReady();
    // A new cluster uses its first leader's newest rules, if all nodes support them.
    await untilRules(OLD_RULES_VERSION);
    await cluster.kill('n3');
    cluster.start('n3');
    await cluster.untilVoting('n3');
  });

  afterAll(() => cluster?.remove());

  const untilRules = (version: number): Promise<unknown> =>
    until(`the cluster uses rules version ${version}`, async () => {
      const statuses = await Promise.all(cluster.ids.map((id) => cluster.status(id)));
      return statuses.every((status) => status?.versions.behaviour === version);
    });

  const post = async (id: string, path: string, body: object) => {
    const address = formatAddress(cluster.node(id).http);
    const reply = await requestHttp(address, path, { method: 'POST', body: { ...body }, timeoutMs: 20_000 });
    return { status: reply.status, message: String((reply.json() as { message?: unknown }).message) };
  };

  it('refuses commands of the newer rules on every node, and keeps the states equal', async () => {
    const newRequests = [...COMMANDS, ...QUERIES].filter(
      ({ sinceVersion }) => sinceVersion > OLD_RULES_VERSION,
    );
    for (const id of cluster.ids) {
      const visitor = await cluster.connect(id);
      await visitor.ask(`1|visitor-at-${id}`);
      for (const { protocol } of newRequests)
        expect(await visitor.ask(protocol.syntax), `${id}: ${protocol.syntax}`).toContain(
          `"${commandWordOf(protocol.syntax)}" is no command`,
        );
    }

    // The operator's commands that need newer rules are refused too.
    expect(await post('n3', '/limits', { memoryMB: 1 })).toEqual({
      status: 409,
      message: expect.stringContaining('version 5 of the chat rules'),
    });
    expect((await conclave.exits(1, cluster, 'people', 'unsay', 'visitor-at-n1')).stderr).toMatch(
      /cannot do this/,
    );
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('can purge messages and raise limits up to the available memory after the upgrade', async () => {
    // Before the upgrade, a spammer writes 50 messages.
    const [ann, spammer] = [await cluster.connect('n3'), await cluster.connect('n3')];
    await ann.ask('1|ann');
    await spammer.ask('1|spammer');
    await ann.ask('create|#hall');
    await spammer.ask('join|#hall');
    expect(await ann.nextLine()).toBe('[spammer joined #hall]');
    for (let i = 0; i < 50; i += 1) {
      await spammer.ask(`3|#hall|buy ${i}`);
      await ann.nextLine();
    }

    // n1 and n2 restart with the current version, and the cluster switches to the newest rules.
    for (const id of ['n1', 'n2']) {
      await cluster.kill(id, 'SIGTERM');
      cluster.start(id);
      await cluster.untilNodeReady(id);
    }
    await until('the upgrade is done', async () => {
      await conclave(cluster, 'upgrade');
      return (await cluster.status('n1'))?.versions.behaviour === RULES.length;
    });
    await untilRules(RULES.length);

    expect(await conclave(cluster, 'people', 'unsay', 'spammer')).toMatch(
      /^Deleted 50 messages from spammer\.\nTo delete all .* users purge spammer --dry-run\n$/,
    );
    expect(await ann.nextLine()).toMatch(/^\[an operator removed what spammer wrote from \d+ to \d+\]$/);
    const history = await ann.askAll('history|#hall');
    expect(history.filter((line) => line.includes('buy'))).toEqual([]);

    // The memory limit can be raised to the next whole megabyte, which is just over the advised share.
    const limitBytes = (await cluster.status('n1'))?.room.limitBytes ?? 0;
    const megabytes = Math.floor(limitBytes / MEGABYTE) + 1;
    expect(await conclave(cluster, 'limits', `memoryMB=${megabytes}`, 'accounts=300000')).toContain(
      `Set memoryMB to ${megabytes}, accounts to 300000. Warning: this memoryMB is over 35%`,
    );
    expect(await conclave(cluster, 'limits')).toContain(`memoryMB=${megabytes}\n`);

    // It cannot exceed the nodes' memory, and the limit of accounts cannot fall below their number.
    expect((await conclave.exits(1, cluster, 'limits', 'memoryMB=900000')).stderr).toContain(
      'a node holds the chat twice',
    );
    expect((await conclave.exits(1, cluster, 'limits', 'accounts=1')).stderr).toContain(
      'accounts cannot be less than',
    );

    // The memory limit cannot be raised while a node is down, because its memory is unknown.
    await cluster.kill('n2');
    expect((await conclave.exits(1, cluster, 'limits', `memoryMB=${megabytes + 1}`)).stderr).toContain(
      'n2 did not report how much is available',
    );
    cluster.start('n2');
    await cluster.untilVoting('n2');
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('stops an old release with an explanation after the upgrade, and leaves its data intact', async () => {
    await cluster.kill('n1', 'SIGTERM');
    cluster.start('n1', oldProgram);
    await cluster.untilEnded('n1');
    expect(cluster.process('n1').failure?.sentence).toMatch(
      new RegExp(
        `^The cluster writes version ${RULES.length} .* Nothing was changed\\. Start this node with a program that reads version ${RULES.length}`,
      ),
    );

    cluster.start('n1');
    await cluster.untilVoting('n1');
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });
});
