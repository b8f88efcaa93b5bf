import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { COMMANDS, QUESTIONS } from '../../src/chat/commands/index.ts';
import { commandWordOf } from '../../src/chat/schema/line.ts';
import { RULES } from '../../src/chat/versions.ts';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import { unpackProgram } from '../releases/stored-release.ts';
import { Command } from '../support/command.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const MEGABYTE = 2 ** 20;

/** The version of the chat's rules that nodes of 0.4.0 know. */
const BEFORE = 4;

/** n1 and n2 have 0.4.0, and n3 this program. */
describe.runIf(IS_DEEP)('nodes of which one knows later rules', () => {
  let cluster: RealCluster;
  let old: string;

  beforeAll(async () => {
    cluster = await RealCluster.prepare();
    old = unpackProgram('0.4.0', join(cluster.folder, 'old'));
    for (const id of cluster.ids) cluster.start(id, old);
    await cluster.untilReady();
    // A new cluster goes by what its first leader knows, if all others do.
    await untilRules(BEFORE);
    await cluster.kill('n3');
    cluster.start('n3');
    await cluster.untilHealed('n3');
  });

  afterAll(() => cluster?.remove());

  const untilRules = (version: number): Promise<unknown> =>
    until(`the cluster goes by version ${version}`, async () => {
      const all = await Promise.all(cluster.ids.map((id) => cluster.status(id)));
      return all.every((status) => status?.versions.behaviour === version);
    });

  const post = async (id: string, path: string, body: object) => {
    const at = formatAddress(cluster.node(id).http);
    const reply = await requestHttp(at, path, { method: 'POST', body: { ...body }, timeoutMs: 20_000 });
    return { status: reply.status, message: String((reply.json() as { message?: unknown }).message) };
  };

  /** `conclave …` of this program. */
  async function conclave(...args: readonly string[]): Promise<string> {
    const command = new Command([...args, '--config', cluster.config.file], cluster.folder);
    await command.ended;
    return command.stdout + command.stderr;
  }

  it('stay the same whatever of these rules is sent to any of them, and say why nothing comes of it', async () => {
    const words = [...COMMANDS, ...QUESTIONS].filter(({ since }) => since > BEFORE);
    for (const id of cluster.ids) {
      const person = await cluster.connect(id);
      await person.ask(`1|visitor-at-${id}`);
      for (const { spoken } of words)
        expect(await person.ask(spoken.line), `${id}: ${spoken.line}`).toContain(
          `"${commandWordOf(spoken.line)}" is no command`,
        );
    }
    expect(await post('n3', '/limits', { memoryMB: 1 })).toEqual({
      status: 409,
      message: expect.stringContaining('version 5 of the chat rules'),
    });
    expect(await conclave('people', 'unsay', 'visitor-at-n1')).toMatch(/cannot do this/);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('go by them after the upgrade: a flood is cleared, and limits are raised as far as the smallest node can hold', async () => {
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
    for (const id of ['n1', 'n2']) {
      await cluster.kill(id, 'SIGTERM');
      cluster.start(id);
      await cluster.untilNodeReady(id);
    }
    await until('the upgrade is done', async () => {
      await conclave('upgrade');
      return (await cluster.status('n1'))?.versions.behaviour === RULES.length;
    });
    await untilRules(RULES.length);
    expect(await conclave('people', 'unsay', 'spammer')).toBe('Deleted 50 messages from spammer.\n');
    expect(await ann.nextLine()).toMatch(/^\[an operator removed what spammer wrote from \d+ to \d+\]$/);
    const history = await ann.askAll('history|#hall');
    expect(history.filter((line) => line.includes('buy'))).toEqual([]);

    const room = (await cluster.status('n1'))?.room.limitBytes ?? 0;
    const megabytes = Math.floor(room / MEGABYTE) + 1;
    expect(await conclave('limits', `memoryMB=${megabytes}`, 'accounts=300000')).toBe(
      `Set memoryMB to ${megabytes}, accounts to 300000.\n`,
    );
    expect(await conclave('limits')).toContain(`memoryMB=${megabytes}\n`);
    expect(await conclave('limits', 'memoryMB=900000')).toContain('a node holds the chat twice');
    expect(await conclave('limits', 'accounts=1')).toContain('accounts cannot be less than');
    await cluster.kill('n2');
    expect(await conclave('limits', `memoryMB=${megabytes + 1}`)).toContain(
      'n2 did not report how much is available',
    );
    cluster.start('n2');
    await cluster.untilHealed('n2');
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('do not go back after that: an earlier program says why it stops, and changes nothing', async () => {
    await cluster.kill('n1', 'SIGTERM');
    cluster.start('n1', old);
    await cluster.untilEnded('n1');
    expect(cluster.process('n1').failure?.sentence).toMatch(
      /^The cluster writes version 6 .* Nothing was changed\. Start this node with a program that reads version 6/,
    );
    cluster.start('n1');
    await cluster.untilHealed('n1');
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });
});
