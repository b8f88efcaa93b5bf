import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Command } from '../support/command.ts';
import type { LineClient } from '../support/line-client.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const PROGRAM = join(import.meta.dirname, 'faulty-history.js');
/** With 8,000 characters each, they are a third more than stays in memory. */
const LINES = 2_800;

/** The lines of the reply to a request. */
async function ask(client: LineClient, request: string): Promise<readonly string[]> {
  return (await client.askAll(`#q|${request}`)).filter((line) => line.startsWith('#q|'));
}

describe.runIf(IS_DEEP)('a cluster with more history than stays in memory', () => {
  let cluster: RealCluster;
  let first: string;
  const fault = (id: string, name: string): string => `${cluster.dataDir(id)}.${name}`;
  const conclave = async (...args: readonly string[]): Promise<string> =>
    (await Command.run(args, cluster.folder)).stdout;

  async function annAt(id: string): Promise<LineClient> {
    const ann = await cluster.connect(id);
    await ask(ann, '0|ann123');
    return ann;
  }

  async function findNeedle(id: string): Promise<string> {
    const ann = await annAt(id);
    for (let below = ''; ;) {
      const [line = ''] = await ask(ann, `search|needle||${below}`);
      if (!line.startsWith('#q|ok|more|')) return line;
      below = line.split('|')[3]!;
    }
  }

  beforeAll(async () => {
    cluster = await RealCluster.prepare();
    for (const id of cluster.ids) cluster.start(id, PROGRAM);
    await cluster.untilReady();
    await until('the limits are set', async () => (await conclave('limits')).includes('historyDays=36500'));
    writeFileSync(fault('n2', 'full'), '');
    const ann = await cluster.connect('n1');
    for (const request of ['1|ann', 'create|#tea', '3|#tea|the needle']) await ask(ann, request);
    first = (await ask(ann, 'search|needle'))[0]!.split('|')[2]!;
    for (let line = 0; line < LINES; line++) ann.send(`3|#tea|${line} ${'x'.repeat(8_000)}`);
    await ask(ann, 'chats');
  });

  afterAll(() => cluster?.remove());

  it('keeps old messages in memory while the file cannot grow, warns, and writes them later', async () => {
    await until('n2 warns', async () => (await cluster.status('n2'))?.alarms.join().includes('history file'));
    expect(await findNeedle('n2')).toContain('the needle');
    rmSync(fault('n2', 'full'));
    await until('n2 has written them, and prepared searches in its thread', async () => {
      const { history, alarms = [] } = (await cluster.status('n2')) ?? {};
      return (
        history?.unwrittenBytes === 0 && history.unpreparedBytes === 0 && !alarms.join().includes('history')
      );
    });
    expect((await cluster.status('n2'))?.history?.fileBytes).toBeGreaterThan(10_000_000);
    expect(await findNeedle('n2')).toContain('the needle');
  });

  it('stops a node that reads wrong bytes in apply, and the node is well after a restart', async () => {
    await until(
      'n3 has written its file',
      async () => (await cluster.status('n3'))?.history?.unwrittenBytes === 0,
    );
    writeFileSync(fault('n3', 'damaged'), '');
    await cluster.leader();
    (await annAt('n1')).send(`edit|${first}|the new needle`);
    expect(await cluster.untilEnded('n3')).toMatchObject({ code: 1 });
    expect(cluster.process('n3').failure?.sentence).toMatch(
      /history file \(wrong checksum.*start the node again/,
    );
    rmSync(fault('n3', 'damaged'));
    cluster.start('n3', PROGRAM);
    await cluster.untilHealed('n3');
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
    expect(await findNeedle('n3')).toContain('the new needle');
  });

  it('warns about the damage in status and doctor after the restart', async () => {
    for (const command of ['status', 'doctor'])
      expect(await conclave(command)).toMatch(
        /n3: this node stopped once .* could not read its history file/,
      );
  });

  it('ends with the same message if a search meets the damage while other clients are active', async () => {
    await until('n3 has written its file', async () => {
      const { history } = (await cluster.status('n3')) ?? {};
      return history?.unwrittenBytes === 0 && history.unpreparedBytes === 0;
    });
    const ann = await annAt('n3');
    const logged = cluster.linesOf('n3').length;
    writeFileSync(fault('n3', 'damaged'), '');
    for (let search = 0; search < 20; search++) ann.send(`search|${search} xxx`);
    expect(await cluster.untilEnded('n3')).toMatchObject({ code: 1 });
    expect(cluster.process('n3').failure?.sentence).toMatch(/history file \(wrong checksum/);
    expect(cluster.linesOf('n3').slice(logged).join('\n')).not.toMatch(/^\s+at /m);
    rmSync(fault('n3', 'damaged'));
    cluster.start('n3', PROGRAM);
    await cluster.untilHealed('n3');
    expect(await conclave('doctor')).toContain('n3: this node stopped 2 times');
  });

  it('reports what lower limits delete, until an operator types history=keep', async () => {
    expect(await conclave('status')).toMatch(/History: 2,8\d\d lines.*history file/);
    await conclave('limits', 'historyDays=365', 'storedMessages=2000000');
    for (const command of ['status', 'doctor', 'upgrade'])
      expect(await conclave(command)).toMatch(/deleted after 365 days.*limits history=keep/);
    await conclave('limits', 'history=keep');
    expect(await conclave('limits')).toMatch(/historyDays=36500[^]*storedMessages=50000000/);
    expect(await conclave('status')).not.toContain('history=keep');
  });
});
